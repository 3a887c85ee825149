package registry

import (
	"crypto/sha256"
	"fmt"

	"github.com/chronik-go/chronik/actors/registry/catalog"
	"github.com/chronik-go/chronik/protocol"
	"github.com/chronik-go/chronik/protocol/batch"
)

// maxUnreadable bounds the unreadable records that are remembered. A further one ends the replay.
const maxUnreadable = 10_000

// replay builds the catalog from the batches of the topic.
type replay struct {
	builder  *catalog.Builder
	next     protocol.Offset
	caughtUp bool // The replay has reached the end of the log at least once.

	// firstNode has answered the first read, when its log ended at firstEnd. firstEnd becomes 0 when another
	// node answers a read.
	firstNode int32
	firstEnd  protocol.Offset

	// unreadable has the records that the catalog has refused, by the hash of their key. A later record with
	// the same key replaces such a record, as it does in compaction.
	unreadable map[[sha256.Size]byte]unreadableRecord
	oldest     unreadableRecord // It is zero if unreadable is empty.
}

type unreadableRecord struct {
	offset protocol.Offset
	reason string
}

func newReplay(cacheBytes int64) *replay {
	builder := catalog.NewBuilder()
	builder.SetCacheBytes(cacheBytes)
	return &replay{builder: builder, unreadable: map[[sha256.Size]byte]unreadableRecord{}}
}

// admit notes the node that has answered a read at r.next, and reports whether the replay can go on with it.
// Compaction is harmless only within the log that the replay began with. Elsewhere it may have removed the
// tombstone of a record that the replay has applied.
func (r *replay) admit(node int32, read response) bool {
	if r.next == 0 {
		r.firstNode, r.firstEnd = node, read.End
	} else if node != r.firstNode {
		r.firstEnd = 0
	}
	return !read.Compacted || r.next < r.firstEnd
}

// apply applies the response to a read at r.next. After an error, the next read continues at r.next.
func (r *replay) apply(read response) error {
	r.next = max(r.next, read.Start)
	for data := read.batches; len(data) > 0; {
		b, rest, err := batch.Split(data)
		if err == nil {
			_, err = b.RecordsInPlace(r.applyRecord)
		}
		if err != nil {
			return fmt.Errorf("offset %d: %w", r.next, err)
		}
		if len(r.unreadable) > maxUnreadable {
			return fmt.Errorf("more than %d records are not those of a schema registry", maxUnreadable)
		}
		data = rest
	}
	if len(read.batches) > 0 {
		r.findOldest()
	}
	r.next = read.Next
	return nil
}

func (r *replay) applyRecord(record *batch.Record) {
	if record.Offset < r.next || len(r.unreadable) > maxUnreadable {
		return
	}
	r.next = record.Offset + 1
	err := r.builder.Apply(int64(record.Offset),
		catalog.Record{Key: record.Key, Value: record.Value, Timestamp: record.Timestamp})
	if err != nil && record.Value != nil {
		r.unreadable[sha256.Sum256(record.Key)] = unreadableRecord{record.Offset, fmt.Sprintf("%.200s", err)}
	} else if len(r.unreadable) > 0 {
		delete(r.unreadable, sha256.Sum256(record.Key))
	}
}

func (r *replay) findOldest() {
	r.oldest = unreadableRecord{}
	for _, one := range r.unreadable {
		if r.oldest.reason == "" || one.offset < r.oldest.offset {
			r.oldest = one
		}
	}
}
