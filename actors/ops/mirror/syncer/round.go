package syncer

import (
	"maps"
	"time"

	"github.com/chronik-go/chronik/actors/kit"
	"github.com/chronik-go/chronik/actors/metadata/image"
	"github.com/chronik-go/chronik/actors/ops/mirror/api"
	"github.com/chronik-go/chronik/actors/ops/mirror/progress"
	"github.com/chronik-go/chronik/actors/ops/mirror/site"
	"github.com/chronik-go/chronik/actors/ops/mirror/steps"
)

// parts are those that a round copies.
var parts = []string{api.Topics, api.Groups, api.ACLs, api.Users}

// round is one comparison of the clusters.
type round struct {
	*Actor
	began     time.Time
	mirror    image.Mirror
	following []*image.Topic // that are not paused, as the round began
	promoting []*image.Topic // those of them
	promoted  []*image.Topic
	givenUp   []*image.Topic // whose sources may still be sealed; also paused ones

	survey  *site.Survey
	created bool // a topic
	// uncommitted has a group for each partition with an offset in an open transaction, during a promotion.
	uncommitted  map[site.Place]string
	stale        map[string][]string // by topic, the groups whose members keep them from getting its offsets
	holdsOffsets bool                // Some offsets wait for records; see held_offsets.go.

	parts    map[string]progress.Outcome
	topics   map[string]string
	problems []string
	notes    []string
	waiting  string
}

func newRound(a *Actor, now time.Time, mirror image.Mirror, topics []*image.Topic) *round {
	r := &round{Actor: a, began: now, mirror: mirror}
	for _, topic := range topics {
		if state := topic.Copy; state.Is(image.Following) && state.Attempt > a.unsealed[topic.ID] {
			r.givenUp = append(r.givenUp, topic)
		}
		switch {
		case topic.Copy.Is(image.Promoted):
			r.promoted = append(r.promoted, topic)
		case topic.Copy.Is(image.Promoting):
			r.promoting, r.following = append(r.promoting, topic), append(r.following, topic)
		case topic.Copy.Is(image.Following) && !topic.Copy.Paused:
			r.following = append(r.following, topic)
		}
	}
	return r
}

func (r *round) onlyWatches() bool { return r.mirror.Ended && len(r.following) == 0 }

func (r *round) run(c *kit.Context, done steps.Done) {
	r.parts, r.topics = map[string]progress.Outcome{}, map[string]string{}
	maps.Copy(r.parts, r.status.Parts)
	if r.onlyWatches() {
		for _, part := range parts {
			r.parts[part] = progress.Outcome{Off: "the mirror has ended"}
		}
		steps.InOrder(r.redirect, r.syncCuts, r.watchPromoted, r.watchFailedOver)(c, done)
		return
	}
	r.source.Survey(c, nil, r.rounds%rotateEvery == 0, func(c *kit.Context, survey *site.Survey, err error) {
		if r.survey = survey; err != nil {
			for _, part := range parts {
				r.record(part, site.Explain(err))
			}
			for _, u := range r.catchUps {
				u.forgetMeasurements()
			}
			r.waiting = "the source cannot be reached: " + err.Error()
			done(c, nil)
			return
		}
		steps.InOrder(
			r.part(api.ACLs, r.syncACLs), r.part(api.Users, r.syncLogins), r.part(api.Topics, r.syncTopics),
			r.part(api.Groups, r.syncGroups), r.promote, r.redirect, r.exceptPromoted, r.markOverdueCut, r.syncCuts,
			r.noteSealing, func(c *kit.Context, done steps.Done) { r.noteCuts(c, maxLooks, done) },
			r.watchPromoted, r.watchFailedOver,
		)(c, done)
	})
}

// maybeSurvey is the step that surveys the source, unless the round has done so.
func (r *round) maybeSurvey(c *kit.Context, done steps.Done) {
	if r.survey != nil {
		done(c, nil)
		return
	}
	r.source.Survey(c, nil, false, func(c *kit.Context, survey *site.Survey, err error) {
		r.survey = survey
		done(c, err)
	})
}

// off is the error of a part that has nothing to copy.
type off string

func (o off) Error() string { return string(o) }

// part returns a step that records the outcome of another, and never fails.
func (r *round) part(name string, step steps.Step) steps.Step {
	switch {
	case !api.Copies(&r.mirror, name):
		step = steps.Fail(off("--without " + name))
	case r.mirror.Ended && (name == api.ACLs || name == api.Users):
		step = steps.Fail(off("the mirror has ended"))
	}
	return func(c *kit.Context, done steps.Done) {
		step(c, func(c *kit.Context, err error) {
			r.record(name, err)
			done(c, nil)
		})
	}
}

func (r *round) record(name string, err error) {
	switch reason, isOff := err.(off); {
	case isOff:
		r.parts[name] = progress.Outcome{Off: string(reason)}
	case err == nil:
		r.parts[name] = progress.Outcome{At: r.began}
		if name == api.Groups && r.holdsOffsets {
			r.parts[name] = progress.Outcome{At: r.offsetsAsOf}
		}
	case !api.Copies(&r.mirror, name) || r.survey == nil && r.parts[name].Off != "":
	default:
		r.parts[name] = progress.Outcome{At: r.parts[name].At, Problem: err.Error()}
	}
}

// outcome keeps what an earlier round has found if this one could not look.
func (r *round) outcome() progress.Sync {
	status := progress.Sync{
		Since: r.status.Since, Parts: r.parts, Topics: r.topics, Problems: r.problems, Notes: r.notes,
		CutAt: r.cuts.confirmed, Redirected: r.hasRedirected,
	}
	if r.survey == nil && !r.onlyWatches() {
		status.Topics, status.Problems, status.Notes = r.status.Topics, r.status.Problems, r.status.Notes
	}
	if r.survey != nil {
		selection := api.SelectionOf(&r.mirror)
		for name, source := range kit.InOrder(r.survey.Topics) {
			if source.Err == nil && selection.Selects(name) {
				status.Selected = append(status.Selected, name)
			}
		}
	}
	if len(r.promoting) > 0 {
		status.Waiting = r.waiting
	}
	return status
}

// sourcesOf returns the source's topics for those of this cluster that can follow them.
func (r *round) sourcesOf(topics []*image.Topic) (sources []*site.Topic) {
	for _, topic := range topics {
		if source := r.survey.Topics[topic.Name]; source.CheckOriginalOf(topic.Copy) == nil {
			sources = append(sources, source)
		}
	}
	return sources
}
