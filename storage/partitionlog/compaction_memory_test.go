package partitionlog

import (
	"encoding/binary"
	"testing"

	"github.com/chronik-go/chronik/protocol/batch"
	"github.com/chronik-go/chronik/storage/vfs"
)

// TestWorkGrowsWithTheKeysAndMemoryDoesNot compacts a log whose keys fit into the map and one with ten times as
// many. The second moves about ten times the bytes, takes no more memory, and is left with each key once like the
// first. To go over the log once more for each map of keys moved 65 times the bytes.
func TestWorkGrowsWithTheKeysAndMemoryDoesNot(t *testing.T) {
	const keyBytes = 256 << 10
	fitting := newKeyMap(1<<30, keyBytes).limit
	few, fewMoved := peakOfCompaction(t, fitting, keyBytes)
	many, manyMoved := peakOfCompaction(t, 10*fitting, keyBytes)
	t.Logf("%d keys: %d KiB moved, %d KiB of memory; %d keys: %d KiB moved, %d KiB of memory", fitting,
		fewMoved>>10, few>>10, 10*fitting, manyMoved>>10, many>>10)
	if manyMoved > 12*fewMoved {
		t.Errorf("got %d and %d bytes moved, want ten times as many and a little for keys", fewMoved, manyMoved)
	}
	// Besides the map there are the buffers of a reader and of a writer, and a little for each segment. A map of
	// all keys would take ten times as much as this one.
	const slack = keyBytes
	if bound := int64(keyBytes + 4*readerChunk); few > bound || many > bound || many > few+slack {
		t.Errorf("got %d and %d bytes, want %d at most, and as much for both", few, many, bound)
	}
}

// peakOfCompaction writes each of so many keys twice, and returns how much more memory than before is in
// use while that is compacted, at most, and how many bytes are read and written.
func peakOfCompaction(t *testing.T, keys int, keyBytes int64) (bytes, moved int64) {
	t.Helper()
	config := Config{SegmentBytes: 1 << 20, TopicID: testTopic, Compact: true}
	l, err := Open(vfs.OS(), t.TempDir()+"/topic-0", config, nil, Boot)
	must(t, err)
	defer func() { must(t, l.Close()) }()
	for range 2 {
		for key := 0; key < keys; {
			var records []batch.Record
			for range min(100, keys-key) {
				records = append(records, batch.Record{
					Timestamp: 1, Key: binary.BigEndian.AppendUint32(nil, uint32(key)), Value: make([]byte, 200),
				})
				key++
			}
			must(t, l.Append([]batch.Batch{batch.Build(batch.Options{BaseOffset: l.View().End()}, records...)}))
		}
	}
	closeSegment(t, l)
	before := heap()
	c, err := l.Compact(1, keyBytes)
	must(t, err)
	for done := false; !done; {
		_, done, err = c.Step(256 << 10)
		must(t, err)
		bytes = max(bytes, heap()-before)
	}
	if got := len(contents(t, l.View())); got != keys {
		t.Errorf("got %d records, want one for each of %d keys", got, keys)
	}
	return bytes, c.Read + c.Written
}
