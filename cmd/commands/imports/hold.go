package imports

import (
	"cmp"
	"context"
	"errors"
	"fmt"
	"maps"
	"slices"
	"strings"

	"github.com/twmb/franz-go/pkg/kadm"

	"github.com/chronik-go/chronik/actors/adminclient/ops"
	"github.com/chronik-go/chronik/actors/metadata/image/kafkaconfig"
	"github.com/chronik-go/chronik/actors/ops/mirror/rules"
	"github.com/chronik-go/chronik/actors/registry"
)

// held are the temporary configs of a topic while it is copied. They suspend retention and compaction until
// the records are compared, and raise the message size limit for batches that the source has accepted.
var held = map[string]string{
	policy: "delete", retentionTime: "-1", retentionBytes: "-1", maxMessageBytes: "104857600",
}

// withoutHold returns the configs that a topic would have if no import had held it. A config that somebody
// has changed since then keeps its new value. known is nil if no import has recorded anything of the topic.
func withoutHold(own map[string]string, known *stateValue) map[string]string {
	if known == nil {
		known = &stateValue{Held: isHeld(own)}
	}
	configs := rules.Merged(own)
	for key, value := range held {
		if !known.Held || own[key] != value {
			continue
		}
		delete(configs, key)
		if saved, set := known.Saved[key]; set {
			configs[key] = saved
		}
	}
	return configs
}

// isHeld reports whether a topic has all of the held configs.
func isHeld(configs map[string]string) bool { return maps.Equal(configs, rules.Merged(configs, held)) }

// withHoldHint adds to the refusal of a topic that it keeps the held configs of a killed import, if it does.
func withHoldHint(refusal error, own map[string]string, known *stateValue) error {
	if !known.Held || !isHeld(own) {
		return refusal
	}
	var before []string
	for _, key := range slices.Sorted(maps.Keys(held)) {
		before = append(before, key+"="+cmp.Or(known.Saved[key], "(default)"))
	}
	return fmt.Errorf("%w. An interrupted import has left its retention and compaction off; if you keep the "+
		"copy, set %s", refusal, strings.Join(before, ", "))
}

// hold gives a topic the held configs, and creates it if necessary. It saves the configs that it replaces
// first, so the next import can put them back if this one is killed.
func (r *run) hold(ctx context.Context, one *work) error {
	if one.State == isNew {
		if err := r.create(ctx, one); err != nil {
			return err
		}
	}
	next := one.snapshot()
	next.Held, next.Saved, next.Configs = true, one.own, rules.Merged(one.Configs, one.imported)
	if err := r.save(ctx, state{r.topicKey(one.Name): next}); err != nil {
		return err
	}
	if one.held = true; one.State == isNew {
		return nil
	}
	return r.to.alter(ctx, one.Name, configChanges(nil, held))
}

func (r *run) create(ctx context.Context, one *work) error {
	configs := map[string]*string{kafkaconfig.CopyOf: new(one.original.String())}
	for key, value := range rules.Merged(one.Configs, held) {
		configs[key] = &value
	}
	answer, err := r.to.admin.CreateTopic(ctx, int32(one.Partitions), int16(one.Replicas), configs, one.Name)
	if err != nil {
		return fmt.Errorf("%s, topic %s: %w", r.to.role, one.Name, ops.Refused(err, answer.ErrMessage))
	}
	one.copyID, one.own = idText(answer.ID), one.Configs
	return nil
}

// errRegistryIncomplete keeps an incomplete copy of the schema registry's topic held. The registry refuses
// writes to a held topic. Otherwise it would give out the ids of the missing schemas again.
var errRegistryIncomplete = errors.New("the schema registry is not ready until an import has succeeded")

// release gives a held topic the configs that it keeps, and records how far it was copied.
func (r *run) release(ctx context.Context, one *work) error {
	if one.Name == registry.Topic && !r.schemasCopied {
		return errRegistryIncomplete
	}
	if !r.wants(configsPart) { // The operator may have changed configs while the topic was held.
		if now := r.to.configs(ctx, []string{one.Name})[one.Name]; now.err == nil {
			one.own = withoutHold(now.Own, &stateValue{Held: true, Saved: one.own})
		}
	}
	next, final := one.snapshot(), one.own
	if r.wants(configsPart) {
		next.Configs, final = one.Configs, rules.Merged(r.destination(one).OperatorConfigs(), one.Configs)
	}
	if err := r.to.alter(ctx, one.Name, configChanges(rules.Merged(one.own, held), final)); err != nil {
		return err
	}
	if !slices.ContainsFunc(one.parts, func(p part) bool { return p.writing }) {
		for _, p := range one.parts {
			next.Ends = append(next.Ends, p.end)
		}
	}
	return r.save(ctx, state{r.topicKey(one.Name): next})
}

// snapshot returns the state of a topic that is recorded both before and after it is copied.
func (w *work) snapshot() *stateValue {
	value := &stateValue{SourceID: w.sourceID, CopyID: w.copyID, Configs: w.imported}
	for _, p := range w.parts {
		value.Compared = append(value.Compared, p.compared)
	}
	return value
}

// configChanges returns the changes that turn the configs of a topic into the wanted ones.
func configChanges(now, wanted map[string]string) []kadm.AlterConfig {
	var changes []kadm.AlterConfig
	for _, key := range slices.Sorted(maps.Keys(rules.Merged(now, wanted))) {
		value, stays := wanted[key]
		_, isHeld := held[key] // The request that has set it may have failed.
		if old, set := now[key]; !stays {
			changes = append(changes, kadm.AlterConfig{Op: kadm.DeleteConfig, Name: key})
		} else if !set || old != value || isHeld {
			changes = append(changes, kadm.AlterConfig{Name: key, Value: &value})
		}
	}
	return changes
}
