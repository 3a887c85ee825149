package imports

import (
	"errors"
	"slices"
	"testing"

	"github.com/chronik-go/chronik/internal/logreader"
	"github.com/chronik-go/chronik/protocol"
	"github.com/chronik-go/chronik/protocol/batch"
)

// readingOf reads batches that are in memory.
func readingOf(batches []batch.Batch, until protocol.Offset) *logReader {
	done := false
	return &logReader{until: until, fetch: func(next protocol.Offset) (logreader.Fetched, protocol.Offset, error) {
		var all logreader.Fetched
		if !done {
			for _, b := range batches {
				all.RecordBatches = append(all.RecordBatches, b...)
			}
		}
		done = true
		return all, next, nil
	}}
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
			c := comparison{source: readingOf(source, 3), copy: readingOf(test.copy, 4), compacted: compacted, settled: 1}
			c.source.until = 4
			c.source.batchesEnd(4)
			c.copy.batchesEnd(4)
			err := c.run()
			want := test.plain
			if compacted {
				want = test.compacted
			}
			if (err == nil) != want || err != nil && !errors.Is(err, errDifferent) {
				t.Errorf("%s, compacted %v: got %v, want equal: %v", name, compacted, err, want)
			}
		}
	}
}

// batchesEnd appends a hole up to the end, as brokers have it.
func (r *logReader) batchesEnd(end protocol.Offset) {
	inner := r.fetch
	r.fetch = func(next protocol.Offset) (logreader.Fetched, protocol.Offset, error) {
		found, at, err := inner(next)
		rest := next
		for records := found.RecordBatches; len(records) > 0; {
			one, more, _ := batch.Split(records)
			rest, records = one.NextOffset(), more
		}
		if rest < end {
			found.RecordBatches = append(slices.Clone(found.RecordBatches), batch.Filler(rest, end-1, 0)...)
		}
		return found, at, err
	}
}

// A topic of the new cluster is only continued if it can be a copy.
func TestWorkOnTopics(t *testing.T) {
	source := &log{name: "a", copies: 3, spans: []span{{0, 8, 10}, {5, 9, 9}}}
	for name, test := range map[string]struct {
		copy    *log
		state   string
		records int64
	}{
		"none":            {nil, isNew, 12},
		"a part":          {&log{spans: []span{{0, 4, 4}, {0, 0, 0}}}, isPartial, 8},
		"fewer":           {&log{spans: []span{{0, 8, 8}}}, isPartial, 4},
		"all":             {&log{spans: []span{{0, 8, 8}, {5, 9, 9}}}, isWhole, 0},
		"longer":          {&log{spans: []span{{0, 11, 11}, {5, 9, 9}}}, "", 0},
		"more partitions": {&log{spans: make([]span, 3)}, "", 0},
	} {
		got, err := workOn(source, test.copy)
		if different := new(differentError); test.state == "" {
			if !errors.As(err, &different) {
				t.Errorf("%s: got %v, want a refusal", name, err)
			}
			continue
		}
		if err != nil || got.State != test.state || got.Records != test.records || got.Partitions != 2 {
			t.Errorf("%s: got %+v, %v", name, got, err)
		}
	}
}
