package partitionlog

import (
	"bytes"
	"errors"
	"fmt"
	"io"
	"math/rand/v2"
	"testing"

	"github.com/chronik-go/chronik/protocol/batch"
	"github.com/chronik-go/chronik/storage/partitionlog/internal/format"
	"github.com/chronik-go/chronik/storage/vfs"
)

// copyChunks restores so many small chunks of a leader's log, and all of it if they are negative: then the
// State is returned.
func copyChunks(t *testing.T, l, leader *Log, chunks int) State {
	t.Helper()
	source, err := leader.OpenSnapshot(l.Have())
	must(t, err)
	defer source.Close()
	source.limit = 600
	for n := 0; n != chunks; n++ {
		chunk, err := source.Next()
		if errors.Is(err, io.EOF) {
			s, err := l.Restored()
			must(t, err)
			must(t, l.Checkpointed(s))
			return s
		}
		must(t, err)
		must(t, l.Restore(chunk, n == 0))
	}
	return nil
}

// interrupted is a replica whose log was copied in part when it failed.
type interrupted struct {
	leader    *Log // has compacted more meanwhile
	originals []batch.Batch
	config    Config
	fs        *vfs.Mem
	before    State // the last checkpoint
	late      State // one that was captured before the failure, and of which no write-ahead log knows
	log       *Log  // built again at the checkpoint before
	old       *View
	sending   Region // of the old view
	sent      []byte
}

// interrupt has a replica that has some of the batches copy a part of the rest.
func interrupt(t *testing.T, has int) *interrupted {
	t.Helper()
	w := &interrupted{config: compactConfig(), fs: newMem(t)}
	w.config.Handles = NewHandleCache(0, 0)
	w.leader = openLog(t, newMem(t), compactConfig(), nil, Boot)
	for i := range 60 {
		keyed(t, w.leader, batch.Options{}, fmt.Sprint("k", i%3), fmt.Sprint("value number ", i))
	}
	read, err := readAll(w.leader.View(), 0, 1<<20)
	must(t, err)
	for _, b := range read {
		w.originals = append(w.originals, bytes.Clone(b))
	}
	closeSegment(t, w.leader)

	l := openLog(t, w.fs, w.config, nil, Boot)
	if has > 0 {
		must(t, l.Append(w.originals[:has]))
		w.before = checkpoint(t, l)
	}
	copyChunks(t, l, w.leader, 7)
	flush, err := l.Capture()
	must(t, err)
	w.late, err = flush()
	must(t, err)
	w.old = l.View()
	w.sending, err = w.old.Read(0, 1<<20, true)
	must(t, err)
	w.sent = make([]byte, w.sending.Length)
	_, err = w.sending.ReadAt(w.sent, 0)
	must(t, err)
	must(t, l.Close())

	compactAll(t, w.leader, 1000, 0)
	w.log = openLog(t, w.fs, w.config, w.before, Rebuild)
	return w
}

// check makes sure that nobody was shown anything else than before, and that files and log agree.
func (w *interrupted) check(t *testing.T, state State) {
	t.Helper()
	now := make([]byte, len(w.sent))
	if _, err := w.sending.ReadAt(now, 0); err != nil || !bytes.Equal(now, w.sent) {
		t.Errorf("what a consumer is being sent has changed under it, %v", err)
	}
	if got, err := readAll(w.old, 0, 1<<20); err == nil {
		if err := sameBatches(got, w.originals[:len(got)]); err != nil {
			t.Errorf("the old view shows something else: %v", err)
		}
	}
	want := contents(t, w.log.View())
	names, err := w.fs.List(testDir)
	must(t, err)
	logs := 0
	for _, name := range names {
		if _, suffix, _ := format.ParseName(name); suffix == format.SuffixLog {
			logs++
		}
	}
	if n := w.log.View().Segments(); logs > n || logs < n-1 { // the active one may have no file yet
		t.Errorf("got %v for %d segments", names, n)
	}
	for _, s := range w.log.local.segments[:len(w.log.local.segments)-1] {
		if file, err := w.fs.Stat(s.Name()); err != nil || file.Size != s.info.Load().Size {
			t.Errorf("%s has %d bytes, want %d, %v", s.Name(), file.Size, s.info.Load().Size, err)
		}
	}
	wantContents(t, openLog(t, w.fs.DurableClone(), compactConfig(), state, Boot).View(), want...)
}

// TestWhatIsCopiedAgainChangesNothingUnderReaders: the second copy, or another leader's entries, come in
// another form than what the files hold by then.
func TestWhatIsCopiedAgainChangesNothingUnderReaders(t *testing.T) {
	for _, has := range []int{0, 3, 10, 12, 20} {
		for name, goOn := range map[string]func(w *interrupted) State{
			"copy": func(w *interrupted) State { return copyChunks(t, w.log, w.leader, -1) },
			"copy in parts": func(w *interrupted) State {
				copyChunks(t, w.log, w.leader, 2)
				w.log = openLog(t, w.fs, w.config, w.before, Rebuild)
				return copyChunks(t, w.log, w.leader, -1)
			},
			"entries": func(w *interrupted) State {
				must(t, w.log.Append(w.originals[has:]))
				return checkpoint(t, w.log)
			},
			"copy, then entries": func(w *interrupted) State {
				copyChunks(t, w.log, w.leader, 2)
				w.log = openLog(t, w.fs, w.config, w.before, Rebuild)
				for _, b := range w.originals[has:] {
					must(t, w.log.Append([]batch.Batch{b}))
				}
				return checkpoint(t, w.log)
			},
		} {
			t.Run(fmt.Sprint(name, " behind ", has), func(t *testing.T) {
				w := interrupt(t, has)
				w.check(t, goOn(w))
				if got := contents(t, w.log.View()); got[len(got)-1] != "59 k2=value number 59" {
					t.Errorf("the log ends with %s", got[len(got)-1])
				}
				before := w.log.View().Segments()
				for i := range 100 {
					keyed(t, w.log, batch.Options{}, fmt.Sprint("k", i%3), "a value of some length")
				}
				if n := w.log.View().Segments() - before; n < 8 {
					t.Errorf("100 batches began %d segments, want one for each ten", n)
				}
				w.check(t, checkpoint(t, w.log))
			})
		}
	}
}

// TestEitherCheckpointOpensALogThatIsCopiedAgain: until the next flush the files are good for the State from
// before the first copy and for the one that was captured in the middle of it, whenever the power fails.
func TestEitherCheckpointOpensALogThatIsCopiedAgain(t *testing.T) {
	for _, has := range []int{3, 12} {
		w := interrupt(t, has)
		copyChunks(t, w.log, w.leader, 3)
		for seed := range uint64(20) {
			for name, s := range map[string]State{"before": w.before, "late": w.late} {
				disk := w.fs.CrashClone(rand.New(rand.NewPCG(seed, 1)))
				l, err := Open(disk, testDir, compactConfig(), s, Boot)
				if err == nil {
					_, err = readAll(l.View(), 0, 1<<20)
				}
				if err != nil {
					t.Errorf("seed %d, behind %d, the one from %s: %v", seed, has, name, err)
				}
			}
		}
	}
}

// TestAFullDiskDoesNotKeepALongFile: where a shorter copy finds no space, the file itself is cut.
func TestAFullDiskDoesNotKeepALongFile(t *testing.T) {
	w := interrupt(t, 3)
	copyChunks(t, w.log, w.leader, 3)
	space, err := w.fs.Free("/")
	must(t, err)
	s := w.log.local.segments[0]
	if !s.longer.Load() {
		t.Fatal("the first segment ends where its file does")
	}
	w.fs.SetCapacity(1<<40 - space.Free + 1)
	must(t, s.shorten(s.info.Load().Size))
	if file, err := w.fs.Stat(s.Name()); err != nil || file.Size != s.info.Load().Size {
		t.Errorf("got %d bytes, want %d, %v", file.Size, s.info.Load().Size, err)
	}
}
