package syncer

import (
	"cmp"
	"fmt"
	"slices"
	"strings"

	"github.com/twmb/franz-go/pkg/kmsg"

	"github.com/chronik-go/chronik/actors/metadata/image"
	"github.com/chronik-go/chronik/actors/metadata/image/tenants"
	"github.com/chronik-go/chronik/actors/ops/mirror/api"
	"github.com/chronik-go/chronik/actors/ops/mirror/rules"
)

// tenantChoice says which tenants planLogins is to take for those of the source.
type tenantChoice struct {
	wanted tenants.Set // with the versions that they replace here
	kept   []string    // what keeps a value of this cluster
	err    error       // why the first of those that are refused is not copied
}

// chooseTenants treats tenants as the ACLs that they stand for. They wait for the DENYs that may restrict
// them, have no members of the source with --without acls, and stay as they are once an application has moved
// here (moved_applications.go).
func (r *round) chooseTenants(current *image.Image, source tenants.Set) (choice tenantChoice) {
	here, waits := image.Tenants(current), r.parts[api.ACLs].Problem != ""
	var own tenants.Set
	for _, t := range here {
		isOfTenant := func(topic *image.Topic) bool { return here.OfTopic(topic.Name) == t }
		switch {
		case !image.IsCopiedBy(current, r.mirror.Name, t):
			own = append(own, t)
		case waits || slices.ContainsFunc(r.promoted, isOfTenant):
			own, choice.wanted = append(own, t), append(choice.wanted, t)
			if there := source.Named(t.Name); !waits && (there == nil || there.Digest() != t.Digest()) {
				choice.kept = append(choice.kept, "tenant "+t.Name)
			}
		}
	}
	stays, selected := choice.wanted, r.selectedTenants(source)
	for _, there := range source {
		t, local := *there, here.Named(there.Name)
		isNew := local == nil || local.Prefix != t.Prefix
		if isNew {
			local = new(tenants.Tenant)
		}
		if t.Version = local.Version; !api.Copies(&r.mirror, api.ACLs) {
			t.Members, t.Admins = local.Members, local.Admins
		}
		other := cmp.Or(own.Overlapping(&t), own.Named(t.Name))
		switch {
		case waits, stays.Named(t.Name) != nil:
		case !isNew:
			choice.wanted = append(choice.wanted, &t)
		case !selected[there]:
		case other != nil && strings.HasPrefix(t.Prefix, other.Prefix): // All its names have an owner here.
			choice.kept = append(choice.kept, "tenant "+t.Name)
		default:
			if err := r.checkNewTenant(current, &t, other); err != nil {
				choice.err = cmp.Or(choice.err, err)
			} else {
				choice.wanted = append(choice.wanted, &t)
			}
		}
	}
	return choice
}

// selectedTenants returns those with a selected topic, and those whose prefix is selected as that of an ACL.
func (r *round) selectedTenants(source tenants.Set) map[*tenants.Tenant]bool {
	selection, selected := api.SelectionOf(&r.mirror), map[*tenants.Tenant]bool{}
	for _, t := range source {
		selected[t] = selection.SelectsACL(rules.ACL{
			Kind: kmsg.ACLResourceTypeTopic, Name: t.Prefix, Pattern: kmsg.ACLResourcePatternTypePrefixed,
		})
	}
	for name := range r.survey.Topics {
		if t := source.OfTopic(name); t != nil && selection.Selects(name) {
			selected[t] = true
		}
	}
	return selected
}

// checkNewTenant refuses a tenant that would take names from another, or give its members topics that are no
// copies of the source's.
func (r *round) checkNewTenant(current *image.Image, t, other *tenants.Tenant) error {
	if other != nil {
		return fmt.Errorf("the tenant %s with the prefix %s is not copied, since this cluster has %s with %s; "+
			"change that, or leave its topics out with --except", t.Name, t.Prefix, other.Name, other.Prefix)
	}
	for topic := range image.TopicsOf(current, t) {
		if topic.Copy.Value().Mirror != r.mirror.Name {
			return fmt.Errorf("the tenant %s is not copied, since it would get this cluster's own topic %s; delete "+
				"that, or set the tenant here", t.Name, topic.Name)
		}
	}
	return nil
}
