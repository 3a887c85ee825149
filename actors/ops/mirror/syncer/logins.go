package syncer

import (
	"fmt"
	"maps"
	"slices"
	"strings"

	"github.com/chronik-go/chronik/actors/kit"
	"github.com/chronik-go/chronik/actors/metadata/controller"
	"github.com/chronik-go/chronik/actors/metadata/image"
	"github.com/chronik-go/chronik/actors/metadata/image/acl"
	"github.com/chronik-go/chronik/actors/metadata/image/quotas"
	"github.com/chronik-go/chronik/actors/ops/mirror/api"
	"github.com/chronik-go/chronik/actors/ops/mirror/site"
	"github.com/chronik-go/chronik/actors/ops/mirror/steps"
	"github.com/chronik-go/chronik/actors/request"
)

// login is a credential, a membership, a tenant or the quotas of an entity, in one cluster.
type login struct {
	what        string // names it in a sentence
	user        string // of a credential
	value       string // a digest
	set, remove any    // the requests to the controller
	administers bool   // It is the credential of a user who may alter this cluster.
	isTenant    bool
}

// loginsOf returns the logins of a cluster by the names of their ownership records.
func loginsOf(mirror string, all image.Logins) map[string]login {
	found := map[string]login{}
	for _, user := range all.Users {
		found[recordName(mirror, loginKind, user.Key)] = login{
			what: "user " + user.Key.User, user: user.Key.User, value: digest(user.Credential),
			set:    controller.AlterCredential{Key: user.Key, Credential: &user.Credential},
			remove: controller.AlterCredential{Key: user.Key},
		}
	}
	for _, membership := range all.Members {
		members := []acl.Member{membership.Member}
		set := controller.AlterMembers{Add: members}
		if membership.Orphaned {
			set = controller.AlterMembers{AddOrphaned: members}
		}
		found[recordName(mirror, loginKind, membership.Member)] = login{
			what: "role " + membership.Group, value: "member", set: set,
			remove: controller.AlterMembers{Remove: members},
		}
	}
	for _, limits := range all.Quotas {
		entity, _ := quotas.EntityOf(limits.Entity...) // The controller says what is wrong with it.
		for _, key := range slices.Sorted(maps.Keys(limits.Values)) {
			alter := func(limit controller.Limit) any {
				return controller.AlterQuota{Parts: limits.Entity, Limits: []controller.Limit{limit}}
			}
			found[recordName(mirror, loginKind, []any{limits.Entity, key})] = login{
				what: "the quota of " + entity.String(), value: digest(limits.Values[key]),
				set:    alter(controller.Limit{Key: key, Value: limits.Values[key]}),
				remove: alter(controller.Limit{Key: key, Remove: true}),
			}
		}
	}
	for _, t := range all.Tenants {
		found[image.TenantRecord(mirror, t)] = login{
			what: "tenant " + t.Name, value: t.Digest(), isTenant: true,
			set: controller.SetTenant(*t), remove: controller.RemoveTenant(t.Name),
		}
	}
	return found
}

// syncLogins copies the users, roles, quotas and tenants of a Chronik source. Of another, it lists who is
// missing.
func (r *round) syncLogins(c *kit.Context, done steps.Done) {
	r.source.Users(c, func(c *kit.Context, there site.Users, err error) {
		noteMissing := func(c *kit.Context, err error) {
			if missing := WithoutLogin(r.local, nil, there.Names); len(missing) > 0 {
				r.notes = append(r.notes, LoginNote(missing))
			}
			done(c, err)
		}
		switch {
		case err != nil:
			done(c, ExplainUsers(err))
		case there.Logins == nil:
			noteMissing(c, off("the source gives out no passwords"))
		default:
			r.applyLogins(c, there.Logins.Logins, noteMissing)
		}
	})
}

// ExplainUsers adds the remedy to the error of site.Source.Users.
func ExplainUsers(err error) error {
	return fmt.Errorf("%w; the mirror's user needs Describe on the source cluster, and Alter if that is "+
		"Chronik, unless the mirror is --without users", err)
}

// loginPlan says which logins are set and removed.
type loginPlan struct {
	before, after ownership // what is recorded before and after the requests
	requests      []any
	own           []string // what keeps a value of this cluster
}

// localLogins is loginsOf for this cluster.
func localLogins(local site.Local, current *image.Image, mirror string) map[string]login {
	here := loginsOf(mirror, image.LoginsOf(current))
	for name, found := range here {
		who := request.Client{Principal: acl.UserPrefix + found.user}
		found.administers = found.user != "" && local.May(who, acl.Alter, acl.Cluster)
		here[name] = found
	}
	return here
}

func (r *round) applyLogins(c *kit.Context, source image.Logins, done steps.Done) {
	current := r.local.Image()
	here, chosen := localLogins(r.local, current, r.mirror.Name), r.chooseTenants(current, source.Tenants)
	source.Tenants = chosen.wanted
	plan := planLogins(&r.mirror, loginsOf(r.mirror.Name, source), here, image.MirroredAccess(current))
	r.notes = api.AppendNote(r.notes, "This cluster keeps its own values for ", append(plan.own, chosen.kept...))
	submit := func(c *kit.Context, request any, done steps.Done) { r.local.Submit(request)(c, done) }
	change := steps.Each(plan.requests, 1, submit)
	steps.InOrder(plan.before.save(r.local), change, plan.after.save(r.local), steps.Fail(chosen.err))(c, done)
}

// planLogins leaves alone what was set in this cluster. A user with a password of its own here gets none of
// the source's, not even for another mechanism.
func planLogins(mirror *image.Mirror, there, here map[string]login, stored image.Configs) loginPlan {
	plan := loginPlan{before: ownership{}, after: ownership{}}
	inUse, ownUsers := map[string]bool{}, map[string]bool{}
	isCopied := func(name string) bool { return slices.Contains(strings.Fields(stored[name]), here[name].value) }
	isOwn := func(name string) bool {
		// A former source takes the changes since the switch. But each cluster may have had its own password for
		// an administrator, whom the other's would lock out.
		returns := mirror.Reverses && stored[name] == "" && !here[name].administers
		return !isCopied(name) && here[name].value != there[name].value && !returns
	}
	var removals []any
	for name, local := range kit.InOrder(here) {
		_, inSource := there[name]
		ownUsers[local.user] = ownUsers[local.user] || isOwn(name)
		if inUse[name] = true; !inSource && isCopied(name) {
			removals = append(removals, local.remove)
		}
	}
	// Removals come first: a name that gets a password must not inherit the roles of a deleted user.
	plan.requests = removals
	for name, wanted := range kit.InOrder(there) {
		local, exists := here[name]
		switch inUse[name] = true; {
		case exists && isOwn(name), !exists && wanted.user != "" && ownUsers[wanted.user]:
			plan.own = append(plan.own, wanted.what)
		case exists && local.value == wanted.value:
			if stored[name] != wanted.value {
				plan.after[name] = wanted.value
			}
		default:
			plan.before[name], plan.after[name] = strings.TrimSpace(local.value+" "+wanted.value), wanted.value
			plan.requests = append(plan.requests, wanted.set)
		}
	}
	plan.after.forgetOthers(stored, mirror.Name+"/"+loginKind+"/", inUse)
	slices.Sort(plan.own)
	plan.own = slices.Compact(plan.own)
	return plan
}
