package groupactor

import (
	"github.com/twmb/franz-go/pkg/kmsg"

	"github.com/chronik-go/chronik/actors/coordinator/groups/consumer"
	"github.com/chronik-go/chronik/actors/coordinator/groups/share"
	"github.com/chronik-go/chronik/actors/coordinator/groups/streams"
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
	bytes := capacity.IdleGroupBytes + len(i.Summary.Group) + len(i.record)
	for _, record := range i.epochRecords {
		bytes += len(record.value)
	}
	return Footprint{capacity.Of(1, bytes), i.offsets.Footprint()}
}

func (c *core) footprint(members int) Footprint {
	return Footprint{
		group:   capacity.Of(1, capacity.GroupBytes+len(c.id)+members*capacity.MemberBytes),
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
	if bytes == 0 {
		return protocol.None
	}
	user := capacity.UserOf(c.id)
	if refusal := c.settings.Account.Admit(capacity.Offsets, user, int64(bytes)); refusal != nil {
		return refusal.Code
	}
	return protocol.None
}

func (c *core) hasOffset(item *CommitItem) bool {
	_, known := c.offsets.Get(item.TopicPartition)
	return known
}

// AdmitGroup reports whether the node has room for the group that the request creates, and answers the
// request if not.
func (m Ask) AdmitGroup(account *capacity.Account) bool {
	refusal := account.Admit(capacity.Groups, capacity.UserOf(m.Group), int64(capacity.GroupBytes+len(m.Group)))
	if refusal == nil {
		return true
	}
	switch m.Body.(type) {
	case *kmsg.ConsumerGroupHeartbeatRequest:
		m.Answer(protocol.None, consumer.Refused(refusal))
	case *kmsg.ShareGroupHeartbeatRequest:
		m.Answer(protocol.None, share.Refused(refusal))
	case *kmsg.StreamsGroupHeartbeatRequest:
		m.Answer(protocol.None, streams.Refused(refusal))
	case Commit: // Clients do not expect the other code in this response.
		m.Answer(protocol.InvalidCommitOffsetSize, nil)
	default:
		m.Answer(refusal.Code, nil)
	}
	return false
}
