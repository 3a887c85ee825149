package group

import (
	"fmt"
	"slices"
	"strings"
	"testing"

	"github.com/chronik-go/chronik/storage/wal"
)

// says returns what a replica says whose log ends at an index of a term.
func says(replica, term, last uint64, memberships ...Membership) ReplicaState {
	return ReplicaState{Replica: replica, LastTerm: term, Last: last, Memberships: memberships, HasFormerLog: true}
}

func votersFrom(index uint64, voters ...uint64) Membership {
	return Membership{Index: index, Voters: voters}
}

func TestWhatBecomesOfAGroup(t *testing.T) {
	two, three, four := votersFrom(1, 1, 2), votersFrom(1, 1, 2, 3), votersFrom(1, 1, 2, 3, 4)
	copying, witness, unsettled, leads := says(2, 2, 9, two), says(3, 2, 9, three), says(1, 2, 9, two), says(1, 2, 9, three)
	copying.InstallingSnapshot, witness.Witness, unsettled.HasFormerLog, leads.Leads = true, true, false, true
	for _, one := range []struct {
		name     string
		reported []ReplicaState
		gone     []uint64
		want     string
	}{
		{"two of three answer", []ReplicaState{says(1, 2, 9, three), says(2, 2, 8, three)}, []uint64{3}, "decides"},
		{"one of two answers", []ReplicaState{says(1, 2, 9, two)}, nil, "waits for [2], then [1], whole"},
		{"one of two is gone", []ReplicaState{says(1, 2, 9, two)}, []uint64{2}, "[1], whole"},
		{"two of three are gone", []ReplicaState{says(1, 2, 9, three)}, []uint64{2, 3}, "[1]"},
		{"two of four are gone", []ReplicaState{says(1, 2, 9, four), says(2, 3, 8, four)}, []uint64{3, 4}, "[2 1], whole"},
		{"of two that are left one copies", []ReplicaState{
			says(1, 2, 9, four), {Replica: 2, InstallingSnapshot: true, LastTerm: 2, Last: 3, Memberships: []Membership{four}},
		}, []uint64{3, 4}, "[1], whole"},
		{"only one that copies is left", []ReplicaState{copying}, []uint64{1}, "[2], whole"},
		{"a learner is no voter", []ReplicaState{
			says(1, 2, 9, Membership{Index: 5, Voters: []uint64{1, 3}, Learners: []uint64{4}}),
			says(4, 2, 3, Membership{Index: 3, Voters: []uint64{1, 3}, Learners: []uint64{4}}),
		}, []uint64{3}, "[1 4], whole"},
		{"a learner that knows nothing is no initial voter", []ReplicaState{says(1, 2, 9, two), {Replica: 4}}, []uint64{2}, "[1], whole"},
		{"the change that left the old voters behind is in a log", []ReplicaState{
			says(1, 2, 9, two, Membership{Index: 9, Voters: []uint64{3, 4}, Outgoing: []uint64{1, 2}}),
			says(2, 2, 8, two),
		}, nil, "decides"},
		{"new voters that answer to nobody", []ReplicaState{
			says(1, 2, 9, two, Membership{Index: 8, Voters: []uint64{3, 4}, Outgoing: []uint64{1, 2}}, votersFrom(9, 3, 4)),
		}, []uint64{2}, "waits for [3 4], then [1]"},
		{"half of a change has all, the other half is gone", []ReplicaState{
			says(1, 2, 9, Membership{Index: 5, Voters: []uint64{3, 4}, Outgoing: []uint64{1, 2}}),
			says(2, 2, 9, Membership{Index: 5, Voters: []uint64{3, 4}, Outgoing: []uint64{1, 2}}),
		}, []uint64{3, 4}, "[1 2], whole"},
		{"the witness knows more", []ReplicaState{says(1, 2, 8, three), witness}, []uint64{2}, "[1]"},
		{"the witness knows as much", []ReplicaState{says(1, 2, 9, three), witness}, []uint64{2}, "decides"},
		{"the witness heard later than the leader", []ReplicaState{leads, func() ReplicaState {
			later := witness
			later.Last++
			return later
		}()}, []uint64{2}, "decides"},
		{"an initial voter that nobody has led yet", []ReplicaState{unsettled}, []uint64{2}, "[1]"},
		{"nobody", nil, []uint64{1, 2}, "[]"},
	} {
		t.Run(one.name, func(t *testing.T) {
			v := PlanRecovery(one.reported, nil, func(id uint64) bool { return slices.Contains(one.gone, id) })
			if got := describePlan(v); got != one.want {
				t.Errorf("got %s, want %s", got, one.want)
			}
		})
	}
}

func describePlan(v RecoveryPlan) string {
	if v.HasQuorum {
		return "decides"
	}
	text := fmt.Sprint(v.InitialVoters)
	if len(v.WaitFor) > 0 {
		text = fmt.Sprintf("waits for %v, then %s", v.WaitFor, text)
	}
	if v.Lossless {
		text += ", whole"
	}
	return text
}

// TestAWholeHeirHasEverythingAcknowledged asks what would become of a group if replicas were lost right now, while
// it is in the middle of everything: elections, copies, changes of its members. Whenever a plan is lossless,
// its log has each request that was ever answered with a result.
func TestAWholeHeirHasEverythingAcknowledged(t *testing.T) {
	seed := newSeed(t)
	runs, counts := 30, map[string]int{}
	if testing.Short() {
		runs = 10
	}
	// A lossless plan is rare, so the runs go on until there was one.
	for i := uint64(0); i < uint64(runs) || counts["whole"] == 0 && i < 500; i++ {
		c := newCluster(t, seed+i, 3+2*int(i%2))
		c.rivals = i%4 == 3
		for step := range 3000 {
			c.step()
			if step%10 == 0 {
				c.checkRecoveryPlan(counts)
			}
		}
	}
	t.Logf("%v", counts)
	if counts["whole"] == 0 || counts["decides"] == 0 || counts["lost"] == 0 {
		t.Errorf("got %v: the test proves nothing", counts)
	}
}

// checkRecoveryPlan loses some replicas for good and checks the plan for the others.
func (c *cluster) checkRecoveryPlan(counts map[string]int) {
	var reported []ReplicaState
	gone := map[uint64]bool{}
	for _, r := range c.replicas {
		if c.random.IntN(2) == 0 {
			gone[r.id] = true
			continue
		}
		state, err := r.core.ReplicaState()
		if err != nil {
			c.t.Fatal(err)
		}
		state.HasFormerLog = true
		reported = append(reported, state)
	}
	v := PlanRecovery(reported, nil, func(id uint64) bool { return gone[id] })
	switch {
	case v.HasQuorum:
		counts["decides"]++
	case len(v.InitialVoters) == 0:
		counts["nobody"]++
	case !v.Lossless:
		counts["lost"]++
	default:
		counts["whole"]++
		missing := c.missing(c.replicas[v.InitialVoters[0]-1])
		if len(missing) > 0 {
			c.t.Fatalf("%+v of %+v lacks %v", v, reported, missing)
		}
	}
}

// missing returns what was acknowledged and is not in the durable log of a replica.
func (c *cluster) missing(r *replica) (requests []string) {
	state := r.disk.load()
	for index, one := range c.committed {
		request := one.data[strings.Index(one.data, ":")+1:]
		if _, acked := c.acked[request]; !acked || index <= state.Checkpoint.Index {
			continue
		}
		if !slices.ContainsFunc(state.Entries, func(e wal.Entry) bool { return e.Index == index && e.Term == one.term }) {
			requests = append(requests, request)
		}
	}
	return requests
}
