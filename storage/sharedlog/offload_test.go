package sharedlog

import (
	"bytes"
	"cmp"
	"encoding/json"
	"errors"
	"fmt"
	"math/rand/v2"
	"os"
	"path"
	"slices"
	"strings"
	"sync"
	"syscall"
	"testing"

	"github.com/chronik-go/chronik/protocol"
	"github.com/chronik-go/chronik/storage/vfs"
	"github.com/chronik-go/chronik/storage/wal"
)

// fillFiles writes so many kept files, each with a run of three groups.
func (f *fixture) fillFiles(count int) {
	for range count {
		for group := range wal.GroupID(3) {
			f.write(1+group, 10+f.rng.IntN(50), 20)
		}
		f.keepAll()
	}
}

func (f *fixture) offload() {
	f.t.Helper()
	_, err := f.Offload()
	f.must(err)
}

func (f *fixture) summaryNames() (names []string) {
	all, err := f.disk.List("/wal")
	f.must(err)
	for _, name := range all {
		if strings.Contains(name, summarySuffix) {
			names = append(names, path.Join("/wal", name))
		}
	}
	return names
}

func (f *fixture) inMemory() (runs, sections int) {
	for _, st := range f.streams.all() {
		runs, sections = runs+len(st.runs), sections+len(st.sections)
	}
	return runs, sections
}

// offloaded returns a fixture whose eight kept files are in one summary file.
func offloaded(t *testing.T) (f *fixture, name string) {
	f = newFixture(t)
	f.fillFiles(4)
	f.epoch++
	f.fillFiles(4)
	f.offload()
	return f, f.summaryNames()[0]
}

func TestSummaryFileHasItsRecordedFormat(t *testing.T) {
	const golden = "testdata/v1.summary"
	f, name := offloaded(t)
	got, err := vfs.ReadFile(f.disk, name, 1<<20)
	f.must(err)
	if *rewrite {
		f.must(os.WriteFile(golden, got, 0o644))
	}
	if want, err := os.ReadFile(golden); err != nil || !bytes.Equal(got, want) {
		t.Errorf("got\n%x, want\n%x, %v", got, want, err)
	}
}

func TestMemoryAndTheReadsOfAStartHardlyGrowWithTheFiles(t *testing.T) {
	f := newFixture(t)
	for range 300 {
		f.fillFiles(1)
		f.offload()
	}
	opened := 0
	f.inject = func(op vfs.Op) error {
		if op.Kind == vfs.OpRead && path.Ext(op.Name) != ".wal" {
			opened++
		}
		return nil
	}
	f.start(f.disk.DurableClone())
	_, err := f.Collect()
	f.must(err)
	if runs, sections := f.inMemory(); runs > 9 || sections > 3*7 || opened > 30 {
		t.Errorf("got %d runs, %d sections and %d reads for 900 runs", runs, sections, opened)
	}
	for offset, want := range f.batches[2] {
		p, err := f.pieces(2, offset, len(want))
		f.must(errors.Join(err, comparePieces(p, want)))
		p.Close()
	}
}

func TestADamagedSummaryFileCostsNoBatch(t *testing.T) {
	f, name := offloaded(t)
	intact := f.disk
	info, err := intact.Stat(name)
	f.must(err)
	damages := []func(*vfs.Mem) error{
		func(disk *vfs.Mem) error { return disk.Remove(name) },
		func(disk *vfs.Mem) error { return errors.Join(disk.Remove(name), disk.Remove(firstIndex)) },
		func(disk *vfs.Mem) error { return vfs.WriteFileSync(disk, name, make([]byte, 100)) },
	}
	for at := int64(0); at < info.Size; at += 7 {
		damages = append(damages, func(disk *vfs.Mem) error { return disk.FlipBit(name, at, uint(at%8)) })
	}
	for _, damage := range damages {
		for _, isRunning := range []bool{false, true} {
			f.start(intact.DurableClone())
			f.handles.closeIdle(func(*handle) bool { return true })
			if f.must(damage(f.disk)); !isRunning {
				f.start(f.disk)
			}
			f.wantAll()
			f.must(f.WriteIndexes())
			f.offload()
			f.wantAll()
		}
	}
}

func TestExtentsReportASummaryFileThatCannotBeRead(t *testing.T) {
	f, name := offloaded(t)
	f.inject = func(op vfs.Op) error {
		if op.Name == name {
			return syscall.EMFILE
		}
		return nil
	}
	f.handles.closeIdle(func(*handle) bool { return true })
	if got, err := f.Extents(1, false); !errors.Is(err, syscall.EMFILE) {
		t.Errorf("got %v and %v, want the error of the file", got, err)
	}
}

func TestAMissingFileIsFoundAtTheStartBesideASummaryFile(t *testing.T) {
	for _, withIndex := range []bool{false, true} {
		f, _ := offloaded(t)
		if f.must(f.disk.Remove(firstLog)); withIndex {
			f.must(f.disk.Remove(firstIndex))
		}
		f.start(f.disk)
		got := f.Stretches(Claim{1, 0, 2})
		if withIndex && len(got) > 0 || !withIndex && (len(got) != 1 || !got[0].Lost) {
			t.Errorf("without its index too: %t; got %+v", withIndex, got)
		}
	}
}

func TestPowerMayFailAndTheDiskFillAtEachStepOfAnOffload(t *testing.T) {
	f, _ := offloaded(t)
	f.fillFiles(8)
	before := f.disk
	for step, failed := 0, true; failed; step++ {
		f.start(before.DurableClone())
		left := step
		var images []*vfs.Mem
		f.inject = func(op vfs.Op) error {
			if left--; left == -1 {
				images = append(images, f.disk.DurableClone(), f.disk.CrashClone(f.rng))
				return syscall.ENOSPC
			}
			return nil
		}
		_, _ = f.Offload() // Some failures only cost time.
		f.inject, failed = nil, left < 0
		f.wantAll()
		for _, disk := range append(images, f.disk) {
			f.start(disk)
			f.wantAll()
			if f.offload(); len(f.summaryNames()) != len(f.summaries) || len(f.summaries) == 0 {
				t.Fatalf("step %d: got %v, and %d are in use", step, f.summaryNames(), len(f.summaries))
			}
		}
	}
}

// history drives a Store that offloads and one that does not with the same random steps.
type history struct {
	*testing.T
	rng     *rand.Rand
	stores  [2]*fixture
	claimed map[wal.GroupID][]bool // by offset
}

func (h *history) both(step func(*fixture)) {
	step(h.stores[0])
	step(h.stores[1])
}

func (h *history) claims(group wal.GroupID) (claims []Claim) {
	for offset, isClaimed := range h.claimed[group] {
		if isClaimed {
			claims = append(claims, Claim{group, protocol.Offset(offset), protocol.Offset(offset + 1)})
		}
	}
	return Merge(claims)
}

func (h *history) checkpoint(group wal.GroupID) {
	machine, _ := json.Marshal(h.claims(group))
	h.both(func(f *fixture) {
		checkpoint := &wal.Checkpoint{Index: uint64(len(h.claimed[group])), Term: 1, Machine: machine}
		f.update(wal.Update{Group: group, Checkpoint: checkpoint})
	})
}

func (h *history) step() {
	group := wal.GroupID(1 + h.rng.IntN(3))
	claimed := h.claimed[group]
	switch kind := h.rng.IntN(40); {
	case kind < 30:
		for group := range wal.GroupID(3) {
			sizes := slices.Repeat([]int{1 + h.rng.IntN(100)}, 1+h.rng.IntN(3))
			h.both(func(f *fixture) { f.write(1+group, sizes...) })
			h.claimed[1+group] = append(h.claimed[1+group], slices.Repeat([]bool{true}, len(sizes))...)
			h.checkpoint(1 + group)
		}
		h.both(func(f *fixture) { f.must(f.log.Release(true)) })
	case kind < 32 && len(claimed) > 0: // retention, or sorting
		from := h.rng.IntN(len(claimed)) * h.rng.IntN(2)
		clear(claimed[from : from+h.rng.IntN(min(len(claimed)-from, 30))])
		h.checkpoint(group)
	case kind < 34 && len(claimed) > 0: // the same for all groups, which frees files
		for group := range wal.GroupID(3) {
			own := h.claimed[1+group]
			clear(own[len(own)*(kind-32)/3 : len(own)*(kind-31)/3])
			h.checkpoint(1 + group)
		}
	case kind == 34 && len(claimed) > 0: // The group starts again in the middle of its batches.
		keep := h.rng.IntN(len(claimed))
		h.claimed[group] = claimed[:keep]
		h.both(func(f *fixture) {
			f.update(wal.Update{Group: group, Remove: true})
			f.batches[group], f.epoch = f.batches[group][:keep], f.epoch+1
		})
		h.checkpoint(group)
	case kind == 35:
		h.both(func(f *fixture) { f.epoch++ })
	case kind == 36:
		h.both(func(f *fixture) { f.start(f.disk.DurableClone()) })
	default:
		h.compare()
	}
}

func (h *history) compare() {
	h.Helper()
	var described [2]string
	for i, f := range h.stores {
		f.free() // as the sorter does
		if f.must(f.WriteIndexes()); i == 0 {
			f.offload()
		}
		usages, err := f.Collect()
		f.must(err)
		for _, u := range usages {
			extents, err := f.Extents(u.File, false)
			f.must(err)
			slices.SortFunc(extents, func(a, b Extent) int {
				return cmp.Or(cmp.Compare(a.Group, b.Group), cmp.Compare(a.Base, b.Base))
			})
			described[i] += fmt.Sprintln(u.File, u.Claimed, extents)
		}
		for group := range h.claimed {
			for _, c := range h.claims(group) {
				want := slices.Concat(f.batches[group][c.Base:c.Next]...)
				for from := c.Base; from < c.Next; from++ {
					p, err := f.pieces(group, int(from), len(f.batches[group][from]))
					f.must(errors.Join(err, comparePieces(p, want[:p.Len()])))
					want = want[p.Len():]
					p.Close()
				}
			}
		}
	}
	if described[0] != described[1] {
		h.Fatalf("got\n%s\nand without offloading\n%s", described[0], described[1])
	}
}

func TestOffloadingChangesNeitherBatchesNorClaimedFiles(t *testing.T) {
	seeds := uint64(100)
	if testing.Short() {
		seeds = 15
	}
	for seed := range seeds {
		t.Run(fmt.Sprint("seed=", seed), func(t *testing.T) {
			h := history{t, rand.New(rand.NewPCG(seed, 0)), [2]*fixture{newFixture(t), newFixture(t)}, map[wal.GroupID][]bool{}}
			for range 150 {
				h.step()
			}
			h.compare()
			f := h.stores[0]
			for group := range h.claimed {
				clear(h.claimed[group])
				h.checkpoint(group)
			}
			if h.compare(); len(f.summaryNames()) > 0 {
				t.Errorf("%v is left without any claim", f.summaryNames())
			}
		})
	}
}

// Group 4 has dead batches in a file that is freed without an index, and live ones in a later summary file.
func TestAFileThatIsFreedBeforeItsIndexLeavesNoTraceInASummaryFile(t *testing.T) {
	f := newFixture(t)
	f.fillFiles(4)
	f.write(4, 10)
	f.claim(4, 0)
	f.must(f.log.Release(true))
	unindexed := f.file(5)
	unindexed.kept.Store(false) // as if a replay still needed it
	for range 4 {
		f.write(4, 10)
		f.fillFiles(1)
	}
	f.offload()
	f.fillFiles(8)
	unindexed.kept.Store(true)
	f.claim(4, 1)
	f.free()
	f.offload()
	if names := f.summaryNames(); len(names) != 1 || f.file(5) != nil {
		t.Fatalf("got %v, want one summary file around the freed file", names)
	}
	f.free()
	want := slices.Concat(f.batches[4][1:]...)
	p, err := f.pieces(4, 1, len(want))
	f.must(errors.Join(err, comparePieces(p, want)))
}

func TestDeadOffloadedBatchesAreBlankedAndGone(t *testing.T) {
	f, _ := offloaded(t)
	f.claim(2, 2)
	_, err := f.Blank(1)
	f.must(err)
	content, err := vfs.ReadFile(f.disk, firstLog, 1<<20)
	f.must(err)
	if _, err := f.Find(2, 0); !errors.Is(err, ErrGone) || bytes.Contains(content, f.batches[2][0]) {
		t.Errorf("a dead batch is still there: %v", err)
	}
	delete(f.batches, 2)
	f.wantAll()
}

func TestConcurrentReadersFindAllBatchesWhileSummariesMove(t *testing.T) {
	f := newFixture(t)
	f.fillFiles(4)
	done := make(chan struct{})
	var readers sync.WaitGroup
	for group := range wal.GroupID(3) {
		want := slices.Concat(f.batches[1+group]...)
		readers.Go(func() {
			for {
				p, err := f.pieces(1+group, 0, len(want))
				if err = errors.Join(err, comparePieces(p, want)); err != nil {
					t.Error(err)
				}
				p.Close()
				select {
				case <-done:
					return
				default:
				}
			}
		})
	}
	for i := range 12 {
		f.fillFiles(4)
		if f.offload(); i%3 == 0 {
			f.must(f.disk.FlipBit(f.summaryNames()[0], summaryHeaderSize, 0))
		}
	}
	close(done)
	readers.Wait()
}
