package partitionlog

import (
	"errors"
	"strings"
	"syscall"
	"testing"

	"github.com/chronik-go/chronik/protocol"
	"github.com/chronik-go/chronik/protocol/batch"
	"github.com/chronik-go/chronik/storage/partitionlog/internal/format"
	"github.com/chronik-go/chronik/storage/vfs"
)

// TestLateNoticeLeavesTheSnapshotOfProducersThatAreBehind: a copy breaks off before the producers come. They
// catch up between two checkpoints, and the notice of the first comes when the second is written.
func TestLateNoticeLeavesTheSnapshotOfProducersThatAreBehind(t *testing.T) {
	leader := openLog(t, newMem(t), smallConfig(), nil, Boot)
	var batches []batch.Batch
	for i := range 3 {
		o := batch.Options{BaseOffset: protocol.Offset(i), Producer: &batch.Producer{ID: int64(i)}}
		batches = append(batches, batch.Build(o, batch.Record{Value: []byte("value")}))
	}
	must(t, leader.Append(batches))
	fs := newMem(t)
	l := openLog(t, fs, smallConfig(), nil, Boot)
	for i, chunk := range copyOf(t, leader, l.Have(), 400) {
		must(t, l.Restore(chunk, i == 0))
	}
	write := func() State {
		flush, err := l.Capture()
		must(t, err)
		state, err := flush()
		must(t, err)
		return state
	}
	first := write()
	l.Repeat(batches[:1])
	second := write()
	must(t, l.Checkpointed(first))
	must(t, fs.SyncDir(testDir))

	opened := openLog(t, fs.DurableClone(), smallConfig(), second, Boot)
	if got := opened.producers.table.Len(); got != 1 || !opened.Behind() {
		t.Errorf("got %d producers, behind: %t, want the first of three", got, opened.Behind())
	}
}

// batchOfAProducer is the first of a log.
func batchOfAProducer() batch.Batch {
	o := batch.Options{Producer: &batch.Producer{ID: 1}}
	return batch.Build(o, batch.Record{Timestamp: 1, Value: make([]byte, 200)})
}

func createsSnapshot(op vfs.Op) bool {
	return op.Kind == vfs.OpCreate && strings.HasSuffix(op.Name, format.SuffixSnapshot)
}

// TestLateFlushLeavesTheSnapshotOfASuccessorThatHasClosed: it would take the name for a new one, and remove
// the file when it cannot write it.
func TestLateFlushLeavesTheSnapshotOfASuccessorThatHasClosed(t *testing.T) {
	short := false
	fs := vfs.NewFaulty(newMem(t), func(op vfs.Op) error {
		if short && createsSnapshot(op) {
			return syscall.EMFILE
		}
		return nil
	})
	config := smallConfig()
	config.Handles = NewHandleCache(0, 0)
	first := openLog(t, fs, config, nil, Boot)
	must(t, first.Append([]batch.Batch{batchOfAProducer()}))
	late, err := first.Capture()
	must(t, err)
	first.Close()
	second := openLog(t, fs, config, nil, Rebuild)
	must(t, second.Append([]batch.Batch{batchOfAProducer()}))
	state := checkpoint(t, second)
	second.Close()

	short = true
	if _, err := late(); !errors.Is(err, ErrClosed) {
		t.Errorf("late flush: got %v, want %v", err, ErrClosed)
	}
	if got := openLog(t, fs, config, state, Rebuild).producers.table.Len(); got != 1 {
		t.Errorf("got %d producers, want 1", got)
	}
}

// TestIndexesThatAKilledProcessMadeGetDurableNames: it died in a flush, before the sync of the directory.
func TestIndexesThatAKilledProcessMadeGetDurableNames(t *testing.T) {
	disk, dead := newMem(t), false
	config := Config{TopicID: testTopic, IndexIntervalBytes: 100, indexLag: 1}
	killed := openLog(t, vfs.NewFaulty(disk, func(op vfs.Op) error {
		if dead && op.Kind == vfs.OpSyncDir {
			return vfs.ErrInjected
		}
		return nil
	}), config, nil, Boot)
	must(t, killed.Append([]batch.Batch{batchOf(0, 1, 10)}))
	state := checkpoint(t, killed)
	more := []batch.Batch{batchOf(1, 1, 300), batchOf(2, 1, 300), batchOf(3, 1, 300), batchOf(4, 1, 300)}
	must(t, killed.Append(more))
	flush, err := killed.Capture()
	must(t, err)
	dead = true
	if _, err := flush(); !errors.Is(err, vfs.ErrInjected) {
		t.Fatalf("got %v, want the flush to end at the sync of the directory", err)
	}

	l := openLog(t, disk, config, state, Boot)
	must(t, l.Append(more))
	checkpoint(t, l)
	for _, suffix := range []string{format.SuffixIndex, format.SuffixTime} {
		if _, err := disk.DurableClone().Stat(l.local.last().name(suffix)); err != nil {
			t.Errorf("after a power loss: %v", err)
		}
	}
}

// TestFlushHearsOfAWriteThatWasLostWhileAReaderOpenedTheFile: the cache drops the file that the owner is
// about to write to. The steps of activeSegment.write are made by hand, as no file operation lies between them.
func TestFlushHearsOfAWriteThatWasLostWhileAReaderOpenedTheFile(t *testing.T) {
	var beforeNext func() error
	l := openLog(t, vfs.NewFaulty(newMem(t), func(vfs.Op) error {
		if do := beforeNext; do != nil {
			beforeNext = nil
			return do()
		}
		return nil
	}), smallConfig(), nil, Boot)
	must(t, l.Append([]batch.Batch{batchOf(0, 1, 10)}))
	checkpoint(t, l)
	must(t, l.local.load(l.View()))
	s, at, b := l.local.last(), l.local.active.Size, batchOf(1, 1, 10)
	l.take(b, false)
	h, err := s.acquireForAppend()
	must(t, err)
	s.closeFile()
	beforeNext = func() error {
		defer h.Release()
		beforeNext = func() error { return vfs.ErrLost }
		return s.write(h, func() error {
			_, err := h.File.WritevAt([][]byte{b}, at)
			return err
		})
	}
	reader, err := s.acquire()
	must(t, err)
	reader.Release()
	flush, err := l.Capture()
	must(t, err)
	if _, err := flush(); err == nil {
		t.Error("got a checkpoint of a batch that is not on the disk")
	}
}
