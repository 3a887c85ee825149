package catalog

import (
	"fmt"
	"runtime"
	"testing"

	"github.com/chronik-go/chronik/internal/schema"
)

const benchmarkVersions = 100_000

// order returns a schema of about 400 bytes.
func order(n int) string {
	return fmt.Sprintf(`{"type":"record","name":"Order","namespace":"com.example.shop","fields":[{"name":"id","type":"string"},`+
		`{"name":"customer","type":"string"},{"name":"created","type":{"type":"long","logicalType":"timestamp-millis"}},`+
		`{"name":"items","type":{"type":"array","items":"string"}},{"name":"total","type":"double","doc":"With all taxes"},`+
		`{"name":"note%d","type":["null","string"],"default":null}]}`, n)
}

func forEachShape(b *testing.B, run func(*testing.B, []Record)) {
	for _, subjects := range []int{1, 1000, benchmarkVersions} {
		b.Run(fmt.Sprint("subjects=", subjects), func(b *testing.B) {
			log := make([]Record, benchmarkVersions)
			for i := range log {
				subject := fmt.Sprintf("orders-%d-value", i*7919%subjects)
				log[i] = (&Version{subject, int32(i/subjects + 1), schema.ID(i + 1), false, 0, &Definition{Type: schema.Avro, text: storedText{literal: order(i)}}}).record()
			}
			b.ReportAllocs()
			run(b, log)
		})
	}
}

func heapMiB() float64 {
	var stats runtime.MemStats
	runtime.GC()
	runtime.GC() // A sync.Pool keeps its values through one collection.
	runtime.ReadMemStats(&stats)
	return float64(stats.HeapAlloc) / (1 << 20)
}

func BenchmarkLoad(b *testing.B) {
	forEachShape(b, func(b *testing.B, log []Record) {
		var builder *Builder
		before := heapMiB()
		for b.Loop() {
			builder = NewBuilder()
			for offset, r := range log {
				if err := builder.Apply(int64(offset), r); err != nil {
					b.Fatal(err)
				}
			}
		}
		builder.state.byContent.idsLike(DefaultContext)
		b.ReportMetric(heapMiB()-before, "heap-MiB")
		runtime.KeepAlive(builder)
		runtime.KeepAlive(log)
	})
}

func BenchmarkRegister(b *testing.B) {
	forEachShape(b, func(b *testing.B, log []Record) {
		p := newTopic(b, log...)
		p.register(propose("orders-0-value", order(0))) // The first search builds the content index.
		for b.Loop() {
			proposal := propose("orders-0-value", order(len(p.log)))
			proposal.DefaultLevel = schema.Backward
			p.register(proposal)
		}
	})
}

func BenchmarkHasID(b *testing.B) {
	forEachShape(b, func(b *testing.B, log []Record) {
		c := newTopic(b, log...).Snapshot()
		for b.Loop() {
			if !c.HasID("orders-0-value", 1) {
				b.Fatal("the id is missing")
			}
		}
	})
}
