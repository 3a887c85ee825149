package raftactor

import (
	"bytes"
	"encoding/binary"
	"slices"

	"github.com/chronik-go/chronik/actors/kit"
	"github.com/chronik-go/chronik/raftactor/group"
	"github.com/chronik-go/chronik/raftactor/link"
	"github.com/chronik-go/chronik/storage/wal"
)

// Notices are one-way messages between the hosts of two nodes, outside Raft. The first byte is a version. A
// notice with another version or length is ignored.
//
//	shutdown   1                         the node has begun a controlled shutdown
//	offline    1, group, replica, term   the replica is offline, and term was its last term; 8 bytes each,
//	                                     big-endian
//	list       2, entries                all replicas of the node that are offline or on probation, each as
//	                                     group, replica, term and one byte with the diskState in its upper
//	                                     half and the condition in its lower half; sent every second
var shutdownNotice = []byte{1}

const (
	replicaBytes = 8 + 8 + 8
	offlineBytes = 1 + replicaBytes
	entryBytes   = replicaBytes + 1
	listVersion  = 2
	// maxEmptyLists is how often an empty list is sent, in case that it is lost.
	maxEmptyLists = 5
)

func offlineNotice(u *unit) []byte { return appendReplica([]byte{1}, u) }

func appendReplica(body []byte, u *unit) []byte {
	body = binary.BigEndian.AppendUint64(body, uint64(u.spec.Group))
	body = binary.BigEndian.AppendUint64(body, u.spec.Replica)
	return binary.BigEndian.AppendUint64(body, u.status.View().Term)
}

func decodeReplica(body []byte) (key replicaKey, term uint64) {
	key = replicaKey{wal.GroupID(binary.BigEndian.Uint64(body)), binary.BigEndian.Uint64(body[8:])}
	return key, binary.BigEndian.Uint64(body[16:])
}

func appendCondition(list []byte, u *unit, now replicaState) []byte {
	if now.condition == healthy {
		return list
	}
	return append(appendReplica(list, u), byte(now.disk)<<4|byte(now.condition))
}

func (h *host) sendList(list []byte) {
	switch {
	case len(list) > 1:
		h.emptyLists = 0
	case h.emptyLists == maxEmptyLists:
		return
	default:
		h.emptyLists++
	}
	h.tellPeers(list)
}

// tellPeers sends all peers a notice.
func (h *host) tellPeers(body []byte) {
	var nodes []int32
	switch {
	case h.config.test != nil:
		nodes = h.config.test.nodes
	case h.config.Network != nil:
		nodes = h.config.Network.Peers.Nodes()
	}
	for _, node := range nodes {
		h.tellPeer(node, body)
	}
}

func (h *host) tellPeer(node int32, body []byte) {
	notice := link.Notice{Service: link.ServiceGroups, Body: body}
	if h.config.test != nil {
		h.config.test.notice(node, notice)
		return
	}
	h.config.Network.Peers.Link(node).Tell(notice)
}

// resendNotices repeats this node's shutdown and offline notices to a peer. The peer may have missed them, or
// dropped them when the link in either direction was down.
func (h *host) resendNotices(node int32) {
	h.emptyLists = 0
	if h.controlledShutdown != nil {
		h.tellPeer(node, shutdownNotice)
	}
	for _, u := range kit.InOrder(h.units) {
		if u.state == GivenUp || u.state != Running && u.isOffline() {
			h.tellPeer(node, offlineNotice(u))
		}
	}
}

// onNoticed handles a peer's notice. An offline replica is reported to its group here: if
// it was the leader, its quiescent followers would never notice, because its node is still reachable.
func (h *host) onNoticed(c *kit.Context, m link.Noticed) {
	switch {
	case bytes.Equal(m.Body, shutdownNotice):
		c.Self().Child(link.Name(m.From)).Tell(link.Leaving{})
	case len(m.Body) == offlineBytes && m.Body[0] == 1:
		key, term := decodeReplica(m.Body[1:])
		h.noteReplica(key, replicaState{node: m.From, condition: down, term: term})
	case len(m.Body)%entryBytes == 1 && m.Body[0] == listVersion:
		h.onList(m.From, m.Body[1:])
	}
}

func (h *host) onList(node int32, entries []byte) {
	listed := make(map[replicaKey]bool)
	for entry := range slices.Chunk(entries, entryBytes) {
		key, term := decodeReplica(entry)
		listed[key] = true
		state := replicaState{node, condition(entry[replicaBytes] & 0xf), diskState(entry[replicaBytes] >> 4), term}
		if state.condition == recovering || state != h.config.Lost.get(key) {
			h.noteReplica(key, state)
		}
	}
	h.config.Lost.retain(node, listed)
}

// noteReplica records the state of a peer's replica, and tells its group here.
func (h *host) noteReplica(key replicaKey, state replicaState) {
	h.config.Lost.set(key, state)
	switch u := h.units[key.group]; {
	case u == nil || u.state != Running:
	case state.condition == down:
		u.address.Tell(group.ReplicaLost{Replica: key.replica, Term: state.term})
	default:
		u.address.Tell(group.ReplicaBack{Replica: key.replica})
	}
}
