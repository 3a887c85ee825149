package tables

import (
	"encoding/json"
	"os"
	"testing"

	"github.com/chronik-go/chronik/tests/harness/page"
)

const (
	root        = "../../../"
	performance = "docs/internals/performance.md"
	diskBytes   = "disk bytes written per byte"
)

// table compares Chronik with one other system. It is written between the markers "bench-<name>" of a file.
type table struct {
	file, name    string
	system, title string // the other system's name in the JSON and in the header
	rows          []row
}

type row struct{ label, scenario, figure string }

var (
	produce    = row{"produce, 6 partitions", "produce-1k", "throughput"}
	produce100 = row{"produce, 100 partitions", "produce-p100", "throughput"}
	produceRF3 = row{"produce, three nodes", "produce-1k-rf3", "throughput"}
	produceCPU = row{"broker CPU, produce, 6 partitions", "produce-1k", "broker CPU"}
	consumeCPU = row{"broker CPU, consume", "consume", "broker CPU"}
	serial     = row{"one record in flight, p50", "serial", "p50"}
	p99RF3     = row{"10,000 records/s, three nodes, p99", "latency-10000-rf3", "p99"}
	start      = row{"start to the first acknowledged write", "start", "time"}
	failover   = row{"kill -9 of a leader to the next acknowledged write", "failover-rf3", "time"}
	idleMemory = row{"resident memory, idle", "idle-1", "RSS"}
)

var tables = []table{
	{"README.md", "summary", "kafka", "Apache Kafka", []row{start, failover, idleMemory, p99RF3, produce, produce100}},
	{performance, "kafka", "kafka", "Kafka", []row{
		produce, produce100,
		{"produce, 1,000 partitions", "produce-p1000", "throughput"},
		produceRF3,
		{"consume from the page cache", "consume", "throughput"},
		serial,
		{"1,000 records/s, p50", "latency-1000", "p50"},
		{"1,000 records/s, p99", "latency-1000", "p99"},
		{"half of the peak rate, p50", "latency-half", "p50"},
		{"half of the peak rate, p99", "latency-half", "p99"},
		{"10,000 records/s, three nodes, p50", "latency-10000-rf3", "p50"},
		p99RF3, start, failover, produceCPU,
		{"broker CPU, produce, 100 partitions", "produce-p100", "broker CPU"},
		{"broker CPU, produce, 1,000 partitions", "produce-p1000", "broker CPU"},
		consumeCPU, idleMemory,
		{"peak memory of a node, produce, three nodes", "produce-1k-rf3", "peak RSS"},
		{"disk bytes per byte produced, 100 partitions", "produce-p100", diskBytes},
		{"disk bytes per byte produced, 1,000 partitions", "produce-p1000", diskBytes},
	}},
	{performance, "flush", "kafka-flush", "Kafka with fsync", []row{produce, produceRF3, serial}},
	{performance, "floor", "floor", "floor", []row{produce, produceCPU, consumeCPU, serial}},
	{performance, "nats", "nats", "NATS", []row{produce, serial, start, idleMemory}},
}

func TestTablesMatchTheJSON(t *testing.T) {
	text, err := os.ReadFile(root + "docs/internals/performance.json")
	if err != nil {
		t.Fatalf("%v; make bench-publish writes it", err)
	}
	var r results
	if err := json.Unmarshal(text, &r); err != nil {
		t.Fatal(err)
	}
	r.writePath = &results{}
	if text, err = os.ReadFile(root + "docs/internals/performance-write-path.json"); err == nil {
		err = json.Unmarshal(text, r.writePath)
	}
	if err != nil && !os.IsNotExist(err) {
		t.Fatal(err)
	}
	page.Compare(t, root+performance, "bench-write-path", r.writePath.renderWritePath())
	page.Compare(t, root+performance, "bench-run", r.describe())
	for _, one := range tables {
		page.Compare(t, root+one.file, "bench-"+one.name, r.render(one))
	}
}

func TestRenderShowsRangesGoalsAndGaps(t *testing.T) {
	r := results{
		Rows: []measurement{{
			Scenario: "s", Figure: "f", Unit: "ms", Runs: map[string][]float64{"chronik": {9, 1, 2}, "other": {1, 1, 1}},
			Ratios: map[string]ratio{"other": {2, 1, 9}},
		}},
		Goals: []goal{{Scenario: "s", Figure: "f", System: "other", Goal: 1.5}},
	}
	got := r.render(table{performance, "", "other", "Other", []row{{"a", "s", "f"}, {"b", "missing", "f"}}})
	want := `| measure | Chronik | Other | ratio | goal |
| --- | --- | --- | --- | --- |
| a | 2 ms | 1 ms | 2 x (1 to 9) | ≤ 1.5 x, missed |
| b | not measured | not measured |  |  |
`
	if got != want {
		t.Errorf("got\n%swant\n%s", got, want)
	}
}
