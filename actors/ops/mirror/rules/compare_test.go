package rules

import (
	"errors"
	"testing"

	"github.com/twmb/franz-go/pkg/kmsg"

	"github.com/chronik-go/chronik/protocol"
	"github.com/chronik-go/chronik/protocol/batch"
)

// readerOf reads batches that are in memory, and a filler from the last one up to the end.
func readerOf(batches []batch.Batch, end protocol.Offset) *LogReader {
	var records []byte
	for _, b := range batches {
		records = append(records, b...)
	}
	if next := batches[len(batches)-1].NextOffset(); next < end {
		records = append(records, batch.Filler(next, end-1, 0)...)
	}
	return NewLogReader(func(from protocol.Offset) (
		[]byte, []kmsg.FetchResponseTopicPartitionAbortedTransaction, protocol.Offset, error,
	) {
		return records, nil, from, nil
	}, 0, end)
}

// A comparison finds each record that is missing, added or changed, and takes the same records in other
// batches for equal.
func TestAComparisonFindsEachDifference(t *testing.T) {
	at := func(offset protocol.Offset, values ...string) batch.Batch {
		records := make([]batch.Record, len(values))
		for i, value := range values {
			records[i] = batch.Record{Timestamp: 5, Value: []byte(value)}
		}
		return batch.Build(batch.Options{BaseOffset: offset}, records...)
	}
	packed := batch.Build(batch.Options{Codec: batch.Zstd}, batch.Record{Timestamp: 5, Value: []byte("a")},
		batch.Record{Timestamp: 5, Value: []byte("b")}, batch.Record{Timestamp: 5, Value: []byte("c")})
	source := []batch.Batch{at(0, "a", "b"), at(2, "c")}
	for name, test := range map[string]struct {
		copy             []batch.Batch
		plain, compacted bool
	}{
		"the same":          {source, true, true},
		"other batches":     {[]batch.Batch{packed}, true, true},
		"a changed value":   {[]batch.Batch{at(0, "a", "x"), at(2, "c")}, false, false},
		"one missing":       {[]batch.Batch{at(0, "a", "b")}, false, false},
		"one more":          {[]batch.Batch{at(0, "a", "b"), at(2, "c", "d")}, false, true},
		"the first missing": {[]batch.Batch{at(1, "b", "c")}, false, true},
	} {
		for _, compacted := range []bool{false, true} {
			c := Comparison{Source: readerOf(source, 4), Copy: readerOf(test.copy, 4), Compacted: compacted, Settled: 1}
			err := c.Run()
			want := test.plain
			if compacted {
				want = test.compacted
			}
			if (err == nil) != want || err != nil && !errors.Is(err, ErrDifferent) {
				t.Errorf("%s, compacted %v: got %v, want equal: %v", name, compacted, err, want)
			}
		}
	}
}
