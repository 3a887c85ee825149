package operation

import (
	"cmp"
	"errors"
	"fmt"
	"maps"
	"slices"

	"github.com/chronik-go/chronik/actors/kit"
	"github.com/chronik-go/chronik/actors/metadata/image"
	"github.com/chronik-go/chronik/actors/ops/mirror/api"
	"github.com/chronik-go/chronik/actors/ops/mirror/rules"
	"github.com/chronik-go/chronik/actors/ops/mirror/site"
	"github.com/chronik-go/chronik/actors/ops/mirror/steps"
	"github.com/chronik-go/chronik/actors/ops/mirror/syncer"
	"github.com/chronik-go/chronik/actors/partition"
	"github.com/chronik-go/chronik/protocol"
)

// Invariant: after a discard, the topics and their groups are as they were when the drill began. Neither step
// contacts the source. For example, the source is lost during a drill. The operator discards the drill and
// fails over, and no application skips the records that its drill has consumed.

// beginDrill returns the step that stores the offsets of the topics that follow, and makes those writable.
func (w *change) beginDrill() steps.Step {
	topics := w.following()
	groups, ends := site.Groups{}, site.Offsets{}
	read := w.local.Groups(groups, groups.Known())
	measure := repeat(steps.Together(read, w.local.Measure(site.PlacesOf(topics...), ends)),
		func(bool) error {
			for name, group := range kit.InOrder(groups) {
				if group.Err != nil {
					return fmt.Errorf("group %s: %w", name, group.Err)
				}
			}
			for _, place := range site.PlacesOf(topics...) { // One that has never followed would record no fork.
				here := ends.Of(place)
				if here.Copy == nil || here.Copy.State.Phase != image.Following && here.Copy.State.Phase != image.Failed {
					return fmt.Errorf("%s does not follow yet: %w", place, cmp.Or(here.Err, errors.New("try again")))
				}
			}
			return nil
		})
	return steps.InOrder(measure, w.storeOffsets(topics, groups),
		w.local.ChangeCopies(topics, func(_ *image.Topic, state *image.Copy) bool {
			begins := state.Is(image.Following) && !state.InDrill()
			state.Phase, state.Since, state.Retry, state.Paused = image.Drilling, 0, false, false
			state.CutAt, state.Frozen, state.Discards = cutAtOf(state, w.request.Consistent), false, false
			return begins
		}))
}

// cutAtOf returns the image.Copy.CutAt for a topic that becomes writable.
func cutAtOf(state *image.Copy, isConsistent bool) int64 {
	if isConsistent && state.Frozen || state.Is(image.Promoted) {
		return state.CutAt
	}
	return 0
}

// checkDrill refuses a drill that could not be discarded.
func (w *change) checkDrill() error {
	has := func(is func(*image.Copy) bool) bool {
		return slices.ContainsFunc(w.topics, func(t *image.Topic) bool { return is(t.Copy) })
	}
	switch {
	case w.request.Fence:
		return errors.New("a drill leaves the source alone, so it takes no --fence")
	case w.mirror.Ended:
		return fmt.Errorf("mirror %s has ended", w.mirror.Name)
	case has(func(state *image.Copy) bool { return state.Is(image.Promoting) }):
		return errors.New("a promotion is under way; mirror resume gives it up")
	case has(func(state *image.Copy) bool { return state.Frozen && state.Discards }):
		return errors.New("the last drill is being discarded; repeat mirror discard")
	case has(func(state *image.Copy) bool { return state.Paused && !state.Frozen }):
		return errors.New("a topic is paused, and would be copied again after the drill; run mirror resume first")
	case len(w.topics) == 0:
		return errors.New("no such topic follows the mirror; a drill leaves out " + image.SchemasTopic)
	}
	return nil
}

// discard is the work for api.Discard.
type discard struct {
	*change
	truncations truncations
	rewind      syncer.Rewind
}

// discard returns the step that takes the topics of a drill back, and lets them follow again. With the last
// of them, the offsets in the other topics go back too.
func (w *change) discard() (steps.Step, error) {
	if len(w.topics) == 0 {
		return steps.InOrder(), nil
	}
	before, err := w.storedOffsets()
	if err != nil {
		return nil, err
	}
	d, forget := &discard{change: w}, steps.InOrder()
	d.rewind.Groups, d.rewind.Keeps = before, func(string, site.Place, site.Committed) bool { return false }
	for _, topic := range w.topics {
		d.truncations = append(d.truncations, &truncation{Actor: w.Actor, topic: topic})
	}
	if len(w.drilled()) == len(w.topics) {
		d.rewind.Inputs, forget = w.followers(w.topics), syncer.ForgetDrill(w.local, w.mirror.Name)
	}
	check := steps.InOrder(d.findForks, d.rewind.Check(w.local), steps.Now(d.checkBusy), d.planAll)
	if w.request.DryRun {
		return check, nil
	}
	rewind := steps.InOrder(d.rewind.Apply(w.local, false), steps.Now(d.checkBusy))
	return steps.InOrder(check, d.freezeAll, d.findForks, d.planAll, rewind,
		d.truncations.each((*truncation).apply), rewind, d.truncations.each(d.follow), forget), nil
}

// findForks is the step that asks for the fork of each partition. In a frozen one that is final.
func (d *discard) findForks(c *kit.Context, done steps.Done) {
	ends := site.Offsets{}
	repeat(d.local.Measure(site.PlacesOf(d.topics...), ends), func(bool) error {
		for _, t := range d.truncations {
			t.topic, t.requests = cmp.Or(d.local.Image().TopicByID(t.topic.ID), t.topic), nil
			for _, place := range site.PlacesOf(t.topic) {
				here := ends.Of(place)
				if here.Copy == nil || t.topic.Copy.IsFrozen() && here.Copy.State.Since != t.topic.Copy.Since {
					return fmt.Errorf("%s: %w", place, cmp.Or(here.Err, errors.New("it still takes records")))
				}
				t.requests = append(t.requests, requestAt(cmp.Or(here.Copy.State.Fork, &partition.Fork{
					Offset: here.At, Stable: here.At,
				})))
			}
		}
		d.rewind.Ends = d.truncations.requestedEnds()
		return nil
	})(c, done)
}

// requestAt returns the request for a log to end at a fork. If the fork does not list all transactions,
// the log ends before the first of them.
func requestAt(fork *partition.Fork) partition.TruncationRequest {
	if fork.AbortedCount > len(fork.Aborted) {
		return partition.TruncationRequest{End: fork.Stable}
	}
	return partition.TruncationRequest{End: fork.Offset, Open: fork.Aborted}
}

// checkBusy fails while consumers of the drill run, which would commit again. A group that was reading this
// cluster before the drill goes on, unless it has committed records of the drill.
func (d *discard) checkBusy(*kit.Context) error {
	mayRun := map[string]bool{}
	for _, group := range d.rewind.Groups {
		mayRun[string(group.Name)] = mayRun[string(group.Name)] || group.Resident
	}
	for _, name := range d.rewind.Ahead {
		delete(mayRun, name)
	}
	if busy := rules.Filter(d.rewind.Busy, func(name string) bool { return !mayRun[name] }); len(busy) > 0 {
		return fmt.Errorf("stop the consumers of the drill first; these groups have members: %s", api.Few(busy))
	}
	if d.changed.Notes = nil; len(d.rewind.Busy) > 0 {
		d.changed.Notes = []string{"These groups have run here since before the drill, and keep their offsets: " +
			api.Few(d.rewind.Busy) + "."}
	}
	d.changed.Notes = d.rewind.NotePartial(d.changed.Notes)
	return nil
}

func (d *discard) planAll(c *kit.Context, done steps.Done) {
	d.truncations.planExactly()(c, func(c *kit.Context, err error) {
		if err != nil {
			done(c, fmt.Errorf("%w; repeat the command, or delete the topic here, and the mirror copies it again",
				err))
			return
		}
		d.changed.Discarded = 0
		for _, t := range d.truncations {
			for index, end := range t.logEnds {
				d.changed.Discarded += int64(end - t.ends[index])
			}
		}
		done(c, nil)
	})
}

// freezeAll is the step that ends the writes of the drill. The share groups go back before that.
func (d *discard) freezeAll(c *kit.Context, done steps.Done) {
	open := rules.Filter(d.topics, func(t *image.Topic) bool { return !t.Copy.Frozen })
	shares := d.rewind
	shares.Ends = endsOf(d.rewind.Ends, open)
	steps.InOrder(shares.Apply(d.local, true), d.freeze(open, func(state *image.Copy) {
		if state.Frozen = state.Is(image.Drilling); state.Frozen { // The mirror may have been removed meanwhile.
			state.Phase, state.Paused, state.Discards, state.CutAt = image.Following, true, true, 0
		}
	}))(c, done)
}

// endsOf returns the entries of some topics.
func endsOf(all map[site.Place]protocol.Offset, topics []*image.Topic) map[site.Place]protocol.Offset {
	names, ends := map[string]bool{}, maps.Clone(all)
	for _, topic := range topics {
		names[topic.Name] = true
	}
	maps.DeleteFunc(ends, func(place site.Place, _ protocol.Offset) bool { return !names[place.Topic] })
	return ends
}

func (d *discard) follow(t *truncation, c *kit.Context, done steps.Done) {
	since := t.topic.Copy.Since
	d.local.ChangeCopies([]*image.Topic{t.topic}, func(_ *image.Topic, state *image.Copy) bool {
		isFrozen := state.Frozen && state.Since == since
		state.Frozen, state.Paused, state.Since, state.Ends = false, false, 0, t.ends
		return isFrozen
	})(c, done)
}
