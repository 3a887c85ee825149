package classic

import (
	"bytes"
	"math"
	"slices"
	"time"
	"unicode/utf8"

	"github.com/twmb/franz-go/pkg/kmsg"

	"github.com/chronik-go/chronik/internal/evidence"
	"github.com/chronik-go/chronik/protocol"
)

// memberIDRequired is the first version of JoinGroup whose clients join with the id that they were given
// (KIP-394). skipsAssignment is the first that can be told to leave the assignment as it is (KIP-814).
const (
	memberIDRequired = 4
	skipsAssignment  = 9
)

// maxPrefixBytes bounds the part of a member id that is copied from the client id or instance id, so that the
// id with its unique suffix fits into the group's record.
const maxPrefixBytes = math.MaxInt16 - 100

// Check returns the error response to a JoinGroup that is invalid for any group, or nil. It rejects strings
// that flexible request versions allow but the group's record, with its 16-bit lengths, cannot store.
func Check(r *kmsg.JoinGroupRequest) *kmsg.JoinGroupResponse {
	longest := max(len(r.MemberID), len(r.ProtocolType))
	if r.InstanceID != nil {
		longest = max(longest, len(*r.InstanceID))
	}
	for i := range r.Protocols {
		longest = max(longest, len(r.Protocols[i].Name))
	}
	if longest > math.MaxInt16 {
		return JoinRefused(protocol.InvalidRequest, r.MemberID)
	}
	return nil
}

// Join handles a JoinGroup that Check has accepted. The response is sent when the join phase of the rebalance
// completes.
func (g *Group) Join(now time.Time, client Client, r *kmsg.JoinGroupRequest, t Ticket) {
	if code := g.admit(r); code != protocol.None {
		id := r.MemberID
		if code == protocol.GroupMaxSizeReached {
			id = ""
		}
		g.reply(t, JoinRefused(code, id))
		return
	}
	if r.MemberID == "" {
		g.joinNew(now, client, r, t)
		return
	}
	g.joinKnown(now, client, r, t)
}

// admit returns the error if a member cannot join with this request.
func (g *Group) admit(r *kmsg.JoinGroupRequest) protocol.Code {
	session := time.Duration(r.SessionTimeoutMillis) * time.Millisecond
	switch {
	case session < g.settings.MinSession || session > g.settings.MaxSession:
		return protocol.InvalidSessionTimeout
	case g.full(r):
		return protocol.GroupMaxSizeReached
	case g.state == Dead:
		return protocol.CoordinatorNotAvailable
	case !g.supports(r):
		return protocol.InconsistentGroupProtocol
	}
	return protocol.None
}

// full reports whether the group has no capacity for the joining member. A rejoining static member reuses its
// own slot. In PreparingRebalance only the members that have rejoined count, since the others may never
// return.
func (g *Group) full(r *kmsg.JoinGroupRequest) bool {
	m := g.index[r.MemberID]
	if r.MemberID == "" && r.InstanceID != nil {
		m = g.index[g.statics[*r.InstanceID]]
	}
	switch g.state {
	case PreparingRebalance:
		return (m == nil || m.join == 0) && g.joining() >= g.settings.MaxSize
	case CompletingRebalance, Stable:
		return m == nil && len(g.members) >= g.settings.MaxSize
	}
	return false
}

// supports reports whether a request offers a protocol that all members support.
func (g *Group) supports(r *kmsg.JoinGroupRequest) bool {
	if r.ProtocolType == "" || len(r.Protocols) == 0 {
		return false
	}
	if len(g.members) == 0 {
		return true
	}
	if r.ProtocolType != g.protocolType {
		return false
	}
	return slices.ContainsFunc(r.Protocols, func(p kmsg.JoinGroupRequestProtocol) bool {
		return g.known(p.Name)
	})
}

// known reports whether all members support a protocol.
func (g *Group) known(name string) bool {
	return !slices.ContainsFunc(g.members, func(m *member) bool { return m.metadata(name) == nil })
}

func (m *member) metadata(name string) []byte {
	for _, p := range m.protocols {
		if p.Name == name {
			if p.Metadata == nil {
				return []byte{}
			}
			return p.Metadata
		}
	}
	return nil
}

// joinNew handles a request without a member id.
func (g *Group) joinNew(now time.Time, client Client, r *kmsg.JoinGroupRequest, t Ticket) {
	prefix := client.ID
	if r.InstanceID != nil {
		prefix = *r.InstanceID
	}
	id := truncateUTF8(prefix, maxPrefixBytes) + "-" + g.settings.NewID()
	if r.InstanceID != nil {
		if owner, known := g.statics[*r.InstanceID]; known {
			g.rejoinStatic(now, client, r, t, g.index[owner], id)
			return
		}
	} else if r.Version >= memberIDRequired {
		if g.pending == nil {
			g.pending = map[string]time.Time{}
		}
		g.pending[id] = now.Add(time.Duration(r.SessionTimeoutMillis) * time.Millisecond)
		g.reply(t, JoinRefused(protocol.MemberIDRequired, id))
		return
	}
	g.addJoining(now, client, r, t, id)
}

// truncateUTF8 cuts text to at most size bytes, at a UTF-8 character boundary. A client would send a partial
// character back as a different one.
func truncateUTF8(text string, size int) string {
	if len(text) <= size {
		return text
	}
	for size > 0 && !utf8.RuneStart(text[size]) {
		size--
	}
	return text[:size]
}

// joinKnown handles a request with a member id.
func (g *Group) joinKnown(now time.Time, client Client, r *kmsg.JoinGroupRequest, t Ticket) {
	if _, given := g.pending[r.MemberID]; given {
		if r.InstanceID != nil { // ids are given out to members without an instance only
			g.reply(t, JoinRefused(protocol.UnknownMemberID, r.MemberID))
			return
		}
		g.addJoining(now, client, r, t, r.MemberID)
		return
	}
	if code := g.check(r.MemberID, r.InstanceID); code != protocol.None {
		g.reply(t, JoinRefused(code, r.MemberID))
		return
	}
	m := g.index[r.MemberID]
	switch {
	case g.state == PreparingRebalance:
		g.update(now, client, r, t, m)
		g.maybeCompleteJoin(now)
	case g.state == CompletingRebalance && m.matches(r):
		// The member is retrying after a lost response, which is sent again.
		m.renewSession(now)
		g.reply(t, g.joined(m))
	case g.state == Stable && m.id != g.leader && m.matches(r):
		m.renewSession(now)
		g.reply(t, g.joined(m))
	case g.state == CompletingRebalance || g.state == Stable:
		g.update(now, client, r, t, m)
		g.NoteCause(g.generation, m.identify(), evidence.Rejoined, r.Reason)
		g.prepareRebalance(now)
	default:
		g.reply(t, JoinRefused(protocol.UnknownMemberID, r.MemberID))
	}
}

// addJoining adds a member and makes all others rejoin.
func (g *Group) addJoining(now time.Time, client Client, r *kmsg.JoinGroupRequest, t Ticket, id string) {
	m := &member{id: id, instance: r.InstanceID, fresh: true}
	m.set(client, r)
	m.join, m.deadline = t, now.Add(newMemberTimeout)
	g.add(m)
	g.NoteCause(g.generation, m.identify(), evidence.Joined, r.Reason)
	g.protocolType = r.ProtocolType
	if g.state == PreparingRebalance && g.initial {
		g.arrived = true
	}
	g.maybePrepareRebalance(now)
}

// update stores a member's new metadata and makes t its pending JoinGroup. An older pending JoinGroup is
// failed, because the client has abandoned it.
func (g *Group) update(now time.Time, client Client, r *kmsg.JoinGroupRequest, t Ticket, m *member) {
	g.endJoin(m, protocol.RebalanceInProgress)
	m.set(client, r)
	m.join = t
	m.renewSession(now)
}

func (m *member) set(client Client, r *kmsg.JoinGroupRequest) {
	m.client, m.protocols = client, r.Protocols
	m.session = time.Duration(r.SessionTimeoutMillis) * time.Millisecond
	m.rebalance = time.Duration(r.RebalanceTimeoutMillis) * time.Millisecond
	if r.Version == 0 { // which has no rebalance timeout
		m.rebalance = m.session
	}
}

// matches reports whether a request has the same protocols and metadata as the member's previous JoinGroup.
func (m *member) matches(r *kmsg.JoinGroupRequest) bool {
	return slices.EqualFunc(r.Protocols, m.protocols, func(a, b kmsg.JoinGroupRequestProtocol) bool {
		return a.Name == b.Name && bytes.Equal(a.Metadata, b.Metadata)
	})
}

// joined returns the JoinGroup response for a member of the current generation. Only the leader of a
// generation without an assignment gets the list of members.
func (g *Group) joined(m *member) *kmsg.JoinGroupResponse {
	response := kmsg.NewPtrJoinGroupResponse()
	response.Generation, response.LeaderID, response.MemberID = g.generation, g.leader, m.id
	chosen, kind := g.protocol, g.protocolType // copied, as the response is encoded after the group has moved on
	response.Protocol, response.ProtocolType = &chosen, &kind
	if m.id == g.leader && g.state == CompletingRebalance {
		response.Members = g.memberList()
	}
	return response
}

// memberList lists the members and their metadata for the group leader.
func (g *Group) memberList() []kmsg.JoinGroupResponseMember {
	list := make([]kmsg.JoinGroupResponseMember, 0, len(g.members))
	for _, m := range g.members {
		one := kmsg.NewJoinGroupResponseMember()
		one.MemberID, one.InstanceID, one.ProtocolMetadata = m.id, m.instance, m.metadata(g.protocol)
		list = append(list, one)
	}
	return list
}

// JoinRefused returns the JoinGroup response that carries an error code and a member id.
func JoinRefused(code protocol.Code, id string) *kmsg.JoinGroupResponse {
	response := kmsg.NewPtrJoinGroupResponse()
	response.ErrorCode, response.MemberID, response.Generation = int16(code), id, -1
	return response
}
