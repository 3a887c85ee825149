package group

import (
	"errors"
	"slices"
	"testing"

	"go.etcd.io/raft/v3"
	"go.etcd.io/raft/v3/raftpb"

	"github.com/chronik-go/chronik/raftactor/group/internal/logtail"
	"github.com/chronik-go/chronik/raftactor/health"
	"github.com/chronik-go/chronik/storage/wal"
)

// These tests run each part without a Core, on the lower parts alone.

// lowerParts are those of replica 1, a follower without a leader whose log ends at index 10 of term 1.
type lowerParts struct {
	raft    *raftNode
	log     *replicaLog
	members *members
	out     *outbox
	storage *raft.MemoryStorage
	down    map[int32]bool
}

func newLowerParts(t *testing.T, voters ...uint64) *lowerParts {
	p := &lowerParts{out: new(outbox), storage: raft.NewMemoryStorage(), down: map[int32]bool{}}
	conf := raftpb.EnsureConfState(&raftpb.ConfState{Voters: voters})
	metadata := &raftpb.SnapshotMetadata{Index: new(uint64(10)), Term: new(uint64(1)), ConfState: conf}
	hard := wal.HardState{Term: 1, Commit: 10}
	err := errors.Join(
		p.storage.ApplySnapshot(&raftpb.Snapshot{Metadata: metadata}), p.storage.SetHardState(durable(&hard)))
	if err != nil {
		t.Fatal(err)
	}
	node, err := raft.NewRawNode(&raft.Config{
		ID: 1, Storage: p.storage, Logger: quietLogger{}, ElectionTick: 10, HeartbeatTick: 1, MaxInflightMsgs: 8,
		MaxSizePerMsg: maxMessageBytes,
	})
	if err != nil {
		t.Fatal(err)
	}
	p.raft = &raftNode{RawNode: node, replica: 1, term: 1}
	p.log = &replicaLog{
		tail: logtail.New(10, 1, nil, nil), hard: hard, written: hard, last: 10, lastTerm: 1, handed: 10, applied: 10,
	}
	p.log.tail.SetBudget(nil)
	alive := func(node int32) bool { return !p.down[node] }
	p.members = new(newMembers(CoreConfig{Replica: 1, Alive: alive}, membershipOf(10, conf)))
	return p
}

// lead makes the replica the leader of term 2. Its first entry, 11, is durable here and at the followers
// given.
func (p *lowerParts) lead(followers ...uint64) *lowerParts {
	p.raft.campaign()
	p.settle()
	p.raft.step(newMessage(raftpb.MsgVoteResp, 2, 1, 2))
	p.settle()
	p.log.last, p.log.lastTerm = 11, 2
	p.acknowledge(followers...)
	return p
}

func (p *lowerParts) acknowledge(followers ...uint64) {
	for _, id := range followers {
		m := newMessage(raftpb.MsgAppResp, id, 1, 2)
		m.Index = new(p.log.last)
		p.raft.step(m)
	}
	p.settle()
}

func (p *lowerParts) settle() {
	for p.raft.HasReady() {
		rd := p.raft.Ready()
		p.raft.noteRole(&rd)
		ignore(p.storage.Append(rd.Entries))
		p.raft.Advance(rd)
	}
	p.log.hard.Commit = p.raft.BasicStatus().GetCommit()
}

func (p *lowerParts) isr() *isr {
	witnesses := &witnessReplication{raft: p.raft, members: p.members}
	s := &isr{raft: p.raft, log: p.log, members: p.members, witnesses: witnesses, out: p.out}
	s.reset()
	s.update(0)
	return s
}

func entriesOf(term uint64, indexes ...uint64) (entries []*raftpb.Entry) {
	for _, index := range indexes {
		entries = append(entries, raftEntry(wal.Entry{Term: term, Index: index, Data: []byte("data")}))
	}
	return entries
}

func TestLogWritesACommitIndexOnlyWithEntries(t *testing.T) {
	log := &replicaLog{written: wal.HardState{Term: 2}}
	m := &raftpb.Message{Term: new(uint64(2)), Commit: new(uint64(5)), Responses: []*raftpb.Message{{}}}
	if _, needed := log.update(m, nil); needed || len(log.afterAppends(m.Responses)) != 1 {
		t.Fatal("got an update or a delay for a commit index alone")
	}
	m = &raftpb.Message{Entries: entriesOf(2, 6)}
	if u, _ := log.update(m, nil); u.Hard.Commit != 5 || log.end() != (logEnd{2, 6}) {
		t.Fatalf("got %+v and the end %v, want commit index 5 with entry 6", u, log.end())
	}
	if log.beginAppend(m, nil); log.afterAppends([]*raftpb.Message{{}}) != nil {
		t.Error("got a response before the append is durable")
	}
}

func TestMembersIgnoreAStalledNodeOnlyBesideAQuorum(t *testing.T) {
	for thirdIsUp, want := range map[bool][]uint64{true: {2}, false: nil} {
		ms := newMembers(CoreConfig{
			Replica: 1, Alive: func(node int32) bool { return node != 3 || thirdIsUp },
			Grade: func(node int32) health.Grade { return map[int32]health.Grade{2: health.Stalled}[node] },
		}, Membership{Voters: upTo(3)})
		if !slices.Equal(ms.ignored, want) || !ms.connected(2) || !ms.reachesQuorum() {
			t.Errorf("got %v ignored, want %v and a quorum", ms.ignored, want)
		}
	}
}

func TestElectionWaitsForItsRankAndForAQuorum(t *testing.T) {
	p := newLowerParts(t, 1, 2, 3)
	p.raft.term, p.members.want.Preferred = 5, 2
	e := &election{raft: p.raft, log: p.log, members: p.members, out: p.out}
	for range campaignTicks {
		if e.schedule() {
			t.Fatal("got a campaign before the turn of the preferred replica is over")
		}
		e.tick(1)
	}
	if !e.schedule() {
		t.Fatal("got no campaign at the second rank")
	}
	p.down[2], p.down[3] = true, true
	if e.campaignSooner(); e.schedule() {
		t.Error("got a campaign without a quorum")
	}
}

func TestAbstentionSupportsOnlyALogThatCanHaveAll(t *testing.T) {
	p := newLowerParts(t, 1, 2, 3)
	p.log.remnant = &remnant{floor: logEnd{1, 12}, ceiling: logEnd{1, 15}}
	a := &abstention{
		raft: p.raft, log: p.log, members: p.members, out: p.out, active: true, shown: map[uint64]shownLog{},
	}
	isDropped := func(from, last uint64) bool {
		m := newMessage(raftpb.MsgPreVote, from, 1, 2)
		m.LogTerm, m.Index = new(uint64(1)), &last
		return a.drops(m)
	}
	if isDropped(2, 15) || !isDropped(2, 13) {
		t.Error("got support other than from the ceiling on, while a voter has shown nothing")
	}
	if !isDropped(3, 11) || isDropped(2, 13) {
		t.Error("got support other than for the newest log, after all voters have shown theirs")
	}
}

func TestFloorSurvivesItsMessage(t *testing.T) {
	for _, flags := range []byte{0, flagOpenEnded, flagSkipped, flagOpenEnded | flagSkipped} {
		m := new(raftpb.Message)
		attachFloor(m, &remnant{floor: logEnd{3, 7}, flags: flags})
		floor, isOpenEnded, hasSkipped := floorOf(m)
		if floor != (logEnd{3, 7}) || isOpenEnded != (flags&flagOpenEnded != 0) || hasSkipped != (flags == flagSkipped) {
			t.Errorf("flags %d: got %v, open-ended %t, skipped %t", flags, floor, isOpenEnded, hasSkipped)
		}
	}
}

func TestQuiescenceWaitsForReachableFollowers(t *testing.T) {
	p := newLowerParts(t, 1, 2, 3).lead(2)
	q := &quiescence{raft: p.raft, log: p.log, members: p.members, out: p.out}
	if q.updateWait(0, 11) || q.updateWait(leaderWaitTicks-1, 11) || !q.updateWait(leaderWaitTicks, 11) {
		t.Fatalf("got %+v, want a wait that is overdue after %d ticks", q.wait, leaderWaitTicks)
	}
	if p.down[3] = true; q.updateWait(leaderWaitTicks, 11) || q.wait.pending {
		t.Errorf("got %+v, want no wait for a follower that is down", q.wait)
	}
}

func TestProposalsAreAnsweredOnceWhereverTheyAre(t *testing.T) {
	p := newLowerParts(t, 1, 2, 3).lead(2)
	ps := &proposals{raft: p.raft, log: p.log, members: p.members, out: p.out, preparer: &verbatim{}}
	ps.offered = []Propose{{Request: make([]byte, maxPendingBytes), Token: 1}, {Token: 2}, {Token: 3}}
	ps.takeOffered()
	if ps.takeOffered(); ps.prepared.len() != 1 || ps.blocked.len() != 1 || ps.takeBlocked() {
		t.Fatalf("got %d prepared and %d blocked, want one of each", ps.prepared.len(), ps.blocked.len())
	}
	ps.abandon([]Propose{{Token: 4}}, errors.New("stopped"))
	var tokens []uint64
	for _, answer := range p.out.next.Answers {
		got := answer.Proposed
		if tokens = append(tokens, got.Token); errors.Is(got.Err, ErrLostLeadership) != (got.Token == 1) {
			t.Errorf("got %+v, want an unknown outcome for the prepared proposal alone", got)
		}
	}
	if slices.Sort(tokens); !slices.Equal(tokens, upTo(4)) {
		t.Errorf("got answers to %v", tokens)
	}
}

func TestRetentionKeepsEntriesThatAreNotApplied(t *testing.T) {
	p := newLowerParts(t, 1)
	p.log.tail.Append(entriesOf(1, 11, 12, 13))
	p.log.applied = 12
	r := &retention{raft: p.raft, log: p.log, members: p.members}
	if r.ageTo(13); p.log.tail.PrevIndex() != 12 {
		t.Errorf("got a tail after %d, want it after 12", p.log.tail.PrevIndex())
	}
}

func TestCommitNotifierReplacesOnlyTheEmptyAppendsOfTakers(t *testing.T) {
	p := newLowerParts(t, 1, 2, 3).lead(2, 3)
	k := &commitNotifier{raft: p.raft, log: p.log, members: p.members, retention: new(retention), out: p.out}
	k.noteResponse(&raftpb.Message{Type: raftpb.MsgAppResp.Enum(), From: new(uint64(2)), Vote: withoutReaders})
	for _, to := range []uint64{2, 3} {
		k.keeps(&raftpb.Message{To: &to, Index: new(p.log.last)})
	}
	k.flush(0, true)
	out := p.out.next
	if len(out.Send) != 1 || out.Send[0].GetTo() != 3 || !slices.Equal(out.CommitTo, []uint64{2}) {
		t.Errorf("got %+v, want an append for 3 and a Commit for 2", out)
	}
}

func TestWitnessReplicationWaitsForTheDataFollower(t *testing.T) {
	p := newLowerParts(t, 1, 2, WitnessID(3)).lead()
	w := &witnessReplication{raft: p.raft, log: p.log, members: p.members, retention: new(retention), out: p.out}
	w.reset()
	m := newMessage(raftpb.MsgApp, 1, WitnessID(3), 2)
	m.Index, m.LogTerm, m.Entries = new(uint64(10)), new(uint64(1)), entriesOf(2, 11)
	w.send(m)
	if w.flush(); len(p.out.next.Send[0].Entries) != 0 {
		t.Fatal("got an entry for the witness that the follower lacks")
	}
	p.acknowledge(2)
	w.due = true
	w.flush()
	if sent := p.out.next.Send[1].Entries; len(sent) != 1 || sent[0].Data != nil || w.hasBacklog() {
		t.Errorf("got %v, want the entry without its data", sent)
	}
}

func TestISRTakesAFollowerBackOnlyAfterAResponse(t *testing.T) {
	p := newLowerParts(t, 1, 2, 3).lead(2, 3)
	s := p.isr()
	s.awaitResponse(3, false)
	if s.update(1); !slices.Equal(s.ids, upTo(2)) || !s.awaitsResponse() {
		t.Fatalf("got %v, want an ISR without the follower whose link has changed", s.ids)
	}
	if !s.noteAcknowledgement(3, 2) || s.since != nil {
		t.Errorf("got %v, want all", s.ids)
	}
}

func TestTransferGoesToThePreferredReplicaOnlyInTheISR(t *testing.T) {
	p := newLowerParts(t, 1, 2, 3).lead(2)
	p.members.want.Preferred = 3
	tr := &transfer{raft: p.raft, members: p.members, isr: p.isr(), out: p.out}
	if got := tr.successor(upTo(3)); got != 2 {
		t.Errorf("got %d while 3 lags, want 2", got)
	}
	p.acknowledge(3)
	if tr.isr.update(0); tr.successor(upTo(3)) != 3 {
		t.Error("got another successor than the preferred replica")
	}
}

func TestReconfigurationChangesVotersOnlyAfterAProbe(t *testing.T) {
	p := newLowerParts(t, 1, 2, 3).lead(2, 3)
	p.members.want.Voters = upTo(2)
	r := &reconfiguration{raft: p.raft, log: p.log, members: p.members, isr: p.isr()}
	changes := r.nextStep(nil, false).Changes
	for probe, want := range map[uint64][2]bool{0: {false, true}, 12: {false, false}, 11: {true, false}} {
		r.probe = probe
		if allowed, needsProbe := r.mayPropose(changes); [2]bool{allowed, needsProbe} != want {
			t.Errorf("probe %d: got allowed %t and needsProbe %t, want %v", probe, allowed, needsProbe, want)
		}
	}
}

func TestSnapshotTransferOffersNoStateWithLaterMembers(t *testing.T) {
	p := newLowerParts(t, 1, 2, 3)
	s := &snapshotTransfer{raft: p.raft, log: p.log, members: p.members}
	if s.snapshot().GetMetadata().GetIndex() != 10 {
		t.Error("got no snapshot at the applied index")
	}
	if p.members.Index = 11; s.snapshot() != nil {
		t.Error("got a snapshot with a membership that is not applied")
	}
}

func TestLowDiskCancelsItsTransferWhenThereIsSpace(t *testing.T) {
	isFull := true
	d := &lowDisk{refuses: func([]byte) bool { return isFull }}
	if got := d.limit(&raftpb.Message{Term: new(uint64(2)), Entries: entriesOf(2, 11)}); len(got.Entries) != 0 {
		t.Fatal("got an entry on a full disk")
	}
	for tick := 1; tick <= snapshotRetryTicks; tick++ {
		if d.startsTransfer(2) != (tick == snapshotRetryTicks) {
			t.Fatalf("got the wrong decision at tick %d", tick)
		}
	}
	isFull = false
	for tick := 1; tick <= spaceCheckTicks; tick++ {
		if d.cancelsTransfer() != (tick == spaceCheckTicks) {
			t.Fatalf("got the wrong decision at tick %d of the transfer", tick)
		}
	}
}

func TestCaughtUpIsAnnouncedOnceAtTheFirstCommitIndex(t *testing.T) {
	up, log := caughtUp{opened: true}, &replicaLog{applied: 6, appliedTerm: 2}
	up.await(2, 7)
	if up.await(2, 9); up.announce(log, 2, false) {
		t.Fatal("got the event too early")
	}
	if log.applied = 7; !up.announce(log, 2, false) || up.announce(log, 2, false) {
		t.Error("got the event other than once")
	}
}
