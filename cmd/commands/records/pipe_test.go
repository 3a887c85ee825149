package records

import (
	"context"
	"fmt"
	"io"
	"strings"
	"syscall"
	"testing"

	"github.com/twmb/franz-go/pkg/kgo"
)

func TestARoundedLongIsNoCorrection(t *testing.T) {
	sh := newShell(t)
	sh.register("orders", orderSchemas[0])
	sh.run(`{"id":1234567890123456789,"city":"Graz"}`, "write orders --value-subject orders")
	rounded := strings.ReplaceAll(sh.run("", "read orders --json"), "1234567890123456789", "1234567890123456800")
	sh.run(rounded+strings.ReplaceAll(rounded, `"Graz"`, `"Linz"`), "write fixed --json")
	sh.prints("1234567890123456789\tGraz\n1234567890123456789\tLinz\n", "read fixed --columns .id,.city")
}

func TestATargetIsNotTakenForAnOriginOfItsName(t *testing.T) {
	sh := newShell(t)
	sh.create("wider", 6)
	for topic, want := range map[string]string{"wider": "the usual producers", "new": "default retention"} {
		var input, notes strings.Builder
		for i := range 20 {
			fmt.Fprintf(&input, `{"topic":%q,"partition":0,"key":"k%d","value":"v"}`+"\n", topic, i)
		}
		world := sh.world
		world.Stdin, world.Stderr = strings.NewReader(input.String()), &notes
		if sh.must(sh.tryIn(world, "write --json "+topic)); !strings.Contains(notes.String(), want) {
			t.Errorf("%s: got %q, want a warning with %q", topic, &notes, want)
		}
	}
}

func TestANewKeyHasOnePartition(t *testing.T) {
	sh := newShell(t)
	sh.create("from", 2)
	sh.produce(&kgo.Record{Topic: "from", Key: []byte("a"), Value: []byte("v")},
		&kgo.Record{Topic: "from", Partition: 1, Key: []byte("b"), Value: []byte("v")})
	sh.run(strings.ReplaceAll(sh.run("", "read from --json"), `"key":"b"`, `"key":"a"`), "write to --json")
	if got := sh.content("to"); len(got) != 2 || got[0].partition != got[1].partition {
		t.Errorf("got %v, want two records in one partition", got)
	}
}

type readerFunc func([]byte) (int, error)

func (f readerFunc) Read(into []byte) (int, error) { return f(into) }

func TestTombstonesFindKeysThatAreNewerThanTheCommand(t *testing.T) {
	sh := newShell(t)
	sh.create("people", 6, "cleanup.policy=compact")
	world, count := sh.world, 0
	world.Stdin = readerFunc(func(into []byte) (int, error) {
		if count++; count > 12 {
			return 0, io.EOF
		}
		key := fmt.Append(nil, "person-", count)
		record := &kgo.Record{Topic: "people", Partition: byCRC32(key, 6), Key: key, Value: key}
		err := sh.client.ProduceSync(world.Context, record).FirstErr()
		return copy(into, string(key)+"|\n"), err
	})
	if sh.must(sh.tryIn(world, "write people -K | --tombstones")); sh.values("people") != 0 {
		t.Errorf("got %d values, want none", sh.values("people"))
	}
}

type writerFunc func([]byte) (int, error)

func (f writerFunc) Write(data []byte) (int, error) { return f(data) }

func TestFollowingFailsIfAnInterruptCutsItsOutput(t *testing.T) {
	sh := newShell(t)
	sh.run("record", "write orders")
	world := sh.world
	ctx, interrupt := context.WithCancel(world.Context)
	defer interrupt()
	world.Context, world.Stdout = ctx, writerFunc(func([]byte) (int, error) {
		interrupt()
		<-t.Context().Done()
		return 0, syscall.ENOSPC
	})
	if err := sh.tryIn(world, "read orders --follow"); err == nil {
		t.Error("got no error, although the record was not written")
	}
}
