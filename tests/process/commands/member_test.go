package commands

import (
	"os"
	"slices"
	"strings"
	"syscall"
	"testing"

	"github.com/twmb/franz-go/pkg/kadm"
)

// A reader of a group leaves it however its output ends, and commits nothing that is still to be written.
func TestReadLeavesItsGroup(t *testing.T) {
	t.Parallel()
	closePipe := func(_ *os.Process, pipe *os.File) error { return pipe.Close() }
	send := func(signal os.Signal) func(*os.Process, *os.File) error {
		return func(process *os.Process, _ *os.File) error { return process.Signal(signal) }
	}
	for name, c := range map[string]struct {
		bytes int
		end   func(*os.Process, *os.File) error
	}{
		"closed": {500_000, closePipe}, "closed-idle": {1, closePipe},
		"blocked": {500_000, send(syscall.SIGTERM)}, "hangup": {500_000, send(syscall.SIGHUP)},
	} {
		t.Run(name, func(t *testing.T) {
			t.Parallel()
			topic := "leave-" + name
			chronik(t, "write", topic).reads(strings.Repeat("x", c.bytes)).succeeds(t)
			pipe, output, err := os.Pipe()
			if err != nil {
				t.Fatal(err)
			}
			defer pipe.Close()
			reader := chronik(t, "read", topic, "--group", topic, "--follow").command
			reader.Stdout = output
			if err := reader.Start(); err != nil {
				t.Fatal(err)
			}
			_ = output.Close() // The reader has its own descriptor.
			if _, err := pipe.Read(make([]byte, 1)); err != nil {
				t.Fatal(err)
			}
			if err := c.end(reader.Process, pipe); err != nil {
				t.Fatal(err)
			}
			if err := reader.Wait(); !reader.ProcessState.Exited() {
				t.Fatalf("got %v, want an exit", err)
			}
			found, err := kadm.NewClient(clientOf(t)).DescribeGroups(bounded(t), topic)
			if err != nil || len(found[topic].Members) > 0 {
				t.Errorf("got %+v, %v, want no members", found, err)
			}
			if got := positions(t, topic, topic, 1); c.bytes > 1 && got[0] > 0 {
				t.Errorf("got the position %v after a record that was not written out", got)
			}
		})
	}
}

func TestOffsetsAreSavedRestoredAndDeleted(t *testing.T) {
	t.Parallel()
	for _, topic := range []string{"saved-a", "saved-b"} {
		produce(t, newTopic(t, topic, 2), numbered(1, 10, 2)...)
		commit(t, "saved", topic, 2, 3)
	}
	want := func(group, topic string, offsets ...int64) {
		t.Helper()
		if got := positions(t, group, topic, 2); !slices.Equal(got, offsets) {
			t.Errorf("%s in %s: got %v, want %v", group, topic, got, offsets)
		}
	}
	seek := func(group, file string, more ...string) *call {
		return chronik(t, append([]string{"group", "seek", group, "--file", "-", "--yes"}, more...)...).reads(file)
	}
	saved := chronik(t, "group", "show", "saved", "--json").succeeds(t)
	seek("saved", "\ufefftopic,partition,offset\r\nsaved-a,0,5\r\n\r\nsaved-b 1 0\r\n").succeeds(t)
	want("saved", "saved-a", 5, 3)
	want("saved", "saved-b", 2, 0)
	seek("saved", saved, "--topic", "saved-a").succeeds(t)
	want("saved", "saved-a", 2, 3)
	want("saved", "saved-b", 2, 0)
	seek("saved-new", saved).succeeds(t)
	want("saved-new", "saved-b", 2, 3)
	seek("saved-new", `[{"name": "g", "partitions": [{"topic": "saved-b", "partition": 1, "position": null}]}]`).succeeds(t)
	want("saved-new", "saved-b", 2, 0)
	seek("saved", "other,saved-a,0,1\nsaved,saved-a,0,4\n").succeeds(t)
	want("saved", "saved-a", 4, 3)
	seek("saved", "saved-a,0,6").fails(t, 1, "past the end")
	seek("saved", "saved-a,2,0").fails(t, 1, "no partition 2")
	seek("saved", "saved-a,0,1\nsaved-a,0,2").fails(t, 2, "two offsets")
	seek("saved", "saved-a,0,1\nsaved-a,1").fails(t, 2, "line 2")
	seek("saved", "").fails(t, 2, "no offsets")

	remove := func(more ...string) *call {
		return chronik(t, append([]string{"group", "delete-offsets", "saved", "--topic"}, more...)...)
	}
	if got := remove("saved-a").run(t); got.status == 0 || !strings.Contains(got.errors, "--yes") {
		t.Errorf("got %+v, want a refusal", got)
	}
	remove("saved-a:1", "--yes").succeeds(t)
	want("saved", "saved-a", 4, -1)
	join(t, "saved", "saved-b", false)
	remove("saved-*", "--yes").fails(t, 1, "members read topic saved-b")
	remove("saved-a", "--yes").succeeds(t)
	want("saved", "saved-a", -1, -1)
	remove("saved-a", "--yes").fails(t, 1, "no such offsets")
}
