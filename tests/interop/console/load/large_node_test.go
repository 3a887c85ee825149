//go:build linux

package load

import (
	"flag"
	"fmt"
	"io"
	"net/http"
	"path/filepath"
	"slices"
	"testing"
	"time"

	"github.com/twmb/franz-go/pkg/kadm"
	"github.com/twmb/franz-go/pkg/kgo"

	"github.com/chronik-go/chronik/tests/bench"
	"github.com/chronik-go/chronik/tests/harness/node"
)

var (
	server   = flag.String("server", "", "the server to measure; by default it is built from the working tree")
	perTopic = flag.Int("partitions", 10, "partitions of each topic of the large node")
	idleTime = flag.Duration("idle", 2*time.Minute, "how long idle CPU is measured; Go collects garbage every 2m")
)

const (
	largePartitions = 10_000
	largeGroups     = 1000
	pageGoal        = 300 * time.Millisecond
)

var allPages = []string{
	"/", "/topics", "/topics?sort=-size", "/topics?q=7", "/topics/t-0", "/topics/t-0/records", "/topics/t-0/groups",
	"/topics/t-0/configs", "/records", "/records/t-0/0/0", "/groups", "/groups?sort=-lag", "/groups?sort=-members",
	"/groups/g-0", "/nodes", "/nodes/1", "/nodes/1/config", "/clients", "/clients/connections", "/plan", "/access",
	"/access/quotas", "/tree", "/tree/1/broker", "/tree/1/broker/raft", "/charts?range=24h", "/charts?node=1",
	"/charts?topic=t-0", "/charts?group=g-0", "/groups?sort=-time-lag", "/tree/1/broker/raft?sort=name",
}

// BenchmarkLargeNode reports the idle CPU of a server process with 10,000 partitions and 1,000 groups, and the time
// of each page. The goals are 1 % of a core and 300 ms. It needs a quiet machine; make bench-console runs it.
func BenchmarkLargeNode(b *testing.B) {
	process := startProcess(b)
	populate(b, process.Address)
	time.Sleep(20 * time.Second) // The new partitions write their checkpoints.
	before := cpuOf(b, process)
	time.Sleep(*idleTime)
	b.ReportMetric(100*float64(cpuOf(b, process)-before)/float64(*idleTime), "idle-%-of-a-core")
	var slowest, worstMedian time.Duration
	for _, page := range allPages {
		times, before := make([]time.Duration, 5), cpuOf(b, process)
		for i := range times {
			times[i] = timePage(b, "http://"+process.HTTP+page)
		}
		cpu, verdict := (cpuOf(b, process)-before)/time.Duration(len(times)), ""
		slices.Sort(times)
		worstMedian = max(worstMedian, times[len(times)/2])
		if slowest = max(slowest, slices.Max(times)); slices.Max(times) > pageGoal {
			verdict = ", missed"
		}
		b.Logf("%-30s median %4d ms, CPU %4d ms, slowest %4d ms%s", page, times[len(times)/2].Milliseconds(),
			cpu.Milliseconds(), slices.Max(times).Milliseconds(), verdict)
	}
	b.ReportMetric(float64(slowest.Milliseconds()), "slowest-page-ms")
	b.ReportMetric(float64(worstMedian.Milliseconds()), "worst-median-ms")
	b.ReportMetric(0, "ns/op")
}

func check(b *testing.B, errs ...error) {
	b.Helper()
	for _, err := range errs {
		if err != nil {
			b.Fatal(err)
		}
	}
}

func startProcess(b *testing.B) *node.Process {
	binary := *server
	if binary == "" {
		binary = filepath.Join(b.TempDir(), "chronik-server")
		check(b, node.Build(binary))
	}
	address, err := node.FreeAddress()
	check(b, err)
	process, err := node.Start(b.Context(), node.Options{
		Binary: binary, Data: b.TempDir(), Address: address, Env: []string{"CHRONIK_ADMIN_PPROF=true"},
	})
	check(b, err)
	b.Cleanup(process.Kill)
	b.Logf("profiles are at http://%s/debug/pprof/", process.HTTP)
	return process
}

func cpuOf(b *testing.B, process *node.Process) time.Duration {
	used, err := bench.CPU(process.PID())
	check(b, err)
	return used
}

// populate writes records to all partitions, and gives each group a lag in all partitions of one topic.
func populate(b *testing.B, address string) {
	const recordsEach = 5
	client, err := kgo.NewClient(kgo.SeedBrokers(address), kgo.RecordPartitioner(kgo.ManualPartitioner()),
		kgo.MetadataMinAge(time.Second), kgo.MaxBufferedRecords(recordsEach*largePartitions))
	check(b, err)
	defer client.Close()
	admin, names := kadm.NewClient(client), make([]string, largePartitions / *perTopic)
	var records []*kgo.Record
	for i := range names {
		names[i] = fmt.Sprint("t-", i)
		for n := range recordsEach * *perTopic {
			records = append(records, &kgo.Record{Topic: names[i], Partition: int32(n % *perTopic), Value: []byte(`{"a":1}`)})
		}
	}
	for some := range slices.Chunk(names, max(500 / *perTopic, 1)) {
		created, err := admin.CreateTopics(b.Context(), int32(*perTopic), 1, nil, some...)
		check(b, err, created.Error())
	}
	check(b, client.ProduceSync(b.Context(), records...).FirstErr())
	for group := range largeGroups {
		offsets := kadm.Offsets{}
		for partition := range int32(*perTopic) {
			offsets.AddOffset(names[group%len(names)], partition, int64(group%recordsEach), -1)
		}
		check(b, admin.CommitAllOffsets(b.Context(), fmt.Sprint("g-", group), offsets))
	}
}

func timePage(b *testing.B, address string) time.Duration {
	request, err := http.NewRequestWithContext(b.Context(), http.MethodGet, address, nil)
	check(b, err)
	request.Header.Set("Accept", "text/html")
	begun := time.Now()
	response, err := http.DefaultClient.Do(request)
	check(b, err)
	_, err = io.Copy(io.Discard, response.Body)
	check(b, err, response.Body.Close())
	if response.StatusCode != http.StatusOK {
		b.Errorf("got %s for %s", response.Status, address)
	}
	return time.Since(begun)
}
