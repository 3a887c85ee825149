package access

import (
	"errors"
	"fmt"
	"slices"
	"strings"

	"github.com/twmb/franz-go/pkg/kgo"
	"github.com/twmb/franz-go/pkg/kmsg"

	"github.com/chronik-go/chronik/actors/metadata/image/acl"
	"github.com/chronik-go/chronik/internal/adminclient/ops"
	"github.com/chronik-go/chronik/internal/requests"
	"github.com/chronik-go/chronik/internal/show"
)

// find returns the ACLs that match a DescribeACLs filter, sorted.
func find(s *ops.Session, client *kgo.Client, filter *kmsg.DescribeACLsRequest) ([]Rule, error) {
	answer, err := filter.RequestWith(s.Context, client)
	if err != nil {
		return nil, err
	}
	if err := ops.ErrorOf(answer.ErrorCode, answer.ErrorMessage); err != nil {
		return nil, err
	}
	return rulesOf(answer), nil
}

// findOf returns the rules of one principal that a filter picks. Other tools can store any principal, so it
// tries a name with a colon as a principal, then the very name as a user's, and then the normalised one.
func findOf(s *ops.Session, client *kgo.Client, filter *kmsg.DescribeACLsRequest, name string,
) (rules []Rule, err error) {
	principals := []string{principalOf(name)}
	if strings.Contains(name, ":") {
		principals = slices.Insert(principals, 0, name)
	}
	if normal, invalid := newPrincipal(name); invalid == nil {
		principals = append(principals, normal)
	}
	for _, principal := range slices.Compact(principals) {
		filter.Principal = &principal
		if rules, err = find(s, client, filter); err != nil || len(rules) > 0 {
			break
		}
	}
	return rules, err
}

func rulesOf(answer *kmsg.DescribeACLsResponse) []Rule {
	rules := []Rule{}
	for _, on := range answer.Resources {
		for _, one := range on.ACLs {
			rules = append(rules, Rule{
				Principal: one.Principal, Host: one.Host, Permission: one.PermissionType, Operation: one.Operation,
				Type: on.ResourceType, Name: on.ResourceName, Pattern: on.ResourcePatternType,
			})
		}
	}
	return sorted(rules)
}

// ListACLs prints rules.
type ListACLs struct {
	Who     string // A user, Group:NAME for a role, or * for everybody.
	On      string // A topic, "cluster", or TYPE:NAME such as group:billing.
	Subject string // A subject of the schema registry, in place of On.
}

// Result returns the rules, sorted.
func (l *ListACLs) Result(s *ops.Session) ([]Rule, error) {
	filter := requests.AllACLs()
	name, err := resourceOrSubject(l.On, l.Subject)
	if err != nil {
		return nil, err
	}
	if name != "" {
		on, err := resourceOf(name)
		if err != nil {
			return nil, err
		}
		filter.ResourceType, filter.ResourceName = on.Type, &on.Name
		if filter.ResourcePatternType = on.Pattern; on.Pattern == kmsg.ACLResourcePatternTypeLiteral {
			filter.ResourcePatternType = kmsg.ACLResourcePatternTypeMatch
		}
	}
	if err := checkLength(l.Who); err != nil {
		return nil, err
	}
	client, err := s.Client()
	if err != nil {
		return nil, err
	}
	if l.Who == "" {
		return find(s, client, filter)
	}
	return findOf(s, client, filter, l.Who)
}

// Run lists the rules.
func (l *ListACLs) Run(s *ops.Session) error {
	rules, err := l.Result(s)
	switch {
	case err != nil:
		return err
	case s.JSON:
		return s.Value(rules)
	}
	return printRules(s, rules)
}

// Allow adds rules that allow something.
type Allow struct {
	Purpose
	Yes bool // Do not ask before a grant to everybody, or one that makes an administrator.
}

// Run adds them.
func (a *Allow) Run(s *ops.Session) error { return s.Perform(a, a.Yes) }

// Plan implements ops.Change.
func (a *Allow) Plan(s *ops.Session) (*ops.Plan, error) {
	return a.plan(s, kmsg.ACLPermissionTypeAllow)
}

// Deny adds rules that deny something.
type Deny struct {
	Purpose
	Yes bool // Do not ask before a denial that locks somebody out.
}

// Run adds them.
func (d *Deny) Run(s *ops.Session) error { return s.Perform(d, d.Yes) }

// Plan implements ops.Change.
func (d *Deny) Plan(s *ops.Session) (*ops.Plan, error) { return d.plan(s, kmsg.ACLPermissionTypeDeny) }

func (p *Purpose) plan(s *ops.Session, permission kmsg.ACLPermissionType) (*ops.Plan, error) {
	typed := strings.TrimSpace(p.Who)
	p, err := p.normalized()
	if err != nil {
		return nil, err
	}
	rules, err := p.rules(permission)
	if err != nil {
		return nil, err
	}
	client, err := clientFor(s, acl.Alter)
	if err != nil {
		return nil, err
	}
	if err := checkNotRole(s, client, typed); err != nil {
		return nil, err
	}
	says := p.sentence(permission)
	plan := &ops.Plan{
		Question: "Allow this?", Verb: "Allow", Facts: []string{says + "."}, Table: rulesTable(rules),
		Done: "Now " + says + ".", Send: func() error { return create(s, client, rules, says) },
	}
	after, err := preview(s, client, plan, acl.Proposal{Add: bindingsOf(rules), About: []string{p.Who}})
	if err != nil {
		return nil, err
	}
	noteUnknown(s, after, p.Who)
	lists := possibleLists(rules)
	about, described := after.Principals[p.Who]
	if about.SuperUser {
		s.Note("No ACL applies to %s, because super users may do everything.", quoted(NameOf(p.Who)))
	}
	if permission == kmsg.ACLPermissionTypeDeny {
		plan.Question, plan.Verb = "Deny this?", "Deny"
		plan.Facts = append(plan.Facts, "That counts whatever else allows it.")
		plan.Harms = lists // If a list was meant, its names stay open.
		return plan, nil
	}
	plan.Warnings = append(plan.Warnings, lists...)
	switch {
	case p.Who == anonymous || p.Who == userPrefix+wildcard || about.HasAnonymous:
		plan.Harms = []string{"Then " + says + ". That includes clients that have not logged in."}
	case slices.ContainsFunc(rules, makesAdmin):
		plan.Harms = []string{"Then " + says + ", and so can change all ACLs, users and settings."}
	}
	if described && !about.HasGroup && slices.ContainsFunc(rules, readsTopic) {
		s.Note("A consumer in a group also needs the permission to read with that group: --group NAME gives it.")
	}
	return plan, nil
}

// possibleLists returns a sentence for each name with a comma, which a group or a subject may well have.
func possibleLists(rules []Rule) (sentences []string) {
	for _, one := range rules {
		if one.Type != kmsg.ACLResourceTypeUser && strings.Contains(one.Name, ",") {
			sentences = append(sentences, "The commas are part of one name: "+one.resource().String()+".")
		}
	}
	return slices.Compact(sentences)
}

func makesAdmin(rule Rule) bool {
	return rule.Permission == kmsg.ACLPermissionTypeAllow && rule.Type == kmsg.ACLResourceTypeCluster &&
		rule.Covers(acl.Alter)
}

func readsTopic(rule Rule) bool {
	_, isSubject := rule.Binding().Subject()
	return rule.Type == kmsg.ACLResourceTypeTopic && rule.Operation == acl.Read && !isSubject
}

// create stores rules, and prints them or the sentence that describes them.
func create(s *ops.Session, client *kgo.Client, rules []Rule, sentence string) error {
	request := kmsg.NewPtrCreateACLsRequest()
	for _, one := range rules {
		creation := kmsg.NewCreateACLsRequestCreation()
		creation.Principal, creation.Host = one.Principal, one.Host
		creation.PermissionType, creation.Operation = one.Permission, one.Operation
		creation.ResourceType, creation.ResourceName, creation.ResourcePatternType = one.Type, one.Name, one.Pattern
		request.Creations = append(request.Creations, creation)
	}
	answer, err := request.RequestWith(s.Context, client)
	if err != nil {
		return err
	}
	if err := joinResults(rules, len(answer.Results), func(i int) error {
		return ops.ErrorOf(answer.Results[i].ErrorCode, answer.Results[i].ErrorMessage)
	}); err != nil {
		return err
	}
	if s.JSON {
		return s.Value(rules)
	}
	return s.Line("%s", sentence)
}

// joinResults joins the errors of a response that has one result for each rule. Identical errors are reported
// once.
func joinResults(rules []Rule, answers int, problem func(int) error) error {
	if answers != len(rules) {
		return fmt.Errorf("the cluster gave %d answers to %d questions", answers, len(rules))
	}
	var problems []error
	reported := map[string]bool{}
	for i, one := range rules {
		if err := problem(i); err != nil && !reported[err.Error()] {
			reported[err.Error()] = true
			problems = append(problems, fmt.Errorf("%s: %w", show.Text(one.resource().String()), err))
		}
	}
	return errors.Join(problems...)
}
