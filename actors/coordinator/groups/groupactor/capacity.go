package groupactor

import (
	"time"

	"github.com/chronik-go/chronik/internal/capacity"
	"github.com/chronik-go/chronik/protocol"
)

// Footprint is what a group counts in the capacity account of its node.
type Footprint struct{ group, offsets capacity.Amount }

// Replace changes the footprint of a group in a ledger. The zero Footprint stands for no group.
func (f Footprint) Replace(ledger *capacity.Ledger, group string, with Footprint) {
	if f != with {
		user := capacity.UserOf(group)
		ledger.Add(capacity.Groups, user, with.group.Plus(f.group.Negated()))
		ledger.Add(capacity.Offsets, user, with.offsets.Plus(f.offsets.Negated()))
	}
}

// Footprint returns the footprint of the group while it is idle.
func (i *Idle) Footprint() Footprint {
	bytes := capacity.IdleGroupBytes + len(i.Summary.Group) + len(i.record) + int(capacity.SizeOf(i.topics))
	for _, record := range i.epochRecords {
		bytes += len(record.value)
	}
	return Footprint{capacity.Of(1, bytes), i.offsets.Footprint()}
}

// groupSize is the memory of a group apart from its offsets.
type groupSize struct {
	bytes    int64 // as last measured, plus the estimates of the requests since
	isStale  bool  // The group may have changed since it was measured.
	second   time.Time
	measured int64     // bytes that were measured in that second
	packed   time.Time // Each commit unpacks the offsets, so they are packed at most once a second.
}

// maxMeasuredBytes ends the measurements of a group for the rest of a second. Otherwise a rebalance would
// take time by the square of the members.
const maxMeasuredBytes = 2 << 20

// footprint returns the footprint of a group that has an actor. On an overdrawn node it packs the offsets
// first: those of the idle groups would not all fit unpacked, and their commits must go on working.
func (c *core) footprint(now time.Time) Footprint {
	size := &c.size
	if now.Sub(size.packed).Abs() >= time.Second && c.settings.Account.IsOverdrawn() {
		c.offsets.Pack()
		size.packed = now
	}
	if size.isStale && now.Sub(size.second).Abs() >= time.Second {
		size.second, size.measured = now, 0
	}
	if size.isStale && (size.measured < maxMeasuredBytes || c.empty()) {
		size.bytes = capacity.SizeOf(c.id, c.classic, c.epochBased.group, c.epochBased.stored, c.regexes.matches,
			c.history.rebalances, c.history.nonMembers)
		for expression := range c.regexes.asked {
			size.bytes += capacity.RegexpSize(expression)
		}
		size.isStale, size.measured = false, size.measured+size.bytes
	}
	return Footprint{
		group:   capacity.Amount{Count: 1, Bytes: capacity.GroupBytes + size.bytes + c.upcomingBytes()},
		offsets: c.offsets.Footprint().Plus(c.pending.Footprint()),
	}
}

// refuseNewOffsets returns the code for the offsets of a commit that the group does not have yet. It is None
// if the node has room for them, or if a member commits: that has consumed the records already. A
// transaction may commit for a member without naming it.
func (c *core) refuseNewOffsets(r Commit) protocol.Code {
	if r.Generation >= 0 || r.Transaction != nil && !c.empty() {
		return protocol.None
	}
	items, bytes := r.Items, 0
	for i := range items {
		if !c.hasOffset(&items[i]) {
			bytes += capacity.OffsetBytes + len(items[i].Metadata)
		}
	}
	return c.refuseOffsetBytes(c.settings.Account.Admit, bytes)
}

// refuseOffsetBytes returns the code with which admit refuses so many more bytes of offsets, or None.
func (c *core) refuseOffsetBytes(admit func(capacity.Resource, string, int64) *protocol.Error, bytes int,
) protocol.Code {
	if bytes == 0 {
		return protocol.None
	}
	if refusal := admit(capacity.Offsets, capacity.UserOf(c.id), int64(bytes)); refusal != nil {
		return refusal.Code
	}
	return protocol.None
}

// usualMetadataBytes is the size up to which the metadata of an offset is never refused. It is about what the
// offset takes itself, and more than Kafka Streams writes.
const usualMetadataBytes = 256

// refuseLongMetadata returns the code for the offsets of a commit that have a metadataGrowth. It is None if
// the node has room for that. Otherwise the offsets of a full node could grow to many times its memory.
func (c *core) refuseLongMetadata(items []CommitItem) protocol.Code {
	bytes := 0
	for i := range items {
		bytes += c.metadataGrowth(&items[i])
	}
	return c.refuseOffsetBytes(c.settings.Account.AdmitGrowth, bytes)
}

// metadataGrowth returns by how many bytes long metadata exceeds what its offset has.
func (c *core) metadataGrowth(item *CommitItem) int {
	if len(item.Metadata) <= usualMetadataBytes {
		return 0
	}
	stored, _ := c.offsets.Get(item.TopicPartition)
	return max(len(item.Metadata)-len(stored.Metadata), 0)
}

func (c *core) hasOffset(item *CommitItem) bool {
	_, known := c.offsets.Get(item.TopicPartition)
	return known
}
