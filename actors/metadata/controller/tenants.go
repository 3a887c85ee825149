package controller

import (
	"maps"
	"slices"
	"strconv"
	"strings"

	"github.com/chronik-go/chronik/actors/metadata/image"
	"github.com/chronik-go/chronik/actors/metadata/image/acl"
	"github.com/chronik-go/chronik/actors/metadata/image/kafkaconfig"
	"github.com/chronik-go/chronik/actors/metadata/image/tenants"
	"github.com/chronik-go/chronik/protocol"
)

// MaxTenants bounds the tenants of a cluster. Every node tells the others the usage of each, every second.
const MaxTenants = 1000

// SetTenant returns the request that stores a tenant in place of the one with its Version. The limits may be
// below the usage: nothing is deleted to meet them.
func SetTenant(t tenants.Tenant) AlterConfig {
	change := Change{Name: t.Name, Operation: Set, Value: t.String()}
	return AlterConfig{Broker: image.TenantBroker, Changes: []Change{change}}
}

// RemoveTenant returns the request that removes a tenant. Its topics and groups stay.
func RemoveTenant(name string) AlterConfig {
	return AlterConfig{Broker: image.TenantBroker, Changes: []Change{{Name: name, Operation: Delete}}}
}

// checkTenants validates the changes of the tenants, and gives the changed ones their version.
func checkTenants(tail *image.Image, next map[string]string, changes []Change) error {
	if len(next) > MaxTenants {
		return refuse(protocol.PolicyViolation, "There would be more than %d tenants.", MaxTenants)
	}
	all := image.Tenants(tail)
	for _, change := range changes {
		if change.Operation == Delete {
			all = all.Without(change.Name)
			continue
		}
		t, err := tenants.Parse(change.Value)
		if err == nil {
			err = checkTenant(all, change.Name, &t)
		}
		if err != nil {
			return err
		}
		if next[t.Name] != image.StoredTenants(tail)[t.Name] {
			t.Version = tail.Version() + 1
			next[t.Name], all = t.String(), all.With(&t)
		}
	}
	return nil
}

func checkTenant(all tenants.Set, name string, t *tenants.Tenant) error {
	if err := t.Check(); err != nil {
		return err
	}
	for _, principal := range slices.Concat(t.Members, t.Admins) {
		if err := acl.CheckTenantPrincipal(principal); err != nil {
			return err
		}
	}
	for config, bound := range t.Bounds {
		definition := kafkaconfig.Topic.Lookup(config)
		if definition == nil || definition.Type != kafkaconfig.Int && definition.Type != kafkaconfig.Long {
			return refuse(protocol.InvalidConfig, "%.100s is no topic config that is a whole number.", config)
		}
		for _, end := range []int64{bound.Min, bound.Max} {
			if reason := definition.Check(strconv.FormatInt(end, 10)); end > 0 && reason != "" {
				return refuse(protocol.InvalidConfig, "The bound of %s is no value of it. %s", config, reason)
			}
		}
	}
	before, other := all.Named(name), all.Overlapping(t)
	switch {
	case t.Name != name:
		return refuse(protocol.InvalidRequest, "The tenant %s cannot be stored under another name.", t.Name)
	case before == nil && t.Version != 0, before != nil && before.Version != t.Version:
		return refuse(protocol.InvalidUpdateVersion, "The tenant %s has changed meanwhile.", name)
	case other != nil:
		return refuse(protocol.PolicyViolation, "The prefix %s overlaps with %s, that of the tenant %s.",
			t.Prefix, other.Prefix, other.Name)
	}
	return nil
}

// limitingTenant returns the tenant whose limits hold for a topic with these configs, or nil.
func limitingTenant(tail *image.Image, topic string, configs map[string]string) *tenants.Tenant {
	t := image.Tenants(tail).OfTopic(topic)
	if value, isCopy := configs[image.CopyConfig]; t != nil && isCopy {
		if state, _ := image.ParseCopy(value); state.CopiesFor(tail, t) { // changeCopy refuses a malformed one.
			return nil
		}
	}
	return t
}

// admitPartitions refuses to add partitions to a topic if its tenant would have more than its limit.
func admitPartitions(tail *image.Image, topic string, configs map[string]string, added int) error {
	t := limitingTenant(tail, topic, configs)
	if t == nil || t.Partitions == 0 {
		return nil
	}
	if has := image.CountTopics(tail, t).Partitions; has+added > t.Partitions {
		return refuse(protocol.PolicyViolation, "The tenant %s has %d of its %d partitions, and topic %s would "+
			"add %d.", t.Name, has, t.Partitions, topic, added)
	}
	return nil
}

// withBoundedDefaults returns the configs of a new topic, with the nearest allowed value in place of each
// default that its tenant does not allow. A topic that is restored or copied gets no such value, since a
// shorter retention would delete its records.
func (p *Planner) withBoundedDefaults(tail *image.Image, r CreateTopic) map[string]*string {
	t := image.Tenants(tail).OfTopic(r.Name)
	if t == nil || !r.ID.IsZero() || r.Configs[image.CopyConfig] != nil {
		return r.Configs
	}
	configs := map[string]*string{}
	for name, bound := range t.Bounds {
		if value, isSet := topicNumber(p.layers(tail), nil, name); isSet && bound.Nearest(value) != value {
			configs[name] = new(strconv.FormatInt(bound.Nearest(value), 10))
		}
	}
	for name, value := range r.Configs {
		configs[name] = value
		most := t.Bounds[name].Max
		if most > 0 && value != nil && *value == "-1" && strings.HasPrefix(r.Name, tenants.DeadLetterPrefix) {
			configs[name] = new(strconv.FormatInt(most, 10)) // Workers ask to keep dead letters as long as possible.
		}
	}
	return configs
}

// checkBounds refuses valid configs that give a topic a value outside the bounds of its tenant. A value that
// the topic has already may stay. current is nil for a new topic.
func (p *Planner) checkBounds(tail *image.Image, name string, current *image.Topic, next image.Configs,
) error {
	t := limitingTenant(tail, name, next)
	if current != nil && current.Copy != nil && current.Copy.String() == next[image.CopyConfig] {
		t = image.Tenants(tail).OfTopic(name) // A client asks, since a mirror also renews the copy state.
	}
	if t == nil {
		return nil
	}
	return CheckBounds(t, name, p.layers(tail), current, next)
}

// CheckBounds is checkBounds for a given tenant and the defaults in layers.
func CheckBounds(t *tenants.Tenant, name string, layers kafkaconfig.Layers, current *image.Topic,
	next image.Configs,
) error {
	for _, config := range slices.Sorted(maps.Keys(t.Bounds)) {
		value, isSet := topicNumber(layers, next, config)
		if current != nil {
			before, _ := topicNumber(layers, current.Configs, config)
			isSet = isSet && before != value
		}
		if bound := t.Bounds[config]; isSet && bound.Nearest(value) != value {
			return refuse(protocol.PolicyViolation, "The tenant %s allows %s %s, and topic %s would have %d.",
				t.Name, config, bound, name, value)
		}
	}
	return nil
}

// topicNumber returns the value that is in effect for a topic with these configs.
func topicNumber(layers kafkaconfig.Layers, configs image.Configs, name string) (_ int64, isSet bool) {
	layers.Topic = configs
	value, err := strconv.ParseInt(strings.TrimSpace(layers.TopicValue(name)), 10, 64)
	if whole, isLocal := strings.CutPrefix(name, "local."); isLocal && value == -2 { // It follows the whole log.
		return topicNumber(layers, configs, whole)
	}
	return value, err == nil
}
