package jobs

import (
	"bytes"
	"context"
	"crypto/pbkdf2"
	"crypto/sha256"
	"crypto/sha512"
	"fmt"
	"maps"
	"slices"

	"github.com/twmb/franz-go/pkg/kmsg"

	"github.com/chronik-go/chronik/actors/metadata/controller"
	"github.com/chronik-go/chronik/actors/metadata/image"
	"github.com/chronik-go/chronik/actors/metadata/image/acl"
	"github.com/chronik-go/chronik/actors/metadata/image/users"
	"github.com/chronik-go/chronik/actors/ops/backup/manifest"
	"github.com/chronik-go/chronik/protocol"
)

// A new cluster is usually started from the files of the old one, so its bootstrap creates the first user
// with the password and the ACLs of the old cluster's first day. A restore undoes what the old cluster had
// changed since. A password that somebody has set in the new cluster stays.

// firstUserPlan is what a restore changes about the user of access.first_user.
type firstUserPlan struct {
	replaced map[string]bool // the users that get the credentials of the backup
	// changes are made in order. New credentials come before removals, since a user without any loses its
	// roles, and ACLs go before credentials, by which a repeated restore recognises the user.
	changes []any
}

// firstUserCredentials returns the credentials that have the password of this node's access.first_user.
func (n *Node) firstUserCredentials(i *image.Image) (keys []users.Key) {
	name, password := n.FirstUser()
	for _, mechanism := range users.Mechanisms() {
		c, has := i.Users().Find(name, mechanism)
		if !has {
			continue
		}
		hash := sha256.New
		if mechanism == users.SHA512 {
			hash = sha512.New
		}
		salted, err := pbkdf2.Key(hash, password, c.Salt, int(c.Iterations), hash().Size())
		if err == nil && bytes.Equal(users.FromSalted(mechanism, salted, nil, 0).StoredKey, c.StoredKey) {
			keys = append(keys, users.Key{User: name, Mechanism: mechanism})
		}
	}
	return keys
}

// planFirstUser decides what becomes of the first user. It asks all nodes, since only some may have the
// setting. If the only such node does not answer, the report says that the user keeps its password.
func (r *restore) planFirstUser(ctx context.Context, i *image.Image) {
	r.firstUser = firstUserPlan{replaced: map[string]bool{}}
	if i.Users().Len() == 0 {
		return
	}
	initial := map[string][]users.Key{}
	for _, broker := range i.Brokers() {
		response, _ := r.callControl(ctx, broker.ID, requestFirstUser) // See above.
		if keys := response.FirstUser; len(keys) > 0 {
			initial[keys[0].User] = keys
		}
	}
	for _, user := range slices.Sorted(maps.Keys(initial)) {
		r.planInitialUser(i, user, initial[user])
	}
}

// planInitialUser plans the changes for a user whose initial credentials came from the setting.
func (r *restore) planInitialUser(i *image.Image, user string, initial []users.Key) {
	saved, plan := credentialsOf(r.backup, user), &r.firstUser
	wasFirst := r.backup.FirstUser == user || slices.ContainsFunc(r.backup.ACLs, func(rule manifest.ACL) bool {
		return isInitialACL(bindingOf(rule), user) // Backups of earlier releases do not name their first user.
	})
	if len(saved) == 0 && !wasFirst {
		return
	}
	hasOwn := slices.ContainsFunc(users.Mechanisms(), func(mechanism users.Mechanism) bool {
		c, has := i.Users().Find(user, mechanism)
		return has && !slices.Contains(initial, users.Key{User: user, Mechanism: mechanism}) &&
			!bytes.Equal(c.StoredKey, saved[mechanism].StoredKey)
	})
	if !hasOwn && wasFirst && (len(saved) == 0 || hasAdministrator(r.backup)) {
		r.planRevokedACLs(i, user)
	}
	for _, mechanism := range slices.Sorted(maps.Keys(saved)) {
		if key, c := (users.Key{User: user, Mechanism: mechanism}), saved[mechanism]; !hasOwn {
			plan.changes = append(plan.changes, controller.AlterCredential{Key: key, Credential: &c})
		}
	}
	for _, key := range initial {
		if _, has := saved[key.Mechanism]; hasOwn || !has {
			plan.changes = append(plan.changes, controller.AlterCredential{Key: key})
		}
	}
	switch plan.replaced[user] = !hasOwn; {
	case hasOwn:
		r.note("The user %s keeps only the password that was set here, and not that of access.first_user.", user)
	case len(saved) == 0:
		r.note("The user %s of access.first_user was deleted in the old cluster, and is deleted here. Later "+
			"commands need another login.", user)
	default:
		r.note("The user %s of access.first_user gets the password that it had in the old cluster, which later "+
			"commands need. To keep a password of your choice, set it with user set before the restore.", user)
	}
}

// planRevokedACLs removes the ACLs from the bootstrap that the old cluster no longer had.
func (r *restore) planRevokedACLs(i *image.Image, user string) {
	var revoke controller.DeleteACLs
	for b := range i.ACLs().All() {
		isSaved := func(rule manifest.ACL) bool { return bindingOf(rule) == b }
		if isInitialACL(b, user) && !slices.ContainsFunc(r.backup.ACLs, isSaved) {
			revoke.Filters = append(revoke.Filters, acl.Filter{
				Type: b.Type, Name: new(b.Name), Kind: b.Kind, Principal: new(b.Principal), Host: new(b.Host),
				Operation: b.Operation, Permission: b.Permission,
			})
		}
	}
	if len(revoke.Filters) > 0 {
		r.firstUser.changes = append(r.firstUser.changes, revoke)
		r.note("The user %s of access.first_user loses the ACLs that it no longer had in the old cluster.", user)
	}
}

// isInitialACL reports whether the bootstrap of a cluster gives its first user that ACL.
func isInitialACL(b acl.Binding, user string) bool {
	return b.Principal == "User:"+user && b.Host == "*" && b.Operation == kmsg.ACLOperationAll &&
		b.Permission == kmsg.ACLPermissionTypeAllow && b.Kind == kmsg.ACLResourcePatternTypeLiteral &&
		(b.Name == "*" || b.Resource == acl.Cluster)
}

// hasAdministrator reports whether an ACL of the backup lets somebody change ACLs. Otherwise the old cluster
// relied on super users, which may not come back.
func hasAdministrator(m *manifest.Manifest) bool {
	return slices.ContainsFunc(m.ACLs, func(rule manifest.ACL) bool {
		b := bindingOf(rule)
		return b.Resource == acl.Cluster && b.Permission == kmsg.ACLPermissionTypeAllow &&
			(b.Operation == kmsg.ACLOperationAll || b.Operation == kmsg.ACLOperationAlter)
	})
}

func credentialsOf(m *manifest.Manifest, user string) map[users.Mechanism]users.Credential {
	saved := map[users.Mechanism]users.Credential{}
	for _, c := range m.Credentials {
		if c.User == user {
			saved[users.Mechanism(c.Mechanism)] = users.Credential{
				Salt: c.Salt, Iterations: c.Iterations, StoredKey: c.StoredKey, ServerKey: c.ServerKey,
			}
		}
	}
	return saved
}

// restoreFirstUser comes after the other users, so that somebody can always log in and repeat the restore.
func (r *restore) restoreFirstUser(ctx context.Context) error {
	for _, request := range r.firstUser.changes {
		err := r.submitWithRetry(ctx, request)
		if err != nil && protocol.CodeOf(err) != protocol.ResourceNotFound { // A retried removal finds nothing.
			return fmt.Errorf("restore the user of access.first_user: %w", err)
		}
	}
	return nil
}
