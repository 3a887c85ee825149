package group

import (
	"testing"

	"go.etcd.io/raft/v3/raftpb"
)

// A group that commits often tells its followers with the next entries, or at the next tick, unless it is
// prompt. No follower responds to that.
func TestCommitsGoAlongWithEntries(t *testing.T) {
	const proposals = 3 * maxCommitTurns
	for prompt, want := range map[bool]struct{ commits, behind int }{
		false: {2 * maxCommitTurns, 1}, true: {2 * proposals, 0},
	} {
		c := quiescentThree(t)
		leader := c.replica(1).core
		leader.commitNotifier.prompt = prompt
		c.write(proposals, 10)
		if got := int(leader.log.last - c.replica(2).core.log.applied); got != want.behind {
			t.Errorf("prompt %t: a follower is %d behind, want %d", prompt, got, want.behind)
		}
		for kind, want := range map[raftpb.MessageType]int{
			msgCommit: want.commits, raftpb.MsgApp: 2 * proposals, raftpb.MsgAppResp: 2 * proposals,
		} {
			if got := c.sent(kind); got != want {
				t.Errorf("prompt %t: got %d of %v, want %d", prompt, got, kind, want)
			}
		}
		c.elapse(1)
		c.wantAllApplied()
	}
}

func TestOnlyReadersOrAPauseMakeCommitsPromptAgain(t *testing.T) {
	for name, test := range map[string]struct {
		hasReaders    bool
		pause, behind int
	}{
		"busy": {false, 1, 1}, "readers": {true, 1, 0}, "pause": {false, idleWorkTicks, 0},
	} {
		c := quiescentThree(t)
		c.replica(2).core.commitNotifier.hasReaders = func() bool { return test.hasReaders }
		c.write(maxCommitTurns, 10)
		c.elapse(test.pause)
		c.write(1, 10)
		if got := int(c.replica(1).core.log.last - c.replica(2).core.log.applied); got != test.behind {
			t.Errorf("%s: the follower is %d behind, want %d", name, got, test.behind)
		}
	}
}

func TestCommitWaitsForTheEntriesThatItHasOvertaken(t *testing.T) {
	c := quiescentThree(t)
	leader, late := c.replica(1), c.replica(3)
	c.deaf = late.id
	c.write(2, 10)
	before := late.core.log.applied
	for _, m := range c.lost {
		if m.GetType() == msgCommit {
			late.step(m)
			late.run()
		}
	}
	if late.core.log.hard.Commit != before {
		t.Fatalf("got commit index %d without the entries, want %d", late.core.log.hard.Commit, before)
	}
	for _, m := range c.lost {
		if m.GetType() == raftpb.MsgApp {
			late.step(m)
			late.run()
			late.storage()
			if late.core.log.applied != late.core.log.last {
				t.Fatalf("got %d applied, want %d", late.core.log.applied, late.core.log.last)
			}
		}
	}
	if late.core.log.applied != leader.core.log.last {
		t.Fatalf("got %d applied, want %d", late.core.log.applied, leader.core.log.last)
	}
}

// The follower knows the new leader and its term, but still has the entries of the old one at those indexes.
func TestCommitDoesNotCoverTheEntriesOfADeposedLeader(t *testing.T) {
	c := quiescentThree(t)
	follower := c.replica(3)
	term, last := follower.core.raft.term, follower.core.log.last
	follower.step(&raftpb.Message{
		Type: raftpb.MsgApp.Enum(), From: new(uint64(1)), To: &follower.id, Term: &term, Index: &last, LogTerm: &term,
		Entries: []*raftpb.Entry{{Term: &term, Index: new(last + 1), Data: []byte("0:never committed")}},
	})
	follower.step(&raftpb.Message{
		Type: raftpb.MsgHeartbeat.Enum(), From: new(uint64(2)), To: &follower.id, Term: new(term + 1),
	})
	follower.core.StepCommit(Commit{Term: term + 1, Index: last + 1})
	follower.run()
	follower.storage()
	if follower.core.log.last != last+1 || follower.core.raft.leader != 2 || follower.core.log.hard.Commit != last {
		t.Fatalf("want replica 3 to follow 2, with entry %d uncommitted:\n%s", last+1, c.describe())
	}
}
