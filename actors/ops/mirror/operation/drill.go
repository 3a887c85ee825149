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
	"github.com/chronik-go/chronik/actors/request/cuts"
	"github.com/chronik-go/chronik/protocol"
)

// Invariant: after a discard, the topics and their groups are as they were when the drill began. Neither step
// contacts the source. For example, the source is lost during a drill. The operator discards the drill and
// fails over, and no application skips the records that its drill has consumed.

// beginDrill returns the step that stores the offsets of the topics that follow, and makes those writable.
func (w *change) beginDrill() steps.Step {
	topics := rules.Filter(w.topics, func(t *image.Topic) bool { return t.Copy.Follows() })
	groups, ends := site.Groups{}, site.Offsets{}
	measure := repeat(steps.Together(w.local.Groups(groups), w.local.Measure(site.PlacesOf(topics...), ends)),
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
	return steps.InOrder(measure, w.storeInputs(groups), steps.Each(topics, site.Parallel,
		func(c *kit.Context, topic *image.Topic, done steps.Done) {
			steps.InOrder(w.storeOffsets(topic.Name, groups, func(name string) bool { return name == topic.Name }),
				w.local.ChangeCopies([]*image.Topic{topic}, func(_ *image.Topic, state *image.Copy) bool {
					begins := state.Is(image.Following) && !state.InDrill()
					state.Phase, state.Since, state.Retry, state.Paused = image.Drilling, 0, false, false
					state.CutAt, state.Frozen, state.Discards = cutAtOf(state, w.request.Consistent), false, false
					return begins
				}))(c, done)
		}))
}

// inputs stands in a cuts.DrillKey for the topics that go on following. A job of the drill may read them.
const inputs = "*"

// storeInputs returns the step that stores the offsets of those topics, unless a drill is under way.
func (w *change) storeInputs(groups site.Groups) steps.Step {
	return func(c *kit.Context, done steps.Done) {
		isInput := map[string]bool{}
		for _, topic := range image.MirroredTopics(w.local.Image(), w.mirror.Name) {
			if isInput[topic.Name] = topic.Copy.Follows(); topic.Copy.InDrill() {
				done(c, nil)
				return
			}
		}
		for _, topic := range w.topics {
			delete(isInput, topic.Name)
		}
		w.storeOffsets(inputs, groups, func(name string) bool { return isInput[name] })(c, done)
	}
}

func (w *change) storeOffsets(key string, groups site.Groups, isMeant func(topic string) bool) steps.Step {
	value, err := cuts.Encode(&cuts.Cut{Groups: syncer.OffsetsOf(groups, isMeant)})
	if err != nil {
		return steps.Now(func(*kit.Context) error { return fmt.Errorf("the drill is too large: %w", err) })
	}
	return syncer.Store(w.local, cuts.DrillKey(w.mirror.Name, key), value)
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

// discard returns the step that takes the topics of a drill back, and lets them follow again.
func (w *change) discard() (steps.Step, error) {
	d, own := &discard{change: w}, map[string]bool{}
	stored := image.MirroredAccess(w.local.Image())
	for _, topic := range w.topics {
		before, err := cuts.Decode(stored[cuts.DrillKey(w.mirror.Name, topic.Name)])
		if err != nil || before == nil {
			return nil, fmt.Errorf("the offsets of %s from before the drill cannot be read; delete it here, and the "+
				"mirror copies it again", topic.Name)
		}
		for _, group := range before.Groups {
			for _, at := range group.Offsets {
				own[string(group.Name)+" "+at.Topic] = own[string(group.Name)+" "+at.Topic] || at.Own
			}
		}
		d.rewind.Groups = append(d.rewind.Groups, before.Groups...)
		d.truncations = append(d.truncations, &truncation{Actor: w.Actor, topic: topic})
	}
	d.rewind.Keeps = func(group string, place site.Place, _ site.Committed) bool {
		return own[group+" "+place.Topic]
	}
	forgetInputs, err := d.findInputs(stored[cuts.DrillKey(w.mirror.Name, inputs)])
	check := steps.InOrder(d.findForks, d.checkGroups(own), d.planAll)
	if w.request.DryRun {
		return check, err
	}
	rewind := d.rewind.Apply(w.local, false)
	return steps.InOrder(check, d.freezeAll, d.findForks, d.planAll, rewind,
		d.truncations.each((*truncation).apply), rewind,
		d.truncations.each(d.follow), forgetInputs), err
}

// findInputs lets the discard of the last topics of a drill take back the offsets in those that have followed
// all along. It returns the step that forgets them.
func (d *discard) findInputs(stored string) (steps.Step, error) {
	current := d.local.Image()
	drilled := rules.Filter(image.MirroredTopics(current, d.mirror.Name),
		func(t *image.Topic) bool { return t.Copy.InDrill() })
	before, err := cuts.Decode(stored)
	if before == nil || len(drilled) != len(d.topics) || len(drilled) == 0 {
		return steps.InOrder(), err
	}
	for _, group := range before.Groups {
		group.Offsets = rules.Filter(group.Offsets, func(at cuts.Offset) bool {
			topic := current.Topic(at.Topic)
			return topic != nil && topic.Copy.Follows()
		})
		d.rewind.Inputs = append(d.rewind.Inputs, group)
	}
	return syncer.Store(d.local, cuts.DrillKey(d.mirror.Name, inputs), ""), nil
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

// checkGroups returns the step that fails while consumers of the drill run, which would commit again.
func (d *discard) checkGroups(own map[string]bool) steps.Step {
	return steps.InOrder(func(c *kit.Context, done steps.Done) { d.rewind.Check(d.local)(c, done) },
		steps.Now(func(*kit.Context) error {
			busy := rules.Filter(d.rewind.Busy, func(group string) bool {
				return !slices.ContainsFunc(d.topics, func(t *image.Topic) bool { return own[group+" "+t.Name] })
			})
			if len(busy) > 0 {
				return fmt.Errorf("stop the consumers of the drill first; these groups have members: %s", api.Few(busy))
			}
			return nil
		}))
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
	shares := syncer.Rewind{Ends: endsOf(d.rewind.Ends, open), Groups: d.rewind.Groups, Keeps: d.rewind.Keeps}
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
	steps.InOrder(d.local.ChangeCopies([]*image.Topic{t.topic}, func(_ *image.Topic, state *image.Copy) bool {
		isFrozen := state.Frozen && state.Since == since
		state.Frozen, state.Paused, state.Since, state.Ends = false, false, 0, t.ends
		return isFrozen
	}), syncer.Store(d.local, cuts.DrillKey(d.mirror.Name, t.topic.Name), ""))(c, done)
}
