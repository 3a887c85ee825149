//go:build linux

package sorter

import (
	"fmt"
	"path"
	"sync"
	"syscall"
	"testing"
	"time"

	"github.com/chronik-go/chronik/protocol/batch"
	"github.com/chronik-go/chronik/storage/partitionlog"
	"github.com/chronik-go/chronik/storage/sharedlog"
	"github.com/chronik-go/chronik/storage/vfs"
	"github.com/chronik-go/chronik/storage/wal"
)

// storedBytes is what the benchmarks write, as equal batches for each partition in turn.
const storedBytes = 1 << 30

// stored is a WAL on the real disk whose files are all kept.
type stored struct {
	*testing.B
	shared *partitionlog.Shared
	logs   []*partitionlog.Log
	dirs   []string
	files  []choice
}

func (s *stored) must(err error) {
	if s.Helper(); err != nil {
		s.Fatal(err)
	}
}

func newStored(b *testing.B, partitions, batchBytes int) *stored {
	fs, dir := vfs.OS(), b.TempDir()
	store := sharedlog.New(fs, dir+"/wal", func(state []byte) []sharedlog.Claim { return partitionlog.Claims(state) })
	s := &stored{B: b, shared: partitionlog.NewShared(store), dirs: []string{dir + "/wal"}}
	log, err := wal.Open(fs, dir+"/wal", wal.Options{FileBytes: 64 << 20, Keeper: store})
	s.must(err)
	b.Cleanup(func() { store.Close(); _ = log.Close() })
	config := partitionlog.DefaultConfig()
	config.TopicID, config.Handles = [16]byte{1}, partitionlog.NewHandleCache(0, 0)
	for i := range partitions {
		s.dirs = append(s.dirs, fmt.Sprintf("%s/a-%d", dir, i))
		l, err := partitionlog.Open(fs, s.dirs[i+1], s.shared.Attach(config, wal.GroupID(i+1)), nil, partitionlog.Boot)
		s.must(err)
		s.logs = append(s.logs, l)
	}
	s.fill(log, batchBytes)
	usages, err := store.Collect()
	s.must(err)
	s.must(store.WriteIndexes())
	for _, u := range usages {
		s.files = append(s.files, choice{keptFile: &keptFile{Usage: u}})
	}
	return s
}

func (s *stored) fill(log *wal.WAL, batchBytes int) {
	next := batch.Build(batch.Options{}, batch.Record{Value: make([]byte, batchBytes)})
	updates := make([]wal.Update, len(s.logs))
	for range storedBytes / batchBytes / len(s.logs) {
		offset := s.logs[0].View().End()
		next.Stamp(offset, 1)
		entries := []wal.Entry{{Term: 1, Index: uint64(offset) + 1, Data: next}}
		for i := range updates {
			updates[i] = wal.Update{Group: wal.GroupID(i + 1), Entries: entries}
		}
		s.must(log.Append(updates))
		for _, l := range s.logs {
			s.must(l.Append([]batch.Batch{next}))
		}
	}
	for i, l := range s.logs {
		flush, err := l.Capture()
		s.must(err)
		state, err := flush()
		s.must(err)
		checkpoint := &wal.Checkpoint{Index: uint64(l.View().End()), Term: 1, Machine: state}
		updates[i] = wal.Update{Group: wal.GroupID(i + 1), Checkpoint: checkpoint}
		s.must(l.Checkpointed(state))
	}
	s.must(log.Append(updates))
	s.must(log.Release(true))
}

// evict drops the files of some directories from the page cache.
func (s *stored) evict(dirs ...string) {
	for _, dir := range dirs {
		names, _ := vfs.OS().List(dir) // A partition has no directory before it is sorted.
		for _, name := range names {
			file, err := vfs.OS().Open(path.Join(dir, name))
			s.must(err)
			file.Evict()
			s.must(file.Close())
		}
	}
}

func cpuTime() time.Duration {
	var used syscall.Rusage
	_ = syscall.Getrusage(syscall.RUSAGE_SELF, &used) // It fails only for a wrong argument.
	return time.Duration(used.Utime.Nano() + used.Stime.Nano())
}

// measure reports the rate and the CPU time of work, which returns its bytes.
func (s *stored) measure(name string, work func() int64) {
	begun, cpu := time.Now(), cpuTime()
	mib := float64(work()) / (1 << 20)
	s.ReportMetric(mib/time.Since(begun).Seconds(), name+"-MiB/s")
	s.ReportMetric((cpuTime()-cpu).Seconds()*1e3/mib, name+"-ms/MiB")
}

func (s *stored) sort(files []choice) (bytes int64) {
	for p, _ := newPass(s.shared, plan{files: files, cacheBytes: storedBytes}); len(p.tasks) > 0; {
		done := p.step(s.shared, stepBytes, stepFiles)
		var flushes sync.WaitGroup
		for i := 0; i < parallelFlushes && done.flush != nil; i++ {
			flushes.Go(done.flush.run)
		}
		flushes.Wait()
		bytes += done.bytes
	}
	return bytes
}

// readCold reads some partitions from the disk, as a consumer with fetches of 1 MiB does.
func (s *stored) readCold(name string, first int) {
	var bytes int64
	var took time.Duration
	for i := first; i < len(s.logs); i += len(s.logs) / 5 {
		s.evict(s.dirs[0], s.dirs[i+1])
		begun, view := time.Now(), s.logs[i].View()
		size := view.Size() / int64(view.End())
		for offset := view.Start(); offset < view.End(); {
			region, err := view.Read(offset, 1<<20, true)
			s.must(err)
			for range region.Length / size {
				offset, bytes = offset+1, bytes+size
			}
			region.Release()
		}
		took += time.Since(begun)
	}
	s.ReportMetric(float64(bytes)/(1<<20)/took.Seconds(), name+"-MiB/s")
}

// BenchmarkPass sorts half of the files from the page cache and half from the disk, and reads partitions from
// the disk before and after that. Run it with -benchtime 1x.
func BenchmarkPass(b *testing.B) {
	for _, c := range []struct{ partitions, kib int }{{1000, 12}, {250, 40}, {100, 123}} {
		b.Run(fmt.Sprintf("partitions=%d/KiB=%d", c.partitions, c.kib), func(b *testing.B) {
			s := newStored(b, c.partitions, c.kib<<10)
			half := len(s.files) / 2
			s.measure("first", func() int64 { return s.sort(s.files[:1]) }) // It creates the files.
			s.measure("cached", func() int64 { return s.sort(s.files[1:half]) })
			s.evict(s.dirs...)
			s.measure("cold", func() int64 { return s.sort(s.files[half:]) })
			s.readCold("read", 0)
		})
	}
}

// BenchmarkUnsortedRead reads partitions from the WAL files on the disk. Run it with -benchtime 1x.
func BenchmarkUnsortedRead(b *testing.B) {
	for _, c := range []struct{ partitions, kib int }{{1000, 12}, {250, 40}, {100, 123}} {
		b.Run(fmt.Sprintf("partitions=%d/KiB=%d", c.partitions, c.kib), func(b *testing.B) {
			newStored(b, c.partitions, c.kib<<10).readCold("read", 0)
		})
	}
}
