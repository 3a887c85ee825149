package group

import (
	"slices"

	"go.etcd.io/raft/v3/raftpb"
)

// commitNotifier decides when followers are told of a new commit index. Raft sends each follower an empty
// MsgApp at once, which the follower acknowledges: half of all messages of a group under load. The next
// entries carry the commit index anyway, so a group that commits often holds these messages back until it has
// entries to send, or until the next tick. Only follower fetches notice the delay.
//
//	state    a MsgApp without entries                    left when
//	normal   is sent at the end of the turn              maxCommitTurns turns have sent some → busy
//	busy     is held; entries for the peer replace it    the next tick → normal
type commitNotifier struct {
	prompt bool // never hold messages back
	turns  int  // turns in this tick that have sent commit notifications
	kept   []*raftpb.Message
}

// maxCommitTurns is how many turns per tick send commit notifications without delay. A single admin request,
// or the start of a node, causes far fewer.
const maxCommitTurns = 10

// send queues a Raft message for a peer, or holds it back if it is a commit notification or an append for a
// witness.
func (c *Core) send(m *raftpb.Message) {
	if IsWitness(m.GetTo()) && fromLeader(m.GetType()) && m.GetType() != raftpb.MsgHeartbeat {
		c.sendWitness(m)
		return
	}
	if m.GetType() == raftpb.MsgApp {
		k := &c.commitNotifier
		k.kept = slices.DeleteFunc(k.kept, func(old *raftpb.Message) bool { return old.GetTo() == m.GetTo() })
		if len(m.GetEntries()) == 0 && m.GetIndex() >= c.last { // otherwise it probes the follower's log
			k.kept = append(k.kept, m)
			return
		}
	}
	c.effects().Send = append(c.effects().Send, m)
}

// flushCommits sends the held commit notifications at the end of a turn, unless the group is busy. A leader
// that steps down sends all of them.
func (c *Core) flushCommits() {
	k := &c.commitNotifier
	busy := !k.prompt && k.turns >= maxCommitTurns && c.leading && !c.changing() && !c.transferring()
	if len(k.kept) == 0 || busy {
		return
	}
	k.turns++
	c.effects().Send = append(c.effects().Send, k.kept...)
	k.kept = nil
}
