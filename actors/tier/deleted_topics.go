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
)

// clearing is the sweep of the folders of topics that the cluster does not have.
type clearing struct {
	busy   bool
	last   time.Time
	absent map[[16]byte]absentTopic // at the last sweep
}

// absentTopic is what a sweep has found out about such a topic.
type absentTopic struct {
	forgotten bool // nobody has deleted it: the metadata went back to a state before its creation
	orphans   int
}

// cleared says that such a sweep is over. With an error, absent is nil or has what was found nevertheless.
type cleared struct {
	absent map[[16]byte]absentTopic
	err    error
}

// maybeClear begins one if this node leads the metadata and the last was long enough ago.
func (a *actor) maybeClear(c *kit.Context) {
	k := &a.clearing
	if k.busy || a.options.Grace < 0 || c.Now().Sub(k.last) < a.options.Grace {
		return
	}
	if !a.options.Controls() {
		k.absent = nil
		return
	}
	k.busy = true
	s := &topicSweep{options: &a.options, metrics: a.metrics, before: k.absent}
	a.errands.Go(c, s.run, func(err error) any { return cleared{s.absent, err} })
}

func (a *actor) onCleared(c *kit.Context, m cleared) {
	k := &a.clearing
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

// topicSweep is one such sweep, on a goroutine of its own.
type topicSweep struct {
	options        *Options
	metrics        *metrics
	claim          archive.Claim
	before, absent map[[16]byte]absentTopic
}

// run sweeps the folders of all topics that the image lacks; one that fails does not stop the others. A
// cluster that is yet to be restored lacks all topics, and touches none.
func (s *topicSweep) run(ctx context.Context) (err error) {
	o := s.options
	if s.claim, err = o.Place.Look(ctx); errors.Is(err, archive.ErrEmpty) {
		return nil
	}
	if err != nil || !s.claim.Settled || s.claim.Cluster != o.Image().ClusterID() {
		return err
	}
	topics, err := archive.TopicNames(ctx, o.Place.Bucket(), s.claim)
	if err != nil {
		return err
	}
	s.absent = map[[16]byte]absentTopic{}
	for _, topic := range topics {
		if current := o.Image(); current.TopicByID(topic.ID) == nil && o.Controls() {
			err = cmp.Or(err, s.sweepTopic(ctx, current, topic))
		}
	}
	return err
}

// sweepTopic changes nothing unless the sweep before has found the topic absent too.
func (s *topicSweep) sweepTopic(ctx context.Context, current *image.Image, topic archive.TopicFolder) error {
	state, again := s.before[topic.ID]
	if again {
		s.absent[topic.ID] = state
	}
	if again && !state.forgotten && s.options.Keeps != nil {
		if keeps, err := s.options.Keeps(ctx, topic.ID); keeps || err != nil {
			return err
		}
	}
	partitions, err := archive.ReadInventories(ctx, s.options.Place.Bucket(), s.claim, topic)
	if err != nil {
		return err
	}
	if !again {
		s.absent[topic.ID] = absentTopic{forgotten: isForgotten(current, s.claim, partitions)}
		return nil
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
			garbage = append(garbage, garbageOf(inventory)...)
		}
		damaged = cmp.Or(damaged, inventory.Damaged)
		state.orphans += len(inventory.Orphans(false))
	}
	s.absent[topic.ID] = state
	return cmp.Or(remove(ctx, s.options.Place, s.metrics, garbage), damaged)
}

// isForgotten tells whether the metadata never had a topic whose objects this cluster wrote or adopted. The
// ids of Raft groups are given out in order and only once, so the groups of a deleted topic are below the
// next id, and no other topic has them.
func isForgotten(current *image.Image, claim archive.Claim, partitions []*archive.Inventory) bool {
	groups := map[uint32]bool{}
	for _, inventory := range partitions {
		for _, object := range inventory.Objects {
			if object.ID.Owner == claim.Owner {
				groups[object.ID.Group] = true
			}
		}
		for _, list := range inventory.Adoptions() {
			groups[list.Group] = true
		}
	}
	for group := range groups {
		if group >= uint32(current.NextGroup()) {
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
func (s *topicSweep) abandon(ctx context.Context, inventory *archive.Inventory) error {
	list := archive.SegmentList{Kind: archive.Abandoned, Owner: s.claim.Owner}
	for _, object := range inventory.Objects {
		if object.ID.Owner == s.claim.Owner && inventory.Owns(object.ID) {
			list.Segments = append(list.Segments, object.ID)
		}
	}
	if list.Segments = slices.Compact(list.Segments); len(list.Segments) == 0 {
		return nil
	}
	return addList(ctx, s.options.Place.Bucket(), inventory, list)
}

// garbageOf returns the objects of a deleted partition that this cluster may remove. The segment lists go
// after the last segment, the newest owner's last, so that an interrupted removal can go on.
func garbageOf(inventory *archive.Inventory) (names []string) {
	for _, object := range inventory.Objects {
		if inventory.Owns(object.ID) {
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
