package access

import (
	"cmp"
	"slices"
	"strings"

	"github.com/twmb/franz-go/pkg/kmsg"

	"github.com/chronik-go/chronik/actors/metadata/image"
	"github.com/chronik-go/chronik/internal/adminclient/ops"
	"github.com/chronik-go/chronik/internal/show"
)

// Purpose describes a permission in the user's terms, such as "ann may read orders". It expands to one or
// more ACLs.
type Purpose struct {
	Who          string   // A user, Group:NAME for a role, or * for everybody.
	What         string   // "read", "write", "group", "admin" or a Kafka operation.
	Names        []string // Resources. A trailing * makes a prefixed pattern.
	Subjects     []string // Subjects of the schema registry. A trailing * makes a prefixed pattern.
	Groups       []string // Consumer groups, with "read".
	Transactions []string // Transactional ids, with "write".
	Hosts        []string // IP addresses or CIDR ranges. Empty means any host.
}

// The words for what people want. All else is an operation of Kafka.
const (
	toRead  = "read"
	toWrite = "write"
	toGroup = "group"
	toAdmin = "admin"
)

// grant is an operation on a resource.
type grant struct {
	operation kmsg.ACLOperation
	on        resource
}

// grants returns the operations and resources that the purpose needs. READ and WRITE imply DESCRIBE, which is
// therefore left out.
func (p *Purpose) grants() ([]grant, error) {
	operation, kind := kmsg.ACLOperation(0), kmsg.ACLResourceTypeTopic
	switch what := strings.ToLower(strings.TrimSpace(p.What)); what {
	case toAdmin:
		return p.everything()
	case toGroup:
		operation, kind = kmsg.ACLOperationRead, kmsg.ACLResourceTypeGroup
	case "everything":
		operation = kmsg.ACLOperationAll
	default:
		known, err := kmsg.ParseACLOperation(what)
		if err != nil || known < kmsg.ACLOperationAll {
			return nil, ops.Misuse("%s is neither read, write, group or admin, nor one of Kafka's operations: "+
				"all, create, delete, alter, describe, describe-configs, alter-configs, cluster-action, "+
				"idempotent-write, create-tokens, describe-tokens", quoted(p.What))
		}
		operation = known
	}
	var all []grant
	for _, name := range p.Names {
		on, err := resourceOf(name)
		if kind == kmsg.ACLResourceTypeGroup || on == cluster && readOrWrite(operation) {
			on, err = named(kind, name) // a cluster is not read, so this is a topic of that name
		}
		if err != nil {
			return nil, err
		}
		all = append(all, grant{operation, on})
	}
	subjects, err := p.subjectGrants(operation)
	if err != nil {
		return nil, err
	}
	if all = append(all, subjects...); len(all) == 0 {
		return nil, ops.Misuse("%s what? Name topics, groups or others after it: see acl allow --help", p.What)
	}
	return p.withOthers(all, operation)
}

func readOrWrite(operation kmsg.ACLOperation) bool {
	return operation == kmsg.ACLOperationRead || operation == kmsg.ACLOperationWrite
}

// withOthers adds the grants on consumer groups and transactional ids.
func (p *Purpose) withOthers(all []grant, operation kmsg.ACLOperation) ([]grant, error) {
	for _, other := range []struct {
		flag, purpose string
		names         []string
		operation     kmsg.ACLOperation
		kind          kmsg.ACLResourceType
	}{
		{"--group", toRead, p.Groups, kmsg.ACLOperationRead, kmsg.ACLResourceTypeGroup},
		{"--transaction", toWrite, p.Transactions, kmsg.ACLOperationWrite, kmsg.ACLResourceTypeTransactionalId},
	} {
		if len(other.names) > 0 && (operation != other.operation || strings.EqualFold(p.What, toGroup)) {
			return nil, ops.Misuse("%s goes with %s only", other.flag, other.purpose)
		}
		for _, name := range other.names {
			on, err := named(other.kind, name)
			if err != nil {
				return nil, err
			}
			all = append(all, grant{other.operation, on})
		}
	}
	return all, nil
}

// everything is what an administrator may do.
func (p *Purpose) everything() ([]grant, error) {
	if len(p.Names)+len(p.Subjects)+len(p.Groups)+len(p.Transactions) > 0 {
		return nil, ops.Misuse("an admin may do everything: there is nothing to name")
	}
	all := []grant{{kmsg.ACLOperationAll, cluster}}
	for _, known := range kinds {
		every := resource{known.of, wildcard, kmsg.ACLResourcePatternTypeLiteral}
		all = append(all, grant{kmsg.ACLOperationAll, every})
	}
	return all, nil
}

// normalized returns the purpose with a principal for Who, and without the blanks around its names.
func (p Purpose) normalized() (_ *Purpose, err error) {
	if p.Who, err = newPrincipal(p.Who); err != nil {
		return nil, err
	}
	for _, names := range []*[]string{&p.Names, &p.Subjects, &p.Groups, &p.Transactions} {
		if err := ops.CheckLineEnds(*names...); err != nil {
			return nil, err
		}
		*names = trimAll(*names)
	}
	return &p, nil
}

// trimAll returns names without the blanks around them.
func trimAll(names []string) []string {
	trimmed := slices.Clone(names)
	for i, name := range names {
		trimmed[i] = strings.TrimSpace(name)
	}
	return trimmed
}

// checkNames refuses the rules for a name that no topic can have. The cluster would store them, and they
// would match nothing.
func checkNames(rules []Rule) error {
	for _, one := range rules {
		_, isSubject := one.Binding().Subject()
		name := one.Name
		if one.Pattern == kmsg.ACLResourcePatternTypePrefixed {
			name = strings.ReplaceAll(name, ".", "_") // A prefix may be only dots.
		}
		isTopic := one.Type == kmsg.ACLResourceTypeTopic && !isSubject && name != wildcard
		switch {
		case isTopic && strings.Contains(name, ","):
			return ops.Misuse("%s is not one name; give each name by itself, without commas", quoted(one.Name))
		case isTopic && image.InvalidTopicName(name) != "":
			return ops.Misuse("no topic can have the name %s: those have letters, digits, . _ and - only",
				quoted(one.Name))
		}
	}
	return nil
}

// rules returns the ACLs that a purpose takes.
func (p *Purpose) rules(permission kmsg.ACLPermissionType) ([]Rule, error) {
	if err := checkHosts(p.Hosts); err != nil {
		return nil, err
	}
	grants, err := p.grants()
	if err != nil {
		return nil, err
	}
	hosts := p.Hosts
	if len(hosts) == 0 {
		hosts = []string{wildcard}
	}
	var rules []Rule
	for _, one := range grants {
		for _, host := range hosts {
			rules = append(rules, Rule{
				Principal: principalOf(p.Who), Host: host, Permission: permission, Operation: one.operation,
				Type: one.on.Type, Name: one.on.Name, Pattern: one.on.Pattern,
			})
		}
	}
	return rules, cmp.Or(checkSubjectRules(rules), checkNames(rules))
}

// sentence says what the rules of a purpose mean: "ann may read topic orders, with group billing".
func (p *Purpose) sentence(permission kmsg.ACLPermissionType) string {
	grants, err := p.grants()
	if err != nil {
		panic("BUG: a purpose that was checked: " + err.Error())
	}
	may := who(principalOf(p.Who)) + " may "
	if permission == kmsg.ACLPermissionTypeDeny {
		may = who(principalOf(p.Who)) + " may not "
	}
	var things, others []string
	for i, one := range grants {
		if i < len(p.Names)+len(p.Subjects) {
			things = append(things, one.on.String())
		} else {
			others = append(others, one.on.String())
		}
	}
	switch what := strings.ToLower(strings.TrimSpace(p.What)); what {
	case toAdmin:
		may += "do everything"
	case toRead:
		may += "read " + listed(things)
	case toWrite:
		may += "write to " + listed(things)
	case toGroup:
		may += "read with " + listed(things)
	default:
		may += "do " + operationWord(grants[0].operation) + " on " + listed(things)
	}
	if len(others) > 0 && len(things) > 0 {
		may += ", with " + listed(others)
	}
	if len(p.Hosts) > 0 {
		may += ", from " + listed(p.Hosts)
	}
	return show.Text(may)
}
