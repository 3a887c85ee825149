package access

import (
	"cmp"
	"fmt"
	"slices"

	"github.com/twmb/franz-go/pkg/kgo"
	"github.com/twmb/franz-go/pkg/kmsg"

	"github.com/chronik-go/chronik/actors/metadata/image/acl"
	"github.com/chronik-go/chronik/internal/adminclient/ops"
	"github.com/chronik-go/chronik/internal/requests"
	"github.com/chronik-go/chronik/internal/show"
)

// RemoveACLs removes rules. Its arguments are those of Allow, and all but the user may be missing.
type RemoveACLs struct {
	Who          string   // A user, Group:NAME for a role, or * for everybody.
	What         string   // "read", "write", "group", "admin" or a Kafka operation.
	Names        []string // Resources, as in Purpose.
	Subjects     []string // Subjects of the schema registry. A trailing * makes a prefixed pattern.
	Groups       []string // Consumer groups, with "read".
	Transactions []string // Transactional ids, with "write".
	Hosts        []string // IP addresses or CIDR ranges. Empty means any host.
	Yes          bool     // Skip the confirmation.
}

// Run shows the rules, asks, and removes them.
func (r *RemoveACLs) Run(s *ops.Session) error { return s.Perform(r, r.Yes) }

// Plan implements ops.Change.
func (r *RemoveACLs) Plan(s *ops.Session) (*ops.Plan, error) {
	wanted, err := r.wanted()
	if err != nil {
		return nil, err
	}
	trimmed := *r
	trimmed.Names, trimmed.Subjects = trimAll(r.Names), trimAll(r.Subjects)
	trimmed.Groups, trimmed.Transactions = trimAll(r.Groups), trimAll(r.Transactions)
	if normal, invalid := trimmed.wanted(); invalid == nil {
		return planRemoval(s, r.Who, wanted, normal) // Other tools can store names with blanks.
	}
	return planRemoval(s, r.Who, wanted)
}

// RemoveRules removes those of the given rules of one principal that still exist.
type RemoveRules struct {
	Who   string
	Rules []Rule
}

// Plan implements ops.Change.
func (r *RemoveRules) Plan(s *ops.Session) (*ops.Plan, error) {
	return planRemoval(s, r.Who, func(one Rule) bool { return slices.Contains(r.Rules, one) })
}

// planRemoval takes the first of the selections that picks any rule of the principal.
func planRemoval(s *ops.Session, name string, selections ...func(Rule) bool) (*ops.Plan, error) {
	client, err := clientFor(s, acl.Alter)
	if err != nil {
		return nil, err
	}
	rules, err := findOf(s, client, requests.AllACLs(), name)
	if err != nil {
		return nil, err
	}
	at := slices.IndexFunc(selections, func(picks func(Rule) bool) bool {
		return slices.ContainsFunc(rules, picks)
	})
	if at < 0 {
		return nil, fmt.Errorf("there is no such ACL of %s; acl list shows which there are",
			quoted(who(principalOf(name))))
	}
	rules = slices.DeleteFunc(rules, func(one Rule) bool { return !selections[at](one) })
	counted := show.Counted(len(rules), "ACL", "ACLs")
	plan := &ops.Plan{
		Question: "Remove " + counted + "?", Verb: "Remove", Final: true, Table: rulesTable(rules),
		Facts: []string{"What other ACLs allow stays allowed."}, State: show.Digest(rules),
		Done: counted + " removed",
	}
	one := "permission"
	denies := func(rule Rule) bool { return rule.Permission == kmsg.ACLPermissionTypeDeny }
	if slices.ContainsFunc(rules, denies) {
		plan.Facts, one = []string{"What is denied now becomes allowed, if another ACL allows it."}, "prohibition"
	}
	if len(Lines(rules)) == 1 {
		plan.Question = "Remove this " + one + "?"
	}
	if !s.JSON {
		plan.Print = func() error { return printRules(s, rules) }
	}
	plan.Send = func() error {
		switch err := remove(s, client, rules); {
		case err != nil:
			return err
		case s.JSON:
			return s.Value(rules)
		}
		return s.Line("%s", plan.Done)
	}
	_, err = preview(s, client, plan, acl.Proposal{Remove: bindingsOf(rules)})
	return plan, err
}

// wanted returns which rules are meant.
func (r *RemoveACLs) wanted() (func(Rule) bool, error) {
	fromThere := func(one Rule) bool {
		return len(r.Hosts) == 0 ||
			slices.ContainsFunc(r.Hosts, func(host string) bool { return acl.SameHost(host, one.Host) })
	}
	if r.What == "" {
		if len(r.Groups)+len(r.Transactions) > 0 { // else all that the user may do would go
			return nil, ops.Misuse("--group goes with %s, and --transaction with %s: say what is removed",
				toRead, toWrite)
		}
		subjects, err := (&Purpose{Subjects: r.Subjects}).subjectGrants(kmsg.ACLOperationAny)
		return func(one Rule) bool {
			return fromThere(one) &&
				(len(r.Subjects) == 0 || slices.Contains(subjects, grant{kmsg.ACLOperationAny, one.resource()}))
		}, cmp.Or(err, checkLength(r.Who))
	}
	purpose := Purpose{
		Who: r.Who, What: r.What, Names: r.Names, Subjects: r.Subjects,
		Groups: r.Groups, Transactions: r.Transactions,
	}
	grants, err := purpose.grants()
	if err != nil {
		return nil, err
	}
	return func(one Rule) bool {
		return fromThere(one) && slices.Contains(grants, grant{one.Operation, one.resource()})
	}, checkLength(r.Who)
}

// remove removes exactly these rules.
func remove(s *ops.Session, client *kgo.Client, rules []Rule) error {
	request := kmsg.NewPtrDeleteACLsRequest()
	for _, one := range rules {
		filter := kmsg.NewDeleteACLsRequestFilter()
		filter.Principal, filter.Host = &one.Principal, &one.Host
		filter.PermissionType, filter.Operation = one.Permission, one.Operation
		filter.ResourceType, filter.ResourceName, filter.ResourcePatternType = one.Type, &one.Name, one.Pattern
		request.Filters = append(request.Filters, filter)
	}
	answer, err := request.RequestWith(s.Context, client)
	if err != nil {
		return err
	}
	return joinResults(rules, len(answer.Results), func(i int) error {
		result := answer.Results[i]
		if err := ops.ErrorOf(result.ErrorCode, result.ErrorMessage); err != nil {
			return err
		}
		for _, gone := range result.MatchingACLs {
			if err := ops.ErrorOf(gone.ErrorCode, gone.ErrorMessage); err != nil {
				return err
			}
		}
		return nil
	})
}
