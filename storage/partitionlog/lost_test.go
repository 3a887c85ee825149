package partitionlog

import (
	"errors"
	"fmt"
	"strings"
	"sync/atomic"
	"syscall"
	"testing"

	"github.com/chronik-go/chronik/protocol/batch"
	"github.com/chronik-go/chronik/storage/partitionlog/internal/format"
	"github.com/chronik-go/chronik/storage/vfs"
)

// losing is a disk that loses the next writes to files with a name like this, and says so as Linux does.
type losing struct {
	vfs.FS
	mem  *vfs.Mem
	name atomic.Pointer[string]
}

func newLosing(t *testing.T) *losing {
	d := &losing{mem: newMem(t)}
	d.FS = vfs.NewFaulty(d.mem, func(op vfs.Op) error {
		if name := d.name.Load(); op.Kind == vfs.OpWrite && name != nil && strings.Contains(op.Name, *name) {
			return vfs.ErrLost
		}
		return nil
	})
	return d
}

func (d *losing) lose(name string) { d.name.Store(&name) }

// TestWhatIsLostOnTheWayToTheDiskIsHeardOf, whoever has closed the segment between the write and the flush: the
// cache for another log, or the end of the log.
func TestWhatIsLostOnTheWayToTheDiskIsHeardOf(t *testing.T) {
	for name, between := range map[string]func(l, other *Log){
		"nothing":      func(*Log, *Log) {},
		"other logs":   func(_, other *Log) { appendTo(t, other, 1) },
		"a new one":    func(l, _ *Log) { closeQuietly(t, l) },
		"its end":      func(l, _ *Log) { must(t, l.Close()) },
		"many readers": func(l, other *Log) { readBoth(t, l, other) },
	} {
		d, c := newLosing(t), smallConfig()
		c.Handles = NewHandleCache(1, 0)
		l := openLog(t, d, c, nil, Boot)
		other, err := Open(d, "/data/other-0", c, nil, Boot)
		must(t, err)
		appendTo(t, l, 1, 2)
		d.lose("topic-0/" + format.FileName(0, format.SuffixLog))
		appendTo(t, l, 3)
		d.lose("nothing")
		flush, err := l.Capture()
		must(t, err)
		between(l, other)
		if _, err := flush(); !errors.Is(err, syscall.EIO) {
			t.Errorf("%s: got %v from the flush, want the failure", name, err)
		}
		if _, err := l.Capture(); err == nil {
			t.Errorf("%s: the log goes on", name)
		}
		checkpoint(t, other)
	}
}

// closeQuietly closes the active segment of a log without a checkpoint.
func closeQuietly(t *testing.T, l *Log) {
	l.mu.Lock()
	defer l.mu.Unlock()
	must(t, l.local.load(l.View()))
	if l.local.roll(l.end) == nil { // it may have to sync, and hear of it
		l.local.segments[0].closeFile()
	}
}

func readBoth(t *testing.T, l, other *Log) {
	appendTo(t, other, 1, 2, 3)
	for range 5 {
		for _, one := range []*Log{l, other} {
			_, err := readAll(one.View(), 0, 100)
			must(t, err)
		}
	}
}

// TestNoFileIsSyncedThroughAnother loses what is written to one kind of file after the other: a flush that says
// that all is well must have left all of it on the disk.
func TestNoFileIsSyncedThroughAnother(t *testing.T) {
	for _, kind := range []string{
		format.SuffixLog, format.SuffixIndex, format.SuffixTime, format.SuffixTxn, format.SuffixSnapshot, format.NameManifest, format.NameMetadata, format.NameProgress,
	} {
		for _, step := range []string{"append", "compact", "copy"} {
			d, c := newLosing(t), compactConfig()
			c.Handles = NewHandleCache(1, 0)
			l := openLog(t, d, c, nil, Boot)
			o := batch.Options{Producer: &batch.Producer{ID: 1}}
			for i := range 40 {
				keyed(t, l, batch.Options{}, fmt.Sprint("k", i%3), fmt.Sprint(i))
			}
			keyed(t, l, o, "p", "1")
			closeSegment(t, l)
			state := checkpoint(t, l)
			d.lose(kind)
			state, err := map[string]func() (State, error){
				"append": func() (State, error) { return appendAndFlush(t, l) },
				"compact": func() (State, error) {
					job, err := l.Compact(1000, 0)
					for done := false; err == nil && !done; {
						_, done, err = job.Step(1 << 20)
					}
					return state, err
				},
				"copy": func() (State, error) {
					from := openLog(t, newMem(t), compactConfig(), nil, Boot)
					appendRest(t, from, l)
					keyed(t, from, o, "p", "2", "q", "3")
					for i, chunk := range copyOf(t, from, l.Have(), 400) {
						if err := l.Restore(chunk, i == 0); err != nil {
							return nil, err
						}
					}
					return l.Restored()
				},
			}[step]()
			if err != nil {
				continue // it was heard of
			}
			fs := d.mem.DurableClone()
			again, err := Open(fs, testDir, compactConfig(), state, Boot)
			if err == nil {
				_, err = readAll(again.View(), again.View().Start(), 1<<20)
			}
			if err != nil {
				t.Errorf("%s lost in step %s, and nobody reported it: %v", kind, step, err)
			}
		}
	}
}

func appendAndFlush(t *testing.T, l *Log) (State, error) {
	for range 30 {
		if err := l.Append([]batch.Batch{batchOf(l.View().End(), 1, 40)}); err != nil {
			return nil, err
		}
	}
	flush, err := l.Capture()
	if err != nil {
		return nil, err
	}
	return flush()
}
