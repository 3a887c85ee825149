package raftactor

import (
	"errors"
	"slices"
	"sync"
	"time"

	"go.etcd.io/raft/v3/raftpb"

	"github.com/chronik-go/chronik/actors/kit"
	"github.com/chronik-go/chronik/raftactor/group"
	"github.com/chronik-go/chronik/raftactor/link"
	"github.com/chronik-go/chronik/raftactor/link/wire"
	"github.com/chronik-go/chronik/storage/wal"
)

// routes maps group ids to the group actors on this node. The host writes it and the server's I/O goroutines
// read it, so that Raft messages bypass the host's mailbox.
type routes struct{ all sync.Map } // wal.GroupID → kit.Address

func (r *routes) put(id wal.GroupID, core kit.Address) { r.all.Store(id, core) }

func (r *routes) drop(id wal.GroupID) { r.all.Delete(id) }

func (r *routes) find(id wal.GroupID) (kit.Address, bool) {
	core, found := r.all.Load(id)
	if !found {
		return kit.Address{}, false
	}
	return core.(kit.Address), true
}

// early buffers messages for groups that do not run here yet. All nodes of a new partition learn of it at
// about the same time, and the first one campaigns at once. Without the buffer the others would drop its vote
// request, and the election would wait for the next attempt.
type early struct {
	messages map[wal.GroupID]*earlyBatches
}

type earlyBatches struct {
	since   time.Time
	batches [][]*raftpb.Message
}

// Only small messages are kept, and not for long.
const (
	maxEarlyGroups  = 16384
	maxEarlyBatches = 8
	earlyFor        = 2 * time.Second
)

// keep buffers the messages of m, unless they carry entries, which the leader resends anyway.
func (e *early) keep(m Deliver, now time.Time) {
	for _, one := range m.Messages {
		if len(one.GetEntries()) > 0 {
			return
		}
	}
	if e.messages == nil {
		e.messages = make(map[wal.GroupID]*earlyBatches)
	}
	if len(e.messages) >= maxEarlyGroups {
		e.expire(now)
	}
	h := e.messages[m.Group]
	if h == nil || now.Sub(h.since) > earlyFor {
		if len(e.messages) >= maxEarlyGroups {
			return
		}
		h = &earlyBatches{since: now}
		e.messages[m.Group] = h
	}
	if len(h.batches) < maxEarlyBatches {
		h.batches = append(h.batches, m.Messages)
	}
}

// take returns the kept messages for a group that starts.
func (e *early) take(id wal.GroupID, now time.Time) [][]*raftpb.Message {
	h := e.messages[id]
	delete(e.messages, id)
	if h == nil || now.Sub(h.since) > earlyFor {
		return nil
	}
	return h.batches
}

// forget drops the messages from a node whose link went down. A group that starts later misses that event,
// and would follow a dead leader.
func (e *early) forget(node int32, nodeOf func(replica uint64) int32) {
	for _, h := range e.messages {
		h.batches = slices.DeleteFunc(h.batches, func(batch []*raftpb.Message) bool {
			return len(batch) > 0 && nodeOf(batch[0].GetFrom()) == node
		})
	}
}

func (e *early) expire(now time.Time) {
	for id, h := range e.messages {
		if now.Sub(h.since) > earlyFor {
			delete(e.messages, id)
		}
	}
}

// send hands the messages of a group to the links of the nodes that they are for. It runs in the turn of the
// group's core, or in the host's for a commit index that was held back.
func (h *host) send(message any) {
	m := message.(group.Send)
	peers := h.config.Network.Peers
	for first := 0; first < len(m.Messages); {
		node, last := h.config.NodeOf(m.Messages[first].GetTo()), first+1
		for last < len(m.Messages) && h.config.NodeOf(m.Messages[last].GetTo()) == node {
			last++
		}
		if run := m.Messages[first:last]; !peers.Send(node, m.Group, run) {
			m.From.Tell(group.Unreachable{Replica: run[0].GetTo()})
		}
		first = last
	}
	for _, to := range m.CommitTo {
		peers.SendCommit(h.config.NodeOf(to), wire.Commit{
			Group: m.Group, Term: m.Commit.Term, Index: m.Commit.Index, Old: m.Commit.Old,
		})
	}
}

// routeCommits hands the elements of a peer's commit list to their groups. It runs on an I/O goroutine of the
// server. A group that does not run here learns its commit index when it starts.
func (h *host) routeCommits(message any) {
	switch m := message.(type) {
	case link.Noticed:
		for commit := range wire.Commits(m.Body) {
			if core, found := h.routes.find(commit.Group); found {
				core.Tell(group.Commit{Term: commit.Term, Index: commit.Index, Old: commit.Old})
			}
		}
	case link.Incoming:
		m.Refuse(errors.ErrUnsupported)
	}
}
