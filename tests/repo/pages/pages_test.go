package pages

import (
	"context"
	"flag"
	"fmt"
	"io/fs"
	"maps"
	"os"
	"path/filepath"
	"regexp"
	"slices"
	"strings"
	"testing"
	"time"

	"github.com/twmb/franz-go/pkg/kgo"

	"github.com/chronik-go/chronik/tests/harness/node"
)

var update = flag.Bool("update", false, "write what the commands print into the pages")

var server string

func TestMain(m *testing.M) { os.Exit(node.Main(&server, m.Run)) }

const (
	clusters  = "../../../docs/operate/clusters.md"
	recovery  = "../../../docs/reference/recovery.md"
	disks     = "../../../docs/operate/disks.md"
	diskSpace = "../../../docs/reference/disk-space.md"
)

// tours has the headings of the procedures in the order in which they run. Each tour begins with empty
// machines, and each procedure continues with the cluster that the one before it has left.
var tours = map[string][]string{
	"three nodes": {
		"Start three nodes", "Spread nodes over racks", "Add a node", "Remove a node",
		"Take a node down for maintenance", "Replace a disk",
	},
	"several disks": {"Use several disks", "Add a disk", "Move a partition", "Drain and remove a disk"},
	"one node": {
		"Start with one node", "Back up and restore one node", "Grow from one node to three",
		"When a node refuses its directory", "When a node will not come back", "When most nodes are lost for good",
		"A separate disk for the WAL",
	},
}

// TestProcedures runs every command of the pages, and writes records between the procedures. None of the
// records may get lost.
func TestProcedures(t *testing.T) {
	t.Parallel()
	procedures := map[string][]*step{}
	for _, path := range []string{clusters, recovery, diskSpace, disks} {
		text, err := os.ReadFile(path)
		if err != nil {
			t.Fatal(err)
		}
		lines := strings.Split(string(text), "\n")
		steps := read(lines)
		for i := range steps {
			procedures[steps[i].heading] = append(procedures[steps[i].heading], &steps[i])
		}
		t.Cleanup(func() {
			if *update && !t.Failed() {
				write(t, path, lines, steps)
			}
		})
	}
	toured := slices.Sorted(slices.Values(slices.Concat(slices.Collect(maps.Values(tours))...)))
	if written := slices.Sorted(maps.Keys(procedures)); !slices.Equal(toured, written) {
		t.Fatalf("the tours run %q, but the pages have commands under %q", toured, written)
	}
	for name, headings := range tours {
		t.Run(name, func(t *testing.T) {
			t.Parallel()
			w := newWorld(t, server, 4)
			records := ledger{world: w}
			for _, heading := range headings {
				for _, s := range procedures[heading] {
					run(t, w, s)
				}
				records.check(heading)
			}
		})
	}
}

// run does a step, keeps its output in the step, and compares it with the page.
func run(t *testing.T, w *world, s *step) {
	printed, err := w.finish(s)
	t.Logf("%s: %s$ %s\n%s", s.heading, s.machine, s.text+s.file, printed)
	if printed != "" {
		s.printed = strings.Split(strings.TrimRight(printed, "\n"), "\n")
	}
	if line, lacks := missing(s.output, s.printed); lacks && !*update {
		t.Errorf("%s: %q does not print %q but\n%s", s.heading, s.text, line, printed)
	}
	if err != nil && !s.refuses() {
		t.Fatalf("%s: %q: %v\n%s%s", s.heading, s.text, err, printed, w.logs())
	}
}

// write puts what was printed in place of what the page shows, unless it shows a part on purpose.
func write(t *testing.T, path string, lines []string, steps []step) {
	var page []string
	at := 0
	for i := range steps {
		if s := &steps[i]; s.printed != nil && !slices.Contains(s.output, "...") {
			page = slices.Concat(page, lines[at:s.from], s.printed)
			at = s.from + len(s.output)
		}
	}
	page = append(page, lines[at:]...)
	if err := os.WriteFile(path, []byte(strings.Join(page, "\n")), 0o644); err != nil {
		t.Fatal(err)
	}
}

// ledger holds the acknowledged records.
type ledger struct {
	world   *world
	written []string
}

const topic = "orders"

// check reads all that was written so far, and writes more.
func (b *ledger) check(after string) {
	t := b.world.t
	t.Helper()
	ctx, cancel := context.WithTimeout(t.Context(), node.Deadline)
	defer cancel()
	client, err := kgo.NewClient(kgo.SeedBrokers(b.world.serving()...), kgo.AllowAutoTopicCreation(),
		kgo.DefaultProduceTopic(topic), kgo.ConsumeTopics(topic), kgo.ConsumeResetOffset(kgo.NewOffset().AtStart()),
		kgo.ProducerLinger(0), kgo.UnknownTopicRetries(-1), kgo.MetadataMinAge(100*time.Millisecond))
	if err != nil {
		t.Fatal(err)
	}
	defer client.Close()
	seen := map[string]int{}
	for len(seen) < len(b.written) {
		fetches := client.PollFetches(ctx)
		if err := fetches.Err(); err != nil {
			t.Fatalf("after %q: %d of %d records are read: %v\n%s", after, len(seen), len(b.written), err, b.world.logs())
		}
		fetches.EachRecord(func(r *kgo.Record) { seen[string(r.Value)]++ })
	}
	for _, value := range b.written {
		if seen[value] != 1 {
			t.Fatalf("after %q record %q is there %d times\n%s", after, value, seen[value], b.world.logs())
		}
	}
	for range 200 {
		value := fmt.Sprint("record ", len(b.written))
		if err := client.ProduceSync(ctx, kgo.StringRecord(value)).FirstErr(); err != nil {
			t.Fatalf("after %q: write: %v\n%s", after, err, b.world.logs())
		}
		b.written = append(b.written, value)
	}
}

// TestThePageQuotesWhatTheProgramSays looks for the sentences of its table in the sources.
func TestThePageQuotesWhatTheProgramSays(t *testing.T) {
	t.Parallel()
	text, err := os.ReadFile(recovery)
	if err != nil {
		t.Fatal(err)
	}
	_, table, _ := strings.Cut(string(text), "| it says | do this |\n| --- | --- |\n")
	table, _, _ = strings.Cut(table, "\n\n")
	sources := sourcesOf(t, "../../../storage", "../../../raftactor", "../../../actors", "../../../cmd")
	rows := strings.Split(table, "\n")
	if len(rows) < 5 {
		t.Fatalf("the table has only %d rows", len(rows))
	}
	for _, row := range rows {
		quoted := strings.Split(row, "`")[1]
		if !strings.Contains(sources, quoted) {
			t.Errorf("no source says %q", quoted)
		}
	}
}

// joint is where a long text of a source goes on in the next line.
var joint = regexp.MustCompile(`"\s*\+\s*"`)

func sourcesOf(t *testing.T, folders ...string) string {
	var all strings.Builder
	for _, folder := range folders {
		err := filepath.WalkDir(folder, func(path string, _ fs.DirEntry, err error) error {
			if err != nil || !strings.HasSuffix(path, ".go") || strings.HasSuffix(path, "_test.go") {
				return err
			}
			text, err := os.ReadFile(path)
			all.Write(text)
			return err
		})
		if err != nil {
			t.Fatal(err)
		}
	}
	return joint.ReplaceAllString(all.String(), "")
}
