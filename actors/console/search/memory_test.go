package search

import (
	"runtime"
	"testing"
	"testing/synctest"

	"github.com/chronik-go/chronik/protocol/batch"
)

// TestASmallBatchTakesLittleMemory: a producer can put a million records into a few hundred kilobytes, and this is
// the broker's memory.
func TestASmallBatchTakesLittleMemory(t *testing.T) {
	synctest.Test(t, func(t *testing.T) {
		records := make([]batch.Record, 1_000_000)
		for i := range records {
			records[i].Timestamp = 1000
		}
		b := batch.Build(batch.Options{Codec: batch.Zstd}, records...)
		records = nil
		for _, newest := range []bool{true, false} {
			query := Query{Topic: "things", Newest: newest, Most: 10, Parts: []Part{{Until: int64(b.NextOffset())}}}
			var before, after runtime.MemStats
			runtime.ReadMemStats(&before)
			found := logs{{b}}.scan(t, query)
			runtime.ReadMemStats(&after)
			if took := after.TotalAlloc - before.TotalAlloc; took > 64<<20 || len(found.Parts[0].Hits) != 10 {
				t.Errorf("newest first %t: a batch of %d KiB took %d MiB for %d records, want 10 and at most 64 MiB", newest,
					len(b)>>10, took>>20, len(found.Parts[0].Hits))
			}
		}
	})
}
