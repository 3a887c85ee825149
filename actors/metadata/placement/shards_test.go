package placement_test

import (
	"fmt"
	"math/rand/v2"
	"slices"
	"testing"
	"time"

	"github.com/chronik-go/chronik/actors/metadata/image"
	"github.com/chronik-go/chronik/actors/metadata/placement"
	"github.com/chronik-go/chronik/storage/wal"
)

// machine is a node whose moves complete at once.
type machine struct {
	testing.TB
	placement.Layout
	moved int
}

// newMachine has a disk for each size in GiB.
func newMachine(t testing.TB, shards int, sizes ...int64) *machine {
	m := &machine{TB: t, Layout: placement.Layout{Node: 1, DiskPercent: 80, Observed: time.Hour}}
	for _, size := range sizes {
		m.addDisk(shards, size)
	}
	return m
}

func (m *machine) addDisk(shards int, size int64) {
	for range shards {
		m.Shards = append(m.Shards, placement.Shard{Disk: len(m.Disks)})
	}
	m.Disks = append(m.Disks, placement.Disk{Path: fmt.Sprint("/d", len(m.Disks)), Total: size * gib, Reserve: gib})
}

func (m *machine) planner() *placement.ShardPlanner {
	layout := m.Layout
	layout.Replicas, layout.Disks = slices.Clone(m.Replicas), slices.Clone(m.Disks)
	for at, bytes := range m.onDisks(func(r placement.LocalReplica) int64 { return r.Bytes }) {
		layout.Disks[at].Replicas, layout.Disks[at].Free = bytes, layout.Disks[at].Total-bytes
	}
	return placement.NewShardPlanner(layout)
}

func (m *machine) onDisks(of func(placement.LocalReplica) int64) []int64 {
	sums := make([]int64, len(m.Disks))
	for _, r := range m.Replicas {
		sums[m.Shards[r.Shard].Disk] += of(r)
	}
	return sums
}

// create places a topic, of which the node leads every third partition. Its replicas then get a load.
func (m *machine) create(count int, bytes, rate int64) image.TopicID {
	topic, planner := image.TopicID{byte(len(m.Replicas)), byte(len(m.Replicas) >> 8), 1}, m.planner()
	for index := range count {
		r := placement.LocalReplica{Group: wal.GroupID(len(m.Replicas) + 1), Topic: topic, Leads: index%3 == 0}
		r.Shard = planner.Place(r, nil, "")
		r.To, r.Bytes, r.WriteRate = r.Shard, bytes, rate
		m.Replicas = append(m.Replicas, r)
	}
	return topic
}

// settle makes only the first moves of each plan, as a node does, and fails if one fills a disk.
func (m *machine) settle() {
	m.Helper()
	for round, begun := 0, false; round < 5000; round++ {
		moves := m.planner().Improve(4, begun)
		if begun = len(moves) > 0; !begun {
			return
		}
		for _, move := range moves[:min(len(moves), 2)] {
			r := &m.Replicas[move.Replica]
			from, to := m.Shards[r.Shard].Disk, m.Shards[move.To].Disk
			r.Shard, r.To, m.moved = move.To, move.To, m.moved+1
			if used := m.onDisks(sizeOf)[to]; from != to && used*100 > m.Disks[to].Total*75 {
				m.Fatalf("a move has filled %d of %d bytes", used, m.Disks[to].Total)
			}
		}
	}
	m.Fatal("the moves do not end")
}

func (m *machine) expect(what string, of func(placement.LocalReplica) int64, want ...int64) {
	m.Helper()
	if got := m.onDisks(of); !slices.Equal(got, want) {
		m.Errorf("got %v %s on the disks, want %v", got, what, want)
	}
}

func sizeOf(r placement.LocalReplica) int64 { return r.Bytes }
func rateOf(r placement.LocalReplica) int64 { return r.WriteRate }
func counted(placement.LocalReplica) int64  { return 1 }

func leading(r placement.LocalReplica) int64 {
	if r.Leads {
		return 1
	}
	return 0
}

func TestLeadersOfANewTopicSpreadOverTheDisks(t *testing.T) {
	m := newMachine(t, 1, 100, 100, 100)
	m.create(36, 0, 0)
	m.expect("leaders", leading, 4, 4, 4)
	m.expect("replicas", counted, 12, 12, 12)
}

func TestAnAddedDiskGetsItsShareOfTheNextTopic(t *testing.T) {
	m := newMachine(t, 1, 100, 100, 100)
	m.create(36, gib, mib)
	m.addDisk(1, 100)
	topic := m.create(12, 0, 0)
	m.Replicas = slices.DeleteFunc(m.Replicas, func(r placement.LocalReplica) bool { return r.Topic != topic })
	m.expect("replicas", counted, 3, 3, 3, 3)
}

func TestAddedDisksGetTheirShareWithTheFewestMoves(t *testing.T) {
	for _, bytes := range []int64{0, 20 * mib, gib} {
		m := newMachine(t, 1, 100)
		m.create(48, bytes, bytes/1000)
		for range 3 {
			m.addDisk(1, 100)
		}
		m.settle()
		m.expect("replicas", counted, 12, 12, 12, 12)
		if m.expect("leaders", leading, 4, 4, 4, 4); m.moved != 36 {
			t.Errorf("got %d moves of replicas with %d bytes, want 36", m.moved, bytes)
		}
	}
}

func TestAddedShardsGetTheirShare(t *testing.T) {
	m := newMachine(t, 1, 100)
	m.create(16, gib, mib)
	m.Shards = make([]placement.Shard, 4)
	m.settle()
	onShards := make([]int, 4)
	for _, r := range m.Replicas {
		onShards[r.Shard]++
	}
	if !slices.Equal(onShards, []int{4, 4, 4, 4}) {
		t.Errorf("got %v replicas on the shards", onShards)
	}
}

func TestBusyReplicasGoToDifferentDisks(t *testing.T) {
	m := newMachine(t, 2, 100, 100)
	m.create(24, gib, 0)
	busy := 0
	for at := range m.Replicas {
		if r := &m.Replicas[at]; m.Shards[r.Shard].Disk == 0 && busy < 2 {
			r.WriteRate, busy = 50*mib, busy+1
		}
	}
	m.Observed = 40 * time.Second
	if m.settle(); m.moved > 0 {
		t.Errorf("the rates of %v have caused %d moves", m.Observed, m.moved)
	}
	m.Observed = time.Hour
	m.settle()
	m.expect("bytes a second", rateOf, 50*mib, 50*mib)
}

func TestLeadersOnOneDiskSpread(t *testing.T) {
	m := newMachine(t, 1, 100, 100, 100)
	m.create(36, gib, 0)
	for at := range m.Replicas {
		m.Replicas[at].Leads = m.Replicas[at].Shard == 0
	}
	m.settle()
	if leaders := m.onDisks(leading); slices.Max(leaders) > 5 {
		t.Errorf("got %v leaders on the disks", leaders)
	}
}

func TestOnlyMobileReplicasMove(t *testing.T) {
	for mobility, want := range map[placement.Mobility][]int64{
		placement.Movable: {9, 9}, placement.MovesForSpace: {16, 2}, placement.Immobile: {18, 0}, placement.Pinned: {18, 0},
	} {
		m := newMachine(t, 1, 100)
		m.create(18, 5*gib, 0)
		for at := range m.Replicas {
			m.Replicas[at].Mobility = mobility
		}
		m.addDisk(1, 100)
		m.settle()
		m.expect(fmt.Sprint("replicas of mobility ", mobility), counted, want...)
	}
}

func TestACordonedDiskGetsNothing(t *testing.T) {
	m := newMachine(t, 1, 100)
	m.create(18, 5*gib, 0)
	m.addDisk(1, 100)
	m.Disks[1].Closed = true
	m.create(2, 0, 0)
	m.settle()
	m.expect("replicas", counted, 20, 0)
}

func TestADrainReservesTheBytesOfItsMoves(t *testing.T) {
	m := newMachine(t, 1, 100, 100)
	m.create(12, 10*gib, 0)
	m.Disks[1].Closed = true
	planner, moving := m.planner(), 0
	for at, r := range m.Replicas {
		if r.Shard == 1 && planner.MoveOff(at, true) == 0 {
			moving++
		}
	}
	if moving != 2 {
		t.Errorf("%d replicas of 10 GiB move to a disk that has 60 of 100", moving)
	}
}

func TestANewReplicaGoesToItsReservedDiskIfItFits(t *testing.T) {
	m := newMachine(t, 1, 100, 100)
	m.create(2, 10*gib, 0)
	m.Expected = slices.Repeat([]placement.Arrival{{Bytes: 30 * gib, Disk: "/d1"}}, 2)
	planner := m.planner()
	if planner.PlaceIfItFits(placement.LocalReplica{Bytes: 85 * gib}, "") ||
		!planner.PlaceIfItFits(placement.LocalReplica{Bytes: 70 * gib}, "") ||
		planner.PlaceIfItFits(placement.LocalReplica{Bytes: 30 * gib}, "") {
		t.Error("want only the replica of 70 GiB to fit beside the reserved bytes")
	}
	for range 2 {
		if got := planner.Place(placement.LocalReplica{Bytes: 30 * gib}, nil, "/d1"); got != 1 {
			t.Errorf("got shard %d", got)
		}
	}
}

func TestANewReplicaAvoidsTheSurplusShardOfItsDisk(t *testing.T) {
	m := newMachine(t, 2, 100)
	m.Shards[1].Surplus = true
	m.create(2, 0, 0)
	if got := m.planner().Place(placement.LocalReplica{}, func(int) bool { return true }, ""); got != 0 {
		t.Errorf("got shard %d", got)
	}
}

// Retention and the clients make sizes and rates fluctuate.
func TestRandomNodesSettleAndStayStill(t *testing.T) {
	eachSeed(t, func(t *testing.T, rng *rand.Rand) {
		m := newMachine(t, 1+rng.IntN(2), 400)
		for range 1 + rng.IntN(5) {
			m.create(1+rng.IntN(16), rng.Int64N(4*gib)>>rng.IntN(8), rng.Int64N(8*mib)>>rng.IntN(8))
		}
		for range 1 + rng.IntN(4) {
			m.addDisk(1+rng.IntN(2), 20+rng.Int64N(800))
		}
		m.settle()
		if m.moved > 2*len(m.Replicas) {
			t.Errorf("got %d moves of %d replicas", m.moved, len(m.Replicas))
		}
		settled, moved := slices.Clone(m.Replicas), m.moved
		for range 50 {
			for at, r := range settled {
				m.Replicas[at].Bytes = r.Bytes - rng.Int64N(r.Bytes/20+1)
				m.Replicas[at].WriteRate = r.WriteRate - rng.Int64N(r.WriteRate/20+1)
			}
			m.settle()
		}
		if m.moved > moved {
			t.Errorf("a steady load has caused %d moves", m.moved-moved)
		}
	})
}
