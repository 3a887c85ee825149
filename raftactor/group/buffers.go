package group

import (
	"slices"

	"go.etcd.io/raft/v3"
	"go.etcd.io/raft/v3/raftpb"
	"go.etcd.io/raft/v3/tracker"

	"github.com/chronik-go/chronik/internal/bufferpool"
)

// buffers holds one reference to the memory of each recent entry, on behalf of the WAL, the applier and the
// links, which all read that memory outside of the core's turn. The reference ends when the tail has trimmed
// or copied the entry. It is released only if all three are known to be done by then:
//
//   - The WAL and the applier are done with an entry that is applied, since only durable ones are applied.
//   - A link is done with an entry that it was given once, and that its peer has acknowledged. A peer that
//     has the entry from a snapshot may acknowledge it earlier, and then ignores what the link brings.
//
// Whatever makes that uncertain, such as a repeated append, a snapshot or a change of the leadership, makes
// the core forget all references, and leaves their memory to the garbage collector.
type buffers struct {
	raft        *raftNode
	log         *replicaLog
	isTransient func(data []byte) bool

	held queue[heldBuffer] // ascending by index
	sent []sentEntries     // by peer, in the present leadership
}

type heldBuffer struct {
	index    uint64
	buffer   *bufferpool.Buffer
	isCopied bool // The tail replaces the entry with a copy when it becomes old.
}

// sentEntries says that the entries after acknowledged, up to last, may still be in the link to a replica.
type sentEntries struct{ replica, acknowledged, last uint64 }

// proposed takes the references of the last entries of the log.
func (b *buffers) proposed(origins []origin) {
	for i := range origins {
		b.hold(heldBuffer{b.log.last - uint64(len(origins)-1-i), origins[i].buffer, !origins[i].ownsMemory})
	}
}

// received takes the memory of entries from the leader.
func (b *buffers) received(entries []*raftpb.Entry) {
	for _, e := range entries {
		data := e.GetData()
		if b.isTransient != nil && e.GetType() == raftpb.EntryNormal && len(data) > 0 && b.isTransient(data) {
			b.hold(heldBuffer{index: e.GetIndex(), buffer: bufferpool.Own(data)})
		}
	}
}

func (b *buffers) hold(one heldBuffer) {
	if b.held.len() > 0 && b.held.last().index >= one.index {
		b.held = queue[heldBuffer]{}
	}
	if one.buffer != nil {
		b.held.push(one)
	}
}

// forget gives up all references without releasing them.
func (b *buffers) forget() { b.held, b.sent = queue[heldBuffer]{}, nil }

// endTurn notes the entries that the effects send, and ends the references of those that are trimmed. It also
// ends them up to the index copied, up to which the tail has copied each entry that has isCopied. out may be
// nil.
func (b *buffers) endTurn(out *Effects, copied uint64) {
	if b.held.len() == 0 {
		return
	}
	isRejected := b.held.last().index > b.log.last
	if isRejected || out != nil && !b.noteSent(out.Send) {
		b.forget()
		return
	}
	trimmed := b.log.tail.PrevIndex()
	if b.held.first().index > max(trimmed, copied) {
		return
	}
	b.noteAcknowledged()
	for b.held.len() > 0 && b.held.first().index <= max(trimmed, copied) {
		one := b.held.pop()
		isInTail := one.index > trimmed && !one.isCopied
		isInLink := func(s sentEntries) bool { return s.acknowledged < one.index && one.index <= s.last }
		if !isInTail && one.index <= b.log.applied && !slices.ContainsFunc(b.sent, isInLink) {
			one.buffer.Release()
		}
	}
}

// noteSent reports whether the acknowledgements will show when the links are done with the messages.
func (b *buffers) noteSent(messages []*raftpb.Message) bool {
	for _, m := range messages {
		entries := m.GetEntries()
		switch {
		case m.GetType() == raftpb.MsgSnap, len(entries) > 0 && m.GetType() != raftpb.MsgApp:
			return false
		case len(entries) == 0, IsWitness(m.GetTo()): // A witness gets no data.
			continue
		}
		at := slices.IndexFunc(b.sent, func(s sentEntries) bool { return s.replica == m.GetTo() })
		if at < 0 {
			at, b.sent = len(b.sent), append(b.sent, sentEntries{replica: m.GetTo()})
		}
		if entries[0].GetIndex() <= b.sent[at].last {
			return false
		}
		b.sent[at].last = entries[len(entries)-1].GetIndex()
	}
	return true
}

func (b *buffers) noteAcknowledged() {
	if len(b.sent) == 0 {
		return
	}
	b.raft.WithProgress(func(id uint64, _ raft.ProgressType, pr tracker.Progress) {
		for i := range b.sent {
			if b.sent[i].replica == id {
				b.sent[i].acknowledged = pr.Match
			}
		}
	})
}
