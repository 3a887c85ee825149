package access

import (
	"cmp"
	"fmt"
	"strings"

	"github.com/twmb/franz-go/pkg/kmsg"

	"github.com/chronik-go/chronik/actors/metadata/image/acl"
	"github.com/chronik-go/chronik/internal/adminclient/ops"
	"github.com/chronik-go/chronik/internal/show"
	"github.com/chronik-go/chronik/protocol"
)

// Explain asks a node how it would decide about a client.
type Explain struct {
	Who     string   // A user.
	What    string   // A Kafka operation.
	On      string   // A topic, "cluster", or TYPE:NAME such as group:billing.
	Subject string   // A subject of the schema registry, in place of On.
	Host    string   // The client's address. Empty means one that no ACL names.
	Claimed []string // The groups that the user has in LDAP or in an OAuth token.
}

// explained is what Explain prints.
type explained struct {
	acl.ExplainRequest
	acl.Explanation
	Rule *Rule `json:"rule"` // nil unless an ACL decides
}

// Run prints the decision and its reason. A denial is a result, not an error.
func (e *Explain) Run(s *ops.Session) error {
	asked, err := e.request()
	if err != nil {
		return err
	}
	client, err := s.Client()
	if err != nil {
		return err
	}
	result := explained{ExplainRequest: *asked}
	rules, err := describeTagged(s, client, acl.ExplainTag, asked, &result.Explanation)
	if err != nil {
		return err
	}
	if len(rules) > 0 {
		result.Rule = &rules[0]
	}
	if s.JSON {
		return s.Value(result)
	}
	for _, line := range result.lines() {
		if err := s.Line("%s", show.Text(line)); err != nil {
			return err
		}
	}
	return nil
}

func (e *Explain) request() (*acl.ExplainRequest, error) {
	name, err := resourceOrSubject(e.On, e.Subject)
	if err == nil && name == "" {
		err = ops.Misuse("name a resource, or a subject with --subject")
	}
	if err := cmp.Or(err, checkType(e.Who), ops.CheckLineEnds(e.Who, name)); err != nil {
		return nil, err
	}
	grants, err := (&Purpose{What: e.What, Names: []string{strings.TrimSpace(name)}}).grants()
	if err != nil {
		return nil, err
	}
	on := grants[0].on
	if on.Pattern != kmsg.ACLResourcePatternTypeLiteral || on.Name == wildcard {
		return nil, ops.Misuse("%s stands for many resources, and a decision is about one", quoted(name))
	}
	asked := &acl.ExplainRequest{
		Principal: principalOf(strings.TrimSpace(e.Who)), Host: e.Host, Operation: grants[0].operation,
		Type: on.Type, Name: on.Name,
	}
	for _, role := range e.Claimed {
		asked.Claimed = append(asked.Claimed, groupOf(role))
	}
	if err := asked.Check(); err != nil {
		return nil, ops.Misuse("%s", *protocol.MessageOf(err))
	}
	return asked, nil
}

func (e *explained) lines() []string {
	format := "denied: %s may not %s %s"
	if e.Allowed {
		format = "allowed: %s may %s %s"
	}
	on := resource{e.Type, e.Name, kmsg.ACLResourcePatternTypeLiteral}
	lines := []string{fmt.Sprintf(format, who(e.Principal), verbOf(e.Operation), on), e.cause()}
	if len(e.Groups) > 0 {
		lines = append(lines, "roles: "+strings.Join(e.Groups, ", "))
	}
	if e.Reason == acl.NoRule && len(e.Claimed) == 0 {
		lines = append(lines, "groups from LDAP or a token were left out; give --role to include them")
	}
	if e.DependsOnHost && e.Host == "" {
		lines = append(lines, "ACLs for certain addresses were left out; give --host to include them")
	}
	return lines
}

// verbOf returns the words between "may" and a resource.
func verbOf(operation kmsg.ACLOperation) string {
	switch operation {
	case kmsg.ACLOperationWrite:
		return "write to"
	case kmsg.ACLOperationRead, kmsg.ACLOperationCreate, kmsg.ACLOperationDelete, kmsg.ACLOperationAlter,
		kmsg.ACLOperationDescribe:
		return operationWord(operation)
	}
	return "do " + operationWord(operation) + " on"
}

func (e *explained) cause() string {
	if r := e.Rule; r != nil {
		line := Lines([]Rule{*r})[0]
		return fmt.Sprintf("by the ACL: %s %s %s on %s from %s",
			r.Permission, line.Who, line.May, line.On, line.From)
	}
	switch e.Reason {
	case acl.NotEnforced:
		return fmt.Sprintf("access.acls is off on node %d", e.Node)
	case acl.SuperUser:
		return fmt.Sprintf("access.super_users names %s on node %d", e.SuperUser, e.Node)
	case acl.OpenUnruled:
		return fmt.Sprintf("the resource has no ACL, and access.open_unruled is on on node %d", e.Node)
	case acl.TrustedTopic:
		return "Chronik trusts this topic, so a change needs an ACL with its exact name, or alter on the cluster"
	case acl.TenantMember:
		return fmt.Sprintf("%s belongs to the tenant %s, which owns the resource", who(e.Principal), e.Tenant)
	case acl.NoRule:
		if e.Tenant != "" {
			return "no ACL allows it, and neither does the tenant " + e.Tenant + ", which owns the resource"
		}
		return "no ACL allows it"
	}
	return string(e.Reason)
}
