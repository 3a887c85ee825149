package commands

import (
	"fmt"
	"strings"
	"testing"

	"github.com/twmb/franz-go/pkg/kadm"
	"github.com/twmb/franz-go/pkg/kgo"

	"github.com/chronik-go/chronik/internal/show"
)

// produced writes records to a topic, without the help of what is tested.
func produced(t *testing.T, topic string, count int) {
	t.Helper()
	client, err := kgo.NewClient(kgo.SeedBrokers(open), kgo.DefaultProduceTopic(topic))
	if err != nil {
		t.Fatal(err)
	}
	defer client.Close()
	records := make([]*kgo.Record, count)
	for i := range records {
		records[i] = kgo.KeyStringRecord(fmt.Sprint("key ", i), fmt.Sprintf("record %d of %s", i, topic))
	}
	if err := client.ProduceSync(bounded(t), records...).FirstErr(); err != nil {
		t.Fatal(err)
	}
}

// committed lets a group have read one record of a topic.
func committed(t *testing.T, group, topic string) {
	t.Helper()
	client, err := kadm.NewOptClient(kgo.SeedBrokers(open))
	if err != nil {
		t.Fatal(err)
	}
	defer client.Close()
	offsets := kadm.Offsets{}
	offsets.AddOffset(topic, 0, 1, -1)
	if err := client.CommitAllOffsets(bounded(t), group, offsets); err != nil {
		t.Fatal(err)
	}
}

// A day in the life of a topic: created, seen, changed, deleted.
func TestATopicFromBeginningToEnd(t *testing.T) {
	t.Parallel()
	made := chronik(t, "topic", "create", "day-orders", "retention.ms=7d", "cleanup.policy=compact,delete", "-p", "2").succeeds(t)
	if want := "day-orders created with 2 partitions and 1 replica\n"; made != want {
		t.Errorf("got %q, want %q", made, want)
	}
	chronik(t, "topic", "create", "day-orders", "day-bills").fails(t, 1, "day-orders", "already exists", "TOPIC_ALREADY_EXISTS")
	if got := chronik(t, "topic", "create", "--if-missing", "day-orders", "day-bills").succeeds(t); !strings.Contains(got, "day-bills exists already") {
		t.Errorf("got %q: the good half of a command was not done", got)
	}
	produced(t, "day-orders", 100)
	committed(t, "day-readers", "day-orders")

	var listed []struct {
		Name, Internal   any
		Partitions       int
		Copies           int
		Records, Bytes   *int64
		WithoutLeader    int `json:"partitions_without_leader"`
		Configs          map[string]string
		RecordsPerSecond *float64 `json:"records_per_second"`
	}
	chronik(t, "topic", "list", "day-*", "--configs", "--by", "size", "--json").decodes(t, &listed)
	if len(listed) != 2 || listed[0].Name != "day-orders" || *listed[0].Records != 100 || *listed[0].Bytes < 100 ||
		listed[0].Partitions != 2 || listed[0].Configs["retention.ms"] != "604800000" {
		t.Errorf("got %+v", listed)
	}
	shown := chronik(t, "topic", "show", "day-orders").succeeds(t)
	for _, want := range []string{"2 partitions with 1 replica, 100 records", "; ok", "read by day-readers", "PARTITION",
		"cleanup.policy", "compact,delete", "604800000 (7d 0h)"} {
		if !strings.Contains(shown, want) {
			t.Errorf("got %s, want %q in it", shown, want)
		}
	}
	changed := chronik(t, "topic", "set", "day-*", "retention.ms=1d", "--reset", "cleanup.policy", "-p", "3").succeeds(t)
	for _, want := range []string{"day-orders has 3 partitions, had 2", "day-bills has 3 partitions, had 1",
		"day-orders: retention.ms is 86400000 (1d 0h), was 604800000 (7d 0h)",
		"day-orders: cleanup.policy is delete, was compact,delete"} {
		if !strings.Contains(changed, want) {
			t.Errorf("got %s, want %q in it", changed, want)
		}
	}
	chronik(t, "topic", "set", "day-orders", "-p", "2").fails(t, 1, "cannot become fewer")
	chronik(t, "topic", "set", "day-orders", "--reset", "retention.mss").fails(t, 1, `has no config "retention.mss"`)
	if got := chronik(t, "topic", "set", "day-orders", "-p", "4", "retention.ms=1h").succeeds(t); !strings.Contains(got, "4 partitions") ||
		!strings.Contains(got, "retention.ms is 3600000") {
		t.Errorf("a flag between arguments: got %s", got)
	}
	chronik(t, "topic", "set", "day-orders", "retention.ms=soon", "-p", "5").fails(t, 1, "retention.ms", "7d, 2w")
	chronik(t, "topic", "set", "day-orders", "segment.bytes=1KiB", "-p", "5").fails(t, 1, "segment.bytes", "INVALID_CONFIG")
	if got := chronik(t, "topic", "list", "day-orders").succeeds(t); !strings.Contains(got, "day-orders           4") {
		t.Errorf("a refused change changed something: %s", got)
	}
	chronik(t, "topic", "delete", "day-*").fails(t, 2, "--yes")
	gone := chronik(t, "topic", "delete", "day-*", "--yes").succeeds(t)
	if !strings.Contains(gone, "day-readers") || !strings.Contains(gone, "2 topics deleted") {
		t.Errorf("got %s", gone)
	}
	chronik(t, "topic", "show", "day-orders").fails(t, 1, `there is no topic "day-orders"`)
	chronik(t, "topic", "list", "day-*").fails(t, 1, `no topic matches "day-*"`)
}

// At a terminal a topic is deleted after an answer, and stays without one; Ctrl-C ends the question.
func TestDeletingATopicAsks(t *testing.T) {
	t.Parallel()
	chronik(t, "topic", "create", "asked").succeeds(t)
	for _, answer := range []string{"\r", "no\r", "\x03"} {
		screen := chronik(t, "topic", "delete", "asked").atTerminal(t, 80)
		screen.sees("Delete topic asked? [y/N] ")
		screen.types(answer)
		if status, shown := screen.ends(); status != 1 || strings.Contains(shown, "deleted") {
			t.Errorf("%q: got %d, %s", answer, status, shown)
		}
	}
	screen := chronik(t, "topic", "delete", "asked").atTerminal(t, 80)
	screen.sees("[y/N] ")
	screen.types("y\r")
	if status, shown := screen.ends(); status != 0 || !strings.Contains(shown, "1 topic deleted") {
		t.Errorf("got %d, %s", status, shown)
	}
}

// The rate is measured when it is asked for.
func TestTheRateOfATopic(t *testing.T) {
	t.Parallel()
	chronik(t, "topic", "create", "rated").succeeds(t)
	produced(t, "rated", 10)
	var listed []struct {
		Rate *struct {
			Records *float64 `json:"records_per_second"`
			Bytes   *float64 `json:"bytes_per_second"`
		}
	}
	chronik(t, "topic", "list", "rated", "--rate", "--json").decodes(t, &listed)
	if len(listed) != 1 || listed[0].Rate == nil || listed[0].Rate.Records == nil || *listed[0].Rate.Records != 0 {
		t.Errorf("got %+v, want a rate of 0", listed)
	}
	if got := chronik(t, "topic", "list", "rated", "--rate").succeeds(t); !strings.Contains(got, "RECORDS/S") {
		t.Errorf("got %s", got)
	}
}

// Names that no topic can have get an answer that is safe to print.
func TestStrangeNamesOfTopics(t *testing.T) {
	t.Parallel()
	long := strings.Repeat("x", 100_000)
	for name, status := range map[string]int{"größe": 1, "a\x1b]0;title\ab": 1, "a b": 1, long: 2} {
		got := chronik(t, "topic", "create", name).run(t)
		if got.status != status || status == 1 && !strings.Contains(got.errors, "INVALID_TOPIC_EXCEPTION") || strings.Contains(got.errors, "\x1b") || len(got.errors) > 5000 {
			t.Errorf("create %.20q: got %d, %.1000q", name, got.status, got.errors)
		}
		got = chronik(t, "topic", "show", name).run(t)
		if got.status != status || strings.Contains(got.errors, "\x1b") || len(got.errors) > 5000 {
			t.Errorf("show %.20q: got %d, %.1000q", name, got.status, got.errors)
		}
	}
	chronik(t, "topic", "create", "a*").fails(t, 2, "is a pattern")
	chronik(t, "topic", "list", "[").fails(t, 2, "is no pattern")
	chronik(t, "topic", "create", "orders", "x="+long).fails(t, 2, "too long")
	chronik(t, "topic", "set", "orders").fails(t, 2, "nothing to change")
	chronik(t, "topic", "create", "retention.ms=1").fails(t, 2, "no topic is named")
}

// A narrow terminal gets a table that fits, with titles that stand out; a pipe gets whole names and no colours.
func TestATableOfTopicsFitsTheTerminal(t *testing.T) {
	t.Parallel()
	name := "wide-" + strings.Repeat("x", 200)
	chronik(t, "topic", "create", name).succeeds(t)
	status, shown := chronik(t, "topic", "list", "wide-*").atTerminal(t, 70).ends()
	if status != 0 || !strings.Contains(shown, "\x1b[1mTOPIC\x1b[0m") || !strings.Contains(shown, "xx…") {
		t.Errorf("got %d, %q", status, shown)
	}
	for line := range strings.Lines(strings.NewReplacer("\x1b[1m", "", "\x1b[0m", "", "\r", "").Replace(shown)) {
		if got := show.Width(strings.TrimSpace(line)); got > 70 {
			t.Errorf("%q takes %d columns, want at most 70", line, got)
		}
	}
	if piped := chronik(t, "topic", "list", "wide-*").succeeds(t); !strings.Contains(piped, name) || strings.Contains(piped, "\x1b") {
		t.Errorf("got %q", piped)
	}
}

// Who may see that there is a group, but not what it reads, is told that the topic may have more readers.
func TestReadersThatCannotBeSeen(t *testing.T) {
	t.Parallel()
	chronik(t, "topic", "create", "gaps-orders").succeeds(t)
	produced(t, "gaps-orders", 1)
	committed(t, "gaps-readers", "gaps-orders")
	secret := joined(t, "gaps-visitor")
	chronik(t, "acl", "allow", "gaps-visitor", "describe", "cluster", "gaps-orders").succeeds(t)
	chronik(t, "acl", "allow", "gaps-visitor", "delete", "gaps-orders").succeeds(t)
	for _, arguments := range [][]string{{"topic", "show", "gaps-orders"}, {"topic", "delete", "gaps-orders"}} {
		got := chronik(t, arguments...).as("gaps-visitor", secret).run(t)
		if !strings.Contains(got.out, "maybe others") || !strings.Contains(got.errors, "could not be asked") {
			t.Errorf("%v: got %+v", arguments, got)
		}
	}
	var shown []struct {
		Groups  []any
		AtLeast bool `json:"groups_at_least"`
	}
	chronik(t, "topic", "show", "gaps-orders", "--json").as("gaps-visitor", secret).decodes(t, &shown)
	if len(shown) != 1 || shown[0].Groups == nil || !shown[0].AtLeast {
		t.Errorf("got %+v", shown)
	}
}
