//test:race TestConcurrent

package sharedlog

import (
	"errors"
	"runtime"
	"sync"
	"testing"

	"github.com/chronik-go/chronik/protocol/batch"
	"github.com/chronik-go/chronik/storage/vfs"
	"github.com/chronik-go/chronik/storage/wal"
)

func TestFileStaysWhileADurableCheckpointClaimsABatch(t *testing.T) {
	f, _ := indexedFile(t)
	want := func(files int, claimed int64) {
		t.Helper()
		if got, err := f.Collect(); err != nil || got[0].Claimed != claimed || got[0].Unclaimed == 0 {
			t.Errorf("got %+v, %v; want %d claimed offsets", got, err, claimed)
		}
		if reused, deleted := f.free(); reused+deleted != files {
			t.Fatalf("%d files were freed, want %d", reused+deleted, files)
		}
	}
	f.claim(1, 3)
	want(0, 1+int64(len(f.batches[2])))
	f.update(wal.Update{Group: 2, Remove: true})
	want(0, 1)
	state, _, err := f.log.Load(1)
	f.must(err)
	f.update(wal.Update{Group: 3, Checkpoint: &state.Checkpoint}, wal.Update{Group: 1, Remove: true})
	got, err := f.Extents(1, false)
	if f.must(err); len(got) != 1 || got[0].Owner != 3 || got[0].Claim != (Claim{1, 3, 4}) {
		t.Errorf("got %v, want the last batch of group 1, which group 3 has adopted", got)
	}
	f.must(f.log.Append([]wal.Update{{Group: 3, Remove: true}}))
	want(0, 1)
	f.must(f.log.Sync())
	want(1, 0)
}

func TestFileThatIsReadOrWasSentIsNeverReused(t *testing.T) {
	for name, c := range map[string]struct{ held, sent, restarted bool }{
		"copied": {}, "held": {held: true}, "sent": {sent: true}, "of an earlier process": {restarted: true},
	} {
		t.Run(name, func(t *testing.T) {
			f := newFixture(t)
			f.write(1, SendBytes)
			f.keepAll()
			if c.restarted {
				f.start(f.disk)
			}
			p, err := f.pieces(1, 0, len(f.batches[1][0]))
			if f.must(err); c.sent {
				f.sendAll(p)
			}
			if !c.held {
				p.Close()
			}
			f.claim(1, 1)
			if reused, deleted := f.free(); reused+deleted != 1 || (reused == 1) != (name == "copied") {
				t.Errorf("got %d reused and %d deleted files", reused, deleted)
			}
			if _, err := f.disk.Stat(firstLog); !vfs.IsNotExist(err) || !p.Gone() {
				t.Errorf("the file is not gone: %v", err)
			}
			if _, err := f.pieces(1, 0, 1); !errors.Is(err, ErrGone) {
				t.Errorf("a new reader got %v, want %v", err, ErrGone)
			}
			if c.held {
				f.must(comparePieces(p, f.batches[1][0]))
			}
		})
	}
}

// TestConcurrentReadersGetTheirBatchOrErrGone while files are written, indexed, dropped and overwritten.
func TestConcurrentReadersGetTheirBatchOrErrGone(t *testing.T) {
	const rounds, claimed = 300, 20
	f := newFixture(t)
	var readers sync.WaitGroup
	defer readers.Wait()
	read := func(b batch.Batch) {
		p, err := f.pieces(1, int(b.BaseOffset()), len(b))
		if runtime.Gosched(); err == nil {
			err = comparePieces(p, b)
		}
		p.Close()
		if err != nil && (!errors.Is(err, ErrGone) || b.BaseOffset() >= rounds-1-claimed) {
			t.Errorf("offset %d: %v", b.BaseOffset(), err)
		}
	}
	for i := range rounds {
		f.write(1, 8000)
		recent := f.batches[1][max(0, i-2*claimed):]
		readers.Go(func() {
			for _, b := range recent {
				read(b)
			}
		})
		f.claim(1, max(0, i-claimed))
		f.free()
		f.must(f.WriteIndexes())
		runtime.Gosched()
	}
}
