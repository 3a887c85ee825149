package operation

import (
	"bytes"
	"fmt"
	"slices"

	"github.com/chronik-go/chronik/actors/kit"
	"github.com/chronik-go/chronik/actors/metadata/image"
	"github.com/chronik-go/chronik/actors/ops/mirror/rules"
	"github.com/chronik-go/chronik/actors/ops/mirror/site"
	"github.com/chronik-go/chronik/actors/ops/mirror/steps"
	"github.com/chronik-go/chronik/actors/ops/mirror/syncer"
	"github.com/chronik-go/chronik/actors/request/cuts"
	"github.com/chronik-go/chronik/internal/finished"
)

// The offsets from before a drill are stored under a cuts.DrillKey for each topic that it has opened, and
// under one for all other topics, which a job of the drill may read too. Topics can join and leave a drill,
// so all records stay until the last topic is discarded. An offset that none of them has did not exist.

// inputs stands in a cuts.DrillKey for the topics that went on following when the drill began.
const inputs = "*"

// drilled returns all topics of the mirror that are in a drill.
func (w *change) drilled() []*image.Topic {
	return rules.Filter(image.MirroredTopics(w.local.Image(), w.mirror.Name),
		func(t *image.Topic) bool { return t.Copy.InDrill() })
}

// followers returns the names of the topics of the mirror that follow, and are not among some topics.
func (w *change) followers(except []*image.Topic) map[string]bool {
	names := map[string]bool{}
	for _, topic := range image.MirroredTopics(w.local.Image(), w.mirror.Name) {
		if topic.Copy.Follows() {
			names[topic.Name] = true
		}
	}
	for _, topic := range except {
		delete(names, topic.Name)
	}
	return names
}

// storeOffsets returns the step that stores the offsets of groups before some topics are opened. If a drill
// is under way, its consumers may have committed in them, so only the copied offsets are taken anew.
func (w *change) storeOffsets(topics []*image.Topic, groups site.Groups) steps.Step {
	return func(c *kit.Context, done steps.Done) {
		isUnderWay, prepare := len(w.drilled()) > 0, steps.InOrder()
		earlier, err := w.storedOffsets()
		cut, _ := cuts.Decode(image.MirroredAccess(w.local.Image())[cuts.Key(w.mirror.Name)])
		if !isUnderWay {
			isInput := w.followers(topics)
			prepare = steps.InOrder(syncer.ForgetDrill(w.local, w.mirror.Name),
				w.store(inputs, w.offsetsOf(groups, cut, func(name string) bool { return isInput[name] })))
		} else if err != nil {
			done(c, err)
			return
		}
		store := func(c *kit.Context, topic *image.Topic, done steps.Done) {
			offsets := w.offsetsOf(groups, cut, func(name string) bool { return name == topic.Name })
			if isUnderWay {
				offsets = slices.Concat(
					offsetsWhere(earlier, func(at cuts.Offset) bool { return at.Topic == topic.Name }),
					offsetsWhere(offsets, func(at cuts.Offset) bool { return !at.Own }))
			}
			w.store(topic.Name, offsets)(c, done)
		}
		steps.InOrder(prepare, steps.Each(topics, site.Parallel, store))(c, done)
	}
}

// offsetsOf is syncer.OffsetsOf for topics that may be frozen. A frozen partition does not tell its finished
// ranges, so they come from the cut to which its share groups have gone back. Without it they are Partial.
func (w *change) offsetsOf(groups site.Groups, cut *cuts.Cut, isMeant func(topic string) bool) []cuts.Group {
	all, current := syncer.OffsetsOf(groups, isMeant), w.local.Image()
	for i := range all {
		group := &all[i]
		for j, at := range group.Offsets {
			topic := current.Topic(at.Topic)
			if !group.Share || topic == nil || !topic.Copy.IsFrozen() {
				continue
			}
			ranges, isComplete := finished.Ranges(""), false
			if cut != nil && cut.At == topic.Copy.CutAt {
				ranges, isComplete = finishedAt(cut, group.Name, at)
			}
			group.Offsets[j].Finished, group.Partial = ranges, group.Partial || !isComplete
		}
	}
	return all
}

// finishedAt returns the ranges that a cut has after the start offset of a share group.
func finishedAt(cut *cuts.Cut, name []byte, start cuts.Offset) (ranges finished.Ranges, isComplete bool) {
	for _, group := range cut.Groups {
		if !bytes.Equal(group.Name, name) {
			continue
		}
		for _, at := range group.Offsets {
			if at.Topic == start.Topic && at.Partition == start.Partition {
				return at.Finished.From(start.Offset), !group.Partial
			}
		}
	}
	return "", false
}

func (w *change) store(key string, groups []cuts.Group) steps.Step {
	value, err := cuts.Encode(new(cuts.Cut{Groups: groups}.Fitted(w.local.Image())))
	if err != nil {
		return steps.Fail(fmt.Errorf("the drill is too large: %w", err))
	}
	return syncer.Store(w.local, cuts.DrillKey(w.mirror.Name, key), value)
}

// storedOffsets returns the offsets from before the drill, in the order of syncer.Rewind.Groups.
func (w *change) storedOffsets() ([]cuts.Group, error) {
	current := w.local.Image()
	stored := image.MirroredAccess(current)
	first, err := cuts.Decode(stored[cuts.DrillKey(w.mirror.Name, inputs)])
	if err != nil || first == nil {
		return nil, errNoOffsets("the groups")
	}
	groups := first.Groups
	for _, topic := range image.MirroredTopics(current, w.mirror.Name) {
		before, err := cuts.Decode(stored[cuts.DrillKey(w.mirror.Name, topic.Name)])
		if err != nil || before == nil && topic.Copy.InDrill() {
			return nil, errNoOffsets(topic.Name)
		} else if before != nil {
			groups = append(groups, before.Groups...)
		}
	}
	return groups, nil
}

func errNoOffsets(of string) error {
	return fmt.Errorf("the offsets of %s from before the drill cannot be read; delete the topics of the drill "+
		"here, and the mirror copies them again", of)
}

// offsetsWhere returns the groups that have some of their offsets chosen, with only those.
func offsetsWhere(groups []cuts.Group, isChosen func(cuts.Offset) bool) (chosen []cuts.Group) {
	for _, group := range groups {
		if group.Offsets = rules.Filter(group.Offsets, isChosen); len(group.Offsets) > 0 {
			chosen = append(chosen, group)
		}
	}
	return chosen
}
