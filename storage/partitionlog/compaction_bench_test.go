package partitionlog

import (
	"encoding/binary"
	"fmt"
	"math/rand/v2"
	"syscall"
	"testing"
	"time"

	"github.com/chronik-go/chronik/protocol/batch"
	"github.com/chronik-go/chronik/storage/vfs"
)

// benchmarkedLog is a log of 48 MiB of values, in which a key occurs ten times on average.
type benchmarkedLog struct {
	codec      batch.Codec
	valueBytes int
	random     bool // The keys are random; otherwise they take turns.
}

// BenchmarkCompaction reports the CPU time for a MiB of values, and the bytes that are read and written for
// a byte of the log.
func BenchmarkCompaction(b *testing.B) {
	for _, kind := range []benchmarkedLog{
		{batch.NoCompression, 1024, false}, {batch.NoCompression, 1024, true}, {batch.NoCompression, 96, true},
		{batch.LZ4, 96, true}, {batch.Zstd, 96, true}, {batch.Gzip, 96, true},
	} {
		b.Run(fmt.Sprintf("%v/%d/random=%t", kind.codec, kind.valueBytes, kind.random), func(b *testing.B) {
			b.ReportAllocs()
			var cpu time.Duration
			var moved, size int64
			for range b.N {
				b.StopTimer()
				l := kind.write(b)
				size += l.View().Size()
				b.StartTimer()
				before := processCPU(b)
				c := compactAll(b, l, 1, 64<<20)
				cpu, moved = cpu+processCPU(b)-before, moved+c.Read+c.Written
				b.StopTimer()
				must(b, l.Close())
			}
			b.ReportMetric(float64(cpu.Microseconds())/float64(b.N*benchmarkedBytes>>20), "cpu-µs/MiB")
			b.ReportMetric(float64(moved)/float64(size), "moved/B")
		})
	}
}

const benchmarkedBytes = 48 << 20

func processCPU(b *testing.B) time.Duration {
	var usage syscall.Rusage
	must(b, syscall.Getrusage(syscall.RUSAGE_SELF, &usage))
	return time.Duration(usage.Utime.Nano() + usage.Stime.Nano())
}

func (kind benchmarkedLog) write(b *testing.B) *Log {
	rng := rand.New(rand.NewPCG(4, 4))
	l, err := Open(vfs.OS(), b.TempDir()+"/topic-0", Config{SegmentBytes: 16 << 20, Compact: true}, nil, Boot)
	must(b, err)
	count := uint32(benchmarkedBytes / kind.valueBytes)
	for written := uint32(0); written < count; {
		records := make([]batch.Record, 100)
		for i := range records {
			value, key := make([]byte, kind.valueBytes), written%(count/10)
			for j := 0; j < len(value)/2; j += 8 {
				binary.BigEndian.PutUint64(value[j:], rng.Uint64())
			}
			if written++; kind.random {
				key = rng.Uint32N(count / 10)
			}
			records[i] = batch.Record{Key: binary.BigEndian.AppendUint32(nil, key), Value: value}
		}
		o := batch.Options{BaseOffset: l.View().End(), Codec: kind.codec}
		must(b, l.Append([]batch.Batch{batch.Build(o, records...)}))
	}
	closeSegment(b, l)
	return l
}
