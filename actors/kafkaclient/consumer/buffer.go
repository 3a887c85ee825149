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
	decoded []pull.Record
	next    int64 // the offset after the decoded batches
	err     error // of the batch after the decoded ones
}

// take removes up to limit records. It returns them with the offset to commit after them, and the fetched
// bytes that it has freed. Transaction markers and aborted records advance the offset without a record.
func (b *buffer) take(limit int) (records []pull.Record, next int64, freed int) {
	if len(b.decoded) == 0 {
		freed = b.decode(limit)
	}
	if len(b.decoded) > limit {
		records, b.decoded = b.decoded[:limit:limit], b.decoded[limit:]
		return records, b.decoded[0].Offset, freed
	}
	records, b.decoded = b.decoded, nil
	return records, b.next, freed
}

// decode decodes batches until it has limit records or prefetchBytes, and stops after a change of position.
func (b *buffer) decode(limit int) (freed int) {
	b.decoded = slices.Grow(b.decoded, b.countRecords(limit))
	for size := 0; len(b.chunks) > 0 && b.err == nil && size < prefetchBytes && len(b.decoded) < limit; {
		chunk := &b.chunks[0]
		one, rest, _ := batch.Split(chunk.data) // the fetcher has cut the data into whole batches
		if one == nil {
			b.next, b.chunks = chunk.next, b.chunks[1:]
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
	one, err := kafkaclient.Verify(one)
	if err == nil && !chunk.aborted.Hides(one) {
		b.decoded, size, err = kafkaclient.AppendRecords(b.decoded, one, chunk.from)
	}
	if err != nil {
		b.err = fmt.Errorf("decode the records from offset %d: %w", b.next, err)
		return 0
	}
	b.next = max(b.next, int64(one.NextOffset()))
	return size
}

// countRecords estimates how many records decode will find.
func (b *buffer) countRecords(limit int) (count int) {
	for _, chunk := range b.chunks {
		for data := chunk.data; len(data) > 0; {
			var one batch.Batch
			one, data, _ = batch.Split(data) // as in decode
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
