package consumer

import (
	"fmt"
	"slices"

	"github.com/chronik-go/chronik/actors/kafkaclient"
	"github.com/chronik-go/chronik/actors/local/pull"
	"github.com/chronik-go/chronik/protocol/batch"
)

// buffer has the fetched records of a partition. It decodes them only when the child is ready for them, so
// compressed records stay compressed while they wait.
type buffer struct {
	chunks  []fetched
	decoded []pull.Record // the unfinished ones, which all have the leader epoch of next
	next    position      // after the decoded batches
	err     error         // of the batch after the decoded ones
}

// peek returns up to limit of the decoded records.
func (b *buffer) peek(limit int) []pull.Record {
	limit = min(limit, len(b.decoded))
	return b.decoded[:limit:limit]
}

// after returns the position after the first count records. Transaction markers and aborted records advance
// it without a record.
func (b *buffer) after(count int) position {
	if count < len(b.decoded) {
		return position{b.decoded[count].Offset, b.next.epoch}
	}
	return b.next
}

// drop removes the first count records.
func (b *buffer) drop(count int) {
	if b.decoded = b.decoded[count:]; len(b.decoded) == 0 {
		b.decoded = nil // the child may have kept the array
	}
}

// intact reports whether the records of d are still in their order. The child shares their array.
func (b *buffer) intact(d *delivery) bool {
	records := b.decoded[:d.count]
	for i := 1; i < len(records); i++ {
		if records[i].Offset <= records[i-1].Offset {
			return false
		}
	}
	return records[0].Offset == d.first && records[d.count-1].Offset == d.last
}

// fill decodes batches if no record is left, until it has limit records or prefetchBytes. It stops at a
// change of the position or of the leader epoch, and returns the fetched bytes that it has freed.
func (b *buffer) fill(limit int) (freed int) {
	if len(b.decoded) > 0 {
		return 0
	}
	b.decoded = slices.Grow(b.decoded, b.countRecords(limit))
	for size := 0; len(b.chunks) > 0 && b.err == nil && size < prefetchBytes && len(b.decoded) < limit; {
		chunk := &b.chunks[0]
		one, rest, _ := batch.Split(chunk.data) // the fetcher has cut the data into whole batches
		if len(b.decoded) > 0 && (one == nil || positionAfter(one).epoch != b.next.epoch) {
			break
		}
		if one == nil {
			b.next, b.chunks = chunk.from, b.chunks[1:]
			break
		}
		size += b.decodeBatch(chunk, one)
		freed += len(one)
		if chunk.data = rest; len(rest) == 0 {
			b.chunks[0], b.chunks = fetched{}, b.chunks[1:]
		}
	}
	return freed
}

func (b *buffer) decodeBatch(chunk *fetched, one batch.Batch) (size int) {
	next := positionAfter(one)
	one, err := one.Verified()
	if err == nil && !chunk.aborted.Hides(one) {
		b.decoded, size, err = kafkaclient.AppendRecords(b.decoded, one, chunk.from.offset)
	}
	if err != nil {
		b.err = fmt.Errorf("decode the records from offset %d: %w", b.next.offset, err)
		return 0
	}
	if next.offset > b.next.offset {
		b.next = next
	}
	return size
}

// positionAfter returns the position after a fetched batch.
func positionAfter(b batch.Batch) position {
	if b.Magic() == batch.Magic && len(b) >= batch.HeaderSize {
		return position{int64(b.NextOffset()), max(int32(b.LeaderEpoch()), noEpoch)}
	}
	return position{int64(b.BaseOffset()) + 1, noEpoch} // the formats 0 and 1 have their last offset there
}

// countRecords estimates how many records fill will find.
func (b *buffer) countRecords(limit int) (count int) {
	for _, chunk := range b.chunks {
		for data := chunk.data; len(data) > 0; {
			var one batch.Batch
			one, data, _ = batch.Split(data) // as in fill
			if len(one) >= batch.HeaderSize && one.Magic() == batch.Magic {
				count += min(max(int(one.Count()), 0), len(one)/8) // the checksum is not verified yet
			}
			if count >= limit {
				return count
			}
		}
	}
	return count
}
