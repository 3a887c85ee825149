package operation

import (
	"fmt"
	"maps"
	"reflect"
	"slices"

	"github.com/chronik-go/chronik/actors/metadata/image"
	"github.com/chronik-go/chronik/actors/ops/mirror/api"
	"github.com/chronik-go/chronik/actors/ops/mirror/rules"
)

// optionalSettings returns pointers to the settings that a request may omit, by their names in JSON.
func optionalSettings(m *image.Mirror) map[string]any {
	return map[string]any{
		"credentials": &m.Credentials, "topics": &m.Topics, "except": &m.Except, "without": &m.Without,
		"replicas": &m.Replicas, "rate": &m.Rate, "max_lag_ns": &m.MaxLag, "keep_retention": &m.KeepRetention,
		"cuts": &m.Cuts,
	}
}

// keepSettings gives the omitted settings their values from before, and finds the risks of the others. Of a
// mirror that has ended, only one of the same addresses counts, and not its choice of topics.
func (a *addition) keepSettings(before image.Mirror) error {
	mirror, current := &a.plan.Mirror, a.local.Image()
	if !a.plan.Replaces && !slices.Equal(before.Seeds, mirror.Seeds) {
		before = image.Mirror{}
	} else if !a.plan.Replaces {
		before.Topics, before.Except = nil, nil
	}
	if mirror.Reverses { // After the last promotion, a reverse without topics has to take all that are left.
		before.Topics = nil
	}
	before.Except = rules.Filter(before.Except, func(name string) bool { // inherit excepts promoted ones anew.
		topic := current.Topic(name)
		return !slices.Contains(mirror.Topics, name) && (topic == nil || topic.Copy.Value().Mirror != mirror.Name)
	})
	before.Cuts = before.Cuts && api.Copies(mirror, api.Cuts)
	wanted, stored := optionalSettings(mirror), optionalSettings(&before)
	for _, name := range a.request.Reset {
		if wanted[name] == nil {
			return fmt.Errorf("reset takes %q, and not %.80q", slices.Sorted(maps.Keys(wanted)), name)
		}
	}
	for name, setting := range wanted {
		if value := reflect.ValueOf(setting).Elem(); value.IsZero() && !slices.Contains(a.request.Reset, name) {
			value.Set(reflect.ValueOf(stored[name]).Elem())
		}
	}
	if mirror.Cuts {
		mirror.Without = rules.Filter(mirror.Without, func(part string) bool { return part != api.Cuts })
	}
	if before.Name != "" {
		a.plan.Risks = risksOf(&before, mirror)
	}
	return nil
}

// risksOf returns a sentence for each change of the settings that may lose data or let somebody in.
func risksOf(before, after *image.Mirror) (risks []string) {
	add := func(applies bool, risk string) {
		if applies {
			risks = append(risks, risk)
		}
	}
	begins := func(part string) bool { return !api.Copies(before, part) && api.Copies(after, part) }
	ends := func(part string) bool { return api.Copies(before, part) && !api.Copies(after, part) }
	add(before.KeepRetention && !after.KeepRetention, "Records that the source has deleted are deleted here.")
	add(before.Credentials != "" && after.Credentials == "", "The mirror connects without TLS and login.")
	add(begins(api.Users), "The users of the source can log in here.")
	add(begins(api.ACLs), "The ACLs of the source apply here.")
	add(ends(api.Users) || ends(api.ACLs), "Access that the source revokes stays valid here.")
	add(ends(api.Groups), "Groups repeat or skip records after a switch.")
	add(ends(api.Cuts), "A failover can no longer keep transactions whole.")
	return risks
}
