package groupactor

import (
	"math"
	"slices"
	"time"

	"github.com/chronik-go/chronik/actors/coordinator/groups/offsets"
	"github.com/chronik-go/chronik/actors/coordinator/groups/records"
	"github.com/chronik-go/chronik/actors/coordinator/groups/share"
	"github.com/chronik-go/chronik/actors/coordinator/groups/streams"
	"github.com/chronik-go/chronik/actors/metadata/image"
)

// Idle is a group without members, writes, deadlines or open transactions, as data. It is immutable. A share
// group is never idle, because its state at the partition leaders follows the topics.
type Idle struct {
	Summary Summary

	record       []byte
	epochRecords []epochRecord
	offsets      offsets.Table // packed
	topics       []string      // see OffsetsRead.Topics

	since, observed int64 // State.Since and State.observed, in Unix nanoseconds

	// These times are in Unix milliseconds, or never.
	retainedFrom int64 // when the broker's retention time began for the oldest offset
	expires      int64 // when the first offset with a retention time of its own expires
}

type epochRecord struct {
	kind  records.Kind
	value []byte
}

const never = math.MaxInt64

// IdleOf returns a group of the log as data, or nil if it needs an actor.
func IdleOf(group string, settings *Settings, state State, now time.Time) *Idle {
	for key := range state.EpochRecords {
		if key.Name != "" {
			return nil
		}
	}
	c, err := newCore(group, settings, state, now)
	if err != nil {
		return nil // The actor reports the error.
	}
	return c.idle()
}

// Inspects reports whether a request is one with which tools look at a group, and that no consumer sends.
func Inspects(body any) bool {
	switch r := body.(type) {
	case Describe, DescribeConsumers, DescribeHistory, share.Describe, share.Partitions, streams.Describe:
		return true
	case Fetch:
		return r.All
	}
	return false
}

// noteStored notes a committed record of an epoch-based group. A nil value is a tombstone.
func (n *epochBased) noteStored(key records.EpochGroupKey, value []byte) {
	switch {
	case value == nil:
		delete(n.stored, key)
		return
	case key.Name != "":
		value = nil
	}
	if n.stored == nil {
		n.stored = map[records.EpochGroupKey][]byte{}
	}
	n.stored[key] = value
}

func (c *core) isIdle() bool {
	if !c.empty() || c.ended() || c.vacant() || len(c.open) > 0 || c.pending.Len() > 0 ||
		len(c.regexes.asked) > 0 || len(c.epochBased.queue) > 0 {
		return false
	}
	if c.epochBased.group == nil {
		return c.classic.Vacant() && c.classic.Next().IsZero()
	}
	for key := range c.epochBased.stored {
		if key.Name != "" {
			return false
		}
	}
	return c.keepsOffsets() && len(c.epochBased.stored) > 0 && c.epochBased.group.Next().IsZero()
}

// idle returns the group as data, or nil if it is not idle. It does not change the group.
func (c *core) idle() *Idle {
	if !c.isIdle() {
		return nil
	}
	idle := &Idle{
		Summary: c.summary(), offsets: c.offsets, topics: c.consumedTopics(),
		observed: c.history.lastChange().UnixNano(),
	}
	idle.offsets.Pack()
	if c.epochBased.group != nil {
		idle.since = c.epochBased.since.UnixNano()
		for key, value := range c.epochBased.stored {
			idle.epochRecords = append(idle.epochRecords, epochRecord{key.Kind, value})
		}
	} else if c.classic.Recorded() || c.classic.ProtocolType() != "" {
		idle.record = c.classic.Record()
	}
	idle.planExpiry(c)
	return idle
}

// planExpiry notes from when on core.expire may find something to remove.
func (i *Idle) planExpiry(c *core) {
	if i.retainedFrom, i.expires = never, never; i.offsets.Len() == 0 {
		i.expires = 0
	}
	for at, o := range i.offsets.All() {
		until, _ := c.usedUntil(at.Topic)
		from := offsets.RetainedFrom(o, until)
		switch {
		case o.LeaderEpoch == records.MirroredEpoch:
		case o.Expires >= 0:
			i.expires = min(i.expires, from.UnixMilli()-o.Committed+o.Expires)
		default:
			i.retainedFrom = min(i.retainedFrom, from.UnixMilli())
		}
	}
}

// Expires reports whether an Expire may remove an offset or the group.
func (i *Idle) Expires(now time.Time, retention time.Duration) bool {
	return now.UnixMilli() >= i.expires || now.UnixMilli()-retention.Milliseconds() >= i.retainedFrom
}

// MayUse reports whether the group may have an offset of one of the topics.
func (i *Idle) MayUse(topics []string) bool { return slices.ContainsFunc(topics, i.offsets.MayHave) }

// ReadOffsets returns what the group's actor would answer to that message.
func (i *Idle) ReadOffsets(current *image.Image) OffsetsRead {
	return OffsetsRead{Offsets: committed(&i.offsets, current), Topics: slices.Clone(i.topics)}
}

// State returns the state with which an actor continues the group.
func (i *Idle) State() State {
	state := State{Record: i.record, Offsets: i.offsets, observed: time.Unix(0, i.observed)}
	if len(i.epochRecords) > 0 {
		state.Since, state.EpochRecords = time.Unix(0, i.since), map[records.EpochGroupKey][]byte{}
		for _, record := range i.epochRecords {
			state.EpochRecords[records.EpochGroupKey{Kind: record.kind, Group: i.Summary.Group}] = record.value
		}
	}
	return state
}

// lastChange returns the time since which the history has nothing to tell.
func (h *history) lastChange() time.Time {
	times := []time.Time{h.since}
	for _, r := range h.rebalances {
		times = append(times, r.at)
	}
	for _, entry := range h.commits {
		times = append(times, entry.changed)
	}
	return slices.MaxFunc(times, time.Time.Compare)
}
