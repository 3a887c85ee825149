package partitionlog

import (
	"fmt"
	"math/rand/v2"
	"reflect"
	"strconv"
	"strings"
	"testing"

	"github.com/chronik-go/chronik/protocol"
	"github.com/chronik-go/chronik/protocol/batch"
)

func TestSupersededBatchesAreReadOnce(t *testing.T) {
	config := compactConfig()
	config.SegmentBytes = 1 << 20
	l := openLog(t, newMem(t), config, nil, Boot)
	for i := range 4000 {
		keyed(t, l, batch.Options{}, strconv.Itoa(i%100), strings.Repeat("v", 1000))
	}
	closeSegment(t, l)
	size := l.View().Size()
	c := compactAll(t, l, 1, 1<<20)
	if got := len(contents(t, l.View())); got != 100 || c.Removed != 3900 {
		t.Errorf("got %d records and %d removed ones, want 100 and 3900", got, c.Removed)
	}
	if c.Read > size*12/10 {
		t.Errorf("got %d bytes read of a log of %d, want little more than the log", c.Read, size)
	}
}

func TestSkippedBytesEndNoGroup(t *testing.T) {
	config, value := compactConfig(), strings.Repeat("v", 16<<10)
	config.SegmentBytes = 1 << 20
	l := openLog(t, newMem(t), config, nil, Boot)
	for l.View().Size() < notedEvery*5/4 {
		keyed(t, l, batch.Options{}, "key", value)
	}
	closeSegment(t, l)
	compactAll(t, l, 1, 1<<20)
	if segments, records := l.View().Segments(), len(contents(t, l.View())); segments != 2 || records != 1 {
		t.Errorf("got %d segments and %d records, want one record in one segment, and the active one", segments, records)
	}
}

// TestSkippingRunsChangesNoByte compacts two equal logs, one of them without runs. They have tombstones, records
// without keys, several leader epochs, and producers whose last batches stay.
func TestSkippingRunsChangesNoByte(t *testing.T) {
	skipped := int64(0)
	for seed := range uint64(30) {
		t.Run(fmt.Sprint("seed ", seed), func(t *testing.T) {
			with, c := compactMixedLog(t, seed, true)
			without, plain := compactMixedLog(t, seed, false)
			if !reflect.DeepEqual(with, without) || c.Removed != plain.Removed {
				t.Errorf("got %d batches and %d removed records, want %d and %d, and the same bytes",
					len(with), c.Removed, len(without), plain.Removed)
			}
			skipped += plain.Read - c.Read
		})
	}
	if skipped == 0 {
		t.Error("no run was skipped")
	}
}

func compactMixedLog(t *testing.T, seed uint64, runs bool) ([]batch.Batch, *Compaction) {
	config, rng := compactConfig(), rand.New(rand.NewPCG(seed, 1))
	config.SegmentBytes = 2 << 10
	l := openLog(t, newMem(t), config, nil, Boot)
	epoch, producer := protocol.LeaderEpoch(1), batch.Producer{ID: 1}
	for range 300 {
		o := batch.Options{BaseOffset: l.View().End(), LeaderEpoch: epoch}
		record := batch.Record{Timestamp: 10, Key: []byte{byte(rng.IntN(12))}, Value: []byte("value")}
		switch rng.IntN(40) {
		case 0:
			epoch++
		case 1:
			record.Key = nil
		case 2:
			record.Value = nil
		case 3:
			producer = batch.Producer{ID: producer.ID + 1}
		case 4, 5, 6, 7, 8:
			o.Producer = new(producer)
			producer.Sequence++
		}
		must(t, l.Append([]batch.Batch{batch.Build(o, record)}))
	}
	closeSegment(t, l)
	c, err := l.Compact(1000, 1<<20)
	must(t, err)
	for done := false; !done; {
		if !runs {
			c.runs = nil
		}
		_, done, err = c.Step(1)
		must(t, err)
	}
	batches, err := readAll(l.View(), 0, 1<<20)
	must(t, err)
	return batches, c
}

func TestKeyMapTakesMemoryForDistinctKeysOnly(t *testing.T) {
	m := newKeyMap(1<<30, 64<<20)
	var superseded bitset
	const keys = 20_000
	for number := range uint64(3 * keys) {
		key := hashOf(strconv.AppendUint(nil, number%keys, 10))
		key.number = number
		m.put(key, &superseded)
	}
	if bytes := len(m.slots) * keySlotBytes; m.count != keys || bytes > 1<<20 {
		t.Errorf("got %d keys in %d bytes, want %d in a MiB at most", m.count, bytes, keys)
	}
	if !superseded.hasAll(0, 2*keys) || superseded.has(2*keys) {
		t.Error("the marks are not those of all but the last record of each key")
	}
}
