package classic

import (
	"maps"
	"slices"
	"time"

	"github.com/twmb/franz-go/pkg/kmsg"

	"github.com/chronik-go/chronik/internal/evidence"
	"github.com/chronik-go/chronik/protocol"
)

// leavesInBatch is the first version of LeaveGroup that names several members.
const leavesInBatch = 3

// Heartbeat handles a heartbeat and returns the code for the member.
func (g *Group) Heartbeat(now time.Time, r *kmsg.HeartbeatRequest) protocol.Code {
	if g.state == Dead {
		return protocol.CoordinatorNotAvailable
	}
	if code := g.check(r.MemberID, r.InstanceID); code != protocol.None {
		return code
	}
	if r.Generation != g.generation {
		return protocol.IllegalGeneration
	}
	switch g.state {
	case PreparingRebalance:
		g.index[r.MemberID].renewSession(now)
		return protocol.RebalanceInProgress
	case CompletingRebalance, Stable:
		g.index[r.MemberID].renewSession(now)
		return protocol.None
	}
	return protocol.UnknownMemberID
}

// Leave handles a LeaveGroup and returns its answer.
func (g *Group) Leave(now time.Time, r *kmsg.LeaveGroupRequest) *kmsg.LeaveGroupResponse {
	response := kmsg.NewPtrLeaveGroupResponse()
	if g.state == Dead {
		response.ErrorCode = int16(protocol.CoordinatorNotAvailable)
		return response
	}
	if r.Version < leavesInBatch {
		response.ErrorCode = int16(g.leave(r.MemberID, nil, nil))
	}
	for _, one := range r.Members {
		answer := kmsg.NewLeaveGroupResponseMember()
		answer.MemberID, answer.InstanceID = one.MemberID, one.InstanceID
		answer.ErrorCode = int16(g.leave(one.MemberID, one.InstanceID, one.Reason))
		response.Members = append(response.Members, answer)
	}
	g.afterRemoval(now)
	return response
}

// leave removes one member. An admin client may identify a static member by its instance id alone.
func (g *Group) leave(id string, instance, reason *string) protocol.Code {
	if instance == nil {
		if _, given := g.pending[id]; given {
			delete(g.pending, id)
			return protocol.None
		}
	} else if owner, known := g.statics[*instance]; known && id == "" {
		id = owner
	}
	if code := g.check(id, instance); code != protocol.None {
		return code
	}
	g.NoteCause(g.generation, g.index[id].identify(), evidence.Left, reason)
	g.remove(g.index[id], protocol.UnknownMemberID)
	g.left = true
	return protocol.None
}

// afterRemoval begins a rebalance if members have left, or completes one that waited for them.
func (g *Group) afterRemoval(now time.Time) {
	left := g.left
	g.left = false
	switch g.state {
	case CompletingRebalance, Stable:
		if left {
			g.prepareRebalance(now)
		}
	case PreparingRebalance:
		g.maybeCompleteJoin(now)
	}
}

// EndSessions lets the next Tick remove the members, except those that wait for a response.
func (g *Group) EndSessions(now time.Time) {
	for _, m := range g.members {
		m.deadline = now
	}
}

// Tick handles expired deadlines: silent members are removed, rebalances end.
func (g *Group) Tick(now time.Time) {
	maps.DeleteFunc(g.pending, func(_ string, deadline time.Time) bool { return !now.Before(deadline) })
	for _, m := range slices.Clone(g.members) {
		if m.expires() && !now.Before(m.deadline) {
			g.NoteCause(g.generation, m.identify(), evidence.SessionTimeout, nil)
			g.remove(m, protocol.UnknownMemberID)
			g.left = true
		}
	}
	g.afterRemoval(now)
	if g.state == PreparingRebalance && !g.joinBy.IsZero() && !now.Before(g.joinBy) {
		g.onJoinExpired(now)
	}
	if !g.syncBy.IsZero() && !now.Before(g.syncBy) {
		g.onSyncExpired(now)
	}
	if !g.rebalanceBy.IsZero() && !now.Before(g.rebalanceBy) {
		g.prepareRebalance(now)
	}
}

// expires reports whether the member's session timeout is running: the member is new, or has no pending
// request.
func (m *member) expires() bool { return m.fresh || !m.waits() }

// Next returns the time at which Tick is next due, or zero if there is no deadline.
func (g *Group) Next() time.Time {
	var next time.Time
	sooner := func(t time.Time) {
		if !t.IsZero() && (next.IsZero() || t.Before(next)) {
			next = t
		}
	}
	for _, deadline := range g.pending {
		sooner(deadline)
	}
	for _, m := range g.members {
		if m.expires() {
			sooner(m.deadline)
		}
	}
	if g.state == PreparingRebalance {
		sooner(g.joinBy)
	}
	sooner(g.syncBy)
	sooner(g.rebalanceBy)
	return next
}

// CheckCommit reports whether offsets may be committed for a member, or without one (generation -1) while the
// group is empty. A commit also counts as a heartbeat.
func (g *Group) CheckCommit(now time.Time, generation int32, id string, instance *string) protocol.Code {
	anonymous := generation < 0 && id == "" && instance == nil
	switch {
	case g.state == Dead:
		return protocol.GroupIDNotFound
	case generation < 0 && g.state == Empty:
		return protocol.None
	case anonymous:
		return protocol.UnknownMemberID
	}
	if code := g.check(id, instance); code != protocol.None {
		return code
	}
	switch {
	case generation != g.generation:
		return protocol.IllegalGeneration
	case g.state == CompletingRebalance:
		return protocol.RebalanceInProgress
	}
	g.index[id].renewSession(now)
	return protocol.None
}

// CheckTransactionalCommit is CheckCommit for offsets that are part of a transaction. Older producers name no
// member, and the transaction may end while the group rebalances, so neither a member id nor a completed
// rebalance is required (KIP-447).
func (g *Group) CheckTransactionalCommit(generation int32, id string, instance *string) protocol.Code {
	switch {
	case g.state == Dead:
		return protocol.CoordinatorNotAvailable
	case generation < 0 && (g.state == Empty || id == "" && instance == nil):
		return protocol.None
	}
	if code := g.check(id, instance); code != protocol.None {
		return code
	}
	if generation != g.generation {
		return protocol.IllegalGeneration
	}
	return protocol.None
}

// Kill moves the group to Dead, and fails its pending requests with COORDINATOR_NOT_AVAILABLE.
func (g *Group) Kill(now time.Time) {
	for _, m := range slices.Clone(g.members) {
		g.remove(m, protocol.CoordinatorNotAvailable)
	}
	g.pending, g.saves = nil, nil
	g.joinBy, g.syncBy = time.Time{}, time.Time{}
	g.become(Dead, now)
}
