package access

import (
	"slices"

	"github.com/chronik-go/chronik/actors/metadata/image/acl"
	"github.com/chronik-go/chronik/internal/adminclient/ops"
	"github.com/chronik-go/chronik/internal/requests"
	"github.com/chronik-go/chronik/internal/show"
)

// holdings are the roles, ACLs and tenants that name a user, whether or not the user has a password.
type holdings struct {
	roles   []string // They are quoted.
	acls    int
	tenants []string
}

// holdingsOf returns what names a user. It serves only notes, so it leaves out what cannot be read, as from a
// cluster without ACLs or roles.
func holdingsOf(s *ops.Session, user string) (found holdings) {
	client, err := s.Client()
	if err != nil {
		return found
	}
	if members, err := findMembers(s, client, acl.Member{Principal: userPrefix + user}); err == nil {
		for _, member := range members {
			found.roles = append(found.roles, quoted(member.Group))
		}
	}
	if rules, err := findOf(s, client, requests.AllACLs(), userPrefix+user); err == nil {
		found.acls = len(rules)
	}
	all, _ := new(ListTenants).Result(s) // What cannot be read is left out.
	for _, t := range all {
		if slices.Contains(t.Principals(), userPrefix+user) {
			found.tenants = append(found.tenants, t.Name)
		}
	}
	return found
}

// noteInheritance says what a user that has just been created has got of the holdings of its name.
func noteInheritance(s *ops.Session, user string, before holdings) {
	if before.acls > 0 {
		s.Note("The new user %s has %s from before: see acl list and acl remove.",
			quoted(user), show.Counted(before.acls, "ACL", "ACLs"))
	}
	for _, tenant := range before.tenants {
		s.Note("The new user %s belongs to the tenant %s from before: see tenant show.", quoted(user), tenant)
	}
	if len(before.roles) > 0 {
		s.Note("The name %s had these roles: %s. Check with role list which of them the new user has: "+
			"those of a deleted user end now, unless it was deleted before all nodes ran 0.4.0.",
			quoted(user), listed(before.roles))
	}
}
