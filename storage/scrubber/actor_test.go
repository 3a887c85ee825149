package scrubber

import (
	"bytes"
	"errors"
	"fmt"
	"path"
	"slices"
	"testing"
	"time"

	"github.com/rs/zerolog"

	"github.com/chronik-go/chronik/protocol"
	"github.com/chronik-go/chronik/storage/datadir"
	"github.com/chronik-go/chronik/storage/partitionlog"
	"github.com/chronik-go/chronik/storage/scrubio"
	"github.com/chronik-go/chronik/storage/vfs"
)

const (
	firstSegment = logDir + "/00000000000000000000"
	keptFile     = "/data/wal/0000000001"
)

func TestDerivedFilesAreWrittenAgain(t *testing.T) {
	for _, name := range []string{
		firstSegment + ".index", firstSegment + ".timeindex", logDir + "/00000000000000000300.snapshot",
		logDir + "/00000000000000000001.remote", logDir + "/chronik-segments", logDir + "/partition.metadata",
		logDir + "/leader-epoch-checkpoint", keptFile + ".index", "/data/meta.properties", "/data/peers.seen",
		"/data/peers.addresses", "/data/wal.history", "/data/meta.properties.copy", "/data/peers.addresses.copy",
	} {
		for kind, fault := range faults {
			t.Run(path.Base(name)+" "+kind, func(t *testing.T) {
				n := newNode(t, Settings{})
				want := n.content(name)
				if name == "/data/wal.history" {
					clear(want[len(want)/2:]) // The older slot is not restored.
				}
				fault(n, name, int64(len(want)/3))
				n.wantFull(n.scrub())
				n.wantDamage()
				if n.disk = n.disk.DurableClone(); !bytes.Equal(n.content(name), want) || n.fault != nil {
					t.Error("the file is not durably restored")
				}
			})
		}
	}
}

func TestDamagedBatchesAreFoundAndFoundAgainAfterARestart(t *testing.T) {
	n := newNode(t, Settings{})
	n.write(10)
	n.flipValue(firstSegment+".log", 20)
	n.flipValue(keptFile+".wal", 30) // It is sorted, so nothing needs this copy.
	n.flipValue(keptFile+".wal", 200)
	n.flipValue(n.currentWAL(), 305)
	n.wantFull(n.scrub())
	n.wantDamage(20, 200, 305)
	n.restart()
	n.wait(3)
	n.wantDamage(20, 200, 305)
}

func TestKnownDamageOutlastsAnImmediateStop(t *testing.T) {
	n := newNode(t, Settings{})
	n.flipValue(firstSegment+".log", 20)
	for scrub := (&partitionlog.LogScrub{Group: group}); len(n.shared.Damage()) == 0; {
		n.shared.ScrubLog(scrub, &scrubio.Disk{FS: n.fs}, maxStepBytes)
	}
	n.must(n.log.Close())
	n.wantDamage()
	n.stop()
	n.restart()
	n.wait(3)
	n.wantDamage(20)
}

func TestARemovedKeptFileIsMissingAlthoughItIsOpen(t *testing.T) {
	n := newNode(t, Settings{})
	n.must(n.disk.Remove(keptFile + ".wal"))
	if n.scrub(); len(n.shared.Damage()) == 0 {
		t.Error("got no damage")
	}
}

func TestAGoodPageDoesNotHideABadBlock(t *testing.T) {
	n := newNode(t, Settings{})
	blocks := n.disk.DurableClone() // Readers keep the intact files.
	n.disk, n.config.FS = blocks, blocks
	n.flipValue(firstSegment+".log", 20)
	n.flipValue(keptFile+".wal", 200)
	n.scrub()
	n.wantDamage(20, 200)
}

func TestTheNextStartNeedsNoDamagedWALFile(t *testing.T) {
	for kind, fault := range faults {
		for _, position := range []int64{20, 520, 600, 1030} {
			for _, batches := range []int{0, 5} {
				t.Run(fmt.Sprint(kind, position, batches), func(t *testing.T) {
					n := newNode(t, Settings{})
					n.write(batches)
					sequence := uint32(n.wal.Sequence())
					fault(n, n.currentWAL(), position)
					n.wantFull(n.scrub())
					if _, needed := n.wal.ReplayFiles().Find(sequence); needed {
						t.Fatal("a replay still needs the file")
					}
					n.restart()
					if n.wantFull(n.scrub()); kind != "cut" {
						n.wantDamage()
					}
					if got := n.log.View().End(); got != protocol.Offset(300+batches) {
						t.Errorf("the log ends at %d", got)
					}
				})
			}
		}
	}
}

func TestAPowerFailureDuringTheRepairOfAWALFileLosesNothing(t *testing.T) {
	n := newNode(t, Settings{})
	n.write(5)
	n.must(n.disk.Remove(n.currentWAL()))
	var crashes []*vfs.Mem
	n.fault = func(op vfs.Op) error {
		if op.Kind == vfs.OpSync || op.Kind == vfs.OpSyncDir {
			crashes = append(crashes, n.disk.DurableClone())
		}
		return nil
	}
	n.wantFull(n.scrub())
	n.fault = nil
	for _, n.disk = range crashes {
		if _, err := n.disk.Stat("/data/wal/0000000002.wal"); err != nil {
			continue // This is the damage itself.
		}
		n.restart()
		state, _, err := n.wal.Load(group)
		if n.must(err); int(state.Checkpoint.Index)+len(state.Entries) != 305 {
			t.Errorf("got %d entries after %d", len(state.Entries), state.Checkpoint.Index)
		}
		n.wantDamage()
	}
}

func TestWhatWaitsForACheckpointIsAProblem(t *testing.T) {
	var bad []byte
	n := newNode(t, Settings{MetadataGroup: group, VerifyMetadata: func(_ *scrubio.Disk, _ *datadir.Dir, state []byte) error {
		if bytes.Equal(state, bad) {
			return errors.New("bad snapshot")
		}
		return nil
	}})
	n.write(1)
	n.stalled, bad = true, n.shared.Store().Checkpoint(group)
	n.flipValue(n.currentWAL(), 300)
	n.must(n.disk.Remove(logDir + "/00000000000000000300.snapshot"))
	if got := n.scrub(); len(got.Damaged) != 3 || got.Ended != 1 {
		t.Fatalf("got %+v, want three problems", got)
	}
	n.stalled = false
	n.wait(200)
	n.wantFull(n.Status())
	n.restart()
}

func TestEntriesWithoutACheckpointLeaveADamagedFile(t *testing.T) {
	n := newNode(t, Settings{})
	n.write(3)
	n.stalled = true
	n.must(n.disk.FlipBit(n.currentWAL(), 20, 0))
	n.wantFull(n.scrub())
	n.restart()
	if state, _, err := n.wal.Load(group); err != nil || len(state.Entries) != 3 {
		t.Errorf("got %d entries, %v", len(state.Entries), err)
	}
}

func TestErasedBatchesAreNoDamageAndTheirFileIsRestored(t *testing.T) {
	for _, fault := range faults {
		n := newNode(t, Settings{})
		n.must(n.log.AdvanceStart(20))
		for len(n.shared.DeadBytes()) > 0 {
			_, _, err := n.shared.Erase(group, 1<<20)
			n.must(err)
			n.checkpoint()
		}
		fault(n, firstSegment+".erased", 10)
		n.wantFull(n.scrub())
		n.wantDamage()
		if n.restart(); len(n.shared.DeadBytes()) > 0 {
			t.Error("the erasure is forgotten")
		}
	}
}

func TestAClosedLogKeepsAPassFromBeingFull(t *testing.T) {
	n := newNode(t, Settings{Interval: time.Minute})
	n.flipValue(keptFile+".wal", 200)
	n.start()
	n.wait(150)
	got := n.Status()
	if !slices.Equal(got.Unread, []string{"the log of a-0 is not open"}) || !got.LastFull.IsZero() || !got.Overdue {
		t.Fatalf("got %+v", got)
	}
	n.restart()
	n.wait(5)
	n.wantFull(n.Status())
	n.wantDamage(200)
}

func TestPassesKeepToIntervalAndRateAcrossRestarts(t *testing.T) {
	const rate = 8 << 10
	n := newNode(t, Settings{Interval: 10 * time.Minute, Rate: rate})
	n.wait(300)
	n.restart()
	if n.wait(295); n.Status().Pass != 0 {
		t.Fatal("a pass has begun before the interval")
	}
	read, seconds := 0, 0
	for ; n.Status().Ended == 0 && seconds < 500; seconds += 20 {
		n.fault = func(op vfs.Op) error {
			if op.Kind == vfs.OpRead {
				read += op.Length
			}
			return nil
		}
		n.wait(20)
		n.fault = nil
		n.restart()
	}
	if n.wantFull(n.Status()); read > seconds*rate || read < 300_000 || n.Status().TooSlow {
		t.Errorf("read %d bytes in %d s: %+v", read, seconds, n.Status())
	}
	n.must(n.disk.FlipBit("/data/"+progressName, 30, 0))
	n.settings.Rate = 100
	n.restart()
	if n.wait(5); n.Status().Pass != 1 || n.Status().Ended != 0 || !n.Status().TooSlow {
		t.Errorf("got %+v, want a slow pass after the loss of the progress", n.Status())
	}
}

func TestARequestGetsAPassThatBeginsAfterIt(t *testing.T) {
	n := newNode(t, Settings{Rate: 64 << 10})
	for n.Request(); n.published.Load().progress.Task.Kind < wholeLog; {
		n.wait(1)
	}
	n.flipValue(keptFile+".wal", 200)
	n.wantFull(n.scrub())
	n.wantDamage(200)
}

func TestFilesThatChangeDuringAPassAreNoDamage(t *testing.T) {
	n := newNode(t, Settings{Interval: time.Second, Rate: 48 << 10})
	var log bytes.Buffer
	n.config.Log = zerolog.New(&log).Level(zerolog.WarnLevel)
	for round := range 120 {
		n.write(10)
		switch round % 7 {
		case 2:
			n.seal()
		case 4:
			n.sort(n.log.View().End())
		case 6:
			n.must(n.log.AdvanceStart(n.log.View().End() - 100))
			n.checkpoint()
		}
		n.wait(1)
		if n.wantDamage(); n.Status().Checking || log.Len() > 0 {
			t.Fatalf("round %d: got %+v and %s", round, n.Status(), &log)
		}
	}
	if got := n.Status().Ended; got < 5 {
		t.Errorf("got %d passes", got)
	}
}

func TestANodeThatKeepsRestartingGetsItsFirstPass(t *testing.T) {
	for interval, stops := range map[time.Duration]bool{time.Minute: false, 7 * 24 * time.Hour: true} {
		n := newNode(t, Settings{Interval: interval})
		if n.wait(5); stops {
			n.stop()
		}
		n.disk = n.disk.DurableClone()
		n.clock.Advance(interval)
		n.restart()
		n.wait(5)
		n.wantFull(n.Status())
	}
}

func TestALogThatOpensLateIsReadSoon(t *testing.T) {
	n := newNode(t, Settings{})
	n.start()
	n.scrub()
	n.wait(130)
	n.openLog()
	n.wait(12)
	n.wantFull(n.Status())
}
