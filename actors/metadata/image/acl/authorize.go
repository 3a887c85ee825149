package acl

import (
	"slices"

	"github.com/twmb/franz-go/pkg/kmsg"
)

// Question is an authorization request: a client, and the operation that it wants to perform.
type Question struct {
	Principal, Host string
	Operation       Operation
	Groups          Groups // The groups that the client's token claims. Stored memberships count in addition.
}

// Reason is the ground for a Decision. Its values are printed by acl explain --json.
type Reason string

// The reasons, in the order of their precedence. The first two come from the broker's configuration.
const (
	NotEnforced  Reason = "acls_off"
	SuperUser    Reason = "super_user"
	DenyRule     Reason = "deny_rule"
	TrustedTopic Reason = "trusted_topic"
	AllowRule    Reason = "allow_rule"
	TenantMember Reason = "tenant_member"
	OpenUnruled  Reason = "open_unruled"
	NoRule       Reason = "no_rule"
)

// Decision is the result of authorizing a Question.
type Decision struct {
	Allowed   bool
	Reason    Reason
	Rule      *Binding // Set with DenyRule and AllowRule. It must not be changed.
	SuperUser string   // Set with SuperUser: the principal of the configuration that has matched.
}

// Allows reports whether a client may perform an operation on a resource. If the resource has no ACL at
// all, it returns unruled (allow.everyone.if.no.acl.found).
func (s Set) Allows(q Question, on Resource, unruled bool) bool {
	return s.Decide(q, on, unruled).Allowed
}

// Decide is Allows with the reason.
func (s Set) Decide(q Question, on Resource, unruled bool) Decision {
	switch m := s.cachedMatch(query{Question: q, on: on}); {
	case m.denied():
		return Decision{Reason: DenyRule, Rule: m.rule}
	case m.rule == nil && m.byTenant:
		return Decision{Allowed: true, Reason: TenantMember}
	case m.rule == nil && (m.ruled || !unruled):
		return Decision{Reason: NoRule}
	case ChangesTrustedTopic(q.Operation, on) && !s.mayChangeTrustedTopic(q, m.rule, unruled):
		return Decision{Reason: TrustedTopic}
	case m.rule != nil:
		return Decision{Allowed: true, Reason: AllowRule, Rule: m.rule}
	}
	return Decision{Allowed: true, Reason: OpenUnruled}
}

// probeName is the resource that Kafka's authorizeByResourceType tries first. Only through this resource do
// implied operations and allow.everyone.if.no.acl.found count.
const probeName = "hardcode"

// Probe returns the resource for which a permission is enough to use some resource of a type.
func Probe(kind ResourceType) Resource { return Resource{kind, probeName} }

// AllowsSome reports whether the client may use at least one possible resource of a type, whatever its name
// (KIP-679): an ACL allows one, and none denies all resources that this one covers.
func (s Set) AllowsSome(q Question, kind ResourceType) bool {
	if s.Allows(q, Probe(kind), false) {
		return true
	}
	m := s.cachedMatch(query{q, Resource{Type: kind}, true})
	return m.rule != nil || m.byTenant
}

// DependsOnHost reports whether a host-specific ACL covers the principal, operation and resource, whatever
// q.Host is.
func (s Set) DependsOnHost(q Question, on Resource) (depends bool) {
	who := s.cachedSubject(q)
	eachCovering(s, Pattern{on, kmsg.ACLResourcePatternTypeLiteral}, func(rules patternRules) {
		eachOwn(who, rules, func(own principalRules) {
			for list := range own.byHost.values {
				depends = depends || slices.ContainsFunc(list, func(b *Binding) bool {
					return b.Host != wildcard && b.concerns(q.Operation) && CheckHost(b.Host) == nil
				})
			}
		})
	})
	return depends
}

// match is the result of looking up the ACLs for a Question.
type match struct {
	rule     *Binding // A DENY that applies, else an ALLOW that applies, else nil.
	ruled    bool     // The resource has an ACL, for whichever principal, or a tenant.
	byTenant bool     // The tenant of the resource allows the operation.
}

func (m match) denied() bool { return m.rule != nil && m.rule.denies() }

// match looks at the ACLs that cover all resources of a pattern. Of several ACLs with the same permission it
// returns one with the narrowest pattern.
func (s Set) match(who *subject, operation Operation, p Pattern) (m match) {
	eachCovering(s, p, func(rules patternRules) {
		m.ruled = m.ruled || rules != nil
		eachOwn(who, rules, func(own principalRules) { addRules(&m, own, who, operation) })
	})
	return m
}

// addRules takes the ACLs of one pattern and principal into account in m.
func addRules(m *match, own principalRules, who *subject, operation Operation) {
	for length, list := range own.byHost.prefixesOf(who.denyKey) {
		for _, b := range list {
			if b.concerns(operation) && (b.denies() || !m.denied() && length <= len(who.hostKey)) {
				m.rule = b
			}
		}
	}
}

// eachCovering calls fn with the ACLs of each pattern that covers all resources of p, the widest pattern
// first.
func eachCovering(s Set, p Pattern, fn func(patternRules)) {
	fn(treesOf(s).byResource.get(Resource{p.Type, wildcard}.key()).literal)
	key := p.key()
	for length, rules := range treesOf(s).byResource.prefixesOf(key) {
		fn(rules.prefixed)
		if length == len(key) && p.Kind == kmsg.ACLResourcePatternTypeLiteral {
			fn(rules.literal)
		}
	}
}

// matchSome finds an ALLOW for a resource type that no single DENY covers. It looks only at the ALLOWs for
// this client and operation, and stops at the first that is not denied.
func (s Set) matchSome(who *subject, operation Operation, kind ResourceType) match {
	if s.match(who, operation, Pattern{Resource{Type: kind}, kmsg.ACLResourcePatternTypePrefixed}).denied() {
		return match{}
	}
	everything := Pattern{Resource{kind, wildcard}, kmsg.ACLResourcePatternTypeLiteral}
	for _, principal := range who.principals {
		for _, named := range []Operation{operation, kmsg.ACLOperationAll} {
			for _, allowed := range treesOf(s).allowing.prefixesOf(allowKey(kind, named, principal, who.hostKey)) {
				for b := range allowed.values {
					if _, isSubject := b.Subject(); isSubject {
						continue
					}
					if b.Pattern == everything || !s.match(who, operation, b.Pattern).denied() {
						return match{rule: b}
					}
				}
			}
		}
	}
	return match{}
}

func (e *Entry) denies() bool { return e.Permission == kmsg.ACLPermissionTypeDeny }

// concerns reports whether an entry allows or denies an operation.
func (e *Entry) concerns(operation Operation) bool {
	return e.Operation == operation || e.Operation == kmsg.ACLOperationAll ||
		!e.denies() && slices.Contains(implying[operation], e.Operation)
}

// implying lists the operations that allow another one, too.
var implying = map[Operation][]Operation{
	Describe:        {Read, Write, Delete, Alter},
	DescribeConfigs: {AlterConfigs},
}
