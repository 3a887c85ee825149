package access

import (
	"slices"

	"github.com/twmb/franz-go/pkg/kmsg"
)

// anonymous is the principal of all clients that have not logged in.
const anonymous = userPrefix + "ANONYMOUS"

// effects returns a sentence if the valid rules of a purpose open something to clients that they do not name,
// or let a principal change all ACLs. Any other grant does only what its words say.
func (p *Purpose) effects(rules []Rule) []string {
	grant := p.sentence(kmsg.ACLPermissionTypeAllow)
	altersCluster := slices.ContainsFunc(rules, func(rule Rule) bool {
		return rule.Type == kmsg.ACLResourceTypeCluster &&
			(rule.Operation == kmsg.ACLOperationAlter || rule.Operation == kmsg.ACLOperationAll)
	})
	switch principal := principalOf(p.Who); {
	case principal == anonymous || principal == userPrefix+wildcard:
		return []string{"Then " + grant + ". That includes clients that have not logged in."}
	case altersCluster:
		return []string{"Then " + grant + ", and so can change all ACLs, users and settings."}
	}
	return nil
}

// effects returns a sentence if a role is given to all clients that have not logged in.
func (m *Membership) effects() []string {
	if slices.ContainsFunc(m.Users, func(user string) bool { return principalOf(user) == anonymous }) {
		return []string{"Every client that has not logged in then has the permissions of role " +
			quoted(groupOf(m.Role)) + "."}
	}
	return nil
}
