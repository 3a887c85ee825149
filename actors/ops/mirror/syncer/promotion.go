package syncer

import (
	"cmp"
	"errors"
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
	"github.com/chronik-go/chronik/actors/registry/idgaps"
	"github.com/chronik-go/chronik/protocol"
)

// quietTime is how long a source that cannot be sealed must have taken no record.
const quietTime = 5 * time.Second

// measured is a topic that is being promoted, whose copy had all that the source had.
type measured struct {
	attempt uint64
	ends    []protocol.Offset
	sealed  bool
	since   time.Time // of the first measurement with these ends
}

// promote measures the topics that are being promoted, and makes them writable once they are ready.
func (r *round) promote(c *kit.Context, done steps.Done) {
	if len(r.promoting) == 0 {
		r.measured, r.catchUps = nil, nil
		done(c, nil)
		return
	}
	m, measure := r.measure(r.promoting)
	steps.InOrder(
		measure,
		r.describeOthers(slices.ContainsFunc(r.promoting, func(t *image.Topic) bool { return t.Copy.Redirects })),
		func(c *kit.Context, done steps.Done) { r.sealCaughtUp(c, m, done) },
		func(c *kit.Context, done steps.Done) { r.finishReady(c, m, done) },
	)(c, func(c *kit.Context, err error) {
		if err != nil {
			r.waiting = err.Error()
		}
		done(c, nil)
	})
}

// checkComplete returns the ends of a topic whose copy is complete, or what it waits for.
func (r *round) checkComplete(topic *image.Topic, m measurement) (found measured, waitsFor string) {
	if fault := r.faultOf(topic, m); fault != "" {
		return found, fault
	}
	found = measured{attempt: topic.Copy.Attempt, sealed: true}
	for _, place := range site.PlacesOf(topic) {
		stable, there, here := m.of(place)
		switch {
		case there.Copy != nil && !planted.PromoteUnsealed &&
			(there.Copy.State.Phase != image.Sealed || there.Copy.State.Attempt != found.attempt):
			return found, fmt.Sprintf("%s is not read-only at the source yet", place)
		case r.uncommitted[place] != "":
			return found, uncommittedText(r.uncommitted[place], place)
		case stable.At != there.At, there.Copy != nil && there.Copy.Open:
			return found, fmt.Sprintf("%s has an open transaction or gets records at the source", place)
		case here.At != there.At:
			return found, fmt.Sprintf("%s ends at offset %d, and at %d in the source", place, here.At, there.At)
		}
		found.ends, found.sealed = append(found.ends, there.At), found.sealed && there.Copy != nil
	}
	return found, ""
}

// finishReady promotes the topics of each promotion of which all are ready. Those of one promotion have the
// same deadline.
func (r *round) finishReady(c *kit.Context, m measurement, done steps.Done) {
	before, waiting := r.measured, map[int64]bool{}
	r.measured = map[image.TopicID]measured{}
	members := map[int64]int{}
	for _, topic := range slices.Concat(r.promoting, r.promoted) {
		members[topic.Copy.Deadline]++
	}
	for _, topic := range r.promoting {
		now, waitsFor := r.checkComplete(topic, m)
		if members[topic.Copy.Deadline] < topic.Copy.Together {
			waitsFor = "some of its topics have not been asked for, or are gone; repeat mirror promote"
		}
		earlier, again := before[topic.ID]
		again = again && earlier.attempt == now.attempt && slices.Equal(earlier.ends, now.ends)
		if now.since = c.Now(); again {
			now.since = earlier.since
		}
		if waitsFor == "" {
			r.measured[topic.ID] = now
			waitsFor = r.lastObstacle(c, topic, now, again)
		}
		if waitsFor != "" {
			r.waiting, waiting[topic.Copy.Deadline] = cmp.Or(r.waiting, waitsFor), true
		}
	}
	ready := rules.Filter(r.promoting, func(t *image.Topic) bool {
		return !waiting[t.Copy.Deadline] && !r.ending
	})
	if len(ready) == 0 {
		done(c, nil)
		return
	}
	isSchemas := func(t *image.Topic) bool { return t.Name == image.SchemasTopic }
	schemas, ready := rules.Filter(ready, isSchemas), slices.DeleteFunc(ready, isSchemas)
	promote := func(topic *image.Topic, state *image.Copy) bool {
		found := r.measured[topic.ID]
		if state.Phase != image.Promoting || state.Attempt != found.attempt {
			return false
		}
		state.Phase, state.Since, state.Ends, state.Configs = image.Promoted, 0, found.ends, nil
		if found.sealed {
			state.Ends = nil
		}
		return true
	}
	r.ending = true
	// The source's registry may have left a gap that it has not used yet, or go on if it is not sealed.
	steps.InOrder(RememberGroups(r.local, ready), r.local.ChangeCopies(ready, promote),
		r.local.SkipSchemaIDs(schemas, idgaps.ClusterSize),
		r.local.ChangeCopies(schemas, promote))(c, func(c *kit.Context, err error) {
		r.ending = false
		done(c, err)
	})
}

// lastObstacle returns what still keeps a topic whose copy is complete from being promoted.
func (r *round) lastObstacle(c *kit.Context, topic *image.Topic, now measured, again bool) string {
	switch problem := cmp.Or(r.partProblem(), r.staleGroups(topic, topic.Copy.AllowsStaleGroups)); {
	case problem != "":
		return problem
	case !now.sealed && c.Now().Sub(now.since) < quietTime:
		return fmt.Sprintf("topic %s has to be without new records at the source for %v", topic.Name, quietTime)
	case !again:
		return "the offsets of groups are copied for the last time"
	}
	return ""
}

// maybeGiveUp ends the promotions whose deadline has passed or whose source has been read-only for too long,
// unless one of their topics is writable already.
func (a *Actor) maybeGiveUp(c *kit.Context, promoting []*image.Topic) {
	isOverBudget := func(state *image.Copy) bool { return a.catchUps[state.Deadline].isOverBudget(c.Now()) }
	isLate := func(state *image.Copy) bool { return c.Now().UnixMilli() > state.Deadline || isOverBudget(state) }
	late := rules.Filter(promoting, func(t *image.Topic) bool { return isLate(t.Copy) })
	if len(late) == 0 || a.ending {
		return
	}
	decided := Decided(a.local.Image(), a.options.Mirror.Name)
	a.ending = true
	reason := cmp.Or(a.status.Waiting, "the source has not answered")
	a.local.ChangeCopies(late, func(_ *image.Topic, state *image.Copy) bool {
		if state.Phase != image.Promoting || !isLate(state) || decided[state.Deadline] {
			return false
		}
		if state.GivenUp = reason; isOverBudget(state) {
			state.GivenUp += fmt.Sprintf(", and the source may be read-only for %v; see --read-only-for",
				a.catchUps[state.Deadline].budget)
		}
		state.Phase, state.Deadline, state.ReadOnlyMillis = image.Following, 0, 0
		return true
	})(c, func(*kit.Context, error) { // After an error the next tick repeats it.
		a.ending, a.version = false, 0
	})
}

// Decided returns the deadlines of the promotions of a mirror that have made a topic writable.
func Decided(i *image.Image, mirror string) map[int64]bool {
	decided := map[int64]bool{}
	for _, topic := range image.MirroredTopics(i, mirror) {
		decided[topic.Copy.Deadline] = decided[topic.Copy.Deadline] || topic.Copy.Is(image.Promoted)
	}
	return decided
}

// exceptPromoted keeps the mirror from copying a promoted topic again after somebody has deleted it here.
func (r *round) exceptPromoted(c *kit.Context, done steps.Done) {
	current, selection, lacks := r.local.Image(), api.SelectionOf(&r.mirror), false
	for name, source := range r.survey.Topics {
		topic := current.Topic(name)
		if selection.Selects(name) && (topic == nil || topic.Copy.Value().Mirror != r.mirror.Name) {
			lacks = lacks || !errors.Is(CheckSource(source, current.ClusterID()), ErrFollowsThisCluster)
		}
	}
	isPromoted := func(t *image.Topic) bool { return t.Copy.Is(image.Promoted) }
	r.local.ChangeMirror(r.mirror.Name, func(mirror *image.Mirror) bool {
		return Release(r.local.Image(), mirror, isPromoted, lacks)
	})(c, func(c *kit.Context, _ error) { done(c, nil) }) // After an error the next round repeats it.
}

// Release takes the topics that are or become writable out of a mirror, which ends with the last of them,
// unless it still lacks a topic of the source. It reports whether the mirror has changed.
func Release(i *image.Image, mirror *image.Mirror, isReleased func(*image.Topic) bool, lacks bool) bool {
	var released []string
	selection, topics, follows := api.SelectionOf(mirror), image.MirroredTopics(i, mirror.Name), lacks
	for _, topic := range topics {
		if !isReleased(topic) {
			follows = follows || topic.Copy.Follows() || topic.Copy.InDrill()
		} else if selection.Selects(topic.Name) {
			released = append(released, topic.Name)
		}
	}
	if len(topics) == 0 || mirror.Ended || follows && len(released) == 0 {
		return false
	}
	if mirror.Ended = !follows; follows {
		mirror.Except = slices.Concat(mirror.Except, released)
	} else {
		mirror.Paused = false
	}
	return true
}
