package syncer

import (
	"crypto/sha256"
	"encoding/base64"
	"encoding/json"
	"maps"
	"slices"
	"strings"

	"github.com/chronik-go/chronik/actors/kit"
	"github.com/chronik-go/chronik/actors/metadata/controller"
	"github.com/chronik-go/chronik/actors/metadata/image"
	"github.com/chronik-go/chronik/actors/ops/mirror/site"
	"github.com/chronik-go/chronik/actors/ops/mirror/steps"
)

// A mirror changes and removes only what it has copied. It records that among the configs of
// image.MirroredAccessBroker, before it makes a change:
//
//	name                  value
//	MIRROR/acl/DIGEST     "copied", or "shared" if the ACL was found in both clusters
//	MIRROR/login/DIGEST   the digest of the value that was copied; during a change, of the old and the new one
//	image.TenantRecord    the same for a tenant, among the names of logins
//	MIRROR/group/DIGEST   the digests of the last two values of a group's config
//	MIRROR/offsets/DIGEST "copied", for a group that had offsets of a topic at its switch
//
// Package cuts has further records.
const (
	groupKind = "group"
	aclKind   = "acl"
	loginKind = "login"

	copiedACL = "copied"
	sharedACL = "shared"

	// perChange keeps a change far below the size of a command of the metadata log.
	perChange = 200
)

// digest returns a short name for a value that has only plain fields.
func digest(value any) string {
	data, _ := json.Marshal(value) // Plain fields always have an encoding.
	sum := sha256.Sum256(data)
	return base64.RawURLEncoding.EncodeToString(sum[:12])
}

func recordName(mirror, kind string, identity any) string {
	return mirror + "/" + kind + "/" + digest(identity)
}

// ownership has changes of these records. An empty value removes one.
type ownership map[string]string

// forgetOthers removes the records under a prefix that are not among the names in use.
func (changes ownership) forgetOthers(stored image.Configs, prefix string, inUse map[string]bool) {
	for name := range stored {
		if strings.HasPrefix(name, prefix) && !inUse[name] {
			changes[name] = ""
		}
	}
}

// save returns the step that stores the changes.
func (changes ownership) save(local site.Local) steps.Step {
	chunks := slices.Collect(slices.Chunk(slices.Sorted(maps.Keys(changes)), perChange))
	return steps.Each(chunks, 1, func(c *kit.Context, names []string, done steps.Done) {
		request := controller.AlterConfig{Broker: image.MirroredAccessBroker}
		for _, name := range names {
			change := controller.Change{Name: name, Operation: controller.Set, Value: changes[name]}
			if change.Value == "" {
				change.Operation = controller.Delete
			}
			request.Changes = append(request.Changes, change)
		}
		local.Submit(request)(c, done)
	})
}

// Disown returns the step after which the ACLs and users that a mirror has copied are this cluster's own.
func Disown(local site.Local, mirror string) steps.Step { return forgetAll(local, mirror+"/") }

// forgetAll returns the step that removes the records under a prefix.
func forgetAll(local site.Local, prefix string) steps.Step {
	return func(c *kit.Context, done steps.Done) {
		changes := ownership{}
		changes.forgetOthers(image.MirroredAccess(local.Image()), prefix, nil)
		changes.save(local)(c, done)
	}
}
