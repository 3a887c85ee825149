package raftactor

import (
	"fmt"
	"testing"
	"time"

	"github.com/chronik-go/chronik/actors/kit"
	"github.com/chronik-go/chronik/storage/vfs"
	"github.com/chronik-go/chronik/storage/wal"
)

const laterTerm = 1 << 20

// succeed starts group 4 in the place of group 3.
func (w *world) succeed(voters ...uint64) {
	w.t.Helper()
	spec := w.spec(4)
	spec.Former, spec.Term, spec.Voters = []wal.GroupID{3, 2}, laterTerm, voters
	w.cores[4] = ask[Started](w, func(replyTo kit.Address) { w.host.Tell(Start{Spec: spec, ReplyTo: replyTo}) }).Core
}

func TestAGroupTakesThePlaceOfAnother(t *testing.T) {
	w := plainWorld(t)
	w.start(3)
	w.must(3, "a")
	w.must(3, "b")
	w.stop(3, false)
	w.succeed(7)
	if got := w.must(4, "c"); got != 2 {
		t.Fatalf("got number %v, want 2: the group goes on where the other one ended", got)
	}
	if s := w.describe()[0]; s.Term != laterTerm+1 {
		t.Errorf("got term %d, want one after %d", s.Term, laterTerm)
	}
	if loaded := w.load(3); loaded.Found || loaded.Err != nil {
		t.Errorf("got %+v, want the former group forgotten", loaded)
	}
	w.stop(4, false)
	w.succeed(7)
	if got := w.must(4, "d"); got != 3 {
		t.Errorf("got number %v after another start, want 3", got)
	}
}

func TestAReplicaThatJoinsAdoptsNoLog(t *testing.T) {
	w := plainWorld(t)
	w.start(3)
	w.must(3, "a")
	w.stop(3, false)
	w.succeed()
	if s := w.describe()[0]; s.Last != 0 || w.load(3).Found {
		t.Errorf("got %+v, want a replica that waits for a leader, and the former group forgotten", s)
	}
}

// TestPowerLossWhileAGroupTakesOverLosesNothing cuts the power at every step of the way.
func TestPowerLossWhileAGroupTakesOverLosesNothing(t *testing.T) {
	seed := newSeed(t)
	for steps := range 40 {
		disk := vfs.NewMem()
		w := newWorld(t, seed, disk, nil)
		w.start(3)
		for i := range 5 {
			w.must(3, fmt.Sprint("r", i))
		}
		w.stop(3, false)
		spec := w.spec(4)
		spec.Former, spec.Term = []wal.GroupID{3}, laterTerm
		w.host.Tell(Start{Spec: spec, ReplyTo: kit.AddressFor("nobody", func(any) {})})
		for range steps {
			w.Step()
		}
		w = newWorld(t, seed+1, disk.CrashClone(w.Random()), nil)
		w.succeed(7)
		if got := w.must(4, "next"); got != 5 {
			t.Fatalf("power lost after %d steps: got number %v, want 5", steps, got)
		}
	}
}

// TestWhoKnowsMoreLeadsTheNextGroup: one of two that are left has not heard of the last records.
func TestWhoKnowsMoreLeadsTheNextGroup(t *testing.T) {
	p := newPeers(t)
	lost := p.leader()
	behind, ahead := (lost+1)%3, (lost+2)%3
	p.mustPropose(lost, "a")
	p.cut[behind] = true
	p.mustPropose(lost, "b")
	p.cut[lost], p.cut[behind] = true, false
	for _, i := range []int{behind, ahead} {
		ask[Stopped](p.world, func(replyTo kit.Address) { p.hosts[i].Tell(Stop{Group: 1, ReplyTo: replyTo}) })
	}
	for _, i := range []int{behind, ahead} {
		p.startSpec(i, func(spec *Spec) {
			spec.Group, spec.Voters = 2, []uint64{uint64(behind + 1), uint64(ahead + 1)}
			spec.Former, spec.Term = []wal.GroupID{1}, laterTerm
		})
	}
	if leader := p.leader(); leader != ahead {
		t.Errorf("replica %d leads, want %d, which knows more", leader, ahead)
	}
	p.mustPropose(ahead, "c")
	p.Advance(time.Second)
	for _, i := range []int{behind, ahead} {
		if got := fmt.Sprint(p.seen[i].lines); got != "[a b c]" {
			t.Errorf("replica %d has %s", i, got)
		}
	}
}
