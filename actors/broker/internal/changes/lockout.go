package changes

import (
	"cmp"
	"slices"

	"github.com/chronik-go/chronik/actors/metadata/image"
	"github.com/chronik-go/chronik/actors/metadata/image/acl"
	"github.com/chronik-go/chronik/actors/metadata/policy"
	"github.com/chronik-go/chronik/actors/ops/admin"
	"github.com/chronik-go/chronik/actors/request"
	"github.com/chronik-go/chronik/internal/show"
)

// accessRules are the settings that decide who gets in, before or after a change.
type accessRules struct {
	request.Access
	image                            *image.Image
	logins, requireLogin, requireTLS bool
}

func accessRulesOf(state *policy.State, i *image.Image) *accessRules {
	access, listener, logins := &state.Config.Access, &state.Config.Admin, state.HasLogins()
	return &accessRules{
		Access: request.Access{Enforced: access.ACLs, SuperUsers: access.Principals(), Unruled: access.OpenUnruled},
		image:  i, logins: logins,
		requireLogin: logins && listener.RequireLogin, requireTLS: logins && listener.RequireTLS,
	}
}

func (r *accessRules) deniesByDefault() bool { return r.Enforced && !r.Unruled }

func (r *accessRules) mayAlter(client request.Client) bool {
	return r.Decide(r.image.ACLs(), acl.Question{
		Principal: cmp.Or(client.Principal, request.Anonymous), Host: client.Host, Groups: client.Groups,
		Operation: acl.Alter,
	}, acl.Cluster).Allowed
}

// hasAdministrator reports whether an anonymous client or a user with a password may alter the cluster.
func (r *accessRules) hasAdministrator() bool {
	for key := range r.image.Users().All() {
		if r.mayAlter(request.Client{Principal: acl.UserPrefix + key.User}) {
			return true
		}
	}
	return r.mayAlter(request.Client{})
}

// lockoutWarnings says whom a plan may lock out. The cluster does not know which certificates and tokens its
// clients have, so a change warns if it can lock out all of them.
func lockoutWarnings(plan policy.Plan, caller admin.CallerAccess) (warnings []string) {
	if plan.Before.Value == plan.After.Value {
		return nil
	}
	before, after := accessRulesOf(plan.OldState, plan.OldImage), accessRulesOf(plan.State, plan.Image)
	if reason := whyLockedOut(before, after, caller); reason != "" {
		warnings = append(warnings, "This may lock you out: "+reason+".")
	}
	if plan.State.Config.AdmitsWholeDirectory() && !plan.OldState.Config.AdmitsWholeDirectory() {
		warnings = append(warnings, "This locks out all users of the LDAP directory, since no ldap.user_filter "+
			"says who may be an administrator.")
	}
	directoryHasAdministrator := caller.DirectoryUntil != 0 && after.mayAlter(caller.Client)
	stays := func(principal string) bool { return slices.Contains(after.SuperUsers, principal) }
	switch {
	case after.deniesByDefault() && !before.deniesByDefault():
		warnings = append(warnings, "This locks out all clients that have no permissions. The cluster has "+
			show.Counted(plan.Image.ACLs().Len(), "ACL", "ACLs")+" and "+
			show.Counted(len(after.SuperUsers), "super user", "super users")+".")
	case after.Enforced && len(before.SuperUsers) > 0 && !slices.ContainsFunc(before.SuperUsers, stays):
		warnings = append(warnings, "This locks out all present super users, except where ACLs allow them.")
	case before.hasAdministrator() && !after.hasAdministrator() && !directoryHasAdministrator:
		warnings = append(warnings, "No user with a password could change access any more.")
	case plan.After.Issuer != "" && plan.After.Key != "oauth.clock_skew":
		warnings = append(warnings, "This locks out all clients whose tokens from "+plan.After.Issuer+
			" do not fit the new value, or whose permissions are for another name then.")
	}
	return warnings
}

// listenerWarnings says whom a plan that gives up the protected listeners lets in, and whom it locks out.
func listenerWarnings(plan policy.Plan) []string {
	if plan.After.Key != policy.KeyListeners {
		return nil
	}
	warnings := []string{"Each node whose file names no listener then serves clients without TLS and without " +
		"a login, and listeners that are closed because they protect less open too."}
	if !accessRulesOf(plan.State, plan.Image).mayAlter(request.Client{}) {
		warnings = append(warnings, "This may lock you out: ACLs stay on, and all clients of that listener are "+
			request.Anonymous+". Give that user permissions first, or set access.acls to false.")
	}
	return warnings
}

func whyLockedOut(before, after *accessRules, caller admin.CallerAccess) string {
	switch {
	case caller.Plaintext && after.requireTLS && !before.requireTLS:
		return "you use plain HTTP from another machine"
	case caller.Local && after.requireLogin, !caller.Trusted && after.logins && !before.logins:
		return "you have not logged in, and would have to"
	case caller.Trusted:
		return ""
	case !after.mayAlter(caller.Client):
		return caller.Principal + " would lack the permission ALTER on the cluster"
	case before.logins && !after.logins,
		caller.NeedsACLs && before.deniesByDefault() && !after.deniesByDefault():
		return "without ACLs that deny by default, the admin API may not accept your kind of login"
	}
	return ""
}
