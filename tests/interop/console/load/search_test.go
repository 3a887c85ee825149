package load

import (
	"context"
	"crypto/rand"
	"flag"
	"fmt"
	"html"
	"io"
	"net/http"
	"path/filepath"
	"slices"
	"strings"
	"sync/atomic"
	"testing"
	"time"

	"github.com/twmb/franz-go/pkg/kadm"
	"github.com/twmb/franz-go/pkg/kgo"

	"github.com/chronik-go/chronik/actors/config"
	"github.com/chronik-go/chronik/actors/console/pages"
	"github.com/chronik-go/chronik/chroniktest/testcluster"
	"github.com/chronik-go/chronik/tests/harness/node"
)

var (
	size   = flag.Int64("bytes", 1e9, "bytes of records to search in")
	folder = flag.String("data", "", "folder for the data, on the disk that is to be measured")
	rounds = flag.Int("rounds", 10, "how often it is measured with and without the search")
)

const (
	valueBytes = 1000
	partitions = 4
	turn       = 2 * time.Second // with the search, and the same without it
)

// BenchmarkSearch reports when a search for one key has its first hit, and how much the search slows the 99th
// percentile of other clients' writes. The goal is 1.2 times. Writes with and without the search are measured in
// turns, so that the machine is the same for both. It needs a quiet machine, and 10 GB of space for
//
//	go test ./tests/interop/console/load -bench Search -timeout 30m -bytes 10000000000 -data /some/disk
func BenchmarkSearch(b *testing.B) {
	base, kafka := serve(b)
	client, err := kgo.NewClient(kgo.SeedBrokers(kafka), kgo.ProducerLinger(0), kgo.MaxBufferedRecords(20_000),
		kgo.RecordPartitioner(kgo.ManualPartitioner()), kgo.ProducerBatchCompression(kgo.NoCompression()))
	if err != nil {
		b.Fatal(err)
	}
	defer client.Close()
	for name, count := range map[string]int32{"haystack": partitions, "others": 1} {
		if _, err := kadm.NewClient(client).CreateTopic(b.Context(), count, 1, nil, name); err != nil {
			b.Fatal(err)
		}
	}
	fill(b, client)

	var searching atomic.Bool
	ctx, cancel := context.WithCancel(b.Context())
	defer cancel()
	found := make(chan string, 1)
	go search(ctx, base, &searching, found)
	var alone, together []time.Duration
	for range *rounds {
		searching.Store(false)
		alone = append(alone, write(b, client)...)
		searching.Store(true)
		together = append(together, write(b, client)...)
	}
	before, after := p99(alone), p99(together)
	b.Logf("%d writes, p99 %v alone and %v with a search", len(alone)+len(together), before, after)
	select {
	case summary := <-found:
		b.Log(summary)
	case <-time.After(20 * time.Minute):
		b.Error("the key was not found")
	}
	b.ReportMetric(float64(after)/float64(before), "p99-ratio")
}

// serve starts a node on a disk and returns the addresses of its console and for clients.
func serve(b *testing.B) (base, kafka string) {
	b.Helper()
	if *folder == "" {
		*folder = b.TempDir()
	}
	n := testcluster.Start(b, 1, func(n *testcluster.Node) {
		n.UseLoopback()
		n.UseDirectory(filepath.Join(*folder, "chronik-search"))
		n.Config.Storage, n.Config.Bind.Metrics = config.Default().Storage, "127.0.0.1:0"
		n.Pages, n.Timeout = pages.New, node.Deadline
	}).StopAtEnd(b).Nodes[0]
	return "http://" + n.Running().AdminAddr(), n.Addr()
}

// fill writes the records. The key that is searched for comes once, behind a tenth of them.
func fill(b *testing.B, client *kgo.Client) {
	b.Helper()
	text := []byte(strings.Repeat(rand.Text(), 1+valueBytes/26)[:valueBytes])
	var failed atomic.Pointer[error]
	count := *size / valueBytes
	for i := range count {
		key := fmt.Appendf(nil, "straw-%d", i)
		if i == count/10 {
			key = []byte("needle")
		}
		record := &kgo.Record{Topic: "haystack", Partition: int32(i % partitions), Key: key, Value: text}
		client.Produce(b.Context(), record, func(_ *kgo.Record, err error) {
			if err != nil {
				failed.Store(&err)
			}
		})
	}
	if err := client.Flush(b.Context()); err != nil || failed.Load() != nil {
		b.Fatal(err, failed.Load())
	}
}

// search goes through the topic as the page does, whenever it may.
func search(ctx context.Context, base string, may *atomic.Bool, found chan<- string) {
	address, spent, hit, share := "/records?topic=haystack&from=oldest&key=needle", time.Duration(0), "", ""
	for ctx.Err() == nil && address != "" {
		if !may.Load() {
			time.Sleep(10 * time.Millisecond)
			continue
		}
		begun := time.Now()
		request, _ := http.NewRequestWithContext(ctx, http.MethodGet, base+address, nil)
		request.Header.Set("Accept", "text/html")
		answer, err := http.DefaultClient.Do(request)
		if err != nil {
			return
		}
		body, _ := io.ReadAll(answer.Body)
		_ = answer.Body.Close()
		spent += time.Since(begun)
		text := string(body)
		_, share, _ = strings.Cut(text, `id="progress" role="status">`)
		share, _, _ = strings.Cut(share, "<")
		if hit == "" && strings.Contains(text, "needle</bdi>") {
			hit = fmt.Sprintf("found after %v, %s", spent, share)
		}
		_, next, _ := strings.Cut(text, `id="more" href="`)
		next, _, _ = strings.Cut(next, `"`)
		address = html.UnescapeString(next)
	}
	if hit != "" {
		found <- fmt.Sprintf("%s; all of %d MB searched in %v", hit, *size/1e6, spent)
	}
}

// write writes one record after the other for a turn and returns how long each took.
func write(b *testing.B, client *kgo.Client) []time.Duration {
	b.Helper()
	var times []time.Duration
	for end := time.Now().Add(turn); time.Now().Before(end); {
		begun := time.Now()
		record := &kgo.Record{Topic: "others", Value: []byte("one")}
		if err := client.ProduceSync(b.Context(), record).FirstErr(); err != nil {
			b.Fatal(err)
		}
		times = append(times, time.Since(begun))
		time.Sleep(time.Millisecond)
	}
	return times
}

func p99(times []time.Duration) time.Duration {
	slices.Sort(times)
	return times[len(times)*99/100]
}
