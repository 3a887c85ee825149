package syncer

import (
	"fmt"
	"slices"

	"github.com/chronik-go/chronik/actors/kit"
	"github.com/chronik-go/chronik/actors/metadata/image"
	"github.com/chronik-go/chronik/actors/ops/mirror/api"
	"github.com/chronik-go/chronik/actors/ops/mirror/rules"
	"github.com/chronik-go/chronik/actors/ops/mirror/site"
	"github.com/chronik-go/chronik/actors/ops/mirror/steps"
)

// Revocations are the users, roles, quotas, tenants and ACLs of a former source that the other cluster had
// copied, and has deleted since it took over. Left alone, they would be valid again after the next switch.
type Revocations struct {
	local   site.Local
	mirror  *image.Mirror
	copied  map[string]bool // by the other cluster, as names of ownership records
	records ownership

	deleted, kept []string
}

// NewRevocations returns an empty list. copied is from image.ExportedLogins.
func NewRevocations(local site.Local, mirror *image.Mirror, copied map[string][]string) *Revocations {
	r := &Revocations{local: local, mirror: mirror, copied: map[string]bool{}, records: ownership{}}
	for _, record := range copied[local.Image().ClusterID()] {
		r.copied[mirror.Name+"/"+record] = true
	}
	return r
}

// AddLogins compares the logins. An administrator keeps the password, so as not to be locked out.
func (r *Revocations) AddLogins(source image.Logins) {
	there := loginsOf(r.mirror.Name, source)
	for name, local := range kit.InOrder(localLogins(r.local, r.local.Image(), r.mirror.Name)) {
		switch _, inSource := there[name]; {
		case inSource && local.isTenant: // Its limits must not refuse the topics that are adopted before a round.
			r.records[name] = local.value
		case inSource:
		case r.copied[name] && !local.administers:
			r.records[name], r.deleted = local.value, append(r.deleted, local.what)
		default:
			r.kept = append(r.kept, local.what)
		}
	}
}

// AddACLs compares the ACLs of the selected topics.
func (r *Revocations) AddACLs(there []rules.ACL) {
	here := aclsOf(r.local.Image())
	for _, rule := range rules.Filter(rules.Without(here, there), api.SelectionOf(r.mirror).SelectsACL) {
		what := fmt.Sprintf("the ACL %q", rule)
		if name := recordName(r.mirror.Name, aclKind, rule); r.copied[name] {
			r.records[name], r.deleted = copiedACL, append(r.deleted, what)
		} else {
			r.kept = append(r.kept, what)
		}
	}
}

// AddGroupConfigs takes the configs of groups that the other cluster had copied for copies. The mirror then
// removes those that were deleted there since.
func (r *Revocations) AddGroupConfigs() {
	current := r.local.Image()
	for group := range current.ConfiguredGroups() {
		for key, value := range current.GroupConfigs(group) {
			if name := recordName(r.mirror.Name, groupKind, []string{group, key}); r.copied[name] {
				r.records[name] = digest(value)
			}
		}
	}
}

// Notes says what is deleted, and what stays although the source lacks it.
func (r *Revocations) Notes() (notes []string) {
	distinct := func(all []string) []string { return slices.Compact(slices.Sorted(slices.Values(all))) }
	notes = api.AppendNote(notes, "Deleted at the source since the switch, and so here too: ",
		distinct(r.deleted))
	return api.AppendNote(notes, "Only this cluster has, and keeps: ", distinct(r.kept))
}

// Save is the step that records the revoked ones as copies, which the mirror then removes.
func (r *Revocations) Save(c *kit.Context, done steps.Done) { r.records.save(r.local)(c, done) }
