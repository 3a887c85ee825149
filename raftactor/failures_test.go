package raftactor

import (
	"context"
	"errors"
	"testing"
	"testing/synctest"
	"time"

	"github.com/chronik-go/chronik/actors/kit"
	"github.com/chronik-go/chronik/actors/kit/kittest"
	"github.com/chronik-go/chronik/raftactor/applier"
	"github.com/chronik-go/chronik/raftactor/group"
	"github.com/chronik-go/chronik/storage/vfs"
	"github.com/chronik-go/chronik/storage/wal"
	"github.com/chronik-go/chronik/storage/walactor"
)

func TestLeaderWithAFullDiskIsReplacedAtOnceAndServesAGrowingProbation(t *testing.T) {
	p := newPeers(t)
	sick := p.leader()
	replica := uint64(sick + 1)
	wantOffline := func(want bool) {
		t.Helper()
		for node := range p.lost {
			if got := p.lost[node].Has(1, replica); got != want {
				t.Fatalf("node %d: got offline %t, want %t", node+1, got, want)
			}
		}
	}
	transfer := func() error {
		leader := p.leader()
		return ask[group.Transferred](p.world, func(replyTo kit.Address) {
			p.cores[leader].Tell(group.Transfer{To: replica, ReplyTo: replyTo})
		}).Err
	}
	for _, probation := range []time.Duration{15 * time.Second, 30 * time.Second} {
		p.mustPropose(sick, "a")
		p.Advance(3 * time.Second)
		p.fail = func(string) {
			p.fail = func(string) {}
			panic(wal.ErrNoSpace)
		}
		p.propose(1, "b")
		p.Advance(time.Second)
		wantOffline(true)
		if !p.status((sick+1)%3).Ready && !p.status((sick+2)%3).Ready {
			t.Fatal("got no leader after a second")
		}
		p.Advance(restartMax + 2*time.Second)
		wantOffline(false)
		p.Advance(probation - 4*time.Second)
		if err := transfer(); !errors.Is(err, group.ErrNoTransfer) {
			t.Fatalf("got %v within %v, want no transfer", err, probation)
		}
		p.Advance(6 * time.Second)
		if err := transfer(); err != nil || p.leader() != sick {
			t.Fatalf("got %v after %v, want the leadership back", err, probation)
		}
	}
}

// sequence is a machine whose entries have to be 0, 1, 2 and so on.
type sequence struct {
	applier.Machine
	t    *testing.T
	next byte
}

func (s *sequence) Apply(entries []applier.Entry) ([]any, error) {
	for _, entry := range entries {
		if entry.Data[0] != s.next {
			s.t.Errorf("got entry %d, want %d", entry.Data[0], s.next)
		}
		s.next++
	}
	return make([]any, len(entries)), nil
}

func (s *sequence) Lead(uint64) applier.Preparer { return &sequence{next: s.next} }

func (s *sequence) Close() {}

func (s *sequence) Prepare(any) applier.Prepared {
	s.next++
	return applier.Prepared{Data: []byte{s.next - 1}}
}

func TestUnitRecoversFromHangsAndFailures(t *testing.T) {
	const core, machine = "raft/group-g", "raft/group-g/applier"
	for _, fault := range []kit.Fault{
		{Path: core, Do: kit.Stall},
		{Path: core, Do: kit.Stall, Point: kit.Middle, For: 6 * time.Second},
		{Path: machine, Do: kit.Stall, For: 7 * time.Second},
		{Path: core, Do: kit.Drop},
		{Path: machine, Do: kit.Drop},
	} {
		for fault.Nth = 1; fault.Nth < 12; fault.Nth++ {
			synctest.Test(t, func(t *testing.T) {
				works, wasOffline := runWithFault(t, fault)
				if want := fault.Path == machine && fault.Do == kit.Stall; !works || wasOffline != want {
					t.Errorf("%+v: works after 10 s: %t; was offline: %t, want %t", fault, works, wasOffline, want)
				}
			})
		}
	}
}

// runWithFault proposes to a group of one replica for 10 s.
func runWithFault(t *testing.T, fault kit.Fault) (works, wasOffline bool) {
	faults, lost := new(kit.Faults), new(OfflineReplicas)
	system := kit.NewSystem(kit.SystemConfig{Logger: *kittest.NoLog, Faults: faults, HangAfter: 4 * time.Second})
	defer system.Shutdown()
	defer faults.Clear()
	log, err := wal.Open(vfs.NewMem(), "/wal", wal.Options{FileBytes: 16 << 10})
	if err == nil {
		_, err = faults.Add(fault)
	}
	if err != nil {
		t.Fatal(err)
	}
	store := system.Spawn("wal", walactor.Spec(walactor.Config{WAL: log, Log: *kittest.NoLog}))
	host := system.Spawn("raft", HostSpec(Config{WAL: store, Lost: lost, Log: *kittest.NoLog}))
	host.Tell(Start{Spec: Spec{
		Group: 1, Name: "g", Replica: 7, Voters: []uint64{7},
		Open: func([]byte, bool) (applier.Machine, error) { return &sequence{t: t}, nil },
	}})
	for range 100 {
		ctx, cancel := context.WithTimeout(t.Context(), 100*time.Millisecond)
		answer, err := kit.Ask[group.Proposed](ctx, system, host.Child("group-g"), func(replyTo kit.Address) any {
			return group.Propose{ReplyTo: replyTo}
		})
		<-ctx.Done()
		cancel()
		works, wasOffline = err == nil && answer.Err == nil && !lost.Has(1, 7), wasOffline || lost.Has(1, 7)
	}
	return works, wasOffline
}
