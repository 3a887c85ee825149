package partitionlog

import (
	"errors"
	"fmt"
	"slices"
	"syscall"
	"testing"

	"github.com/chronik-go/chronik/protocol"
	"github.com/chronik-go/chronik/protocol/batch"
	"github.com/chronik-go/chronik/storage/vfs"
	"github.com/chronik-go/chronik/storage/wal"
)

// begun returns a log with one batch whose DirectWriter has begun with a second. hear is told of what the disk is
// asked for from the start of that.
func begun(t *testing.T, hear func(vfs.Op) error) (f *following, all []batch.Batch, second *wal.Entry) {
	listens := false
	f = follow(t, vfs.NewFaulty(newMem(t), func(op vfs.Op) error {
		if listens {
			return hear(op)
		}
		return nil
	}), Config{})
	all = []batch.Batch{batchOf(0, 1, 200), batchOf(1, 1, 200)}
	f.enter(1, all[0])
	must(t, f.log.Append(all[:1]))
	must(t, f.log.files.syncNames())
	u := wal.Update{Group: 1, Entries: []wal.Entry{{Term: 1, Index: 2, Data: all[1]}}}
	if f.round++; !f.directWriter.Follow(&u, f.round, 100) {
		t.Fatal("a large batch got no place")
	}
	listens = true
	f.directWriter.Begin()
	return f, all, &u.Entries[0]
}

func TestWhatWasBegunIsWrittenOnceAndThenSynced(t *testing.T) {
	var asked []vfs.OpKind
	f, _, second := begun(t, func(op vfs.Op) error {
		asked = append(asked, op.Kind)
		return nil
	})
	if want := []vfs.OpKind{vfs.OpWrite, vfs.OpWriteBack}; !slices.Equal(asked, want) {
		t.Errorf("Begin asked for %v, want %v", asked, want)
	}
	asked = nil
	must(t, f.directWriter.Write())
	if !slices.Equal(asked, []vfs.OpKind{vfs.OpSync}) || second.At == nil {
		t.Errorf("Write asked for %v and the batch is at %v, want a sync and a place", asked, second.At)
	}
}

// TestAFailureAtTheBeginningIsOneOfTheSync: the kernel may tell of lost bytes only once, and a full disk loses
// them too, with the older bytes of the same page.
func TestAFailureAtTheBeginningIsOneOfTheSync(t *testing.T) {
	for _, failure := range []error{syscall.EIO, syscall.ENOSPC} {
		f, _, _ := begun(t, func(op vfs.Op) error {
			if op.Kind == vfs.OpWriteBack {
				return failure
			}
			return nil
		})
		if err := f.directWriter.Write(); !errors.Is(err, failure) {
			t.Errorf("got %v, want %v", err, failure)
		}
	}
}

func TestWhatWasBegunAndAbandonedIsLeftToTheLog(t *testing.T) {
	f, all, second := begun(t, func(vfs.Op) error { return nil })
	file := f.directWriter.file
	users := file.refs.Load()
	f.directWriter.Abandon()
	if second.At != nil {
		t.Error("the log would refer to bytes that were never synced")
	}
	if left := file.refs.Load(); left != users-1 {
		t.Errorf("the file has %d of %d users left, want the direct writer gone", left, users)
	}
	must(t, f.log.Append(all[1:]))
	got, err := readAll(f.log.View(), 0, 1<<20)
	must(t, err)
	must(t, sameBatches(got, all))
}

// TestFilesThatAreBegunTakeFewDescriptorsBeyondTheLimit: the cache cannot close them, and a node that may
// open few files has few in reserve. That holds in every round, however the one before has ended.
func TestFilesThatAreBegunTakeFewDescriptorsBeyondTheLimit(t *testing.T) {
	const limit, partitions = 48, 128 // of a process that may open 256 files, and of eight children
	fs, handles := newMem(t), NewHandleCache(limit, 0)
	var all []*following
	for i := range partitions {
		f := &following{t: t, directWriter: NewDirectWriter(nil, nil)}
		c := Config{TopicID: testTopic, Handles: handles, Placer: f.directWriter}
		var err error
		f.log, err = Open(fs, fmt.Sprint("/data/begun-", i), c, nil, Boot)
		must(t, err)
		f.enter(1, batchOf(0, 1, 200))
		must(t, f.log.Append([]batch.Batch{batchOf(0, 1, 200)}))
		all = append(all, f)
	}
	for round, abandoned := range []bool{false, true, false} {
		b, held := batchOf(protocol.Offset(1+round), 1, 200), 0
		entries := make([]wal.Entry, partitions)
		for i, f := range all {
			entries[i] = wal.Entry{Term: 1, Index: uint64(2 + round), Data: b}
			f.round++
			f.directWriter.Follow(&wal.Update{Group: 1, Entries: entries[i : i+1]}, f.round, 100)
			if f.directWriter.Begin(); f.directWriter.file != nil {
				held++
			}
		}
		if held != limit/4 {
			t.Errorf("round %d: direct writers hold %d files open, want a quarter of %d", round, held, limit)
		}
		for i, f := range all {
			if abandoned {
				f.directWriter.Abandon()
			}
			must(t, f.directWriter.Write())
			if direct := entries[i].At != nil; direct == abandoned {
				t.Fatalf("round %d: partition %d has written its batch directly: %v", round, i, direct)
			}
			must(t, f.log.Append([]batch.Batch{b}))
		}
	}
}
