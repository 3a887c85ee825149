package group

import (
	"flag"
	"maps"
	"math"
	"slices"
	"strings"
	"testing"

	"go.etcd.io/raft/v3/raftpb"
	"google.golang.org/protobuf/proto"

	"github.com/chronik-go/chronik/raftactor/applier"
	"github.com/chronik-go/chronik/storage/wal"
)

var salvageSeeds = flag.Int("salvage-seeds", 0, "runs of TestSalvagesLoseOnlyWhatIsReported; 0: a few")

// salvagedCluster is the group of a partition, together with the metadata that replaces it and an operator.
type salvagedCluster struct {
	*cluster
	earlier    map[*replica]wal.State // what the disks had some time ago
	recoveries int
}

func newSalvagedCluster(t *testing.T, seed uint64, ids []uint64) *salvagedCluster {
	c := &salvagedCluster{cluster: newClusterOf(t, seed, ids, ids), earlier: map[*replica]wal.State{}}
	c.fixed = true
	for _, r := range c.replicas {
		r.defersLoss, r.core.abstention.defersLoss = true, true
	}
	c.heal()
	c.remember()
	return c
}

func (c *cluster) checkpointEverywhere() {
	for _, r := range c.replicas {
		c.checkpoint(r)
		c.drain()
	}
}

func (c *salvagedCluster) remember() {
	for _, r := range c.replicas {
		c.earlier[r] = r.disk.load()
	}
}

// loseEnd salvages a replica whose WAL has lost all since remember: entries, checkpoints, votes and terms.
func (c *salvagedCluster) loseEnd(r *replica) {
	state := c.earlier[r]
	last := endOf(state).index
	r.disk.state, _ = Salvaged(wal.InspectedGroup{State: state, Last: last, Consistent: last, Uncertain: true})
	c.restartDamaged(r)
}

// loseGroup salvages a replica whose WAL has kept no trace of the group.
func (c *salvagedCluster) loseGroup(r *replica) {
	first, _ := bootstrap(r.disk.state.Group, c.voters)
	if first.Hard = abstaining(first.Hard.Term, first.Hard.Commit); IsWitness(r.id) {
		first.Checkpoint.Machine = witnessCheckpoint
	}
	r.disk.state = bootstrapped(first)
	c.restartDamaged(r)
}

func (c *salvagedCluster) restartDamaged(r *replica) {
	r.disk.flying = nil
	c.losePower(r)
}

// isolate disconnects a replica from all others, or connects it again.
func (c *salvagedCluster) isolate(r *replica) {
	c.tight = true
	for _, other := range c.replicas {
		c.changeLink(r, other)
	}
}

func (c *salvagedCluster) raiseTerm() {
	for _, r := range c.replicas {
		r.core.RaiseTerm(r.core.raft.term + 1<<21)
		r.run()
		c.collect(r)
	}
}

// giveUp follows the advice of the first replica that asks for it.
func (c *salvagedCluster) giveUp() {
	for _, r := range c.replicas {
		if r.core.abstention.stall() == LacksEntries {
			state := r.disk.load()
			found := wal.InspectedGroup{State: state, Consistent: endOf(state).index, EndKnown: true}
			r.disk.state, _, _ = GivenUp(found, func(wal.State, uint64, []byte) []byte { return nil })
			c.losePower(r)
			return
		}
	}
}

// maybeReplaceGroup does what the replica managers and the controller do about a stalled replica.
func (c *salvagedCluster) maybeReplaceGroup() {
	var states []ReplicaState
	var term uint64
	for _, r := range c.replicas {
		state, err := r.core.ReplicaState()
		if err != nil {
			c.t.Fatal(err)
		}
		state.HasFormerLog = true
		states, term = append(states, state), max(term, r.core.raft.term+1)
	}
	plan := PlanRecovery(states, c.want.Voters, func(uint64) bool { return false })
	isStalled := slices.ContainsFunc(c.replicas, func(r *replica) bool { return r.core.abstention.stall() != 0 })
	if !isStalled || !plan.Lossless && !plan.Salvaged {
		return
	}
	skip := func(wal.GroupID, []byte, []applier.Entry, uint64) []byte { return nil }
	config := Config{CoreConfig: CoreConfig{Group: 1, Skip: skip}, Term: term}
	if plan.Skips {
		config.SkipsAfter = func(uint64) int { return 1 }
	}
	for _, r := range c.replicas {
		r.die(ErrLostLeadership)
		former := r.disk.load()
		if r.disk = (disk{}); r.id == plan.InitialVoters[0] {
			if plan.Skips {
				c.acceptLoss(former)
			}
			former = config.completed(former)
		}
		if slices.Contains(plan.InitialVoters, r.id) {
			first, _ := adoptedUpdate(1, plan.InitialVoters, term, former)
			r.disk.write(first)
		}
	}
	c.network, c.voters = nil, plan.InitialVoters
	for _, r := range c.replicas {
		r.outbox, r.held = nil, nil
		c.boot(r)
	}
	c.recoveries++
}

// acceptLoss forgets the committed entries that a log lacks. Any other loss fails the checks of the cluster.
func (c *salvagedCluster) acceptLoss(kept wal.State) {
	kept, _ = splitRemnant(kept)
	var restored []record
	if len(kept.Checkpoint.Machine) > 0 {
		restored = states.load(kept.Checkpoint.Machine)
	}
	maps.DeleteFunc(c.committed, func(index uint64, r record) bool {
		isKept := slices.Contains(restored, r) ||
			slices.ContainsFunc(kept.Entries, func(e wal.Entry) bool { return e.Index == index && e.Term == r.term })
		if _, request, _ := strings.Cut(r.data, ":"); !isKept {
			delete(c.acked, request)
		}
		return !isKept
	})
}

// recover runs until the group has a leader and all its replicas, and checks what they have.
func (c *salvagedCluster) recover() {
	c.chaos = false
	for pair, isCut := range c.cut {
		if isCut {
			c.changeLink(c.replica(uint64(pair[0])), c.replica(uint64(pair[1])))
		}
	}
	for round := range 6 {
		if c.pass(2 * stallTicks); round%3 == 2 {
			c.giveUp()
		} else {
			c.maybeReplaceGroup()
		}
	}
	c.heal()
	c.verify()
}

func TestAQuorumThatHasLostItsEndsContinuesInANewGroup(t *testing.T) {
	three, witnessed := []uint64{1, 2, 3}, []uint64{1, 2, WitnessID(3)}
	nothing := func(*salvagedCluster) {}
	for name, test := range map[string]struct {
		ids    []uint64
		before func(*salvagedCluster)
		damage func(*salvagedCluster, *replica)
	}{
		"three replicas":  {three, nothing, (*salvagedCluster).loseEnd},
		"witness":         {witnessed, nothing, (*salvagedCluster).loseEnd},
		"raised term":     {three, (*salvagedCluster).raiseTerm, (*salvagedCluster).loseEnd},
		"earlier salvage": {three, func(c *salvagedCluster) { c.loseEnd(c.replicas[1]) }, (*salvagedCluster).loseEnd},
		"forgotten group": {three, nothing, (*salvagedCluster).loseGroup},
	} {
		t.Run(name, func(t *testing.T) {
			for seed := range uint64(10) {
				c := newSalvagedCluster(t, seed, test.ids)
				test.before(c)
				c.heal()
				c.isolate(c.replicas[1])
				c.pass(4 * electionTicks)
				c.proposeEverywhere()
				test.damage(c, c.replicas[0])
				test.damage(c, c.replicas[2])
				c.isolate(c.replicas[1])
				c.expectNoLeader()
				if c.recover(); c.recoveries != 1 {
					t.Fatalf("seed %d: got %d new groups", seed, c.recoveries)
				}
			}
		})
	}
}

func TestAPermissionToGiveUpIsNotUsedBesideAnIntactReplica(t *testing.T) {
	c := newSalvagedCluster(t, 1, []uint64{1, 2, 3})
	c.proposeEverywhere()
	r := c.replicas[0]
	hole := r.machine.applied[1]
	c.punch(r, func(index uint64) bool { return index == hole.index })
	state := r.disk.load()
	found := wal.InspectedGroup{State: state, Consistent: endOf(state).index, EndKnown: true}
	var whole bool
	r.disk.state, whole, _ = GivenUp(found, func(wal.State, uint64, []byte) []byte { return []byte("filler") })
	c.losePower(r)
	if c.recover(); !whole || c.recoveries > 0 {
		t.Errorf("got whole %t and %d new groups", whole, c.recoveries)
	}
}

// A learner may have been promoted in the lost entries, and have committed the later ones without one voter.
func TestTheLostEntriesOfALearnerOfTwoVotersMayHaveItsLastTerm(t *testing.T) {
	for wantTerm, learners := range map[uint64][]uint64{2: nil, 3: {3}} {
		conf, _ := proto.Marshal(&raftpb.ConfState{Voters: []uint64{1, 2}, Learners: learners})
		_, r := remnantOf(wal.InspectedGroup{
			State: wal.State{Hard: wal.HardState{Term: 3}, Checkpoint: wal.Checkpoint{Term: 2, Index: 50, ConfState: conf}},
			Last:  60, Consistent: 50, EndKnown: true, Holes: []wal.Hole{{First: 51, Last: 60}},
		})
		if want := (logEnd{wantTerm, 60}); r.floor != want {
			t.Errorf("learners %v: got the floor %v, want %v", learners, r.floor, want)
		}
	}
}

func TestAnAddedVoterIsNotTheOnlyOneIfTheCheckpointIsLost(t *testing.T) {
	add, _ := proto.Marshal(&raftpb.ConfChangeV2{
		Changes: []*raftpb.ConfChangeSingle{{Type: raftpb.ConfChangeAddNode.Enum(), NodeId: new(uint64(3))}},
	})
	state, replicated := Salvaged(wal.InspectedGroup{
		State: wal.State{Entries: []wal.Entry{{Term: 2, Index: 42, Type: uint8(raftpb.EntryConfChangeV2), Data: add}}},
		Last:  42, Uncertain: true, BaseLost: true, Holes: []wal.Hole{{First: 1, Last: 41}},
	})
	if !replicated || len(state.Entries) > 0 {
		t.Errorf("got %+v, replicated %t; want an empty replica among others", state, replicated)
	}
}

func TestSalvagesLoseOnlyWhatIsReported(t *testing.T) {
	seed, runs := newSeed(t), max(*salvageSeeds, 24)
	for i := range uint64(runs) {
		ids := [][]uint64{{1, 2, 3}, {1, 2, WitnessID(3)}, {1, 2}, {1, 2, 3, 4, 5}}[(seed+i)%4]
		t.Logf("run with -seed %d", seed+i)
		c := newSalvagedCluster(t, seed+i, ids)
		c.chaos = true
		run := func(steps int) {
			for range c.random.IntN(steps) {
				c.step()
			}
		}
		run(2000)
		c.remember()
		if c.random.IntN(4) == 0 {
			c.raiseTerm()
		}
		run(3000)
		victims := c.random.Perm(len(ids))[:1+c.random.IntN(len(ids))]
		for _, victim := range victims {
			switch r, period := c.replicas[victim], 2+c.random.Uint64N(20); c.random.IntN(4) {
			case 0:
				c.loseGroup(r)
			case 1:
				c.punch(r, func(index uint64) bool { return index%period == 0 })
			default:
				c.loseEnd(r)
			}
			run(200)
		}
		run(2000)
		c.recover()
	}
}

func TestARewrittenLogYieldsToAGroupThatHasGrown(t *testing.T) {
	first, _ := bootstrap(1, []uint64{1})
	found := wal.InspectedGroup{State: bootstrapped(first), Last: 1, Consistent: 1, Uncertain: true}
	state, _ := SalvagedAlone(found, 1, 0)
	state = Rewritten(found, state)
	grown := ReplicaState{
		Replica: 2, LastTerm: 2, Last: 9, HasFormerLog: true, Memberships: []Membership{{Index: 9, Voters: []uint64{1, 2}}},
	}
	for salvages := 1; salvages <= 2; salvages++ {
		core, err := NewCore(CoreConfig{Group: 1, Replica: 1, Incarnation: 1, Log: quietLogger{}}, state)
		if err != nil {
			t.Fatal(err)
		}
		own, _ := core.ReplicaState()
		isGone := func(uint64) bool { return false }
		plan := PlanRecovery([]ReplicaState{own, grown}, []uint64{1, 2}, isGone)
		if !plan.Lossless || !slices.Equal(plan.InitialVoters, []uint64{2}) {
			t.Errorf("after %d salvages, beside another voter: got %+v", salvages, plan)
		}
		if plan = PlanRecovery([]ReplicaState{own}, []uint64{1}, isGone); !plan.Salvaged || !plan.Skips {
			t.Errorf("after %d salvages, alone: got %+v", salvages, plan)
		}
		state, _ = Salvaged(wal.InspectedGroup{State: state, Consistent: endOf(state).index, Uncertain: true})
	}
}

func TestAVoterThatHasLeftDoesNotKeepASalvagedOneWaiting(t *testing.T) {
	own := ReplicaState{
		Replica: 1, Memberships: []Membership{{Voters: []uint64{1, 2}}}, LastTerm: 2, Last: 5, Abstains: true, HasFormerLog: true,
		Bounds: &Bounds{FloorTerm: 2, Floor: 5, CeilingTerm: math.MaxUint64, Flags: flagOpenEnded | flagStalled},
	}
	isGone := func(uint64) bool { return true }
	if plan := PlanRecovery([]ReplicaState{own}, []uint64{1}, isGone); !plan.Salvaged || !plan.Skips {
		t.Errorf("got %+v after the other voter was removed", plan)
	}
	if plan := PlanRecovery([]ReplicaState{own}, []uint64{1, 2}, isGone); plan.Salvaged {
		t.Errorf("got %+v, although the old disk of the other voter may have all entries", plan)
	}
}

func TestTheFillerOfASalvageDoesNotStandForTheSkipsThatItReplaces(t *testing.T) {
	const intactTerm, skippedTerm = 2, 1 << 20
	intact := wal.State{Checkpoint: wal.Checkpoint{Index: 5, Term: intactTerm}}
	filled := intact
	filled.Hard.Term, filled.Entries = skippedTerm, []wal.Entry{{Term: skippedTerm, Index: 6}}
	state := Rewritten(wal.InspectedGroup{State: intact, Consistent: 5, Last: 9, Uncertain: true}, filled)
	var reached uint64
	config := Config{SkipsAfter: func(term uint64) int { reached = term; return 0 }}
	if config.completed(state); reached != intactTerm {
		t.Errorf("the skips are counted from term %d, want %d", reached, intactTerm)
	}
}
