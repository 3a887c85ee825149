package partitionlog

import (
	"bytes"
	"slices"
	"testing"

	"github.com/chronik-go/chronik/protocol"
	"github.com/chronik-go/chronik/protocol/batch"
	"github.com/chronik-go/chronik/storage/sharedlog"
)

func TestARepairTakesOnlyTheSameBatches(t *testing.T) {
	build := func(base protocol.Offset, epoch protocol.LeaderEpoch, size int) batch.Batch {
		o := batch.Options{BaseOffset: base, LeaderEpoch: epoch}
		return batch.Build(o, batch.Record{Value: make([]byte, size)})
	}
	fs, first, second := newMem(t), build(0, 1, 100), build(1, 1, 100)
	l := openLog(t, fs, Config{TopicID: testTopic}, nil, Boot)
	must(t, l.Append([]batch.Batch{first, second}))
	state := checkpoint(t, l)
	must(t, fs.FlipBit(l.last().Name(), 90, 3))
	must(t, fs.FlipBit(l.last().Name(), int64(len(first))+90, 3))
	shared := NewShared(sharedlog.New(fs, "wal", nil))
	v := openLog(t, fs, shared.Attach(Config{TopicID: testTopic}, 1), state, Boot).View()
	flipped := slices.Clone(second)
	flipped[90] ^= 1
	for name, wrong := range map[string]batch.Batch{
		"checksum": flipped, "offset": build(2, 1, 100), "epoch": build(1, 2, 100), "larger": build(1, 1, 101),
		"compacted": slices.Concat(batch.Filler(1, 1, 1), build(2, 1, 100)), "cut": second[:80], "empty": nil,
	} {
		if _, err := v.Read(0, 1<<20, true); err == nil || len(shared.Damage()) != 1 {
			t.Fatalf("got %v and damage %v, want an error and one range", err, shared.Damage())
		}
		repair := shared.BeginRepair(shared.Damage()[0])
		_, err := repair.Take(first)
		must(t, err)
		if done, err := repair.Take(wrong); done || err == nil {
			t.Fatalf("%s: got done %v and %v, want an error", name, done, err)
		}
	}
	want := slices.Concat(first, second)
	if done, err := shared.BeginRepair(shared.Damage()[0]).Take(want); !done || len(shared.Damage()) > 0 {
		t.Fatalf("got done %v, %v and damage %v, want a repair", done, err, shared.Damage())
	}
	for _, v := range []*View{v, openLog(t, fs.DurableClone(), Config{TopicID: testTopic}, state, Boot).View()} {
		if got, err := readRegion(v, 0, 1<<20, true); !bytes.Equal(got, want) {
			t.Fatalf("got %d bytes and %v, want both batches", len(got), err)
		}
	}
}
