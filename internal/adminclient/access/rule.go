package access

import (
	"cmp"
	"slices"
	"strings"

	"github.com/twmb/franz-go/pkg/kmsg"

	"github.com/chronik-go/chronik/actors/metadata/image/acl"
	"github.com/chronik-go/chronik/internal/adminclient/ops"
	"github.com/chronik-go/chronik/internal/show"
)

// wildcard matches every host, every user after "User:", and every resource of a type.
const wildcard = "*"

// Rule is one ACL, in Kafka's terms.
type Rule struct {
	Principal  string                      `json:"principal"`
	Host       string                      `json:"host"`
	Permission kmsg.ACLPermissionType      `json:"permission"`
	Operation  kmsg.ACLOperation           `json:"operation"`
	Type       kmsg.ACLResourceType        `json:"resource_type"`
	Name       string                      `json:"resource_name"`
	Pattern    kmsg.ACLResourcePatternType `json:"pattern_type"`
}

// resource is what an ACL is about.
type resource struct {
	Type    kmsg.ACLResourceType
	Name    string
	Pattern kmsg.ACLResourcePatternType
}

func (r *Rule) resource() resource { return resource{r.Type, r.Name, r.Pattern} }

// Binding returns the rule as the metadata has it.
func (r *Rule) Binding() acl.Binding {
	return acl.Binding{
		Pattern: acl.Pattern{Resource: acl.Resource{Type: r.Type, Name: r.Name}, Kind: r.Pattern},
		Entry:   acl.Entry{Principal: r.Principal, Host: r.Host, Operation: r.Operation, Permission: r.Permission},
	}
}

// Covers reports whether the rule names an operation, or all operations.
func (r *Rule) Covers(operation acl.Operation) bool {
	return r.Operation == operation || r.Operation == kmsg.ACLOperationAll
}

// kinds are the types of resources, with the words for them here.
var kinds = []struct {
	word, many string
	of         kmsg.ACLResourceType
}{
	{"topic", "topics", kmsg.ACLResourceTypeTopic},
	{"group", "groups", kmsg.ACLResourceTypeGroup},
	{"transaction", "transactions", kmsg.ACLResourceTypeTransactionalId},
	{"token", "tokens", kmsg.ACLResourceTypeDelegationToken},
	{"user", "users", kmsg.ACLResourceTypeUser},
}

const clusterWord = "cluster"

var cluster = resource{kmsg.ACLResourceTypeCluster, "kafka-cluster", kmsg.ACLResourcePatternTypeLiteral}

// named returns a resource of a type; a star at the end of the name stands for all that begin so.
func named(of kmsg.ACLResourceType, name string) (resource, error) {
	prefix, starred := strings.CutSuffix(name, wildcard)
	switch {
	case name == "":
		return resource{}, ops.Misuse("a name is empty")
	case strings.Contains(prefix, wildcard) && of == kmsg.ACLResourceTypeTopic:
		return resource{}, ops.Misuse("%s: a star can only be the last character, for all names that begin so",
			quoted(name))
	case starred && prefix != "":
		return resource{of, prefix, kmsg.ACLResourcePatternTypePrefixed}, checkLength(name)
	}
	return resource{of, name, kmsg.ACLResourcePatternTypeLiteral}, checkLength(name)
}

// resourceOf reads KIND:NAME, cluster, or the name of a topic.
func resourceOf(word string) (resource, error) {
	if strings.EqualFold(word, clusterWord) {
		return cluster, nil
	}
	kind, name, found := strings.Cut(word, ":")
	if found && strings.EqualFold(kind, subjectWord) {
		return subjectNamed(name)
	}
	for _, known := range kinds {
		if found && strings.EqualFold(kind, known.word) {
			if known.of == kmsg.ACLResourceTypeUser && name != wildcard {
				name = userPrefix + strings.TrimPrefix(name, userPrefix)
			}
			return named(known.of, name)
		}
	}
	return named(kmsg.ACLResourceTypeTopic, word)
}

// String names a resource for people: "topic orders", "all groups".
func (r resource) String() string {
	if name, isSubject := (acl.Resource{Type: r.Type, Name: r.Name}).Subject(); isSubject {
		return describeSubjects(name, r.Pattern)
	}
	for _, known := range kinds {
		switch {
		case known.of != r.Type:
		case r.Pattern == kmsg.ACLResourcePatternTypePrefixed:
			return known.many + " " + r.Name + wildcard
		case r.Name == wildcard:
			return "all " + known.many
		default:
			return known.word + " " + strings.TrimPrefix(r.Name, userPrefix)
		}
	}
	return "the cluster"
}

// operationWord is how an operation is typed and shown: describe-configs.
func operationWord(operation kmsg.ACLOperation) string {
	if operation == kmsg.ACLOperationAll {
		return "everything"
	}
	return strings.ReplaceAll(strings.ToLower(operation.String()), "_", "-")
}

// checkHosts refuses what no client can come from.
func checkHosts(hosts []string) error {
	for _, host := range hosts {
		if err := acl.CheckHost(host); err != nil {
			return ops.Misuse("--host: %s %v", quoted(host), err)
		}
	}
	return nil
}

// sorted orders rules by principal, resource and operation.
func sorted(rules []Rule) []Rule {
	slices.SortFunc(rules, func(a, b Rule) int {
		return cmp.Or(strings.Compare(a.Principal, b.Principal), cmp.Compare(a.Type, b.Type),
			strings.Compare(a.Name, b.Name), cmp.Compare(a.Pattern, b.Pattern),
			cmp.Compare(a.Permission, b.Permission), strings.Compare(a.Host, b.Host),
			cmp.Compare(a.Operation, b.Operation))
	})
	return rules
}

// printRules writes a line for all operations that one principal has with a resource.
func printRules(s *ops.Session, rules []Rule) error {
	table := s.Table("WHO", "MAY", "ON", "FROM")
	for _, one := range Lines(rules) {
		may := any(one.May)
		if one.Denied {
			may = show.Marked("not "+one.May, s.Bad)
		}
		table.Row(one.Who, may, one.On, one.From)
	}
	return table.End()
}
