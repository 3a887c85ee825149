package access

import (
	"encoding/json"
	"errors"
	"fmt"
	"strings"

	"github.com/twmb/franz-go/pkg/kerr"
	"github.com/twmb/franz-go/pkg/kgo"

	"github.com/chronik-go/chronik/actors/metadata/image/acl"
	"github.com/chronik-go/chronik/internal/adminclient/ops"
)

// anonymous is the principal of all clients that have not logged in.
const anonymous = userPrefix + "ANONYMOUS"

// clientFor returns a client for a change that needs an operation on the cluster.
func clientFor(s *ops.Session, operation acl.Operation) (*kgo.Client, error) {
	if s.Lacks(operation, acl.Cluster) {
		return nil, fmt.Errorf("this takes the permission %s on the cluster: %w", operation,
			kerr.ClusterAuthorizationFailed)
	}
	return s.Client()
}

// preview asks the broker what a change would lead to, and adds its lockouts to the plan. The result has no
// principals if the broker is Apache Kafka, or the user may not describe the cluster. Of a change that is too
// large for one request, it only describes the first principal, on which the harms depend.
func preview(s *ops.Session, client *kgo.Client, plan *ops.Plan, change acl.Proposal) (acl.Preview, error) {
	var result acl.Preview
	asked := change
	if encoded, _ := json.Marshal(change); len(encoded) > acl.MaxRequestBytes { // Every proposal can be encoded.
		plan.Warnings = append(plan.Warnings, "The change is too large to check whether it locks somebody out.")
		asked = acl.Proposal{About: change.About[:min(len(change.About), 1)]}
	}
	_, err := describeTagged(s, client, acl.PreviewTag, asked, &result)
	if errors.Is(err, errNoRoles) || errors.Is(err, kerr.ClusterAuthorizationFailed) {
		return result, nil
	}
	if result.LocksOutCaller {
		plan.Warnings = append(plan.Warnings, "You shut yourself out: you could not change access any more.")
	}
	if result.LocksOutAll {
		plan.Warnings = append(plan.Warnings, "Nobody who logs in with a password could change access any more. "+
			"To get back in, restart a node with the listener rescue.")
	}
	if result.LocksOutCaller || result.LocksOutAll {
		plan.Word = "shut out"
	}
	if err == nil && !result.Enforced && len(change.Add) > 0 {
		err = ops.Refused(kerr.SecurityDisabled, "No ACL can be created while access.acls is false")
	}
	return result, err
}

// noteUnknown points out a user or a role that nothing in the cluster names yet.
func noteUnknown(s *ops.Session, known acl.Preview, principal string) {
	switch one, described := known.Principals[principal]; {
	case !described || one.Known:
	case isUser(principal):
		s.Note("There is no user %s yet. Check the spelling, unless the login is by certificate, token, "+
			"LDAP or Kerberos.", quoted(NameOf(principal)))
	case strings.HasPrefix(principal, acl.GroupPrefix):
		s.Note("The role %s has no members yet. Check the spelling, unless it is a group in LDAP or in tokens.",
			quoted(groupOf(principal)))
	}
}

// Describe returns what the cluster knows of a user or a role, whose name is as in Purpose.Who.
func Describe(s *ops.Session, name string) (acl.PrincipalPreview, error) {
	client, err := s.Client()
	if err != nil {
		return acl.PrincipalPreview{}, err
	}
	principal := principalOf(name)
	result, err := preview(s, client, new(ops.Plan), acl.Proposal{About: []string{principal}})
	return result.Principals[principal], err
}

// rulesTable lists ACLs in a plan.
func rulesTable(rules []Rule) ops.Table {
	table := ops.Table{Head: []string{"May", "On", "From"}, Texts: 3}
	for _, line := range Lines(rules) {
		if line.Denied {
			line.May = "not " + line.May
		}
		table.Rows = append(table.Rows, []string{line.May, line.On, line.From})
	}
	return table
}

func bindingsOf(rules []Rule) []acl.Binding {
	bindings := make([]acl.Binding, len(rules))
	for i := range rules {
		bindings[i] = rules[i].Binding()
	}
	return bindings
}
