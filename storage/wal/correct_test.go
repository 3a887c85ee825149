package wal_test

import (
	"math/rand/v2"
	"testing"

	"github.com/chronik-go/chronik/storage/vfs"
	"github.com/chronik-go/chronik/storage/wal"
)

func TestFlippedBitsInTheLastFrameAreCorrectedAfterACrash(t *testing.T) {
	disk, name := vfs.NewMem(), wal.FilePath(dir, 1)
	updates := []wal.Update{numberedEntry(1, 2000), numberedEntry(2, 100)}
	mustAppend(t, mustOpen(t, disk, seededOptions(1)), updates...)
	const first, second = 1024 + 64, 1024 + 64 + 40 + 2000
	for at := int64(1024); at < second; at += 3 {
		damaged := disk.DurableClone()
		if must(t, damaged.FlipBit(name, at, uint(at%8))); at >= first {
			must(t, damaged.FlipBit(name, second+at%140, 0))
		}
		for seed := range uint64(2) {
			w := mustOpen(t, damaged, new(recorder).options(2+seed))
			if d := (model{}).apply(updates).difference(w); d != "" {
				t.Fatalf("byte %d: %s", at, d)
			}
		}
	}
}

func TestDamageThatLooksLikeOneBitIsNotCorrected(t *testing.T) {
	disk, options := closedLog(t, func(w *wal.WAL) { threeEntries(t, w) })
	const polynomial = 0x105ec76f1 // No CRC-32C changes if all of these bits flip.
	for bit := int64(1); bit <= 32; bit++ {
		if int64(polynomial)>>bit&1 != 0 {
			must(t, disk.FlipBit(wal.FilePath(dir, 1), 4*512+150+bit/8, uint(bit%8)))
		}
	}
	_, err := wal.Open(disk, dir, options())
	assertCorrupt(t, err)
}

func TestAProofShowsThatTheLastFrameWasNotTorn(t *testing.T) {
	disk := vfs.NewMem()
	w := mustOpen(t, disk, seededOptions(1))
	threeEntries(t, w)
	must(t, w.ProveDurable())
	zero(t, disk, wal.FilePath(dir, 1), 5*512, 3*512)
	found, err := wal.Inspect(disk, dir, seededOptions(2))
	must(t, err)
	assertCorrupt(t, found.Refusal)
	if holes := found.Groups[1].Holes; !found.Exact || len(holes) != 1 || holes[0].First != 3 {
		t.Errorf("got %+v, want entry 3 named", found)
	}
}

func TestAnIdleLogSurvivesTheLossOfItsOnlyBlock(t *testing.T) {
	updates := []wal.Update{numberedEntry(1, 10), checkpoint(1)}
	disk, options := closedLog(t, func(w *wal.WAL) {
		mustAppend(t, w, updates...)
		must(t, w.Release(true))
	})
	zero(t, disk, wal.FilePath(dir, 2), 0, 4096)
	for range 2 {
		disk = disk.DurableClone()
		if d := (model{}).apply(updates).difference(mustOpen(t, disk, options())); d != "" {
			t.Fatal(d)
		}
	}
}

func TestOutdatedProofsDoNotChangeWhatAPowerLossLeaves(t *testing.T) {
	disk, random := vfs.NewMem(), rand.New(rand.NewPCG(1, 1))
	w := mustOpen(t, disk, seededOptions(1))
	for durable := uint64(0); durable < 90; durable += 3 {
		must(t, w.ProveDurable())
		for i := range uint64(3) {
			must(t, w.Append([]wal.Update{numberedEntry(durable+1+i, 10+random.IntN(1200))}))
		}
		for range 20 {
			state, _, err := mustOpen(t, disk.CrashClone(random), new(recorder).options(2)).Load(1)
			if err != nil || last(state) < durable {
				t.Fatalf("got %d entries and %v, want at least %d", last(state), err, durable)
			}
		}
		must(t, w.Sync())
	}
}

func TestAFlippedBitInALargeLastFrameIsNoTornWrite(t *testing.T) {
	disk, update := vfs.NewMem(), numberedEntry(1, 5000)
	update.Hard = &wal.HardState{Term: update.Entries[0].Term, Vote: 3}
	mustAppend(t, mustOpen(t, disk, seededOptions(1)), update)
	inVote, inEntry := disk.DurableClone(), disk.DurableClone()
	must(t, inVote.FlipBit(wal.FilePath(dir, 1), 1024+64+40, 0))
	w := mustOpen(t, inVote, new(recorder).options(2))
	if d := (model{}).apply([]wal.Update{update}).difference(w); d != "" {
		t.Error(d)
	}
	must(t, inEntry.FlipBit(wal.FilePath(dir, 1), 3000, 0))
	found, err := wal.Inspect(inEntry, dir, seededOptions(2))
	must(t, err)
	if assertCorrupt(t, found.Refusal); !found.Exact || len(found.Groups[0].Holes) != 1 {
		t.Errorf("got %+v, want the entry named", found)
	}
}
