package partitionlog

import (
	"errors"
	"fmt"
	"math/rand/v2"
	"runtime"
	"sync"
	"testing"

	"github.com/chronik-go/chronik/protocol"
	"github.com/chronik-go/chronik/protocol/batch"
	"github.com/chronik-go/chronik/storage/sharedlog"
	"github.com/chronik-go/chronik/storage/vfs"
)

// TestConcurrentReadersAndSorter: the owner appends, deletes, makes checkpoints and reuses WAL files. Every
// operation on a file of the partition yields the processor.
func TestConcurrentReadersAndSorter(t *testing.T) {
	r := attachedLogs(t, 1, smallConfig())[0]
	r.fs = vfs.NewFaulty(r.disk, func(vfs.Op) error { runtime.Gosched(); return nil })
	must(t, r.rebuild())
	batches := make([]batch.Batch, 1500)
	for i := range batches {
		batches[i] = sentAt(protocol.Offset(i), 1)
	}
	var workers sync.WaitGroup
	work := make(chan struct{})
	read := func(v *View, from protocol.Offset) error { return readAndSearch(v, from, batches) }
	var sorter sync.Mutex // the sorter never collects files during a copy
	sort := func(_ *View, from protocol.Offset) error {
		sorter.Lock()
		defer sorter.Unlock()
		return r.sortFrom(from)
	}
	for i, do := range []func(*View, protocol.Offset) error{read, read, sort} {
		workers.Go(func() {
			random := modelNode{rng: rand.New(rand.NewPCG(1, uint64(i)))}
			for range work {
				v := r.log.View()
				from := random.offsetIn(v)
				err := do(v, from)
				if deleted := from < r.log.View().Start(); err != nil && !(deleted && errors.Is(err, ErrOffsetOutOfRange)) {
					t.Errorf("worker %d from offset %d (deleted: %t): %v", i, from, deleted, err)
				}
			}
		})
	}
	stop := sync.OnceFunc(func() { close(work); workers.Wait() })
	defer stop()
	for i, b := range batches {
		r.produce(b)
		work <- struct{}{}
		if i%100 == 50 {
			must(t, r.log.AdvanceStart(protocol.Offset(i-10)))
		}
		if i%10 == 0 {
			r.checkpointNow()
			sorter.Lock()
			err := errors.Join(r.wal.Release(true), r.collect())
			sorter.Unlock()
			must(t, err)
		}
	}
	stop()
	must(t, r.crash())
	must(t, r.compareBatches(r.log.View(), r.log.View().Start()))
}

// readAndSearch checks a view of batches whose offsets are their numbers and their timestamps.
func readAndSearch(v *View, from protocol.Offset, batches []batch.Batch) error {
	got, err := readAll(v, from, 700)
	if err != nil {
		return err
	}
	offset, _, _, found, err := v.ByTimestamp(int64(from))
	if err == nil && found && offset != from && from >= v.current.Load().Start() {
		err = fmt.Errorf("the search by time has found offset %d", offset)
	}
	return errors.Join(err, sameBatches(got, batches[from:v.End()]))
}

func (r *modelReplica) sortFrom(from protocol.Offset) (err error) {
	s := r.shared.BeginSort(r.group, []sharedlog.Claim{{Base: from, Next: from + 8}})
	for !s.Done() && err == nil {
		_, err = s.Copy(make([]byte, 200))
	}
	_, failed := s.Commit()
	return errors.Join(err, failed)
}
