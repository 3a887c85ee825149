package partitionlog

import (
	"encoding/binary"
	"hash/crc32"
	"testing"

	"github.com/chronik-go/chronik/protocol/batch"
	"github.com/chronik-go/chronik/storage/partitionlog/internal/format"
)

// spoiled returns a batch whose records were changed before it was summed, as by a client with a fault.
func spoiled(b batch.Batch, change func(records []byte) []byte) batch.Batch {
	b = append(b[:batch.HeaderSize:batch.HeaderSize], change(b[batch.HeaderSize:])...)
	binary.BigEndian.PutUint32(b[8:], uint32(len(b)-batch.Overhead))
	binary.BigEndian.PutUint32(b[17:], crc32.Checksum(b[format.CRCStart:], format.Castagnoli))
	return b
}

// TestABatchThatNobodyCanReadIsCarriedAlong: compaction leaves it as it is, believes nothing of it, and goes on
// with all others.
func TestABatchThatNobodyCanReadIsCarriedAlong(t *testing.T) {
	plain := func([]byte) []byte { return []byte("this is no compressed data") }
	half := func(records []byte) []byte { return records[:len(records)/2] }
	for name, c := range map[string]struct {
		codec batch.Codec
		spoil func([]byte) []byte
	}{
		"text as gzip": {batch.Gzip, plain}, "half a gzip": {batch.Gzip, half},
		"text as zstd": {batch.Zstd, plain}, "half of plain records": {batch.NoCompression, half},
	} {
		t.Run(name, func(t *testing.T) {
			l := openLog(t, newMem(t), compactConfig(), nil, Boot)
			keyed(t, l, batch.Options{}, "a", "1", "b", "1")
			keyed(t, l, batch.Options{}, "b", "2")
			record := batch.Record{Timestamp: 10, Key: []byte("a"), Value: make([]byte, 100)}
			bad := spoiled(batch.Build(batch.Options{BaseOffset: 3, Codec: c.codec}, record, record, record), c.spoil)
			must(t, l.Append([]batch.Batch{bad}))
			keyed(t, l, batch.Options{}, "c", "1")
			keyed(t, l, batch.Options{}, "c", "2")
			closeSegment(t, l)
			done := compactAll(t, l, 1000, 0)
			if done.Unreadable != 1 || done.Unread != 3 || done.Removed != 2 {
				t.Errorf("got %d batches, the first at %d, and %d records removed; want one at 3 and b=1, c=1 removed",
					done.Unreadable, done.Unread, done.Removed)
			}
			got, err := readAll(l.View(), 0, 1<<20)
			must(t, err)
			there := false
			for _, b := range got {
				there = there || string(b) == string(bad)
			}
			if !there || got[0].Count() != 1 {
				t.Errorf("got %v, want the bad batch as it was, and a=1 before it", got)
			}
		})
	}
}
