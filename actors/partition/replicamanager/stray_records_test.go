package replicamanager

import (
	"bytes"
	"slices"
	"strings"
	"syscall"
	"testing"
	"time"

	"github.com/chronik-go/chronik/actors/kit"
	"github.com/chronik-go/chronik/actors/kit/kittest"
	"github.com/chronik-go/chronik/actors/partition"
	"github.com/chronik-go/chronik/protocol"
	"github.com/chronik-go/chronik/protocol/batch"
	"github.com/chronik-go/chronik/storage/partitionlog"
	"github.com/chronik-go/chronik/storage/sharedlog"
	"github.com/chronik-go/chronik/storage/vfs"
	"github.com/chronik-go/chronik/storage/wal"
	"github.com/chronik-go/chronik/storage/walactor"
)

const unknownGroup = 99

func succeeds(t *testing.T, err error) {
	t.Helper()
	if err != nil {
		t.Fatal(err)
	}
}

// writeUnknown writes eight batches of orders-0 to a WAL, and returns them. The checkpoint covers the first
// six, of which the one at the offset inFile is also in its segment file.
func writeUnknown(t *testing.T, disk vfs.FS, inFile int) (_ *partitionlog.Shared, state wal.State, all []byte) {
	shared := partitionlog.NewShared(sharedlog.New(disk, "/wal", partition.Claims))
	entries, err := wal.Open(disk, "/wal", wal.Options{FileBytes: 64 << 10, Keeper: shared.Store()})
	succeeds(t, err)
	succeeds(t, vfs.MkdirAllSync(disk, "/data"))
	config := shared.Attach(partitionlog.Config{TopicID: topic(3), SegmentBytes: 250}, unknownGroup)
	log, err := partitionlog.Open(disk, "/data/orders-0", config, nil, partitionlog.Boot)
	succeeds(t, err)
	for i := range 8 {
		b := batch.Build(batch.Options{}, batch.Record{Value: []byte("value")})
		b.Stamp(protocol.Offset(i), 1)
		entry := wal.Entry{Term: 1, Index: uint64(i + 1), Data: b}
		succeeds(t, entries.Append([]wal.Update{{Group: unknownGroup, Entries: []wal.Entry{entry}}}))
		shared.SetBacklogged(i == inFile)
		if all = append(all, b...); i < 6 {
			succeeds(t, log.Append([]batch.Batch{b}))
		} else {
			state.Entries = append(state.Entries, entry)
		}
	}
	flush, err := log.Capture()
	succeeds(t, err)
	state.Checkpoint.Machine, err = flush()
	succeeds(t, err)
	succeeds(t, log.Close())
	return shared, state, all
}

func TestRecordsOfAnUnknownTopicAreSavedBeforeItsGroupIsRemoved(t *testing.T) {
	for name, test := range map[string]struct {
		inFile          int
		successor, full bool
	}{
		"without a directory": {inFile: -1}, "with holes in its segments": {inFile: 1},
		"with a new topic of its name": {inFile: 1, successor: true}, "on a full disk": {inFile: 1, full: true},
	} {
		t.Run(name, func(t *testing.T) {
			w, disk := newWorld(t), vfs.NewMem()
			shared, state, want := writeUnknown(t, disk, test.inFile)
			if test.successor {
				w.apply(topicOf("orders", topic(1), 1, 2))
			}
			log := kittest.NewProbe(w.system, "wal")
			w.partitions.Shared, w.home.WAL, w.home.Groups = shared, log.Address, []wal.GroupID{unknownGroup}
			w.options.Deleted = func(wal.GroupID) bool { return false }
			w.partitions.FS = vfs.NewFaulty(disk, func(op vfs.Op) error {
				if test.full && op.Kind == vfs.OpWrite && !strings.HasSuffix(op.Name, "0.log") {
					return syscall.ENOSPC
				}
				return nil
			})
			restart := func() {
				w.system.Stop(w.manager)
				kittest.Expect[kit.Terminated](t, w.broker, time.Second)
				w.manager = w.broker.Spawn(t, "partitions", Spec(w.options))
				w.begin(true)
				load := kittest.Expect[walactor.Load](t, log, time.Second)
				load.ReplyTo.Tell(walactor.Loaded{Group: load.Group, Found: true, State: state})
			}
			if restart(); (test.full || test.successor) && len(w.raft.removed) > 0 {
				t.Fatal("the group is removed before its records are saved")
			}
			if test.successor { // The new replica does this when it opens its log.
				succeeds(t, w.partitions.SetAside("/data/orders-0", topic(3)))
				w.clock.Advance(strayWait)
			}
			if test.full {
				test.full = false
				restart()
			}
			if got := strayBytes(t, disk.DurableClone()); !bytes.Equal(got, want) || !slices.Equal(w.raft.removed, w.home.Groups) {
				t.Errorf("got %d bytes and the groups %d removed, want the %d bytes that were written", len(got), w.raft.removed, len(want))
			}
		})
	}
}

// strayBytes returns the segments of the only directory, which must be a stray one.
func strayBytes(t *testing.T, disk vfs.FS) (all []byte) {
	dirs, err := disk.List("/data")
	if err != nil || len(dirs) != 1 || !strings.HasPrefix(dirs[0], "orders-0.") || !strings.HasSuffix(dirs[0], "-stray") {
		t.Fatalf("got %q, %v, want one stray directory", dirs, err)
	}
	names, err := disk.List("/data/" + dirs[0])
	succeeds(t, err)
	for _, name := range names {
		if strings.HasSuffix(name, ".log") {
			data, err := vfs.ReadFile(disk, "/data/"+dirs[0]+"/"+name, 1<<20)
			succeeds(t, err)
			all = append(all, data...)
		}
	}
	return all
}
