package syncer

import (
	"fmt"
	"slices"
	"time"

	"github.com/chronik-go/chronik/actors/kit"
	"github.com/chronik-go/chronik/actors/kit/planted"
	"github.com/chronik-go/chronik/actors/metadata/image"
	"github.com/chronik-go/chronik/actors/ops/mirror/api"
	"github.com/chronik-go/chronik/actors/ops/mirror/rules"
	"github.com/chronik-go/chronik/actors/ops/mirror/site"
	"github.com/chronik-go/chronik/actors/ops/mirror/steps"
	"github.com/chronik-go/chronik/protocol"
)

// seal returns the step that makes some topics of a Chronik source read-only. The source first validates all
// of them, so that a missing permission for one stops no producer of another. Then the step calls begin, or
// ends if that is nil.
func (r *round) seal(topics []*image.Topic, m measurement, begin func(*kit.Context)) steps.Step {
	cluster, attempts := r.local.Image().ClusterID(), map[string]uint64{}
	isSealedBy := func(source *site.Topic, attempt uint64) bool {
		return source.Copy.Is(image.Sealed) && source.Copy.Cluster == cluster && source.Copy.Attempt >= attempt
	}
	for _, topic := range topics {
		attempts[topic.Name] = topic.Copy.Attempt
	}
	open := rules.Filter(r.sourcesOf(topics), func(source *site.Topic) bool {
		return m.there.Of(site.Place{Topic: source.Name}).Copy != nil &&
			!isSealedBy(source, attempts[source.Name]) && !planted.PromoteUnsealed
	})
	return steps.InOrder(r.source.DescribeCopies(open), func(c *kit.Context, done steps.Done) {
		states, reserved := map[string]image.Copy{}, r.reserved(topics)
		for _, source := range open {
			if source.Copy.Is(image.Sealed, image.Importing) && !isSealedBy(source, 0) {
				done(c, fmt.Errorf("another standby or an import holds the topic %s at the source", source.Name))
				return
			}
			if !isSealedBy(source, attempts[source.Name]) {
				states[source.Name] = sealOf(source, cluster, attempts[source.Name], reserved)
			}
		}
		r.source.SetCopies(states, true)(c, func(c *kit.Context, err error) {
			if err != nil || begin == nil || len(states) == 0 {
				done(c, explainSeal(err))
				return
			}
			begin(c)
			r.source.SetCopies(states, false)(c, func(c *kit.Context, err error) { done(c, explainSeal(err)) })
		})
	})
}

// sealOf returns the state with which a cluster seals a topic of its source, whose Copy is known.
func sealOf(source *site.Topic, cluster string, attempt uint64, reserved *image.TopicPatterns,
) image.Copy {
	version := source.Copy.Value().Version
	return image.Copy{
		Phase: image.Sealed, Version: version, Cluster: cluster, Attempt: attempt, Reserved: reserved,
	}
}

// reserved returns the topics that the source may no longer create once some are sealed. It is nil if the
// mirror goes on with others. The names that the source has are left out, since they may be thousands.
func (r *round) reserved(sealed []*image.Topic) *image.TopicPatterns {
	chosen := map[image.TopicID]bool{}
	for _, topic := range sealed {
		chosen[topic.ID] = true
	}
	goesOn := func(t *image.Topic) bool { return !chosen[t.ID] && (t.Copy.Follows() || t.Copy.InDrill()) }
	if len(r.topics) > 0 || slices.ContainsFunc(image.MirroredTopics(r.local.Image(), r.mirror.Name), goesOn) {
		return nil
	}
	isNew := func(pattern string) bool { return r.survey.Topics[pattern] == nil }
	patterns := &image.TopicPatterns{
		Topics: []string{"*"}, Except: append(rules.Filter(r.mirror.Except, isNew), "*"+api.SavedInfix+"*"),
	}
	if len(r.mirror.Topics) > 0 {
		patterns.Topics = append(rules.Filter(r.mirror.Topics, isNew), image.SchemasTopic)
	}
	return patterns
}

// TrySealing finds out whether a Chronik source would let a promotion or a fence make some topics read-only.
// It gives then a note if a permission is missing, and otherwise "".
func TrySealing(c *kit.Context, source site.Source, topics []*site.Topic, then func(*kit.Context, string)) {
	ends, seals := site.Offsets{}, map[string]image.Copy{}
	for _, topic := range topics {
		seals[topic.Name] = sealOf(topic, "", 0, nil)
	}
	source.Measure(topics[:min(len(topics), 1)], site.HighWatermark, ends)(c, func(c *kit.Context, _ error) {
		if len(topics) == 0 || ends.Of(site.Place{Topic: topics[0].Name}).Copy == nil {
			then(c, "")
			return
		}
		source.SetCopies(seals, true)(c, func(c *kit.Context, err error) {
			if !IsDenied(err) {
				then(c, "")
				return
			}
			then(c, "A failover cannot fence the source, and mirror promote cannot make it read-only: the mirror's "+
				"user needs AlterConfigs on the topics and ClusterAction there.")
		})
	})
}

// sealingPause is the time between two trials of a permission that the source has granted.
const sealingPause = 10 * time.Minute

// noteSealing is the step that reports a missing permission for the fence before an outage needs it.
func (r *round) noteSealing(c *kit.Context, done steps.Done) {
	finish := func(c *kit.Context) {
		if r.sealingNote != "" {
			r.notes = append(r.notes, r.sealingNote)
		}
		done(c, nil)
	}
	topics := rules.Filter(image.MirroredTopics(r.local.Image(), r.mirror.Name),
		func(t *image.Topic) bool { return t.Copy.Is(image.Following) })
	if wait := r.sealingDue.Sub(c.Now()); wait > 0 && wait <= sealingPause || len(topics) == 0 {
		finish(c)
		return
	}
	TrySealing(c, r.source, r.sourcesOf(topics), func(c *kit.Context, note string) {
		if r.sealingNote, r.sealingDue = note, c.Now().Add(sealingPause); note != "" {
			r.sealingDue = c.Now().Add(deniedPause)
		}
		finish(c)
	})
}

// explainSeal wraps the error of a request that seals topics, which may be nil.
func explainSeal(err error) error {
	if IsDenied(err) {
		err = fmt.Errorf("%w; the mirror's user needs AlterConfigs on the topics and ClusterAction", err)
	}
	if err != nil {
		err = fmt.Errorf("the source cannot be made read-only: %w", err)
	}
	return err
}

// IsDenied reports whether a source has refused a change of a topic for lack of permission.
func IsDenied(err error) bool {
	code := protocol.CodeOf(err)
	return code == protocol.ClusterAuthorizationFailed || code == protocol.TopicAuthorizationFailed
}

// unseal opens the source's topics that an earlier promotion has sealed in vain. The source's producers wait,
// so it asks at once for the topics of a promotion that was given up. A seal that arrives later is found when
// the configs of its topic have their turn.
func (r *round) unseal(c *kit.Context, done steps.Done) {
	steps.InOrder(r.source.DescribeCopies(r.sourcesOf(r.givenUp)), func(c *kit.Context, done steps.Done) {
		current, states := r.local.Image(), map[string]image.Copy{}
		for _, source := range r.sourcesOf(slices.Concat(r.following, r.givenUp)) {
			topic, seal := current.Topic(source.Name), source.Copy
			if topic != nil && topic.Copy.Is(image.Following) && seal.Is(image.Sealed) &&
				seal.Cluster == current.ClusterID() && seal.Attempt < topic.Copy.Version {
				states[source.Name] = image.Copy{Version: seal.Version}
			}
		}
		r.source.SetCopies(states, false)(c, done)
	}, steps.Now(func(*kit.Context) error {
		for _, topic := range r.givenUp {
			if source := r.survey.Topics[topic.Name]; source == nil || source.Err == nil && source.ConfigsErr == nil {
				r.unsealed[topic.ID] = topic.Copy.Attempt
			}
		}
		return nil
	}))(c, done)
}

// maybeUnseal is all that a paused mirror does.
func (r *round) maybeUnseal(c *kit.Context) {
	if len(r.givenUp) == 0 || c.Now().Sub(r.endedAt).Abs() < roundPause {
		return
	}
	r.running = true
	steps.InOrder(r.maybeSurvey, r.unseal)(c, func(c *kit.Context, _ error) { // A later tick repeats it.
		r.running, r.endedAt = false, c.Now()
	})
}
