package refetch

import (
	"encoding/binary"
	"errors"
	"fmt"
	"math"
	"slices"

	"github.com/chronik-go/chronik/actors/kit"
	"github.com/chronik-go/chronik/actors/metadata/image"
	"github.com/chronik-go/chronik/protocol"
	"github.com/chronik-go/chronik/storage/partitionlog"
	"github.com/chronik-go/chronik/storage/shard"
)

// A range that a salvage has given up is not served (storage/partitionlog/given_up.go) until the other
// replicas have been asked for its records:
//
//	the other replicas                  this one
//	one has a record of the range       is copied again
//	one is down, or its disk is         waits
//	none has any                        reports the loss, and then serves its fillers
//	one has some, and is blocked        reports the loss, and lets that one copy its fillers; then asks again
//
// A replica is blocked by this one if its log ends inside the range, or if it has given up a larger range
// that overlaps it. Neither could be copied from the other then. Only the fillers after the longest such log
// may be copied, or a third replica would get fillers for records that the blocked one keeps.

// confirmRounds is how often the other replicas must have had no record. One that has just found its leader
// has yet to apply its entries.
const confirmRounds = 3

// holding is the answer to a request of versionRecords.
type holding struct {
	HasRecords bool
	IsBehind   bool            // Its log ends before the range does.
	End        protocol.Offset // of its log, or 0 if its version does not say
	GivenUp    protocol.Offset // the length of its own range that overlaps the requested one, or 0
}

func (a *actor) askForRecords(c *kit.Context, on *shard.Shard, d *partitionlog.Doubt) {
	r := request{versionRecords, d.TopicID, d.Partition, d.Base, int32(min(d.Next-d.Base, math.MaxInt32))}
	a.ask(c, r, nil, func(c *kit.Context, answers []answer) {
		isHeld, blockedAt, isComplete := a.findRecords(d, answers)
		if a.surveys.rounds[d]++; isHeld || !isComplete {
			a.surveys.rounds[d] = 0
		}
		if isHeld || isComplete {
			c.Guard(func() { on.Shared.SetWrong(d, isHeld) })
		}
		if len(answers) == 0 || a.surveys.rounds[d] >= confirmRounds {
			a.confirmLoss(c, on, d, blockedAt)
		}
	})
}

// findRecords reports whether a replica that is not blocked has records of a range, and whether all have
// answered. blockedAt is the offset from which a blocked one with records needs the fillers, or NoOffset.
func (a *actor) findRecords(
	d *partitionlog.Doubt, answers []answer,
) (isHeld bool, blockedAt protocol.Offset, isComplete bool) {
	blockedAt, isComplete = protocol.NoOffset, true
	p, _ := a.options.Image().TopicByID(d.TopicID).Partition(d.Partition)
	for _, answered := range answers {
		var h holding
		// A replica that is being added may not start before this one serves.
		isAdded := slices.Contains(image.BrokersOf(p.Adding), answered.node)
		if answered.err != nil && isAdded {
			continue
		}
		if _, err := binary.Decode(answered.body, binary.BigEndian, &h); err != nil {
			isComplete = false
		}
		switch own := d.Next - d.Base; {
		case !h.HasRecords:
		case h.IsBehind:
			blockedAt = max(blockedAt, h.End, d.Base)
		case h.GivenUp > own || h.GivenUp == own && a.options.NodeID < answered.node:
			blockedAt = max(blockedAt, d.Base)
		default:
			isHeld = true
		}
	}
	return isHeld, blockedAt, isComplete
}

func (a *actor) confirmLoss(
	c *kit.Context, on *shard.Shard, d *partitionlog.Doubt, blockedAt protocol.Offset,
) {
	if !a.options.IsCurrent() || !a.options.ReportLoss(d, fmt.Sprintf(
		"the salvage of node %d has given up records of %s-%d that no replica has, among the offsets %d to %d",
		a.options.NodeID, d.Topic, d.Partition, d.Base, d.Next-1)) {
		return
	}
	if blockedAt != protocol.NoOffset {
		c.Guard(func() { on.Shared.AllowCopies(d, blockedAt) })
		return
	}
	var err error
	if c.Guard(func() { err = on.Shared.ConfirmLoss(d) }); err != nil {
		c.Log().Warn().Err(err).Str("topic", d.Topic).Int32("partition", d.Partition).
			Msg("cannot note that a loss is confirmed; retrying")
	}
}

// serveRecords says whether this replica has records of a range.
func (a *actor) serveRecords(r request) ([]byte, error) {
	var h holding
	replica, next := a.options.Table.LookupID(r.Topic, r.Partition), r.Offset+protocol.Offset(r.Bytes)
	if replica != nil && replica.Offline() {
		if err := replica.Shard().Failure(); err != nil { // The disk may return with the records.
			return nil, err
		}
		return binary.Append(nil, binary.BigEndian, h)
	}
	if replica == nil || replica.View() == nil {
		return nil, errNotOpen
	}
	on := replica.Shard()
	for _, d := range on.Shared.Doubts() {
		if d.IsGivenUp && d.Group == replica.Group && d.Base < next && r.Offset < d.Next {
			h.GivenUp = max(h.GivenUp, d.Next-d.Base)
		}
	}
	var err error
	if h.HasRecords, err = on.Shared.HasRecords(replica.Group, r.Offset, next); err != nil {
		return nil, err
	}
	h.End = replica.View().End()
	if h.IsBehind = h.End < next; !h.HasRecords && h.IsBehind && replica.MayHaveUnapplied() {
		return nil, errors.New("the replica may have entries that it has not applied")
	}
	return binary.Append(nil, binary.BigEndian, h)
}
