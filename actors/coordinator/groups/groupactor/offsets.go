package groupactor

import (
	"slices"
	"time"

	"github.com/chronik-go/chronik/actors/coordinator/groups/classic"
	"github.com/chronik-go/chronik/actors/coordinator/groups/offsets"
	"github.com/chronik-go/chronik/actors/coordinator/groups/records"
	"github.com/chronik-go/chronik/actors/metadata/image"
	"github.com/chronik-go/chronik/protocol"
	"github.com/chronik-go/chronik/protocol/batch"
)

// commit stores offsets. Each partition has its own error code, but a member epoch that is stale for one
// partition fails the whole commit, as in Kafka.
func (c *core) commit(now time.Time, client classic.Client, r Commit, t classic.Ticket) {
	if code := c.checkCommit(now, r); code != protocol.None {
		c.answer(t, code, nil)
		return
	}
	what := change{ticket: t, codes: make([]protocol.Code, len(r.Items)), in: r.Transaction}
	var list []batch.Record
	refusal, longRefusal := c.refuseNewOffsets(r), c.refuseLongMetadata(r.Items)
	for i := range r.Items {
		item := &r.Items[i]
		if len(item.Metadata) > c.settings.MaxMetadataBytes {
			what.codes[i] = protocol.OffsetMetadataTooLarge
			continue
		}
		if code := c.checkStale(&r, item); code != protocol.None {
			c.answer(t, code, nil)
			return
		}
		if item.LeaderEpoch == records.MirroredEpoch && !c.takesMirrored(item) {
			continue
		}
		if refusal != protocol.None && !c.hasOffset(item) {
			what.codes[i] = refusal
			continue
		}
		if longRefusal != protocol.None && c.metadataGrowth(item) > 0 {
			what.codes[i] = longRefusal
			continue
		}
		stored := item.Offset
		stored.Committed, stored.Expires = now.UnixMilli(), -1
		if item.Retention >= 0 {
			stored.Expires = now.Add(item.Retention).UnixMilli()
		}
		what.puts = append(what.puts, put{item.TopicPartition, stored, i})
		list = append(list, records.OffsetRecord(c.key(item.TopicPartition), &stored))
	}
	if len(list) == 0 {
		c.answer(t, protocol.None, what.codes)
		return
	}
	c.noteCommit(now, client, what.puts)
	c.queueWrite(what, list)
}

// takesMirrored reports whether the commit of a mirror applies. One that arrives late must undo neither a
// promotion nor the progress of a consumer in this cluster.
func (c *core) takesMirrored(item *CommitItem) bool {
	topic := c.settings.Image().Topic(item.Topic)
	if topic == nil || !topic.Copy.Follows() {
		return false
	}
	own, known := c.offsets.Get(item.TopicPartition)
	return !known || own.LeaderEpoch == records.MirroredEpoch || own.Offset <= item.Offset.Offset ||
		c.topicRecreated(item.TopicPartition, own)
}

func (c *core) key(at offsets.TopicPartition) records.OffsetKey {
	return records.OffsetKey{Group: c.id, Topic: at.Topic, Partition: at.Partition}
}

// fetch reads committed offsets. Fetch.All does not include partitions that have only pending transactional
// offsets.
func (c *core) fetch(r Fetch) []Fetched {
	partitions := r.Partitions
	if r.All {
		partitions = c.offsets.Partitions(func(at offsets.TopicPartition, o records.Offset) bool {
			return !c.topicRecreated(at, o)
		})
	}
	found := make([]Fetched, len(partitions))
	for i, at := range partitions {
		o, known := c.offsets.Get(at)
		unstable := r.Stable && c.pending.Has(at)
		if !known || unstable || c.topicRecreated(at, o) {
			o = records.Offset{Offset: -1, LeaderEpoch: -1}
		}
		found[i] = Fetched{TopicPartition: at, Offset: o}
		if unstable {
			found[i].Code = protocol.UnstableOffsetCommit
		}
	}
	return found
}

// committed returns all offsets, in no order.
func committed(table *offsets.Table, current *image.Image) []Committed {
	all := make([]Committed, 0, table.Len())
	for at, o := range table.All() {
		if !topicRecreated(current, at, o) {
			all = append(all, Committed{at, protocol.Offset(o.Offset)})
		}
	}
	return all
}

// consumedTopics returns the topics of the members, and those in which a share group has state.
func (c *core) consumedTopics() []string {
	if c.epochBased.group == nil {
		return c.classic.ConsumedTopics()
	}
	names := c.epochBased.group.ConsumedTopics()
	if group := c.shares(); group != nil {
		for id := range group.Initialized() {
			if topic := c.settings.Image().TopicByID(id); topic != nil {
				names = append(names, topic.Name)
			}
		}
	}
	return names
}

// topicRecreated reports whether an offset belongs to a deleted topic that was replaced by another one of the
// same name. Offsets are removed with their topic, but the node that does that may fail or be reading the log
// just then, and members that continued from such an offset would skip the beginning of the new topic.
func (c *core) topicRecreated(at offsets.TopicPartition, o records.Offset) bool {
	return topicRecreated(c.settings.Image(), at, o)
}

func topicRecreated(current *image.Image, at offsets.TopicPartition, o records.Offset) bool {
	topic := current.Topic(at.Topic)
	return topic != nil && o.TopicID != topic.ID && o.TopicID != records.TopicID{}
}

// endTransaction commits or discards the pending offsets of a transaction.
func (c *core) endTransaction(m EndTransaction) {
	c.pending.End(m.ProducerID, m.Offset, m.Commit, &c.offsets)
}

// deleteOffsets removes offsets (KIP-496). While the group has members, only topics that no consumer
// subscribes to can be removed; with any other protocol type none can.
func (c *core) deleteOffsets(r DeleteOffsets, t classic.Ticket) {
	empty := c.empty()
	if !empty && c.epochBased.group == nil && c.classic.ProtocolType() != classic.ConsumerType {
		c.answer(t, protocol.NonEmptyGroup, nil)
		return
	}
	what := change{ticket: t, codes: make([]protocol.Code, len(r.Partitions))}
	for i, at := range r.Partitions {
		if !empty && c.subscribesTo(at.Topic) {
			what.codes[i] = protocol.GroupSubscribedToTopic
			continue
		}
		if _, known := c.offsets.Get(at); known || c.pending.Has(at) {
			what.removes = append(what.removes, at)
		}
	}
	if len(what.removes) == 0 {
		c.answer(t, protocol.None, what.codes)
		return
	}
	c.queueWrite(what, c.tombstones(what.removes))
}

func (c *core) tombstones(partitions []offsets.TopicPartition) []batch.Record {
	list := make([]batch.Record, 0, len(partitions)+1)
	for _, at := range partitions {
		list = append(list, records.OffsetRecord(c.key(at), nil))
	}
	return list
}

// remove removes the whole group, if it has no members.
func (c *core) remove(t classic.Ticket) {
	switch {
	case !c.empty():
		c.answer(t, protocol.NonEmptyGroup, nil)
	case c.epochBased.group != nil:
		c.deleteEpochGroup(t)
	default:
		c.end(t)
	}
}

// end writes the tombstones of a classic group and of all its offsets, including uncommitted ones.
func (c *core) end(t classic.Ticket) {
	c.ending = true
	partitions := c.partitions(all)
	list := append(c.tombstones(partitions), records.GroupRecord(c.id, nil))
	c.queueWrite(change{ticket: t, removes: partitions, ends: true, plain: true}, list)
}

// partitions returns the partitions that have offsets, or will have them when open writes or transactions are
// committed. A removal has to cover those too, since a tombstone that is written now comes after them in the
// log.
func (c *core) partitions(keep func(offsets.TopicPartition, records.Offset) bool) []offsets.TopicPartition {
	found := append(c.offsets.Partitions(keep), c.pending.Partitions(keep)...)
	for _, what := range c.open {
		for _, one := range what.puts {
			if keep(one.at, one.offset) {
				found = append(found, one.at)
			}
		}
	}
	return offsets.Distinct(found)
}

func all(offsets.TopicPartition, records.Offset) bool { return true }

// forget removes the offsets of deleted topics. Offsets that were committed since for another topic of the
// same name stay, and so do the older ones in the log: a tombstone would remove both.
func (c *core) forget(topics []string) {
	gone := map[string]bool{}
	for _, topic := range topics {
		gone[topic] = true
	}
	kept := map[offsets.TopicPartition]bool{}
	partitions := c.partitions(func(at offsets.TopicPartition, o records.Offset) bool {
		if !gone[at.Topic] {
			return false
		}
		if topic := c.settings.Image().Topic(at.Topic); topic != nil && o.TopicID == topic.ID {
			kept[at] = true
		}
		return true
	})
	if !c.ending {
		c.drop(slices.DeleteFunc(partitions, func(at offsets.TopicPartition) bool { return kept[at] }))
	}
}

// drop removes offsets in several writes. The removal need not be atomic, and the tombstones of a large group
// would not fit into one write.
func (c *core) drop(partitions []offsets.TopicPartition) {
	for some := range slices.Chunk(partitions, c.maxTombstones()) {
		c.queueWrite(change{removes: some, plain: true}, c.tombstones(some))
	}
}

// maxTombstones is how many tombstones of offsets fit into one write, whatever the topics are called.
func (c *core) maxTombstones() int {
	const largest = 300 // bytes per tombstone, without the group id
	return max(1, batchBytes/(largest+len(c.id)))
}

// expire removes offsets that have passed their retention time, and with the last of them a group without
// members. Their age counts from the commit, but not from before the end of their use: a member without new
// records commits nothing, and after a restart it should continue where it was. Kafka (KIP-211) considers
// only one of the two.
//
//	group                     offsets were in use until
//	without members           its last member left
//	consumers, stable         the last rebalance, if no member reads the topic
//	epoch-based               the present epoch began, if no member reads the topic
//	with members, otherwise   they are in use
//	keeps offsets only        unknown
//
// Offsets that a transaction is about to change are kept, and so is their group. If a group has so many
// offsets that they do not fit into the write that ends it, they go first, and the group itself at the next
// check.
func (c *core) expire(now time.Time) {
	if c.ended() || len(c.open) > 0 || !c.keepsOffsets() {
		return // The next check is soon enough.
	}
	expired := c.offsets.Partitions(func(at offsets.TopicPartition, o records.Offset) bool {
		until, over := c.usedUntil(at.Topic)
		return over && o.LeaderEpoch != records.MirroredEpoch && !c.pending.Has(at) &&
			offsets.Expired(o, until, now, c.settings.Retention())
	})
	c.noteExpiry(min(len(expired), c.maxTombstones()))
	last := len(expired) == c.offsets.Len() && c.pending.Len() == 0 && len(expired) <= c.maxTombstones()
	if last && c.epochBased.group != nil && c.empty() {
		c.deleteEpochGroup(0)
		c.collect()
		c.write(now, len(c.answers))
		return
	}
	if last && c.epochBased.group == nil && c.classic.State() == classic.Empty && c.classic.Vacant() {
		if c.offsets.Len() > 0 || c.classic.Recorded() {
			c.end(0)
		}
		return
	}
	c.drop(expired)
}

// usedUntil returns the latest time at which a member may have consumed a topic. over is false if a member
// may still be consuming it.
func (c *core) usedUntil(topic string) (until time.Time, over bool) {
	switch {
	case c.epochBased.group != nil:
		return c.epochBased.since, !c.epochBased.group.Committers().SubscribesTo(topic)
	case c.classic.ProtocolType() == "":
		return time.Time{}, true
	case c.classic.State() == classic.Empty:
		return c.classic.Since(), true
	case c.classic.State() == classic.Stable && c.classic.ProtocolType() == classic.ConsumerType:
		return c.classic.Since(), c.classic.Subscriptions() && !c.classic.SubscribesTo(topic)
	}
	return time.Time{}, false
}
