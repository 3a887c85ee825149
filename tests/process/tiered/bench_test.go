package tiered

import (
	"context"
	"flag"
	"fmt"
	"io"
	"slices"
	"strconv"
	"strings"
	"sync/atomic"
	"testing"
	"time"

	"github.com/minio/minio-go/v7"
	"github.com/twmb/franz-go/pkg/kgo"
	"golang.org/x/sync/errgroup"
	"golang.org/x/sys/unix"
	"golang.org/x/time/rate"

	"github.com/chronik-go/chronik/storage/archive"
	"github.com/chronik-go/chronik/tests/harness/lab"
	"github.com/chronik-go/chronik/tests/harness/load"
	"github.com/chronik-go/chronik/tests/harness/node"
	"github.com/chronik-go/chronik/tests/harness/topics"
)

var measuredBytes = flag.Int64("bytes", 120e6, "bytes that BenchmarkReading sends through a topic")

const (
	largeFrom   = 1e9 // bytes from which on a measurement uses large segments and long rounds
	largeRecord = 100_000
	// mostLocal is where the producer waits for uploads, so that the disk need not hold everything twice.
	mostLocal = 500e6
	// mostShaped bounds what is read through the proxy that behaves like S3, which takes 4 s for a gigabyte.
	mostShaped = 5e9
)

// scale is how a measurement is laid out.
type scale struct {
	local, segment int64 // bytes
	rounds         int   // of paced producing, for each of the topics
	round          time.Duration
}

func scaleOf(bytes int64) scale {
	if bytes < largeFrom {
		return scale{local: 10e6, segment: 8 << 20, rounds: 1, round: 2 * time.Second}
	}
	return scale{local: 200e6, segment: 64 << 20, rounds: 4, round: 20 * time.Second}
}

func (c scale) configs() map[string]string {
	return map[string]string{
		"remote.storage.enable": "true", "local.retention.bytes": fmt.Sprint(c.local), "segment.bytes": fmt.Sprint(c.segment),
	}
}

// measured starts one node with the usual settings, which reaches the S3 server directly, and returns the
// environment with which it would go through the proxy.
func measured(t testing.TB) (s *site, throughProxy []string) {
	s = newSite(t, lab.Options{Nodes: 1, Env: []string{
		"CHRONIK_REMOTE_CACHE_BYTES=1GiB", "CHRONIK_REMOTE_GRACE=1h", "CHRONIK_STORAGE_WAL_FILE_BYTES=64MiB",
		"CHRONIK_STORAGE_CHECKPOINT_BYTES=256MiB", "CHRONIK_STORAGE_SORT_AFTER=15m",
		"CHRONIK_LOG_RETENTION_CHECK_INTERVAL=5m",
	}})
	n := s.Node(1)
	throughProxy = n.Env
	n.Env = []string{"CHRONIK_REMOTE_ENDPOINT=http://" + s.service.address + s.service.path}
	n.Start()
	return s, throughProxy
}

// BenchmarkProducing prints the p99 of producers with and without tiered storage. It makes one measurement,
// whatever b.N is.
func BenchmarkProducing(b *testing.B) {
	s, _ := measured(b)
	plain, uploading, tiered := s.latencies(scaleOf(*measuredBytes))
	b.Logf("produce p99 with uploads alone: %s, %.2f x", load.Round(uploading), float64(uploading)/float64(plain))
	b.Logf("produce p99 at 10 MB/s: %s tiered, %s without: %.2f x (goal: at most 1.2)",
		load.Round(tiered), load.Round(plain), float64(tiered)/float64(plain))
	b.ReportMetric(float64(tiered)/float64(plain), "p99-ratio")
}

// BenchmarkReading prints how fast a consumer reads from the bucket, and how fast a bare S3 client does. It makes
// one measurement, whatever b.N is.
func BenchmarkReading(b *testing.B) {
	s, throughProxy := measured(b)
	size, n := scaleOf(*measuredBytes), s.Node(1)
	s.create(orders, 1, size.configs())
	acked := s.pour(*measuredBytes/largeRecord, size)
	remote := s.offset(orders, earliestLocal)
	s.compare("directly", weed.Client, acked, remote)
	must(b, readNumbered(bounded(b), s.reader(orders, remote), acked, remote))
	b.Logf("all %d records were read back and are equal, %d of them from the bucket", len(acked), remote)

	n.Env = throughProxy
	s.forget()
	all := limit(250e6)
	s.proxy.follow(func(request) treatment {
		return treatment{delay: 20 * time.Millisecond, limits: []*rate.Limiter{limit(80e6), all}}
	})
	bare, err := weed.clientOf(strings.TrimPrefix(s.proxy.endpoint(b, 0), "http://"))
	must(b, err)
	s.compare("as from S3", bare, acked, min(remote, mostShaped/largeRecord))
}

// latencies returns the p99 of paced producing to three topics: one without tiering, one that is uploaded and stays
// on the disk, and one that leaves it too. The second tells what the bucket costs from what it costs to remove
// files. They take turns, so that all meet the same moods of the machine, and no upload runs during a turn of another.
func (s *site) latencies(size scale) (plain, uploading, tiered time.Duration) {
	names, staying := [3]string{"plain", "uploading", "tiered"}, size.configs()
	delete(staying, "local.retention.bytes")
	s.create(names[0], 1, map[string]string{"segment.bytes": strconv.FormatInt(size.segment, 10)})
	s.create(names[1], 1, staying)
	s.create(names[2], 1, size.configs())
	var all [3][]time.Duration
	for range size.rounds {
		for i, name := range names {
			if *measuredBytes >= largeFrom {
				unix.Sync() // what the S3 server has not written yet
			}
			round := s.pace(name, size.round)
			all[i] = append(all[i], round...)
			s.t.Logf("%s: p50 %s, p99 %s", name, load.Round(load.Percentile(round, 50)), load.Round(load.Percentile(round, 99)))
			if i > 0 {
				s.awaitOffset(name, 1, latestTiered, s.offset(name, topics.Latest)-size.segment/pacedRecord-1)
			}
		}
	}
	for i, name := range names {
		slices.Sort(all[i])
		must(s.t, topics.Delete(bounded(s.t), s.admin(), name))
	}
	return load.Percentile(all[0], 99), load.Percentile(all[1], 99), load.Percentile(all[2], 99)
}

const pacedRecord, pacedEvery = 20_000, 2 * time.Millisecond

// pace sends records by the clock, and returns how long after it was due each was acknowledged, sorted.
func (s *site) pace(name string, length time.Duration) []time.Duration {
	client, ctx := s.producer(name), s.t.Context()
	defer client.Close()
	must(s.t, client.ProduceSync(bounded(s.t), &kgo.Record{Value: numbered(0, pacedRecord)}).FirstErr()) // connects
	took, begun := make([]time.Duration, length/pacedEvery), time.Now()
	for i := range took {
		due := begun.Add(time.Duration(i) * pacedEvery)
		lab.Pass(ctx, time.Until(due))
		client.Produce(ctx, &kgo.Record{Value: numbered(i, pacedRecord)}, func(_ *kgo.Record, err error) {
			if took[i] = time.Since(due); err != nil {
				s.t.Error(err)
			}
		})
	}
	must(s.t, client.Flush(bounded(s.t)))
	slices.Sort(took)
	return took
}

func (s *site) producer(name string) *kgo.Client {
	return s.Client(s.Node(1), kgo.DefaultProduceTopic(name), kgo.ProducerLinger(0), kgo.MaxBufferedBytes(16<<20),
		kgo.ProducerBatchCompression(kgo.NoCompression()))
}

// pour writes so many large records to orders, and returns their offsets when the local log has shrunk to its size.
// Its files go a little later, with a checkpoint.
func (s *site) pour(records int64, size scale) []int64 {
	client, ctx, begun := s.producer(orders), s.t.Context(), time.Now()
	defer client.Close()
	var peak int64
	acked := make([]int64, records)
	for i := range acked {
		if i%500 == 0 {
			peak = max(peak, s.localBytes(s.Node(1), orders))
			s.awaitOffset(orders, 1, earliestLocal, int64(i)-mostLocal/largeRecord)
		}
		client.Produce(ctx, &kgo.Record{Value: numbered(i, largeRecord)}, func(r *kgo.Record, err error) {
			if acked[i] = r.Offset; err != nil || r.Offset != int64(i) {
				s.t.Errorf("record %d: offset %d, %v", i, r.Offset, err)
			}
		})
	}
	must(s.t, client.Flush(bounded(s.t)))
	s.awaitOffset(orders, 1, earliestLocal, records-(size.local+size.segment)/largeRecord-1)
	s.t.Logf("%d MB written and uploaded at %.0f MB/s; at most %d MB of segments were on the disk, now %d MB", records*largeRecord/1e6,
		megabytes(records*largeRecord, begun), peak/1e6, s.localBytes(s.Node(1), orders)/1e6)
	return acked
}

func megabytes(bytes int64, since time.Time) float64 {
	return float64(bytes) / 1e6 / time.Since(since).Seconds()
}

// compare reads the records before an offset as a consumer does, who checks them, and their objects with a bare
// client, before and after that, since the first reader may find less in the memory of the S3 server.
func (s *site) compare(how string, bare *minio.Client, acked []int64, end int64) {
	first := s.download(bare, end)
	reader := s.reader(orders, 0, kgo.FetchMaxPartitionBytes(8<<20))
	defer reader.Close()
	begun, cpu := time.Now(), s.Node(1).CPU()
	ctx, cancel := context.WithTimeout(s.t.Context(), node.Deadline+time.Duration(end)*10*time.Millisecond)
	defer cancel()
	must(s.t, readNumbered(ctx, reader, acked[:end], 0))
	ours, cpu := megabytes(end*largeRecord, begun), s.Node(1).CPU()-cpu
	reader.Close()
	second := s.download(bare, end)
	ratio := ours / ((first + second) / 2)
	s.t.Logf("reading %d MB %s: consumer %.0f MB/s (%s of the node's CPU), bare client %.0f and %.0f MB/s: "+
		"%.2f x (goal: at least 0.7)", end*largeRecord/1e6, how, ours, cpu, first, second, ratio)
}

// download gets the segments before an offset in ranges, several at once, drops them, and returns the MB/s.
func (s *site) download(client *minio.Client, end int64) float64 {
	const rangeBytes, atOnce = 8 << 20, 8
	var group errgroup.Group
	var total atomic.Int64
	group.SetLimit(atOnce)
	objects, begun := s.objects(orders), time.Now()
	for _, object := range objects {
		if id, suffix, _ := archive.Parse(object.Name); suffix != archive.SuffixLog || int64(id.Base) >= end {
			continue
		}
		for at := int64(0); at < object.Bytes; at += rangeBytes {
			group.Go(func() error {
				got, err := getRange(bounded(s.t), client, s.prefix+"/"+object.Name, at, min(at+rangeBytes, object.Bytes))
				total.Add(got)
				return err
			})
		}
	}
	must(s.t, group.Wait())
	return megabytes(total.Load(), begun)
}

func getRange(ctx context.Context, client *minio.Client, key string, from, to int64) (int64, error) {
	var options minio.GetObjectOptions
	if err := options.SetRange(from, to-1); err != nil {
		return 0, err
	}
	body, _, _, err := minio.Core{Client: client}.GetObject(ctx, bucketName, key, options)
	if err != nil {
		return 0, err
	}
	defer body.Close()
	buffer := relayBuffers.Get().(*[relayBytes]byte)
	defer relayBuffers.Put(buffer)
	return io.CopyBuffer(struct{ io.Writer }{io.Discard}, body, buffer[:]) // Discard by itself reads 8 KiB at a time
}
