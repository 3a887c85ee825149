package tables

import (
	"encoding/json"
	"os"
	"strings"
	"testing"

	"github.com/chronik-go/chronik/tests/harness/page"
)

const (
	root        = "../../../"
	performance = "docs/internals/performance.md"
	benchmarks  = "tests/bench/README.md"
	diskBytes   = "disk bytes written per byte"
)

// table compares Chronik with one other system. It is written between the markers "bench-<name>" of a file.
type table struct {
	file, name    string
	system, title string // the other system's name in the JSON and in the header
	rows          []row
	only          rank // selects among the rows
}

type row struct{ label, scenario, figure string }

const batchCPU = "broker CPU for a batch"

var (
	produce    = row{"produce, 6 partitions", "produce-1k", "throughput"}
	java       = row{"produce, Java's defaults", "java", "throughput"}
	produceCPU = row{"broker CPU, produce, 6 partitions", "produce-1k", "broker CPU"}
	consumeCPU = row{"broker CPU, consume", "consume", "broker CPU"}
	serial     = row{"one record in flight, p50", "serial", "p50"}
	start      = row{"start to the first acknowledged write", "start", "time"}
	failover   = row{"kill -9 of a leader to the next acknowledged write", "failover-rf3", "time"}
	hungDisk   = row{"a leader's disk hangs, to the next acknowledged write", "hung-disk-rf3", "time"}
	idleMemory = row{"resident memory, idle", "idle-1", "RSS"}
)

// lightRows has the floods and the paced load of the scenarios with a prefix.
func lightRows(prefix string) (rows []row) {
	for _, flood := range []string{"java", "tiny", "large", "zstd", "keyed", "fan-out"} {
		rows = append(rows, row{"`" + flood + "`", prefix + "flood-" + flood, "rate"})
	}
	return append(rows,
		row{"**mean**", prefix + "flood-mean", "rate"},
		row{"mean, broker CPU", prefix + "flood-mean", batchCPU},
		row{"mean over TLS", "tls-" + prefix + "flood-mean", "rate"},
		row{"`paced`, p50", prefix + "paced", "p50"},
		row{"`paced`, broker CPU", prefix + "paced", batchCPU})
}

// besideKafka is spread over three tables by the results, so the page cannot leave out where Kafka is ahead.
var besideKafka = []row{
	java,
	{"produce, Java with zstd", "java-zstd", "throughput"},
	produce,
	{"consume from the page cache", "consume", "throughput"},
	{"consume from the disk", "consume-cold", "throughput"},
	{"consume from the disk during a flood", "consume-behind", "throughput"},
	{"sustained, 100 partitions", "sustained-p100", "throughput"},
	{"sustained, 1,000 partitions", "sustained-p1000", "throughput"},
	serial,
	{"1,000 records/s, p50", "latency-1000", "p50"},
	start, failover, hungDisk,
	{"broker CPU, Java's defaults", "java", "broker CPU"},
	{"broker CPU, Java with lz4", "java-lz4", "broker CPU"},
	{"broker CPU, Java with zstd", "java-zstd", "broker CPU"},
	{"broker CPU, sustained, 100 partitions", "sustained-p100", "broker CPU"},
	{"broker CPU, sustained, 1,000 partitions", "sustained-p1000", "broker CPU"},
	consumeCPU, idleMemory,
	{"disk bytes per byte, Java's defaults", "java", diskBytes},
}

// scaling has the figures of Chronik alone.
var scaling = []row{
	{"CPU of the busiest actor, one shard", "stage-shards1", "busiest serial stage"},
	{"CPU of the busiest actor, four shards", "stage-shards4", "busiest serial stage"},
	{"produce, one disk that writes 16 MiB/s", "four-disks", "one disk"},
	{"produce, four such disks", "four-disks", "four disks"},
}

var headline = []row{
	{"three nodes, mean of six floods", "rf3-flood-mean", "rate"},
	{"the same, broker CPU for a batch", "rf3-flood-mean", batchCPU},
	{"one node, mean of six floods", "flood-mean", "rate"},
	failover, start, idleMemory,
	{"one node, Java's producer with zstd", "java-zstd", "throughput"},
	serial,
}

var tables = []table{
	{"README.md", "summary", "kafka", "Apache Kafka", headline, unranked},
	{performance, "three-nodes", "kafka", "Kafka", lightRows("rf3-"), unranked},
	{performance, "one-node", "kafka", "Kafka", lightRows(""), unranked},
	{performance, "kafka-ahead", "kafka", "Kafka", besideKafka, ahead},
	{performance, "kafka-level", "kafka", "Kafka", besideKafka, level},
	{performance, "kafka-behind", "kafka", "Kafka", besideKafka, behind},
	{performance, "flush", "kafka-flush", "Kafka with fsync", []row{produce, serial}, unranked},
	{benchmarks, "floor", "floor", "floor", []row{produce, produceCPU, consumeCPU, serial}, unranked},
	{performance, "nats", "nats", "NATS", []row{produce, serial, start, idleMemory}, unranked},
}

func readResults(t *testing.T) (r results) {
	text, err := os.ReadFile("../published.json")
	if err != nil {
		t.Fatalf("%v; make bench-publish writes it", err)
	}
	if err := json.Unmarshal(text, &r); err != nil {
		t.Fatal(err)
	}
	return r
}

func TestTablesMatchTheJSON(t *testing.T) {
	r := readResults(t)
	page.Compare(t, root+performance, "bench-run", r.describe())
	page.Compare(t, root+benchmarks, "bench-scaling", r.renderAlone(scaling))
	for _, table := range tables {
		page.Compare(t, root+table.file, "bench-"+table.name, r.render(table))
	}
}

func TestEachRatioHasThreeRounds(t *testing.T) {
	r := readResults(t)
	for _, table := range tables {
		for _, row := range table.rows {
			if m := r.find(row); min(len(m.Runs["chronik"]), len(m.Runs[table.system])) < 3 {
				t.Errorf("%s beside %s: got the runs %v", row.scenario, table.system, m.Runs)
			}
		}
	}
}

func TestRenderShowsRangesAndGaps(t *testing.T) {
	r := results{Rows: []measurement{{
		Scenario: "s", Figure: "f", Unit: "ms", Runs: map[string][]float64{"chronik": {9, 1, 2}, "other": {1, 1, 1}},
		Ratios: map[string]ratio{"other": {2, 1, 9}},
	}}}
	rows := []row{{"a", "s", "f"}, {"b", "missing", "f"}}
	want := `| measure | Chronik | Other | ratio |
| --- | --- | --- | --- |
| a | 2 ms | 1 ms | 2 x (1 to 9) |
| b | not measured | not measured |  |
`
	if got := r.render(table{performance, "", "other", "Other", rows, unranked}); got != want {
		t.Errorf("got\n%swant\n%s", got, want)
	}
}

func TestMissingRoundsAreMarked(t *testing.T) {
	r := results{Rounds: 3, Rows: []measurement{{Scenario: "s", Runs: map[string][]float64{"chronik": {7}}}}}
	want := "| a | 7\\* |\n\n\\* Fewer than 3 rounds.\n"
	if got := r.renderAlone([]row{{"a", "s", ""}}); !strings.HasSuffix(got, want) {
		t.Errorf("got\n%swant at its end\n%s", got, want)
	}
}

func TestDescriptionHasTheWarmUp(t *testing.T) {
	r := results{WarmUps: []warmUp{{"kafka", "a", 10, true}, {"kafka", "b", 20, false}, {"kafka", "c", 5, false}}}
	want := "- Kafka repeated each load until its JIT compilers rested, for 35 s in all. " +
		"It was not fully warm in `b`, `c`.\n"
	if got := r.describe(); !strings.HasSuffix(got, want) {
		t.Errorf("got\n%swant at its end\n%s", got, want)
	}
}

func TestASystemIsAheadOnlyInEveryRound(t *testing.T) {
	for _, c := range []struct {
		ratio  ratio
		higher bool
		want   rank
	}{
		{ratio{2, 1.5, 3}, true, ahead}, {ratio{2, 1.5, 3}, false, behind},
		{ratio{0.5, 0.4, 0.6}, true, behind}, {ratio{0.5, 0.4, 0.6}, false, ahead},
		{ratio{2, 0.9, 3}, true, level}, {ratio{1.02, 1.01, 1.03}, true, level},
	} {
		m := measurement{HigherIsBetter: c.higher, Ratios: map[string]ratio{"other": c.ratio}}
		if got := m.rank("other"); got != c.want {
			t.Errorf("%+v: got %d", c, got)
		}
	}
}
