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
func (r *RemoveACLs) Run(s *ops.Session) error {
	wanted, err := r.wanted()
	if err != nil {
		return err
	}
	client, err := s.Client()
	if err != nil {
		return err
	}
	principal := principalOf(r.Who)
	rules, err := findOf(s, client, requests.AllACLs(), r.Who)
	if err != nil {
		return err
	}
	rules = slices.DeleteFunc(rules, func(one Rule) bool { return !wanted(one) })
	if len(rules) == 0 {
		return fmt.Errorf("there is no such ACL of %s; acl list shows which there are", quoted(who(principal)))
	}
	if !s.JSON {
		if err := printRules(s, rules); err != nil {
			return err
		}
	}
	if err := s.Confirm(r.Yes, "Remove "+show.Counted(len(rules), "ACL", "ACLs")+"?"); err != nil {
		return err
	}
	if err := remove(s, client, rules); err != nil {
		return err
	}
	if s.JSON {
		return s.Value(rules)
	}
	return s.Line("%s removed", show.Counted(len(rules), "ACL", "ACLs"))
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
