package wal_test

import (
	"bytes"
	"math/rand/v2"
	"testing"

	"github.com/chronik-go/chronik/storage/sharedlog"
	"github.com/chronik-go/chronik/storage/vfs"
	"github.com/chronik-go/chronik/storage/wal"
)

// openWithLostSector zeroes a sector of the first file, and opens the log with a keeper.
func openWithLostSector(t *testing.T, disk vfs.FS, position int64) (*wal.WAL, error) {
	file, err := disk.OpenReadWrite(logFiles(t, disk)[0])
	if err != nil {
		t.Fatal(err)
	}
	defer file.Close()
	if _, err := file.WriteAt(make([]byte, 512), position); err != nil {
		t.Fatal(err)
	}
	o := seededOptions(3)
	o.Keeper = sharedlog.New(disk, dir, nil)
	return wal.Open(disk, dir, o)
}

func TestOnlyDamageThatRaftDoesNotNeedIsSkipped(t *testing.T) {
	type updates = []wal.Update
	put := func(index, term uint64) wal.Update {
		data := bytes.Repeat([]byte{byte(term)}, 20)
		return wal.Update{Group: 1, Entries: []wal.Entry{{Index: index, Term: term, Data: data}}}
	}
	vote := func(group wal.GroupID, term uint64) wal.Update {
		return wal.Update{Group: group, Hard: &wal.HardState{Term: term, Vote: term}}
	}
	checkpoint := func(index, term uint64) wal.Update {
		return wal.Update{Group: 1, Checkpoint: &wal.Checkpoint{Index: index, Term: term}}
	}
	for name, c := range map[string]struct {
		lost, later   updates
		newest, older bool // whether the log opens if the damage is in such a file
	}{
		"a checkpointed entry":      {updates{put(2, 1)}, updates{put(3, 1), checkpoint(2, 1)}, true, true},
		"a checkpointed last entry": {updates{put(2, 1)}, updates{checkpoint(2, 1)}, true, true},
		"an outdated vote":          {updates{vote(2, 2)}, updates{vote(2, 3)}, true, true},
		"a live entry":              {updates{put(2, 1)}, updates{put(3, 1)}, false, false},
		"the last entry":            {updates{put(2, 1)}, nil, false, false},
		"a replacing entry":         {updates{put(1, 2)}, updates{vote(1, 2), put(2, 2)}, false, false},
		"a replacing last entry":    {updates{put(1, 2)}, updates{vote(1, 2)}, false, false},
		"a vote":                    {updates{vote(2, 2)}, nil, false, true},
		"the vote of a new group":   {updates{vote(3, 1)}, nil, false, true},
		"a checkpoint":              {updates{checkpoint(1, 1)}, nil, false, true},
		"a conf state":              {updates{{Group: 1, ConfState: []byte("new")}}, nil, false, true},
		"a removal":                 {updates{{Group: 2, Remove: true}}, nil, false, true},
	} {
		t.Run(name, func(t *testing.T) {
			disk, want := vfs.NewMem(), model{}
			w := mustOpen(t, disk, seededOptions(1))
			pin := wal.Update{Group: 9, Entries: put(1, 1).Entries}
			for _, frame := range []updates{{vote(1, 1), vote(2, 1), put(1, 1)}, c.lost, append(c.later, pin)} {
				want = want.apply(frame)
				mustAppend(t, w, frame...)
			}
			newest, older := disk.DurableClone(), disk.DurableClone()
			mustOpen(t, older, seededOptions(2))
			for disk, opens := range map[*vfs.Mem]bool{newest: c.newest, older.DurableClone(): c.older} {
				if w, err := openWithLostSector(t, disk, 3*512); !opens {
					assertCorrupt(t, err)
				} else if err != nil {
					t.Fatal(err)
				} else if d := want.difference(w); d != "" || len(w.Skipped()) != 1 {
					t.Fatalf("got difference %q and skipped %v, want none and one frame", d, w.Skipped())
				} else {
					mustAppend(t, w, vote(1, 9))
					mustOpen(t, disk.DurableClone(), seededOptions(4)) // without a keeper, any damage is refused
				}
			}
		})
	}
}

// The writer keeps the digest up to date for any updates, or harmless damage would be refused.
func TestTheDigestFollowsAllUpdates(t *testing.T) {
	for seed := range uint64(50) {
		disk, want, o := vfs.NewMem(), model{}, seededOptions(seed)
		o.FileBytes = 256 << 10
		w := mustOpen(t, disk, o)
		mustAppend(t, w, wal.Update{Group: 99, Hard: &wal.HardState{Term: 1}})
		mustAppend(t, w, wal.Update{Group: 99, Remove: true})
		g := generator{rng: rand.New(rand.NewPCG(seed, 5)), groups: 3, data: 50}
		for range 40 {
			updates := g.updates(want)
			want = want.apply(updates)
			mustAppend(t, w, updates...)
		}
		w, err := openWithLostSector(t, disk.DurableClone(), 2*512)
		if err != nil {
			t.Fatalf("seed %d: %v", seed, err)
		}
		if d := want.difference(w); d != "" || len(w.Skipped()) != 1 {
			t.Fatalf("seed %d: got difference %q and skipped %v, want none and one frame", seed, d, w.Skipped())
		}
	}
}
