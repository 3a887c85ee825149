package wal_test

import (
	"bytes"
	"math/rand/v2"
	"reflect"
	"slices"
	"syscall"
	"testing"

	"github.com/chronik-go/chronik/storage/vfs"
	"github.com/chronik-go/chronik/storage/wal"
)

func zero(t *testing.T, disk vfs.FS, name string, position, length int64) {
	file, err := disk.OpenReadWrite(name)
	must(t, err)
	_, err = file.WriteAt(make([]byte, length), position)
	must(t, err)
	must(t, file.Sync())
}

// faults damage a file at a position, and return the disk as it is seen afterwards.
var faults = map[string]func(t *testing.T, disk *vfs.Mem, name string, at int64) vfs.FS{
	"flipped": func(t *testing.T, disk *vfs.Mem, name string, at int64) vfs.FS {
		must(t, disk.FlipBit(name, at, uint(at%8)))
		return disk
	},
	"changed": func(t *testing.T, disk *vfs.Mem, name string, at int64) vfs.FS {
		zero(t, disk, name, at, 2)
		return disk
	},
	"zeroed": func(t *testing.T, disk *vfs.Mem, name string, at int64) vfs.FS {
		zero(t, disk, name, at&^1023, 1024)
		return disk
	},
	"cut": func(t *testing.T, disk *vfs.Mem, name string, at int64) vfs.FS {
		file, err := disk.OpenReadWrite(name)
		must(t, err)
		must(t, file.Truncate(at))
		return disk
	},
	"removed": func(t *testing.T, disk *vfs.Mem, name string, _ int64) vfs.FS {
		must(t, disk.Remove(name))
		return disk
	},
	"unreadable": func(_ *testing.T, disk *vfs.Mem, name string, at int64) vfs.FS {
		return vfs.NewFaulty(disk, func(op vfs.Op) error {
			if op.Kind == vfs.OpRead && op.Name == name && op.Offset <= at && at < op.Offset+int64(op.Length) {
				return syscall.EIO
			}
			return nil
		})
	},
}

// closedLog writes and closes a log, and returns options that know its durable position.
func closedLog(t *testing.T, write func(*wal.WAL)) (*vfs.Mem, func() wal.Options) {
	var position wal.DurablePosition
	disk, o := vfs.NewMem(), new(recorder).options(1)
	o.RecordPosition = func(p wal.DurablePosition) error {
		position = p
		return nil
	}
	w := mustOpen(t, disk, o)
	write(w)
	must(t, w.Close())
	seed := uint64(1)
	return disk, func() wal.Options {
		seed++
		o := new(recorder).options(seed)
		o.MinPosition = position
		return o
	}
}

func consistentStates(found *wal.Inspection) (states []wal.State, want model) {
	want = model{}
	for _, g := range found.Groups {
		g.Entries = g.Entries[:g.Consistent-g.Checkpoint.Index]
		states, want[g.Group] = append(states, g.State), g.State
	}
	return states, want
}

// raftUpdate returns an update that Raft could make: only a new term replaces entries.
func raftUpdate(random *rand.Rand, m model) wal.Update {
	u := wal.Update{Group: 1 + wal.GroupID(random.IntN(4))}
	s := m[u.Group]
	term, index := s.Hard.Term, last(s)+1
	switch kind := random.IntN(5); {
	case kind == 0 || term == 0:
		term, index = term+1, index-uint64(random.IntN(len(s.Entries)+1))
		u.Hard = &wal.HardState{Term: term, Vote: 1}
	case kind == 1 && len(s.Entries) > 0:
		e := s.Entries[random.IntN(len(s.Entries))]
		u.Checkpoint = &wal.Checkpoint{Index: e.Index, Term: e.Term}
	}
	for i := range random.Uint64N(3) {
		u.Entries = append(u.Entries, wal.Entry{Term: term, Index: index + i, Data: bytes.Repeat([]byte{'a'}, 300)})
	}
	return u
}

func TestAnyDamageIsHarmlessOrNamedAndCanBeRewritten(t *testing.T) {
	for seed := range uint64(4) {
		whole, random := model{}, rand.New(rand.NewPCG(seed, 5))
		disk, options := closedLog(t, func(w *wal.WAL) {
			for after := 0; after < 4; after += int(w.Sequence() / 3) {
				updates := []wal.Update{raftUpdate(random, whole)}
				whole = whole.apply(updates)
				mustAppend(t, w, updates...)
			}
		})
		for kind, fault := range faults {
			for _, name := range logFiles(t, disk) {
				for at := int64(seed); at < 12<<10; at += 293 {
					if problem := recoverFrom(t, fault(t, disk.DurableClone(), name, at), options, whole); problem != "" {
						t.Fatalf("seed %d, %s %s at %d: %s", seed, name, kind, at, problem)
					}
				}
			}
		}
	}
}

func recoverFrom(t *testing.T, disk vfs.FS, options func() wal.Options, whole model) string {
	found, err := wal.Inspect(disk, dir, options())
	must(t, err)
	w, err := wal.Open(disk, dir, options())
	if (err == nil) != (found.Refusal == nil) {
		return "Open and Inspect disagree"
	}
	if err == nil {
		return whole.difference(w)
	}
	for _, g := range found.Groups {
		if d := stateDifference(g.State, whole[g.Group]); d != "" && !g.Uncertain && len(g.Holes) == 0 {
			return "a loss is not named: " + d
		}
	}
	states, want := consistentStates(found)
	must(t, wal.Rewrite(disk, dir, options(), states))
	return want.difference(mustOpen(t, disk, options()))
}

func TestOpenMakesUpForFlippedBitsAndALostHead(t *testing.T) {
	want := model{}
	disk, options := closedLog(t, func(w *wal.WAL) {
		for index := uint64(1); w.Sequence() < 2; index++ {
			updates := []wal.Update{numberedEntry(index, 200), {Group: 2, Hard: &wal.HardState{Term: index}}}
			want = want.apply(updates)
			mustAppend(t, w, updates...)
		}
	})
	for kind, end := range map[string]int64{"flipped": 2048, "zeroed": 1, "unreadable": 1024} {
		for at := int64(0); at < end; at += 3 {
			damaged := faults[kind](t, disk.DurableClone(), wal.FilePath(dir, 2), at)
			for range 2 {
				if d := want.difference(mustOpen(t, damaged, options())); d != "" {
					t.Fatalf("%s at %d: %s", kind, at, d)
				}
			}
		}
	}
}

// threeEntries has an entry of group 1, and then three of group 2 in the sectors 3 to 5.
func threeEntries(t *testing.T, w *wal.WAL) {
	mustAppend(t, w, numberedEntry(1, 10), wal.Update{Group: 2, Hard: &wal.HardState{Term: 1}})
	for index := range uint64(3) {
		data := bytes.Repeat([]byte{'a'}, 100)
		mustAppend(t, w, wal.Update{Group: 2, Entries: []wal.Entry{{Term: 1, Index: index + 1, Data: data}}})
	}
}

func TestInspectNamesTheLostEntry(t *testing.T) {
	disk, options := closedLog(t, func(w *wal.WAL) { threeEntries(t, w) })
	for kind, remains := range map[string]int{"changed": 1, "unreadable": 0} {
		for index := uint64(1); index <= 3; index++ {
			damaged := faults[kind](t, disk.DurableClone(), wal.FilePath(dir, 1), int64(2+index)*512+150)
			found, err := wal.Inspect(damaged, dir, options())
			must(t, err)
			g := found.Groups[1]
			if !found.Exact || len(g.Entries) != 2 || len(g.Holes) != 1 || len(g.Holes[0].Remains) != remains ||
				g.Holes[0].First != index || g.Holes[0].Last != index || g.Holes[0].Bytes != 512 {
				t.Errorf("%s entry %d: got %+v", kind, index, found)
			}
		}
	}
}

func TestACutOrUnreadableEndIsNoTornTail(t *testing.T) {
	disk := vfs.NewMem()
	threeEntries(t, mustOpen(t, disk, seededOptions(1)))
	for _, kind := range []string{"cut", "unreadable"} {
		damaged := faults[kind](t, disk.DurableClone(), wal.FilePath(dir, 1), 5*512)
		_, err := wal.Open(damaged, dir, new(recorder).options(2))
		assertCorrupt(t, err)
	}
}

func TestPowerLossDuringRewriteLeavesTheOldOrTheNewState(t *testing.T) {
	disk, options := closedLog(t, func(w *wal.WAL) { threeEntries(t, w) })
	zero(t, disk, wal.FilePath(dir, 1), 4*512, 512)
	before, err := wal.Inspect(disk, dir, options())
	must(t, err)
	states, want := consistentStates(before)
	random := rand.New(rand.NewPCG(1, 1))
	must(t, wal.Rewrite(vfs.NewFaulty(disk, func(op vfs.Op) error {
		crashed := disk.CrashClone(random)
		found, err := wal.Inspect(crashed, dir, options())
		must(t, err)
		if !reflect.DeepEqual(found, before) && want.difference(mustOpen(t, crashed, options())) != "" {
			t.Errorf("before %v: got %+v", op, found)
		}
		return nil
	}), dir, options(), states))
	if d := want.difference(mustOpen(t, disk.DurableClone(), options())); d != "" {
		t.Error(d)
	}
}

func TestScanSurvivesALostHeaderAndAnUnreadableSector(t *testing.T) {
	var k recorder
	disk, name := vfs.NewMem(), wal.FilePath(dir, 1)
	threeEntries(t, mustOpen(t, disk, k.options(1)))
	zero(t, disk, name, 0, 1024)
	wantScan(t, faults["unreadable"](t, disk, name, 4*512), 1, slices.Delete(k.added, 2, 3))
}
