package sharedlog

import (
	"errors"
	"testing"

	"github.com/chronik-go/chronik/protocol"
	"github.com/chronik-go/chronik/protocol/batch"
	"github.com/chronik-go/chronik/storage/vfs"
	"github.com/chronik-go/chronik/storage/wal"
)

func TestReadsBeyondTheBudgetOfDescriptorsOpenOneFileEach(t *testing.T) {
	const reads = 5
	fs := vfs.NewMem()
	s := New(fs, "/wal", nil)
	w, err := wal.Open(fs, "/wal", wal.Options{FileBytes: 16 << 10, Keeper: s})
	one := batch.Build(batch.Options{}, batch.Record{})
	for index := uint64(1); err == nil && index <= reads*maxFiles; index++ {
		one.Stamp(protocol.Offset(index-1), 1)
		err = errors.Join(
			w.Append([]wal.Update{{Group: 1, Entries: []wal.Entry{{Term: 1, Index: index, Data: one}}}}),
			w.Append([]wal.Update{{Group: 1, Checkpoint: &wal.Checkpoint{Term: 1, Index: index}}}), w.Release(true))
	}
	if err != nil {
		t.Fatal(err)
	}
	for i := range protocol.Offset(reads) {
		first, err := s.Find(1, i*maxFiles)
		if err != nil {
			t.Fatal(err)
		}
		pieces := s.NewPieces()
		defer pieces.Close()
		err = pieces.Add(1, first.At, first.At+int64(maxFiles*len(one)))
		if pieces.Len() == 0 || errors.Is(err, ErrManyPieces) != (i > 0) {
			t.Fatalf("read %d has %d bytes and the error %v", i, pieces.Len(), err)
		}
	}
	if open := len(s.handles.open); open > maxHandles+reads {
		t.Errorf("%d files are open", open)
	}
}
