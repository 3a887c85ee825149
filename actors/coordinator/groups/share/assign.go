package share

import (
	"encoding/binary"
	"hash/fnv"
	"maps"
	"slices"
	"time"

	"github.com/chronik-go/chronik/actors/coordinator/groups/assignor"
	"github.com/chronik-go/chronik/actors/coordinator/groups/records"
)

// advance bumps the group epoch if bump is set, because a subscription has changed, or if the assignable
// partitions have changed. It also starts to initialize new partitions, and computes the target assignment
// when it is due.
func (g *Group) advance(now time.Time, topics Topics, bump bool) {
	if bump || g.seen != topics.Version() {
		read := g.subscribed(topics)
		hash := hashOf(g.ready(read))
		if bump || hash != g.hash {
			g.hash = hash
			g.bumpEpoch()
		}
		g.markInitializing(read)
		g.seen = topics.Version()
	}
	g.maybeInitialize(now, topics)
	if g.GroupEpoch > g.TargetEpoch && g.assignmentDelay(now) == 0 {
		g.updateTarget(now, topics)
	}
}

// bumpEpoch increments and writes the group epoch. The hash in the record tells the next coordinator whether
// it has to bump the epoch again.
func (g *Group) bumpEpoch() {
	g.GroupEpoch++
	g.Write(records.ShareEpochKind, "", records.ShareEpochValue(g.GroupEpoch, g.hash))
	if g.Size() == 0 { // An empty group needs no assignment.
		g.TargetEpoch = g.GroupEpoch
		g.Write(records.ShareTargetEpochKind, "", records.ShareTargetEpochValue(g.GroupEpoch, time.Time{}))
	}
}

// subscribed returns the topics that members subscribe to and that exist, in the order of their names.
func (g *Group) subscribed(topics Topics) []records.Topic {
	names := map[string]bool{}
	for _, m := range g.Members.All() {
		for _, name := range m.names {
			names[name] = true
		}
	}
	var read []records.Topic
	for _, name := range slices.Sorted(maps.Keys(names)) {
		if topic, exists := topics.Topic(name); exists {
			read = append(read, topic)
		}
	}
	return read
}

// ready returns the partitions of the topics whose share state is initialized. Only those can be assigned.
func (g *Group) ready(read []records.Topic) records.Partitions {
	found := records.Partitions{}
	for _, topic := range read {
		if list := g.shareState.Initialized[topic.ID]; len(list) > 0 {
			found[topic.ID] = list
		}
	}
	return found
}

// hashOf returns a hash of a set of partitions.
func hashOf(p records.Partitions) int64 {
	hash := fnv.New64a()
	var number [4]byte
	for _, topic := range p.Topics() {
		_, _ = hash.Write(topic[:]) // writing to a hash never fails
		for _, index := range p[topic] {
			binary.BigEndian.PutUint32(number[:], uint32(index))
			_, _ = hash.Write(number[:])
		}
	}
	return int64(hash.Sum64())
}

// assignmentDelay returns the time until the next target assignment may be computed.
func (g *Group) assignmentDelay(now time.Time) time.Duration {
	return max(0, g.assignedAt.Add(g.settings.Interval).Sub(now))
}

// updateTarget computes and stores the target assignment for the current group epoch.
func (g *Group) updateTarget(now time.Time, topics Topics) {
	ready := g.ready(g.subscribed(topics))
	in := assignor.Group{Partitions: map[records.TopicID]int32{}}
	for topic, list := range ready {
		in.Partitions[topic] = int32(len(list))
	}
	for id, m := range g.Members.All() {
		one := assignor.Member{ID: id, Previous: ranksOf(g.Target.Get(id), ready)}
		for _, name := range m.names {
			if topic, exists := topics.Topic(name); exists && ready[topic.ID] != nil {
				one.Topics = append(one.Topics, topic.ID)
			}
		}
		in.Members = append(in.Members, one)
	}
	target := assignor.Simple(in)
	for id, ranks := range target {
		target[id] = partitionsAt(ranks, ready)
	}
	g.UpdateTarget(target)
	g.Write(records.ShareTargetEpochKind, "", records.ShareTargetEpochValue(g.GroupEpoch, now))
	if len(ready) > 0 {
		g.assignedAt = now
	}
}

// ranksOf maps partitions to their ranks among the ready partitions of their topic, and partitionsAt maps
// them back. The assignor expects partitions 0 to n-1, but some partitions may not be initialized yet.
func ranksOf(p, ready records.Partitions) records.Partitions {
	lists := map[records.TopicID][]int32{}
	for topic, list := range p {
		for _, index := range list {
			if at, is := slices.BinarySearch(ready[topic], index); is {
				lists[topic] = append(lists[topic], int32(at))
			}
		}
	}
	return records.PartitionsOf(lists)
}

func partitionsAt(ranks, ready records.Partitions) records.Partitions {
	lists := map[records.TopicID][]int32{}
	for topic, list := range ranks {
		for _, at := range list {
			lists[topic] = append(lists[topic], ready[topic][at])
		}
	}
	return records.PartitionsOf(lists)
}
