package batch

import "testing"

// BenchmarkProduce checks batches of 16 KiB and 1 MB as a produce does.
func BenchmarkProduce(b *testing.B) {
	text := prose(1 << 20)
	for _, shape := range []struct {
		name           string
		records, bytes int
	}{{"small", 160, 100}, {"medium", 1000, 1000}, {"large", 2, 500_000}} {
		records := make([]Record, shape.records)
		for i := range records {
			records[i] = Record{Timestamp: 1000, Key: []byte("key"), Value: text[i*shape.bytes:][:shape.bytes]}
		}
		for _, codec := range codecs {
			b.Run(shape.name+"/"+codec.String(), func(b *testing.B) {
				sent := Build(Options{Codec: codec}, records...)
				b.ReportAllocs()
				for b.Loop() {
					if _, err := (Rules{Deep: true}).Check(sent); err != nil {
						b.Fatal(err)
					}
				}
			})
		}
	}
}
