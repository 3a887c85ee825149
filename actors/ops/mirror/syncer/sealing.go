package syncer

import (
	"fmt"
	"slices"

	"github.com/chronik-go/chronik/actors/kit"
	"github.com/chronik-go/chronik/actors/kit/planted"
	"github.com/chronik-go/chronik/actors/metadata/image"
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
		states := map[string]image.Copy{}
		for _, source := range open {
			if source.Copy.Is(image.Sealed, image.Importing) && !isSealedBy(source, 0) {
				done(c, fmt.Errorf("another standby or an import holds the topic %s at the source", source.Name))
				return
			}
			if !isSealedBy(source, attempts[source.Name]) {
				states[source.Name] = sealOf(source, cluster, attempts[source.Name])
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
func sealOf(source *site.Topic, cluster string, attempt uint64) image.Copy {
	version := source.Copy.Value().Version
	return image.Copy{Phase: image.Sealed, Version: version, Cluster: cluster, Attempt: attempt}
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
