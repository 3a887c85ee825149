package imports

import (
	"cmp"
	"context"
	"errors"
	"fmt"
	"maps"
	"slices"

	"github.com/twmb/franz-go/pkg/kadm"
	"github.com/twmb/franz-go/pkg/kerr"

	"github.com/chronik-go/chronik/actors/metadata/image"
	"github.com/chronik-go/chronik/actors/metadata/image/kafkaconfig"
	"github.com/chronik-go/chronik/actors/ops/mirror/rules"
	"github.com/chronik-go/chronik/actors/registry"
	"github.com/chronik-go/chronik/internal/adminclient/ops"
)

// An import holds a topic by giving it the phase image.Importing. The topic then refuses producers, takes
// batches of any size, and neither deletes nor compacts records before they are compared.
var (
	importing    = image.Copy{Phase: image.Importing}.String()
	beginImport  = kadm.AlterConfig{Name: image.CopyConfig, Value: &importing}
	finishImport = kadm.AlterConfig{Name: image.CopyConfig, Op: kadm.DeleteConfig}
)

// copyState returns the state that an import or a mirror has given the topic, or nil.
func (t topicConfigs) copyState() *image.Copy {
	state, _ := image.ParseCopy(t.Effective[image.CopyConfig]) // The cluster refuses to change an unknown one.
	return state
}

// checkPhase refuses a topic of the new cluster that belongs to a mirror.
func (t topicConfigs) checkPhase() error {
	switch state := t.copyState(); {
	case state.Follows():
		return fmt.Errorf("the new cluster's topic follows the mirror %s: leave it out with --except", state.Mirror)
	case state.Is(image.Sealed):
		return errors.New("the new cluster's topic is sealed, since a standby cluster takes it over: " +
			"leave it out with --except")
	}
	return nil
}

// withHoldHint adds to the refusal of a topic what a killed import has left of its hold, if anything.
func withHoldHint(refusal error, topic string, here topicConfigs, known *stateValue) error {
	if here.copyState().Is(image.Importing) {
		return fmt.Errorf("%w. An unfinished import has left it read-only; if you keep the copy, run %s",
			refusal, howToRelease(topic))
	}
	return withSwapHint(refusal, here.Own, known)
}

func howToRelease(topic string) string {
	return fmt.Sprintf("chronik-server topic set %s --reset %s", topic, image.CopyConfig)
}

// hold gives a topic the phase image.Importing, and creates it if necessary. Swapped configs are put back
// along with that, and so before the state forgets them.
func (r *run) hold(ctx context.Context, topic *work) (err error) {
	if topic.State == isNew {
		err = r.create(ctx, topic)
		topic.held = err == nil
	} else if err = r.checkBounds(ctx, topic); err == nil {
		topic.held = true // A request that fails may have been applied.
		err = r.to.changePhase(ctx, topic.Name, append(configChanges(topic.own, topic.found), beginImport))
	}
	if err != nil {
		return err
	}
	topic.found = topic.own
	next := topic.snapshot()
	next.Configs = rules.Merged(topic.Configs, topic.imported)
	return r.save(ctx, state{r.topicKey(topic.Name): next})
}

// checkBounds refuses a topic whose tenant does not allow the configs that release would give it. The topic
// would stay held otherwise, without any retention.
func (r *run) checkBounds(ctx context.Context, topic *work) error {
	changes := configChanges(r.finalConfigs(topic), topic.found)
	if len(changes) == 0 {
		return nil
	}
	answers, _ := r.to.admin.ValidateAlterTopicConfigs(ctx, changes, topic.Name) // release reports the rest.
	if len(answers) == 0 || !errors.Is(answers[0].Err, kerr.PolicyViolation) {
		return nil
	}
	return fmt.Errorf("%s: %w", r.to.role, ops.Refused(answers[0].Err, answers[0].ErrMessage))
}

// finalConfigs returns the configs that a topic has after the import.
func (r *run) finalConfigs(topic *work) map[string]string {
	if !r.wants(configsPart) {
		return topic.own
	}
	return rules.Merged(r.destination(topic).OperatorConfigs(), topic.Configs)
}

func (r *run) create(ctx context.Context, topic *work) error {
	configs := map[string]*string{kafkaconfig.CopyOf: new(topic.original.String()), image.CopyConfig: &importing}
	for key, value := range topic.Configs {
		configs[key] = &value
	}
	partitions, replicas := int32(topic.Partitions), int16(topic.Replicas)
	answer, err := r.to.admin.CreateTopic(ctx, partitions, replicas, configs, topic.Name)
	if err != nil {
		return fmt.Errorf("%s, topic %s: %w", r.to.role, topic.Name, ops.Refused(err, answer.ErrMessage))
	}
	topic.copyID, topic.own = idText(answer.ID), topic.Configs
	return nil
}

// errRegistryIncomplete keeps an incomplete copy of the schema registry's topic held. The registry refuses
// writes to a held topic. Otherwise it would give out the ids of the missing schemas again.
var errRegistryIncomplete = errors.New("the schema registry is not ready until an import has succeeded")

// release makes a held topic writable, gives it its final configs, and records how far it was copied.
func (r *run) release(ctx context.Context, topic *work) error {
	if topic.Name == registry.Topic && !r.schemasCopied {
		return errRegistryIncomplete
	}
	next := topic.snapshot()
	if r.wants(configsPart) {
		next.Configs = topic.Configs
	}
	changes := append(configChanges(r.finalConfigs(topic), topic.found, topic.own), finishImport)
	if err := r.to.changePhase(ctx, topic.Name, changes); err != nil {
		return err
	}
	if !slices.ContainsFunc(topic.parts, func(p part) bool { return p.writing }) {
		for _, p := range topic.parts {
			next.Ends = append(next.Ends, p.end)
		}
	}
	return r.save(ctx, state{r.topicKey(topic.Name): next})
}

// snapshot returns the state of a topic that is recorded both before and after it is copied.
func (w *work) snapshot() *stateValue {
	value := &stateValue{SourceID: w.sourceID, CopyID: w.copyID, Configs: w.imported}
	for _, p := range w.parts {
		value.Compared = append(value.Compared, p.compared)
	}
	return value
}

// changePhase makes changes that begin or end an import, unless a mirror has taken the topic since the plan.
// It looks first, because deleting image.CopyConfig would also open a sealed topic.
func (c *cluster) changePhase(ctx context.Context, topic string, changes []kadm.AlterConfig) error {
	var outcome error
	err := retry(ctx, func() error {
		now := c.configs(ctx, []string{topic})[topic]
		if outcome = now.checkPhase(); outcome != nil {
			return nil
		}
		outcome = c.alter(ctx, topic, changes)
		if errors.Is(outcome, kerr.InvalidUpdateVersion) ||
			now.err == nil && errors.Is(outcome, kerr.UnknownTopicOrPartition) {
			// The node lacks the latest metadata. An error without a code is retried.
			return errors.New(outcome.Error())
		}
		return nil
	})
	return cmp.Or(err, outcome)
}

// configChanges returns the changes that give a topic the wanted configs, whichever of the others it has.
func configChanges(wanted map[string]string, others ...map[string]string) []kadm.AlterConfig {
	var changes []kadm.AlterConfig
	for _, key := range slices.Sorted(maps.Keys(rules.Merged(wanted, rules.Merged(others...)))) {
		value, stays := wanted[key]
		lacks := func(configs map[string]string) bool {
			old, set := configs[key]
			return !set || old != value
		}
		if !stays {
			changes = append(changes, kadm.AlterConfig{Op: kadm.DeleteConfig, Name: key})
		} else if slices.ContainsFunc(others, lacks) {
			changes = append(changes, kadm.AlterConfig{Name: key, Value: &value})
		}
	}
	return changes
}
