package raftactor

import (
	"bytes"
	"encoding/binary"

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
var shutdownNotice = []byte{1}

const offlineBytes = 1 + 8 + 8 + 8

func offlineNotice(u *unit) []byte {
	body := binary.BigEndian.AppendUint64([]byte{1}, uint64(u.spec.Group))
	body = binary.BigEndian.AppendUint64(body, u.spec.Replica)
	return binary.BigEndian.AppendUint64(body, u.status.View().Term)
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
	if h.controlledShutdown != nil {
		h.tellPeer(node, shutdownNotice)
	}
	for _, u := range kit.InOrder(h.units) {
		if u.state == GivenUp {
			h.tellPeer(node, offlineNotice(u))
		}
	}
}

// onNoticed handles a peer's shutdown or offline notice. An offline replica is reported to its group here: if
// it was the leader, its quiescent followers would never notice, because its node is still reachable.
func (h *host) onNoticed(c *kit.Context, m link.Noticed) {
	switch {
	case bytes.Equal(m.Body, shutdownNotice):
		c.Self().Child(link.Name(m.From)).Tell(link.Leaving{})
	case len(m.Body) == offlineBytes && m.Body[0] == 1:
		id := wal.GroupID(binary.BigEndian.Uint64(m.Body[1:]))
		lost := group.ReplicaLost{
			Replica: binary.BigEndian.Uint64(m.Body[9:]), Term: binary.BigEndian.Uint64(m.Body[17:]),
		}
		h.config.Lost.add(m.From, id, lost.Replica)
		if u := h.units[id]; u != nil && u.state == Running {
			u.address.Tell(lost)
		}
	}
}
