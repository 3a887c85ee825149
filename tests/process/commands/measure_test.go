package commands

import (
	"encoding/json"
	"strings"
	"testing"

	"github.com/twmb/franz-go/pkg/kadm"

	"github.com/chronik-go/chronik/tests/harness/node"
)

// untimed is a duration for --for with which a bench ends by its amount, or by Ctrl-C, however slow the machine is.
var untimed = node.Deadline.String()

// leftovers returns the topics that measurements have made.
func leftovers(t *testing.T) []string {
	t.Helper()
	var found []struct{ Name string }
	chronik(t, "topic", "list", "--json").decodes(t, &found)
	var names []string
	for _, topic := range found {
		if strings.HasPrefix(topic.Name, "chronik-measure-") {
			names = append(names, topic.Name)
		}
	}
	return names
}

// A ping prints what each step took and leaves nothing behind, also when it is ended with Ctrl-C.
func TestPing(t *testing.T) {
	got := chronik(t, "ping", "--count", "2", "--every", "1ms").succeeds(t)
	if strings.Count(got, "connect") != 1 || strings.Count(got, "write") != 2 || strings.Count(got, "read") != 2 {
		t.Errorf("got %q, want one connect, two writes and reads", got)
	}
	var first struct {
		Connect float64 `json:"connect_ms"`
		Write   float64 `json:"write_ms"`
		Read    float64 `json:"read_ms"`
	}
	line, _, _ := strings.Cut(chronik(t, "ping", "--json").succeeds(t), "\n")
	if err := json.Unmarshal([]byte(line), &first); err != nil || min(first.Connect, first.Write, first.Read) <= 0 {
		t.Errorf("got %q with error %v, want three times", line, err)
	}
	screen := chronik(t, "ping", "--count", "0", "--every", "10ms").atTerminal(t, 80)
	screen.sees("read")
	screen.types("\x03")
	if status, shown := screen.ends(); status != 0 {
		t.Errorf("after Ctrl-C: got status %d, want 0: %q", status, shown)
	}
	if names := leftovers(t); len(names) > 0 {
		t.Errorf("got topics %v left behind", names)
	}
}

// A bench reads back all that it wrote, says how fast both went, and cleans up.
func TestBench(t *testing.T) {
	var got struct {
		Partitions int
		Write      struct{ Records, Bytes int64 }
		Read       struct {
			Records, Bytes int64
			P99            float64 `json:"p99_ms"`
		}
	}
	chronik(t, "bench", "--json", "--for", untimed, "--warm-up", "100ms", "--most", "8MiB", "--size", "100", "-p", "2").decodes(t, &got)
	if got.Partitions != 2 || got.Write.Records == 0 || got.Write.Bytes != 100*got.Write.Records {
		t.Errorf("got %+v, want two partitions with records of 100 bytes", got)
	}
	if got.Read.Records < got.Write.Records || got.Read.P99 <= 0 {
		t.Errorf("got %+v, want at least as much read as written", got)
	}
	screen := chronik(t, "bench", "--for", untimed, "--most", "100KiB", "--rate", "500", "--warm-up", "0s").atTerminal(t, 100)
	if status, shown := screen.ends(); status != 0 || !strings.Contains(shown, "RECORDS/S") {
		t.Errorf("got status %d and %q, want 0 and a table", status, shown)
	}
	if names := leftovers(t); len(names) > 0 {
		t.Errorf("got topics %v left behind", names)
	}
	chronik(t, "bench", "--size", "2MiB").fails(t, 2, "--size")
}

// A bench leaves no more on the disks than it was allowed to, with what it wrote to warm up.
func TestBenchWritesNoMoreThanAllowed(t *testing.T) {
	newTopic(t, "measure-most", 1)
	chronik(t, "bench", "--topic", "measure-most", "--size", "1KiB", "--most", "1MiB", "--for", untimed).succeeds(t)
	ends, err := kadm.NewClient(clientOf(t)).ListEndOffsets(bounded(t), "measure-most")
	if err != nil {
		t.Fatal(err)
	}
	if end, _ := ends.Lookup("measure-most", 0); end.Offset < 900 || end.Offset > 1024 {
		t.Errorf("got %d records of 1 KiB, want at most 1 MiB of them, and not much less", end.Offset)
	}
	chronik(t, "bench", "--copies", "9").fails(t, 1, "make a topic to measure with")
}

// A bench shows how far it is. Who ends one that may not remove its topic is told what is left behind.
func TestBenchTellsOfATopicThatIsLeft(t *testing.T) {
	makeUser(t, "benchmaker", "pass word")
	allow(t, "benchmaker", kadm.NewACLs().Topics("*").
		Operations(kadm.OpCreate, kadm.OpRead, kadm.OpWrite, kadm.OpDescribe))
	defer func() { // An ACL for all topics would show in the tests of other commands.
		chronik(t, "acl", "remove", "benchmaker", "--yes").succeeds(t)
	}()
	got := chronik(t, "bench", "--for", untimed, "--warm-up", "0s", "--most", "1MiB").as("benchmaker", "pass word").run(t)
	if !strings.Contains(got.out, "6 partitions, 1 replica,") {
		t.Errorf("who may not see configs: got %+v", got)
	}
	if _, err := kadm.NewClient(clientOf(t)).DeleteTopics(bounded(t), leftovers(t)...); err != nil {
		t.Error(err)
	}
	screen := chronik(t, "bench", "--for", untimed, "--rate", "100").as("benchmaker", "pass word").atTerminal(t, 80)
	screen.sees("wrote")
	screen.types("\x03")
	_, shown := screen.ends()
	left := leftovers(t)
	if len(left) != 1 || !strings.Contains(shown, "topic "+left[0]+" is still there") {
		t.Errorf("got %q, want the name of what is left: %q", shown, left)
	}
	if _, err := kadm.NewClient(clientOf(t)).DeleteTopics(bounded(t), left...); err != nil {
		t.Error(err)
	}
}

// Who may not make topics is told what to do, and can use one that exists.
func TestMeasuringWithoutPermission(t *testing.T) {
	client := newTopic(t, "measure-given", 1)
	admins := kadm.NewClient(client)
	created, err := admins.AlterUserSCRAMs(bounded(t), nil, []kadm.UpsertSCRAM{{
		User: "measurer", Mechanism: kadm.ScramSha512, Iterations: 4096, Password: "pass word",
	}})
	if err != nil || created.Error() != nil {
		t.Fatal(err, created.Error())
	}
	chronik(t, "ping").as("measurer", "pass word").fails(t, 1, "--topic", "acl")
	allowed := kadm.NewACLs().Topics("measure-given").ResourcePatternType(kadm.ACLPatternLiteral).
		Operations(kadm.OpRead, kadm.OpWrite, kadm.OpDescribe).Allow("User:measurer").AllowHosts("*")
	if _, err := admins.CreateACLs(bounded(t), allowed); err != nil {
		t.Fatal(err)
	}
	chronik(t, "ping", "--topic", "measure-given").as("measurer", "pass word").succeeds(t)
}
