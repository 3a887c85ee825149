package commands

import (
	"fmt"
	"os"
	"path/filepath"
	"slices"
	"strings"
	"testing"
	"time"

	"github.com/twmb/franz-go/pkg/kgo"
)

// Each command that takes a time finds all records from that time on, wherever older ones are.
func TestTimesOutOfOrder(t *testing.T) {
	t.Parallel()
	client, begin := newTopic(t, "disorder", 1), time.Now().Add(-2*time.Hour).Truncate(time.Second)
	at := func(minute int) string { return fmt.Sprint("@", begin.Add(time.Duration(minute)*time.Minute).Unix()) }
	for _, batch := range [][]int{{1, 50, 2}, {60}, {3, 30}, {70}} {
		var records []*kgo.Record
		for _, minute := range batch {
			records = append(records, &kgo.Record{
				Value: fmt.Append(nil, minute), Timestamp: begin.Add(time.Duration(minute) * time.Minute),
			})
		}
		produce(t, client, records...)
	}
	wantRead := func(want string, flags ...string) {
		t.Helper()
		got := chronik(t, append([]string{"read", "disorder"}, flags...)...).succeeds(t)
		if got = strings.Join(strings.Fields(got), " "); got != want {
			t.Errorf("read %v: got %q, want %q", flags, got, want)
		}
	}
	wantRead("1 2 3", "--to", at(30))
	wantRead("50 60 30 70", "--from", at(30))
	wantRead("50 3 30", "--from", at(3), "--to", at(60))
	wantRead("2 3", "--to", at(30), "--last", "2")
	wantRead("2 3", "--from", "2", "--to", at(30))
	wantRead("50 60 30", "--from", at(30), "--follow", "--count", "3")

	if got := chronik(t, "read", "disorder", "--from", at(30)).run(t); !strings.Contains(got.errors, "left out") {
		t.Errorf("got %+v, want a note on the older records", got)
	}

	chronik(t, "group", "seek", "disorder", "--topic", "disorder", "--to", at(30), "--yes").succeeds(t)
	wantRead("50 2 60 3 30 70", "--group", "disorder")
	trimmed := chronik(t, "topic", "trim", "disorder", "--before", at(30), "--yes").run(t)
	if trimmed.status != 0 || !strings.Contains(trimmed.errors, "an older one that follows them") {
		t.Errorf("got %+v, want a note that older records may stay", trimmed)
	}
	wantRead("50 2 60 3 30 70")
}

// A producer whose clock is behind is not hidden from somebody who follows a topic.
func TestFollowPrintsNewRecordsOfAnyTime(t *testing.T) {
	t.Parallel()
	client := newTopic(t, "late", 1)
	produce(t, client, kgo.StringRecord("punctual"))
	following := chronik(t, "read", "late", "--from", "1h", "--follow", "--count", "2").atTerminal(t, 120)
	following.sees("punctual")
	produce(t, client, &kgo.Record{Value: []byte("delayed"), Timestamp: time.Now().Add(-2 * time.Hour)})
	following.sees("delayed")
	if status, screen := following.ends(); status != 0 {
		t.Errorf("got status %d: %s", status, screen)
	}
}

func TestWrongAndIgnoredConfigs(t *testing.T) {
	t.Parallel()
	chronik(t, "topic", "create", "inert", "retention.ms=soon").fails(t, 1, "2w", "INVALID_CONFIG")
	for _, line := range []string{
		"topic create inert flush.ms=1s retention.ms=1d", "topic set inert preallocate=true retention.ms=2d --json",
		"group config inert consumer.assignor.offload.enable=false",
	} {
		got := chronik(t, strings.Fields(line)...).run(t)
		if got.status != 0 || strings.Count(got.errors, "has no effect") != 1 {
			t.Errorf("%s: got %+v, want one note", line, got)
		}
	}
	chronik(t, "topic", "set", "inert", "segment.bytes=4GiB").fails(t, 1, "too large")
	chronik(t, "quota", "set", "user=inert", "--write", "1.5").fails(t, 2, "add a unit")
}

// A user who may not add partitions can still copy the records that fit.
func TestACopyNeedsNoRightToAlter(t *testing.T) {
	t.Parallel()
	newTopic(t, "copier-original", 3)
	secret := joined(t, "copier")
	chronik(t, "acl", "allow", "copier", "write", "copier-*").succeeds(t)
	chronik(t, "acl", "allow", "copier", "create", "copier-*").succeeds(t)
	got := chronik(t, "write", "copier-copy", "--json").as("copier", secret).
		reads(`{"topic":"copier-original","partition":0,"value":"a"}`).run(t)
	if got.status != 0 || !strings.Contains(got.errors, "cannot get the 3 partitions") {
		t.Errorf("got %+v, want success with a note", got)
	}
}

// A committed record takes two offsets, and a terminal shows that number as an upper bound.
func TestSpansOfOffsetsAreMarked(t *testing.T) {
	t.Parallel()
	client := newTopic(t, "spans", 1, kgo.TransactionalID("spans"))
	if err := client.BeginTransaction(); err != nil {
		t.Fatal(err)
	}
	produce(t, client, kgo.StringRecord("only"))
	if err := client.EndTransaction(bounded(t), kgo.TryCommit); err != nil {
		t.Fatal(err)
	}
	eventually(t, "the marker", func() bool {
		return strings.Contains(chronik(t, "topic", "show", "spans").succeeds(t), ", 2 records")
	})
	for _, line := range []string{
		"topic list spans", "topic show spans", "topic trim spans --all --dry-run",
		"group seek spans --topic spans --to end", "topic delete spans",
	} {
		if got := chronik(t, strings.Fields(line)...).run(t); got.out == "" || strings.Contains(got.out, "≤") {
			t.Errorf("%s: got %+v in a pipe, want plain numbers", line, got)
		}
		if strings.Contains(line, "seek") || strings.Contains(line, "delete") {
			line += " --yes"
		}
		if _, got := chronik(t, strings.Fields(line)...).atTerminal(t, 200).ends(); !strings.Contains(got, "≤ 2") {
			t.Errorf("%s: got %s, want an upper bound", line, got)
		}
	}
}

// The copy in the manual keeps the partitions, also an empty last one.
func TestTheCopyOfTheManual(t *testing.T) {
	t.Parallel()
	const example = "chronik-server read orders --json | chronik-server write copy --json"
	for _, page := range []string{"use/topics.md", "reference/records.md"} {
		text, err := os.ReadFile(filepath.Join("../../../docs", page))
		if err != nil || !strings.Contains(string(text), example) {
			t.Errorf("%s lacks the example: %v", page, err)
		}
	}
	produce(t, newTopic(t, "manual-orders", 6), numbered(1, 20, 5)...)
	content := func(topic string) []string {
		printed := chronik(t, "read", topic, "--format", `%p/%o/%T/%k/%v\n`).succeeds(t)
		return slices.Sorted(strings.Lines(printed))
	}
	for _, format := range []string{"json", "csv"} {
		name := "manual-copy-" + format
		line := strings.NewReplacer("chronik-server", "", "orders", "manual-orders", "copy", name, "json", format)
		read, write, _ := strings.Cut(line.Replace(example), "|")
		chronik(t, strings.Fields(write)...).reads(chronik(t, strings.Fields(read)...).succeeds(t)).succeeds(t)
		if got, want := content(name), content("manual-orders"); len(want) != 20 || !slices.Equal(got, want) {
			t.Errorf("%s: got %q, want %q", format, got, want)
		}
		if got := chronik(t, "topic", "show", name).succeeds(t); !strings.Contains(got, "6 partitions") {
			t.Errorf("%s: got %s, want 6 partitions", format, got)
		}
	}
	chronik(t, "write", "manual-foreign", "--json").reads(`{"topic":"elsewhere","partition":3,"value":"a"}`).
		fails(t, 1, "topic set --partitions", "--by-key")
}

func TestGroupConfigsTakeDurations(t *testing.T) {
	t.Parallel()
	const key = "consumer.session.timeout.ms"
	wantRow := func(want string) {
		t.Helper()
		got := strings.Join(strings.Fields(chronik(t, "group", "config", "tuned").succeeds(t)), " ")
		if !strings.Contains(got, key+" "+want) {
			t.Errorf("got %s, want %s", got, want)
		}
	}
	chronik(t, "group", "config", "tuned", key+"=1m").succeeds(t)
	wantRow("60000 (1m 0s) group")
	chronik(t, "group", "config", "tuned", key+"=soon").fails(t, 1, key, "30s")
	chronik(t, "group", "config", "tuned", key+"=1d").fails(t, 1, key, "INVALID_CONFIG")
	chronik(t, "group", "config", "tuned", key).fails(t, 2, "KEY=VALUE")
	chronik(t, "group", "config", "tuned", "--reset", "nonsense").fails(t, 2, "no config")
	chronik(t, "group", "config", "tuned", "--reset", key).succeeds(t)
	wantRow("45000 (45s) default")
}
