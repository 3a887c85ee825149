package raftactor

import (
	"encoding/binary"
	"errors"
	"fmt"
	"io"
	"slices"
	"strings"
	"testing"
	"time"

	"github.com/rs/zerolog"

	"github.com/chronik-go/chronik/actors/kit"
	"github.com/chronik-go/chronik/raftactor/applier"
	"github.com/chronik-go/chronik/raftactor/catchup"
	"github.com/chronik-go/chronik/raftactor/group"
	"github.com/chronik-go/chronik/storage/janitor"
	"github.com/chronik-go/chronik/storage/wal"
)

// damagedPeers are peers with janitors, snapshot transfers and machines that can be damaged.
type damagedPeers struct {
	*peers
	damage     [3]Damage
	badLine    [3]int // the line that a damaged machine cannot read
	unreadable [3]bool
	recopies   [3]Recopies
}

// copyMark begins the checkpoint of a new copy.
const copyMark = "copy\n"

func newDamagedPeers(t *testing.T) *damagedPeers {
	d := new(damagedPeers)
	d.peers = newPeers(t, func(p *peers, i int, c *Config) {
		c.Janitor = p.parent.Spawn(t, fmt.Sprintf("janitor-%d", i), janitor.Spec(janitor.Config{
			WAL: c.WAL, Space: janitor.NewSpace(p.disk, "/"), Log: zerolog.Nop(),
		}))
		c.Damaged = func() map[wal.GroupID]Damage { return map[wal.GroupID]Damage{1: d.damage[i]} }
		c.Recopies, c.test.pull = &d.recopies[i], d.pull
	})
	for i := range d.hosts {
		d.restart(i)
	}
	for i := range 6 {
		d.mustPropose(d.leader(), fmt.Sprint("r", i))
	}
	d.Advance(3 * time.Second)
	return d
}

func (d *damagedPeers) restart(i int) {
	ask[Stopped](d.world, func(replyTo kit.Address) { d.hosts[i].Tell(Stop{Group: 1, ReplyTo: replyTo}) })
	d.startSpec(i, func(s *Spec) {
		plain := s.Open
		open := func(state []byte, rebuild bool) (applier.Machine, error) {
			_, err := plain(state, rebuild)
			return &recopier{machine: d.seen[i], peers: d, node: i}, err
		}
		s.AnySource, s.Open = true, func(state []byte, rebuild bool) (applier.Machine, error) {
			text, copied := strings.CutPrefix(string(state), copyMark)
			if copied {
				d.damage[i], d.unreadable[i] = 0, false
			}
			if d.unreadable[i] {
				return nil, &applier.UnreadableError{Err: errDisk, Substitute: open}
			}
			return open([]byte(text), rebuild)
		}
	})
}

type eagerStream struct{}

func (eagerStream) More()  {}
func (eagerStream) Close() {}

func (d *damagedPeers) pull(node int32, _ wal.GroupID, have []byte, arrived func([]byte), ended func(error)) applier.Stream {
	d.cores[node-1].Tell(applier.OpenSnapshot{Have: have, ReplyTo: kit.AddressFor("sender", func(m any) {
		opened := m.(applier.SnapshotOpened)
		if opened.Err != nil || d.unreadable[node-1] {
			ended(errDisk)
			return
		}
		for source := catchup.WithHeader(opened); ; {
			switch chunk, err := source.Next(); {
			case errors.Is(err, io.EOF):
				ended(nil)
				return
			case d.damage[node-1] != 0 && strings.HasPrefix(string(chunk), fmt.Sprint(d.badLine[node-1], ":")):
				ended(errDisk)
				return
			default:
				arrived(chunk)
			}
		}
	})})
	return eagerStream{}
}

type recopier struct {
	*machine
	peers  *damagedPeers
	node   int
	future machine
}

func (r *recopier) Apply(entries []applier.Entry) ([]any, error) {
	for _, e := range entries {
		if err := r.Restore(e.Data, false); err != nil {
			return nil, err
		}
	}
	return make([]any, len(entries)), nil
}

func (r *recopier) RecopyHave() ([]byte, uint64, error) {
	have, err := r.future.Have()
	return have, binary.BigEndian.Uint64(have), err
}

func (r *recopier) RecopyRestore(chunk []byte, first bool) error {
	return r.future.Restore(chunk, first)
}

func (r *recopier) DiscardRecopy() { r.future.lines = nil }

func (r *recopier) FinishRecopy() ([]byte, error) {
	switch next := len(r.future.lines); {
	case next >= len(r.lines) || r.peers.unreadable[r.node]:
		return []byte(copyMark + strings.Join(r.future.lines, "\n")), nil
	case next == r.peers.badLine[r.node]:
		return nil, errDisk
	default:
		r.future.lines = append(r.future.lines, r.lines[next])
		return nil, nil
	}
}

func (d *damagedPeers) wantWhole(copies int64) {
	d.t.Helper()
	d.mustPropose(d.leader(), "last")
	d.Advance(3 * time.Second)
	for i, m := range d.seen {
		copies -= d.recopies[i].completed.Load()
		if d.damage[i] != 0 || d.unreadable[i] || d.recopies[i].Running() != nil || d.lost[0].Has(1, uint64(i+1)) ||
			!slices.Equal(m.lines, d.seen[0].lines) {
			d.t.Errorf("replica %d is not whole: %d lines, %v", i+1, len(m.lines), d.recopies[i].Running())
		}
	}
	if copies != 0 {
		d.t.Errorf("got %d copies too few", copies)
	}
}

func TestDamagedLeaderYieldsOnlyToAnIntactReplica(t *testing.T) {
	d := newDamagedPeers(t)
	first := d.leader()
	term, intact := d.status(first).Term, (first+1)%3
	d.damage = [3]Damage{Patchable, Patchable, Patchable}
	if d.Advance(time.Minute); d.status(first).Term != term {
		t.Fatal("the leadership has moved among damaged replicas")
	}
	d.damage[intact] = 0
	d.Advance(5 * time.Second)
	for _, want := range []int{intact, first} {
		d.cores[intact].Tell(group.Transfer{To: uint64(first + 1)})
		if d.Run(); d.leader() != want {
			t.Fatalf("got leader %d, want %d", d.leader(), want)
		}
		d.damage[first] = 0
		d.Advance(3 * time.Second)
	}
}

func TestIdleReplicasWithDamageInDifferentPlacesBecomeWhole(t *testing.T) {
	for _, bad := range [][3]int{{1, 3, 5}, {2, 2, 4}} {
		d := newDamagedPeers(t)
		d.damage, d.badLine = [3]Damage{Unpatchable, Unpatchable, Unpatchable}, bad
		d.Advance(15 * time.Second)
		d.wantWhole(3)
	}
}

func TestUnreadableReplicasVoteAndAreCopied(t *testing.T) {
	d := newDamagedPeers(t)
	intact := (d.leader() + 1) % 3
	d.damage[intact] = Patchable // It holds up the copies.
	for i := range d.hosts {
		d.unreadable[i] = i != intact
		d.restart(i)
	}
	d.Advance(8 * time.Second)
	d.mustPropose(intact, "meanwhile")
	d.Advance(time.Minute)
	d.damage[intact] = 0
	d.Advance(15 * time.Second)
	d.wantWhole(2)
}

func TestTransferContinuesFromAFollowerAtDamage(t *testing.T) {
	d := newDamagedPeers(t)
	leader := d.leader()
	behind, other := (leader+1)%3, (leader+2)%3
	d.cut[behind] = true
	for range 5 {
		d.mustPropose(leader, strings.Repeat("x", 400<<10))
	}
	d.cores[leader].Tell(group.Transfer{To: uint64(other + 1)}) // A follower has trimmed its entries.
	d.Advance(time.Second)
	d.damage, d.badLine[other], d.badLine[leader] = [3]Damage{Patchable, Patchable, Patchable}, 7, 9
	d.cut[behind] = false
	d.cores[other].Tell(group.NodeChanged{Node: int32(behind + 1)})
	d.Advance(10 * time.Second)
	if got := len(d.seen[behind].lines); got != 11 || d.status(behind).Checkpoint <= 1 {
		t.Errorf("got %d lines, want 11 from a snapshot", got)
	}
}

func TestVotersStayUntilARemainingReplicaIsIntact(t *testing.T) {
	d := newDamagedPeers(t)
	leader := d.leader()
	staying, term := (leader+1)%3, d.status(leader).Term
	d.damage[staying] = Patchable
	d.Advance(2 * time.Second)
	for _, core := range d.cores {
		core.Tell(group.Want{Voters: []uint64{uint64(staying + 1)}, Epoch: 1})
	}
	if d.Advance(time.Minute); d.status(staying).Peers != 2 || d.status(staying).Term != term {
		t.Fatalf("got %+v, want the same members and leader", d.status(staying))
	}
	d.damage[staying] = 0
	if d.Advance(5 * time.Second); d.status(staying).Peers != 0 {
		t.Errorf("got %d peers after the repair, want none", d.status(staying).Peers)
	}
}

func TestDamagedLeaderYieldsToAReplicaThatWasJustCopied(t *testing.T) {
	d := newDamagedPeers(t)
	copied := (d.leader() + 1) % 3
	d.unreadable[copied] = true
	d.restart(copied)
	d.Advance(6 * time.Second)
	d.damage[(copied+1)%3], d.damage[(copied+2)%3] = Patchable, Patchable
	if d.Advance(5 * time.Second); d.leader() != copied {
		t.Errorf("got leader %d, want %d", d.leader(), copied)
	}
}
