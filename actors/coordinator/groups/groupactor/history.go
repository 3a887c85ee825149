package groupactor

import (
	"cmp"
	"slices"
	"time"

	"github.com/chronik-go/chronik/actors/coordinator/groups/classic"
	"github.com/chronik-go/chronik/actors/coordinator/groups/membership"
	"github.com/chronik-go/chronik/actors/coordinator/groups/offsets"
	"github.com/chronik-go/chronik/internal/evidence"
)

// maxNonMembers bounds the clients that are kept for having asked a group without members for offsets.
const maxNonMembers = 16

// history is the state behind an evidence.History. It is lost with the actor.
type history struct {
	since      time.Time
	rebalances []rebalance                         // at most membership.MaxCauses, oldest first
	commits    map[offsets.TopicPartition]*commits // An entry is removed with its offset.
	nonMembers []evidence.Client                   // oldest first
}

type rebalance struct {
	evidence.Rebalance
	at time.Time
}

// commits describes the accepted commits in one partition.
type commits struct {
	offset        int64
	last, changed time.Time
	gaps          [2]time.Duration // between the last three
	by            *evidence.Client // nil for a member
	count         int
}

// interval returns the usual time between commits, or 0 if that is unknown. The longer of two gaps may be a
// time without records, so it counts only while a member has made too few commits to tell.
func (c *commits) interval() time.Duration {
	if c.by == nil && c.count <= len(c.gaps) {
		return max(c.gaps[0], c.gaps[1])
	}
	return min(c.gaps[0], c.gaps[1])
}

// rebalancer is what a history needs of each type of group.
type rebalancer interface {
	TakeCauses() []evidence.Rebalance
	// Awaited returns the members that a rebalance waits for.
	Awaited() []evidence.Member
}

func (c *core) rebalancer() rebalancer {
	if c.epochBased.group != nil {
		return c.epochBased.group
	}
	return c.classic
}

// noteRebalances dates the causes that the group has noted in this turn.
func (c *core) noteRebalances(now time.Time) {
	h := &c.history
	for _, cause := range c.rebalancer().TakeCauses() {
		if len(h.rebalances) == membership.MaxCauses {
			h.rebalances = slices.Delete(h.rebalances, 0, 1)
		}
		h.rebalances, h.nonMembers = append(h.rebalances, rebalance{cause, now}), nil
		c.noteRebalanceEvent(cause)
	}
}

// noteCommit notes the offsets of an accepted commit.
func (c *core) noteCommit(now time.Time, client classic.Client, puts []put) {
	var by *evidence.Client
	if c.empty() {
		by = new(evidence.NewClient(client.ID, client.Host))
	}
	if c.history.commits == nil {
		c.history.commits = make(map[offsets.TopicPartition]*commits)
	}
	for _, p := range puts {
		entry := c.history.commits[p.at]
		if entry == nil {
			entry = &commits{offset: -1, last: now, changed: c.history.since}
			if causes := c.history.rebalances; by == nil && len(causes) > 0 {
				entry.last = causes[len(causes)-1].at // A timer for commits starts with the assignment.
			}
			if stored, known := c.offsets.Get(p.at); known {
				entry.offset = stored.Offset
			}
			c.history.commits[p.at] = entry
		}
		if entry.offset != p.offset.Offset {
			entry.offset, entry.changed = p.offset.Offset, now
		}
		entry.gaps = [2]time.Duration{entry.gaps[1], now.Sub(entry.last)}
		entry.last, entry.by, entry.count = now, by, entry.count+1
	}
}

// noteNonMember notes a client that may assign partitions itself. Admin tools mostly ask for all offsets.
func (c *core) noteNonMember(client classic.Client, r Fetch) {
	if r.All || !c.empty() {
		return
	}
	newest := evidence.NewClient(client.ID, client.Host)
	kept := slices.DeleteFunc(c.history.nonMembers, func(other evidence.Client) bool { return other == newest })
	if len(kept) == maxNonMembers {
		kept = slices.Delete(kept, 0, 1)
	}
	c.history.nonMembers = append(kept, newest)
}

// describeHistory answers DescribeHistory.
func (c *core) describeHistory(now time.Time) *evidence.History {
	h := &c.history
	awaited := c.rebalancer().Awaited()
	slices.SortFunc(awaited, func(a, b evidence.Member) int { return cmp.Compare(a.Name, b.Name) })
	described := &evidence.History{
		Observed: now.Sub(h.since), NonMembers: slices.Clone(h.nonMembers),
		Awaited: awaited[:min(len(awaited), membership.MaxCauses)],
	}
	for _, r := range h.rebalances {
		r.Age = now.Sub(r.at)
		described.Rebalances = append(described.Rebalances, r.Rebalance)
	}
	for at, entry := range h.commits {
		described.Commits = append(described.Commits, evidence.Commit{
			Partition: evidence.Partition(at), Still: now.Sub(entry.changed), By: entry.by,
			Interval: entry.interval(),
		})
	}
	for producer, places := range c.pending.All() {
		pending := evidence.PendingCommit{ProducerID: producer}
		for at, offset := range places {
			pending.Partitions = append(pending.Partitions, evidence.Partition(at))
			pending.Age = max(pending.Age, now.Sub(time.UnixMilli(offset.Committed)))
		}
		described.Pending = append(described.Pending, pending)
	}
	return described
}
