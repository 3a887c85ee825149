package syncer

import (
	"errors"
	"fmt"
	"slices"

	"github.com/chronik-go/chronik/actors/kit"
	"github.com/chronik-go/chronik/actors/metadata/image"
	"github.com/chronik-go/chronik/actors/ops/mirror/api"
	"github.com/chronik-go/chronik/actors/ops/mirror/rules"
	"github.com/chronik-go/chronik/actors/ops/mirror/site"
	"github.com/chronik-go/chronik/actors/ops/mirror/steps"
)

// A source sends its clients to their bootstrap address only if it has handed over all topics, since a client
// cannot use two clusters at once. See actors/request/handover.go.

// describeOthers returns the step that finds the topics of the source that follow this cluster, if the
// promotion is to redirect.
func (r *round) describeOthers(redirects bool) steps.Step {
	var others []*site.Topic
	for name, source := range kit.InOrder(r.survey.Topics) {
		topic := r.local.Image().Topic(name)
		if redirects && topic != nil && topic.Copy.Value().Mirror != r.mirror.Name {
			others = append(others, source)
		}
	}
	return r.source.DescribeCopies(others)
}

// redirectFault returns why the source would keep its clients after a promotion, or "".
func (r *round) redirectFault(topics []*image.Topic, m measurement) string {
	if first := site.PlacesOf(topics[0])[0]; m.there.Of(first).Err == nil && m.there.Of(first).Copy == nil {
		return "--redirect needs a Chronik source"
	}
	return r.keepsTopics(topics)
}

// keepsTopics says which topics the source keeps once some more are promoted, or returns "".
func (r *round) keepsTopics(topics []*image.Topic) string {
	current, chosen := r.local.Image(), map[string]bool{image.SchemasTopic: true}
	for _, topic := range topics {
		chosen[topic.Name] = true
	}
	var kept []string
	for name, source := range kit.InOrder(r.survey.Topics) {
		topic := current.Topic(name)
		wasPromoted := topic != nil && topic.Copy.Is(image.Promoted) && topic.Copy.Mirror == r.mirror.Name
		followsThis := source.Copy.Follows() && source.Copy.Cluster == current.ClusterID()
		if !chosen[name] && !followsThis && !(wasPromoted && topic.Copy.Deadline != 0) {
			kept = append(kept, name)
		}
	}
	if len(kept) == 0 {
		return ""
	}
	return "--redirect needs all topics of the source, which would keep " + api.Few(kept)
}

// redirect is the step that has the source send its clients away, once the promotions that ask for it are
// complete. A source that is gone, or has taken the topics over again, is left alone.
func (r *round) redirect(c *kit.Context, done steps.Done) {
	current := r.local.Image()
	topics := image.MirroredTopics(current, r.mirror.Name)
	asks := func(t *image.Topic) bool { return t.Copy.Is(image.Promoted) && t.Copy.Redirects }
	follows := func(t *image.Topic) bool { return t.Copy.Follows() && t.Name != image.SchemasTopic }
	if r.hasRedirected || !slices.ContainsFunc(topics, asks) || slices.ContainsFunc(topics, follows) {
		done(c, nil)
		return
	}
	topics = rules.Filter(topics,
		func(t *image.Topic) bool { return t.Copy.Is(image.Promoted) && t.Copy.Deadline != 0 })
	states := map[string]image.Copy{}
	look := func(c *kit.Context, done steps.Done) {
		r.source.DescribeCopies(r.sourcesOf(topics))(c, func(c *kit.Context, err error) {
			clear(states)
			for _, source := range r.sourcesOf(topics) {
				seal, attempt := source.Copy, current.Topic(source.Name).Copy.Attempt
				if source.ConfigsErr != nil {
					err = fmt.Errorf("topic %s: %w", source.Name, source.ConfigsErr)
				} else if seal.Is(image.Sealed) && seal.Cluster == current.ClusterID() && seal.Attempt == attempt &&
					!seal.Redirects && !seal.Frozen {
					state := sealOf(source, seal.Cluster, attempt, seal.Reserved)
					state.Redirects = true
					states[source.Name] = state
				}
			}
			done(c, err)
		})
	}
	set := func(c *kit.Context, done steps.Done) { r.source.SetCopies(states, false)(c, done) }
	others := func(c *kit.Context, done steps.Done) { r.describeOthers(true)(c, done) }
	steps.InOrder(r.maybeSurvey, look, set, look, others, steps.Now(func(*kit.Context) error {
		if len(states) > 0 {
			return errors.New("it has not stored the request, which needs this version on all of its nodes")
		}
		isSealed := slices.ContainsFunc(r.sourcesOf(topics),
			func(t *site.Topic) bool { return t.Copy.Is(image.Sealed) })
		if kept := r.keepsTopics(nil); kept != "" && isSealed {
			return errors.New(kept)
		}
		return nil
	}))(c, func(c *kit.Context, err error) {
		if r.hasRedirected = err == nil; err != nil {
			r.notes = append(r.notes, fmt.Sprintf("The source does not redirect its clients yet: %v.", err))
		}
		done(c, nil)
	})
}
