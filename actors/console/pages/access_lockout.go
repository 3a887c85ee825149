package pages

import (
	"slices"
	"strings"

	"github.com/chronik-go/chronik/actors/metadata/image/acl"
	"github.com/chronik-go/chronik/actors/request"
	"github.com/chronik-go/chronik/internal/adminclient/access"
)

// adminAccess determines who can change access control: the users who can authenticate and have ALTER on the
// cluster.
type adminAccess struct {
	request.Access
	rules     acl.Set
	passwords []string // The names of users with a password.
}

// may reports whether an authenticated client has ALTER on the cluster.
func (k *adminAccess) may(who acl.Question) bool {
	who.Operation = acl.Alter
	return k.Decide(k.rules, who, acl.Cluster).Allowed
}

// anybody reports whether some user with a password has ALTER on the cluster from every host.
func (k *adminAccess) anybody() bool {
	return slices.ContainsFunc(k.passwords, func(name string) bool {
		return k.may(acl.Question{Principal: acl.UserPrefix + name})
	})
}

// lockoutWarnings returns a warning if a change locks out the user who makes it, and one if it locks out all
// users with a password. A user of single sign-on has no password, so only ACLs can lock that user out.
func lockoutWarnings(before, after *adminAccess, self acl.Question) []string {
	var warnings []string
	name := strings.TrimPrefix(self.Principal, acl.UserPrefix)
	deleted := slices.Contains(before.passwords, name) && !slices.Contains(after.passwords, name)
	if before.may(self) && (deleted || !after.may(self)) {
		warnings = append(warnings, "You shut yourself out: you could not change access any more.")
	}
	if before.anybody() && !after.anybody() {
		warnings = append(warnings, "Nobody who logs in with a password could change access any more. To get back "+
			"in, access.super_users has to name somebody in the configuration of all nodes.")
	}
	return warnings
}

// checkLockout returns the lockout warnings for a change. rules are the ACLs after the change, and gone
// is the deleted user, or "".
func (v *pageRequest) checkLockout(rules acl.Set, gone string) []string {
	if v.host.IsOpen() {
		return nil // Without logins, nobody can be locked out.
	}
	env := v.host.Env
	before := &adminAccess{Access: *env.Access(), rules: env.Image().ACLs()}
	for key := range env.Image().Users().All() {
		before.passwords = append(before.passwords, key.User)
	}
	after := &adminAccess{Access: before.Access, rules: rules, passwords: slices.Clone(before.passwords)}
	after.passwords = slices.DeleteFunc(after.passwords, func(name string) bool { return name == gone })
	before.passwords = append(before.passwords, v.host.ListenerUsers...)
	after.passwords = append(after.passwords, v.host.ListenerUsers...) // They cannot be deleted.
	self := acl.Question{Principal: v.who.Principal, Host: identityOf(v.who).host, Groups: v.who.Groups}
	return lockoutWarnings(before, after, self)
}

// warn adds warnings to the plan, and then requires a typed confirmation.
func (p *plan) warn(warnings []string) {
	if len(warnings) > 0 {
		p.Sentences, p.Word = append(warnings, p.Sentences...), "shut out"
	}
}

// listRules fills the plan's table with the given ACLs.
func (p *plan) listRules(rules []access.Rule) {
	p.Head, p.Texts = []string{"May", "On", "From"}, 3
	for _, line := range access.Lines(rules) {
		may := line.May
		if line.Denied {
			may = "not " + may
		}
		p.Rows = append(p.Rows, []string{may, line.On, line.From})
	}
}

// haveRules reports whether this node's metadata has all of rules (want is true) or none of them (want is
// false).
func (v *pageRequest) haveRules(rules []access.Rule, want bool) bool {
	known := v.host.Env.Image().ACLs()
	return !slices.ContainsFunc(rules, func(one access.Rule) bool { return known.Has(one.Binding()) != want })
}
