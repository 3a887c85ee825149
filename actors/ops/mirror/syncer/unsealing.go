package syncer

import (
	"slices"

	"github.com/chronik-go/chronik/actors/kit"
	"github.com/chronik-go/chronik/actors/metadata/image"
	"github.com/chronik-go/chronik/actors/ops/mirror/site"
	"github.com/chronik-go/chronik/actors/ops/mirror/steps"
)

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
	steps.InOrder(func(c *kit.Context, done steps.Done) {
		r.source.Survey(c, nil, false, func(c *kit.Context, survey *site.Survey, err error) {
			r.survey = survey
			done(c, err)
		})
	}, r.unseal)(c, func(c *kit.Context, _ error) { // After an error a later tick repeats it.
		r.running, r.endedAt = false, c.Now()
	})
}
