package classic

import (
	"maps"
	"slices"
	"time"

	"github.com/twmb/franz-go/pkg/kmsg"

	"github.com/chronik-go/chronik/internal/evidence"
	"github.com/chronik-go/chronik/protocol"
)

// pendingSave is an uncommitted write of the group's record.
type pendingSave struct {
	kind       saveKind
	generation int32
	assigned   map[string][]byte       // savesAssignment: by member id
	ticket     Ticket                  // savesStaticRejoin
	response   *kmsg.JoinGroupResponse // savesStaticRejoin: the answer if it is written
	now        string                  // savesStaticRejoin: the new id
	before     *member                 // savesStaticRejoin: restored if the write fails
}

type saveKind uint8

const (
	savesEmpty        saveKind = iota // a generation without members
	savesAssignment                   // the leader's assignment
	savesStaticRejoin                 // a static member under a new id
)

// Sync handles a SyncGroup. The leader's request carries the assignment, and the requests of other members
// wait for it.
func (g *Group) Sync(now time.Time, r *kmsg.SyncGroupRequest, t Ticket) {
	if code := g.checkSync(r); code != protocol.None {
		g.reply(t, syncRefused(code))
		return
	}
	m := g.index[r.MemberID]
	switch g.state {
	case PreparingRebalance:
		g.reply(t, syncRefused(protocol.RebalanceInProgress))
	case Stable:
		delete(g.unsynced, m.id)
		g.maybeCancelSyncTimeout()
		m.renewSession(now)
		g.reply(t, g.synced(m))
	case CompletingRebalance:
		g.endSync(m, protocol.RebalanceInProgress) // given up by the client
		m.sync = t
		delete(g.unsynced, m.id)
		if m.id == g.leader && !g.assigning() {
			g.assign(r)
		}
	default:
		g.reply(t, syncRefused(protocol.UnknownMemberID))
	}
}

func (g *Group) checkSync(r *kmsg.SyncGroupRequest) protocol.Code {
	if g.state == Dead {
		return protocol.CoordinatorNotAvailable
	}
	if code := g.check(r.MemberID, r.InstanceID); code != protocol.None {
		return code
	}
	switch {
	case r.Generation != g.generation:
		return protocol.IllegalGeneration
	case r.ProtocolType != nil && *r.ProtocolType != g.protocolType,
		r.Protocol != nil && *r.Protocol != g.protocol:
		return protocol.InconsistentGroupProtocol
	}
	return protocol.None
}

// assigning reports whether the assignment of this generation is being written. The leader may repeat its
// sync then, perhaps with another assignment. If that were written too, the next coordinator would know the
// second one, while the members have the first.
func (g *Group) assigning() bool {
	for _, s := range g.saves {
		if s.kind == savesAssignment && s.generation == g.generation {
			return true
		}
	}
	return false
}

// assign writes the leader's assignment; members that it left out get an empty one.
func (g *Group) assign(r *kmsg.SyncGroupRequest) {
	assigned := make(map[string][]byte, len(g.members))
	for _, a := range r.GroupAssignment {
		assigned[a.MemberID] = a.MemberAssignment
	}
	g.save(pendingSave{kind: savesAssignment, assigned: assigned})
}

// save asks for the group to be written and remembers what to do after that.
func (g *Group) save(s pendingSave) {
	if g.saves == nil {
		g.saves = map[uint64]pendingSave{}
	}
	g.lastSave++
	s.generation = g.generation
	g.saves[g.lastSave] = s
	g.out.Saves = append(g.out.Saves, Save{g.lastSave, g.record(s.assigned)})
}

// Saved ends a write that Save asked for: it is committed if code is None; otherwise the members get the
// code.
func (g *Group) Saved(now time.Time, id uint64, code protocol.Code) {
	s, open := g.saves[id]
	if !open {
		return
	}
	delete(g.saves, id)
	switch s.kind {
	case savesAssignment:
		g.onAssignmentSaved(now, s, code)
	case savesStaticRejoin:
		g.onStaticRejoinSaved(now, s, code)
	}
}

// onAssignmentSaved sends the committed assignment to the waiting members, unless another rebalance has
// begun.
func (g *Group) onAssignmentSaved(now time.Time, s pendingSave, code protocol.Code) {
	if g.state != CompletingRebalance || g.generation != s.generation {
		return
	}
	if code != protocol.None {
		g.dropAssignment(now, code)
		g.prepareRebalance(now)
		return
	}
	for _, m := range g.members {
		m.assignment = s.assigned[m.id]
	}
	g.become(Stable, now)
	for _, m := range g.members {
		if m.sync != 0 {
			g.reply(m.sync, g.synced(m))
			m.sync = 0
			m.renewSession(now)
		}
	}
	g.maybeCancelSyncTimeout()
}

// maybeCancelSyncTimeout cancels the sync timeout once all members of the generation have sent SyncGroup.
func (g *Group) maybeCancelSyncTimeout() {
	if len(g.unsynced) == 0 {
		g.unsynced, g.syncBy = nil, time.Time{}
	}
}

// dropAssignment clears the assignments and fails all pending SyncGroup requests with code.
func (g *Group) dropAssignment(now time.Time, code protocol.Code) {
	for _, m := range g.members {
		m.assignment = nil
		if m.sync != 0 {
			m.renewSession(now)
		}
		g.endSync(m, code)
	}
}

// onSyncExpired drops the members that have joined and never asked for their assignment.
func (g *Group) onSyncExpired(now time.Time) {
	g.syncBy = time.Time{}
	if g.state != CompletingRebalance && g.state != Stable || len(g.unsynced) == 0 {
		return
	}
	for _, id := range slices.Sorted(maps.Keys(g.unsynced)) {
		if m := g.index[id]; m != nil {
			g.NoteCause(g.generation, m.identify(), evidence.RebalanceTimeout, nil)
			g.remove(m, protocol.UnknownMemberID)
		}
	}
	g.prepareRebalance(now)
}

func (g *Group) synced(m *member) *kmsg.SyncGroupResponse {
	response := kmsg.NewPtrSyncGroupResponse()
	chosen, kind := g.protocol, g.protocolType
	response.Protocol, response.ProtocolType = &chosen, &kind
	response.MemberAssignment = orEmpty(m.assignment)
	return response
}

func orEmpty(data []byte) []byte {
	if data == nil {
		return []byte{}
	}
	return data
}

func syncRefused(code protocol.Code) *kmsg.SyncGroupResponse {
	response := kmsg.NewPtrSyncGroupResponse()
	response.ErrorCode, response.MemberAssignment = int16(code), []byte{}
	return response
}
