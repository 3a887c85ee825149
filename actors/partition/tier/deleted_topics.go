package tier

import (
	"cmp"
	"context"
	"errors"
	"slices"
	"time"

	"github.com/chronik-go/chronik/actors/kit"
	"github.com/chronik-go/chronik/actors/metadata/image"
	"github.com/chronik-go/chronik/storage/archive"
	"github.com/chronik-go/chronik/storage/wal"
)

// deletedTopics is the state of the cleanup of topic folders whose topic the cluster does not have.
type deletedTopics struct {
	busy   bool
	last   time.Time
	absent map[[16]byte]absentTopic // at the last cleanup
}

// absentTopic is what a cleanup has found out about a topic that has a folder but is not in the metadata.
type absentTopic struct {
	forgotten bool // nobody has deleted it: the metadata went back to a state before its creation
	orphans   int
}

// topicsCleaned reports the end of a topicCleanup. After an error, absent is nil or holds the partial result.
type topicsCleaned struct {
	absent map[[16]byte]absentTopic
	err    error
}

// maybeCleanTopics starts a topicCleanup if this node is the controller and the last one ended at least
// Options.Grace ago.
func (a *actor) maybeCleanTopics(c *kit.Context) {
	k := &a.deletedTopics
	if k.busy || a.options.Grace() < 0 || c.Now().Sub(k.last) < a.options.Grace() {
		return
	}
	if !a.options.IsController() {
		k.absent = nil
		return
	}
	k.busy = true
	s := &topicCleanup{options: &a.options, metrics: a.metrics, before: k.absent}
	a.tasks.Go(c, s.run, func(err error) any { return topicsCleaned{s.absent, err} })
}

func (a *actor) onTopicsCleaned(c *kit.Context, m topicsCleaned) {
	k := &a.deletedTopics
	k.busy, k.last = false, c.Now()
	if m.err != nil {
		a.log.Warn().Err(m.err).Msg("cannot remove deleted topics from the bucket")
	}
	orphans := 0
	for id, topic := range m.absent {
		orphans += max(0, topic.orphans-k.absent[id].orphans)
	}
	if orphans > 0 {
		a.warnOfOrphans(c.Log().Warn(), orphans)
	}
	if m.err == nil || m.absent != nil {
		k.absent = m.absent
	}
}

// topicCleanup is the background task that deletes the objects of deleted topics.
type topicCleanup struct {
	options        *Options
	metrics        *metrics
	ownership      archive.Ownership
	before, absent map[[16]byte]absentTopic
}

// run cleans up the folders of all topics that the metadata image lacks. A failure for one topic does not
// stop the others. A cluster that is yet to be restored lacks all topics, so it touches none.
func (s *topicCleanup) run(ctx context.Context) (err error) {
	o := s.options
	s.ownership, err = o.Prefix.Confirm(ctx)
	if errors.Is(err, archive.ErrEmpty) || errors.Is(err, archive.ErrForeign) {
		return nil
	}
	if err != nil || !s.ownership.Settled {
		return err
	}
	topics, err := archive.TopicNames(ctx, o.Prefix.Bucket(), s.ownership)
	if err != nil {
		return err
	}
	s.absent = map[[16]byte]absentTopic{}
	for _, topic := range topics {
		if current := o.Image(); current.TopicByID(topic.ID) == nil && o.IsController() {
			err = cmp.Or(err, s.cleanTopic(ctx, current, topic))
		}
	}
	return err
}

// cleanTopic deletes the objects of a topic, but only if the previous cleanup found the topic absent too.
func (s *topicCleanup) cleanTopic(ctx context.Context, current *image.Image,
	topic archive.TopicFolder,
) error {
	state, again := s.before[topic.ID]
	if again {
		s.absent[topic.ID] = state
	}
	partitions, err := archive.ReadInventories(ctx, s.options.Prefix.Bucket(), s.ownership, topic)
	if err != nil {
		return err
	}
	if !again {
		s.absent[topic.ID] = absentTopic{forgotten: isForgotten(current, s.ownership, partitions)}
		return nil
	}
	kept := archive.KeepAll // A forgotten topic loses no segment.
	if !state.forgotten {
		if kept, err = s.options.Kept(ctx, topic.ID); err != nil {
			return err
		}
	}
	var garbage []string
	var damaged error
	state.orphans = 0
	for _, inventory := range partitions {
		if state.forgotten {
			if err := s.abandon(ctx, inventory); err != nil {
				return err
			}
		}
		if state.forgotten && inventory.HasAdoption() { // Without these lists the segments are orphans.
			for _, list := range inventory.Adoptions() {
				garbage = append(garbage, list.Name(inventory.Folder))
			}
		} else {
			garbage = append(garbage, garbageOf(inventory, kept)...)
		}
		damaged = cmp.Or(damaged, inventory.Damaged)
		state.orphans += len(inventory.Orphans(false))
	}
	s.absent[topic.ID] = state
	if s.options.Prefix.CheckRemovals() != nil {
		return damaged
	}
	return cmp.Or(remove(ctx, s.options.Prefix, s.metrics, garbage), damaged)
}

// isForgotten reports whether the metadata never had a topic whose objects this cluster wrote or adopted. The
// ids of Raft groups are given out in order and only once, so the metadata has given out those of a deleted
// topic, and no other topic has them.
func isForgotten(current *image.Image, ownership archive.Ownership, partitions []*archive.Inventory) bool {
	groups := map[uint32]bool{}
	for _, inventory := range partitions {
		for _, object := range inventory.Objects {
			if object.ID.Owner == ownership.Owner {
				groups[object.ID.Group] = true
			}
		}
		for _, list := range inventory.Adoptions() {
			groups[list.Group] = true
		}
	}
	for group := range groups {
		if image.IsUnknownGroup(current, wal.GroupID(group)) {
			return true
		}
	}
	for topic := range current.Topics() {
		if slices.ContainsFunc(topic.Partitions, func(p image.Partition) bool { return groups[uint32(p.Group)] }) {
			return true
		}
	}
	return false
}

// abandon lists the segments of a forgotten topic as abandoned. The evidence of isForgotten does not last,
// since new topics take the ids of its groups and may be deleted.
func (s *topicCleanup) abandon(ctx context.Context, inventory *archive.Inventory) error {
	list := archive.SegmentList{Kind: archive.Abandoned, Owner: s.ownership.Owner}
	for _, object := range inventory.Objects {
		if object.ID.Owner == s.ownership.Owner && inventory.Owns(object.ID) {
			list.Segments = append(list.Segments, object.ID)
		}
	}
	if list.Segments = slices.Compact(list.Segments); len(list.Segments) == 0 {
		return nil
	}
	return addList(ctx, s.options.Prefix.Bucket(), inventory, list)
}

// garbageOf returns the objects of a deleted partition that this cluster may remove. The segment lists go
// after the last segment, the newest owner's last, so that an interrupted removal can go on.
func garbageOf(inventory *archive.Inventory, kept archive.Kept) (names []string) {
	for _, object := range inventory.Objects {
		if inventory.Owns(object.ID) && !kept(inventory.Partition(), object) {
			names = append(names, object.Name)
		}
	}
	if len(names) < len(inventory.Objects) || !inventory.HasOwnList() {
		return names
	}
	byOwner := func(a, b archive.SegmentList) int { return cmp.Compare(a.Owner, b.Owner) }
	for _, list := range slices.SortedFunc(slices.Values(inventory.Lists), byOwner) {
		names = append(names, list.Name(inventory.Folder))
	}
	return names
}
