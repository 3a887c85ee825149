package jobs

import (
	"bytes"
	"context"
	"fmt"
	"maps"
	"slices"

	"github.com/twmb/franz-go/pkg/kmsg"

	"github.com/chronik-go/chronik/actors/metadata/controller"
	"github.com/chronik-go/chronik/actors/metadata/image"
	"github.com/chronik-go/chronik/actors/metadata/image/acl"
	"github.com/chronik-go/chronik/actors/metadata/image/kafkaconfig"
	"github.com/chronik-go/chronik/actors/metadata/image/quotas"
	"github.com/chronik-go/chronik/actors/metadata/image/users"
	"github.com/chronik-go/chronik/actors/ops/backup/manifest"
	"github.com/chronik-go/chronik/protocol"
)

// aclsPerChange keeps a change far below the size of a command of the metadata log.
const aclsPerChange = 100

// settingsOf returns a manifest with the cluster metadata other than topics. Delegation tokens and the
// cluster secret are omitted, so that read access to the bucket is not enough to authenticate. Per-broker
// configs are omitted because a new cluster has other brokers.
func settingsOf(i *image.Image) *manifest.Manifest {
	m := &manifest.Manifest{
		Cluster: i.ClusterID(), NextProducerID: i.NextProducerID(), Defaults: i.DefaultConfigs(),
		GroupConfigs: map[string]manifest.Configs{}, ClientMetrics: map[string]manifest.Configs{},
	}
	for group := range i.ConfiguredGroups() {
		m.GroupConfigs[group] = i.GroupConfigs(group)
	}
	for all := i.ClientMetrics().Iterator(); !all.Done(); {
		name, configs, _ := all.Next()
		m.ClientMetrics[name] = configs
	}
	for key, c := range i.Users().All() {
		m.Credentials = append(m.Credentials, manifest.Credential{
			User: key.User, Mechanism: int8(key.Mechanism), Salt: c.Salt, Iterations: c.Iterations,
			StoredKey: c.StoredKey, ServerKey: c.ServerKey,
		})
	}
	for one := range i.ACLs().All() {
		m.ACLs = append(m.ACLs, manifest.ACL{
			Type: int8(one.Type), Name: one.Name, Pattern: int8(one.Kind), Principal: one.Principal, Host: one.Host,
			Operation: int8(one.Operation), Permission: int8(one.Permission),
		})
	}
	for one := range i.ACLs().Members() {
		m.Members = append(m.Members, manifest.Member{
			Group: one.Group, Principal: one.Principal, Orphaned: i.ACLs().IsOrphaned(one),
		})
	}
	for entity, values := range i.Quotas().All() {
		quota := manifest.Quota{Entity: map[string]*string{}, Limits: map[string]float64{}}
		for _, part := range entity.Parts() {
			quota.Entity[part.Type] = part.Name
		}
		for key, value := range values.All() {
			quota.Limits[key.String()] = value
		}
		m.Quotas = append(m.Quotas, quota)
	}
	for _, t := range image.Tenants(i) {
		m.Tenants = append(m.Tenants, []byte(t.String()))
	}
	return m
}

// change is an idempotent request to the controller.
type change struct {
	what    string // names it in a sentence
	request any
	// optional says that the restore goes on with a note if this cluster refuses it as invalid, as it may with
	// other bounds in its configuration.
	optional bool
}

// apply makes changes in any order, and repeats those that may succeed later.
func (r *restore) apply(ctx context.Context, step string, changes []change) error {
	refusals, done := make([]error, len(changes)), r.progress.counter(step, len(changes))
	err := each(ctx, len(changes), func(ctx context.Context, i int) error {
		defer done()
		err := r.submitWithRetry(ctx, changes[i].request)
		switch code := protocol.CodeOf(err); {
		case err == nil:
		case changes[i].optional && (code == protocol.InvalidConfig || code == protocol.InvalidRequest):
			refusals[i] = err
		default:
			return fmt.Errorf("restore %s: %w", changes[i].what, err)
		}
		return nil
	})
	for i, refused := range refusals {
		if refused != nil {
			r.note("This cluster refuses %s: %v", changes[i].what, refused)
		}
	}
	return err
}

// submitWithRetry retries a change while there is no controller, or the request times out or is throttled.
func (n *Node) submitWithRetry(ctx context.Context, request any) error {
	for wait := (retrier{limit: stallTimeout}); ; {
		err := n.submit(ctx, request)
		switch protocol.CodeOf(err) {
		case protocol.RequestTimedOut, protocol.NotController, protocol.ThrottlingQuotaExceeded:
			if wait.pause(ctx) {
				continue
			}
		}
		return err
	}
}

// accessChanges returns the changes that bring back users, ACLs, members of groups and quotas. What the
// cluster has stays.
func accessChanges(m *manifest.Manifest, i *image.Image) []change {
	var changes []change
	own := ownUsers(m, i)
	for _, c := range m.Credentials {
		key := users.Key{User: c.User, Mechanism: users.Mechanism(c.Mechanism)}
		if _, has := i.Users().Find(key.User, key.Mechanism); !has && !own[c.User] {
			changes = append(changes, change{what: fmt.Sprintf("user %q", c.User), request: controller.AlterCredential{
				Key: key, Credential: &users.Credential{
					Salt: c.Salt, Iterations: c.Iterations, StoredKey: c.StoredKey, ServerKey: c.ServerKey,
				},
			}})
		}
	}
	for some := range slices.Chunk(m.ACLs, aclsPerChange) {
		var create controller.CreateACLs
		for _, one := range some {
			create.ACLs = append(create.ACLs, bindingOf(one))
		}
		changes = append(changes, change{what: "ACLs", request: create})
	}
	for some := range slices.Chunk(m.Members, aclsPerChange) {
		var alter controller.AlterMembers
		for _, one := range some {
			if member := (acl.Member{Group: one.Group, Principal: one.Principal}); one.Orphaned {
				alter.AddOrphaned = append(alter.AddOrphaned, member)
			} else {
				alter.Add = append(alter.Add, member)
			}
		}
		changes = append(changes, change{what: "members of roles", request: alter})
	}
	for _, quota := range m.Quotas {
		changes = append(changes, quotaChange(quota, i))
	}
	return changes
}

// ownUsers returns the users of a backup that have got a password in this cluster. They get none of the old
// ones, not even for another mechanism. Credentials that an interrupted restore has brought do not count.
func ownUsers(m *manifest.Manifest, i *image.Image) map[string]bool {
	old, named := map[users.Key][]byte{}, map[string]bool{}
	for _, c := range m.Credentials {
		old[users.Key{User: c.User, Mechanism: users.Mechanism(c.Mechanism)}], named[c.User] = c.StoredKey, true
	}
	own := map[string]bool{}
	for key, c := range i.Users().All() {
		if named[key.User] && !bytes.Equal(old[key], c.StoredKey) {
			own[key.User] = true
		}
	}
	return own
}

// unusableACLs describes the ACLs of a backup that can match no client. They are restored all the same,
// because access.open_unruled would open a resource that lost its only ACL.
func unusableACLs(m *manifest.Manifest) (described []string) {
	for _, one := range m.ACLs {
		if b := bindingOf(one); b.CheckUsable() != nil {
			described = append(described, b.String())
		}
	}
	return described
}

func bindingOf(one manifest.ACL) acl.Binding {
	return acl.Binding{
		Pattern: acl.Pattern{
			Resource: acl.Resource{Type: acl.ResourceType(one.Type), Name: one.Name},
			Kind:     kmsg.ACLResourcePatternType(one.Pattern),
		},
		Entry: acl.Entry{
			Principal: one.Principal, Host: one.Host, Operation: acl.Operation(one.Operation),
			Permission: kmsg.ACLPermissionType(one.Permission),
		},
	}
}

func quotaChange(quota manifest.Quota, i *image.Image) change {
	var alter controller.AlterQuota
	for _, kind := range slices.Sorted(maps.Keys(quota.Entity)) {
		alter.Parts = append(alter.Parts, quotas.Part{Type: kind, Name: quota.Entity[kind]})
	}
	entity, _ := quotas.EntityOf(alter.Parts...) // the controller says what is wrong with it
	for _, name := range slices.Sorted(maps.Keys(quota.Limits)) {
		key, known := quotas.KeyOf(name)
		if _, has := i.Quotas().Of(entity).Of(key); !known || !has {
			alter.Limits = append(alter.Limits, controller.Limit{Key: name, Value: quota.Limits[name]})
		}
	}
	return change{what: "the quota of " + entity.String(), request: alter, optional: true}
}

// isRestored reports whether a config of all brokers comes back as it was. Throttles were for a move between
// nodes that are gone, and skipSchemaIDs carries on the gaps.
func isRestored(name string) bool {
	return name != kafkaconfig.LeaderThrottle && name != kafkaconfig.FollowerThrottle &&
		name != kafkaconfig.RegistryIDGaps
}

// defaultsOf returns the configs of all brokers after the restore.
func defaultsOf(m *manifest.Manifest, i *image.Image) manifest.Configs {
	defaults := manifest.Configs{}
	for name, value := range m.Defaults {
		if isRestored(name) && kafkaconfig.ValidateBroker(manifest.Configs{name: value}, nil) == nil {
			defaults[name] = value
		}
	}
	maps.Copy(defaults, i.DefaultConfigs())
	return defaults
}

// configChanges returns the changes that bring back the configs of groups and what clients report.
func configChanges(m *manifest.Manifest, i *image.Image) []change {
	var changes []change
	for _, group := range slices.Sorted(maps.Keys(m.GroupConfigs)) {
		has := i.GroupConfigs(group)
		alter := controller.AlterConfig{Group: group, Changes: lacking(m.GroupConfigs[group], has)}
		changes = append(changes, change{fmt.Sprintf("the configs of group %q", group), alter, true})
	}
	for _, name := range slices.Sorted(maps.Keys(m.ClientMetrics)) {
		has, _ := i.ClientMetrics().Get(name)
		alter := controller.AlterConfig{ClientMetrics: name, Changes: lacking(m.ClientMetrics[name], has)}
		changes = append(changes, change{fmt.Sprintf("the client metrics %q", name), alter, true})
	}
	return changes
}

// lacking returns the changes that set the wanted configs that are not set.
func lacking(wanted, has manifest.Configs) []controller.Change {
	var changes []controller.Change
	for _, name := range slices.Sorted(maps.Keys(wanted)) {
		if _, set := has[name]; !set {
			changes = append(changes, controller.Change{Name: name, Operation: controller.Set, Value: wanted[name]})
		}
	}
	return changes
}
