package commands

import (
	"bytes"
	"fmt"
	"os"
	"os/exec"
	"path/filepath"
	"strings"
	"testing"
	"time"

	"github.com/twmb/franz-go/pkg/kadm"
	"github.com/twmb/franz-go/pkg/kgo"
)

// newTopic creates a topic that keeps records of any time, and returns a client that writes to it.
func newTopic(t *testing.T, name string, partitions int32, more ...kgo.Opt) *kgo.Client {
	t.Helper()
	client := clientOf(t, append([]kgo.Opt{
		kgo.DefaultProduceTopic(name), kgo.RecordPartitioner(kgo.ManualPartitioner()), kgo.ProducerBatchMaxBytes(1 << 20),
	}, more...)...)
	if _, err := kadm.NewClient(client).CreateTopic(bounded(t), partitions, 1, map[string]*string{"retention.ms": new("-1")}, name); err != nil {
		t.Fatal(err)
	}
	return client
}

func produce(t *testing.T, client *kgo.Client, records ...*kgo.Record) {
	t.Helper()
	if err := client.ProduceSync(bounded(t), records...).FirstErr(); err != nil {
		t.Fatal(err)
	}
}

// numbered returns records with the values first to last, a minute apart, dealt to partitions in turn.
func numbered(first, last, partitions int) []*kgo.Record {
	var records []*kgo.Record
	for i := first; i <= last; i++ {
		records = append(records, &kgo.Record{
			Partition: int32(i % partitions), Value: fmt.Append(nil, i), Key: fmt.Append(nil, "k", i),
			Timestamp: time.Date(2026, 12, 1, 10, i, 0, 0, time.UTC),
			Headers:   []kgo.RecordHeader{{Key: "even", Value: fmt.Append(nil, i%2 == 0)}},
		})
	}
	return records
}

// lines returns the lines that hold the values first to last.
func lines(first, last int) string {
	var b strings.Builder
	for i := first; i <= last; i++ {
		fmt.Fprintln(&b, i)
	}
	return b.String()
}

// Each way to choose records prints exactly those, in order of time over all partitions.
func TestReadPrintsWhatWasAskedFor(t *testing.T) {
	t.Parallel()
	produce(t, newTopic(t, "read-choice", 3), numbered(1, 30, 3)...)
	for arguments, want := range map[string]string{
		"":                       lines(1, 30),
		"--from end":             "",
		"--from 5":               lines(16, 30), // in partition 1, which begins with 1
		"--from 5 --partition 0": "18\n21\n24\n27\n30\n",
		"--from 1796119440000 --until 1796119680": lines(4, 7),
		"--from 10":      "",
		"--to 999999999": lines(1, 30),
		"--topic read-choice --from-beginning --max-messages 2": lines(1, 2),
		"--to 2":                          lines(1, 6),
		"--last 7":                        lines(24, 30),
		"--last 2 --partition 1":          "25\n28\n",
		"--last 100":                      lines(1, 30),
		"--count 4":                       lines(1, 4),
		"--last 7 -n 2":                   "24\n25\n",
		"--key k7":                        "7\n",
		"--key /^k2[1-3]$/":               lines(21, 23),
		"--value 3":                       "3\n13\n23\n30\n",
		"--header even=true --value /^2/": "2\n20\n22\n24\n26\n28\n",
		"--header odd":                    "",
		"--from 2026-12-01T10:28Z":        lines(28, 30),
		"--from 2026-12-01T10:04Z --to 2026-12-01T10:08Z":      lines(4, 7),
		"--count 1 --key-separator =":                          "k1=1\n",
		"--count 1 --format %t/%p/%o:%k=%v,%s;%S;%T;%h{%k}\\n": "read-choice/1/0:k1=1,1;1;1796119260000;even\n",
	} {
		got := chronik(t, append([]string{"read", "read-choice"}, strings.Fields(arguments)...)...).succeeds(t)
		if got != want {
			t.Errorf("read %s: got %q, want %q", arguments, got, want)
		}
	}
	chronik(t, "read", "read-choice", "-p", "3").fails(t, 2, "no partition 3, only 0 to 2")
	chronik(t, "read", "read-choice", "--from", "2 131").fails(t, 2, "offset 2131 is past the end of the log, which is 10")
	chronik(t, "read", "read-choice", "--from", "5", "--to", "2").fails(t, 2, "--from is after --to")
	chronik(t, "read").fails(t, 2, "no topic")
	chronik(t, "read", "read-chioce").fails(t, 1, `no topic "read-chioce"`, "topic list")
	chronik(t, "read", "read-choice", "--from", "soon").fails(t, 2, "--from", "10m")
	chronik(t, "read", "read-choice", "--key", "/(/").fails(t, 2, "--key", "missing closing )")
	chronik(t, "read", "read-choice", "--format", "%q").fails(t, 2, "--format")
	chronik(t, "read", "read-choice", "--hex", "--json").fails(t, 2, "--json")
}

// What read --json prints, write --json takes: keys, values, headers and times survive, whatever bytes they are.
func TestATopicIsCopiedThroughAPipe(t *testing.T) {
	t.Parallel()
	when := time.Date(2026, 12, 1, 10, 30, 0, 123e6, time.UTC)
	client := newTopic(t, "copy-from", 2)
	produce(t, client,
		&kgo.Record{Partition: 1, Value: []byte("no key"), Timestamp: when},
		&kgo.Record{Key: []byte("gone"), Timestamp: when},
		&kgo.Record{Key: []byte{}, Value: []byte{}, Timestamp: when},
		&kgo.Record{Key: []byte("größe\x00\x1b[2J"), Value: []byte("\xff\xfe\r\n\"\\尺寸"), Timestamp: when, Headers: []kgo.RecordHeader{
			{Key: "a", Value: []byte("1")}, {Key: "a", Value: nil}, {Key: "\xff", Value: []byte("\x80")},
		}},
		&kgo.Record{Partition: 1, Value: []byte(strings.Repeat("é\n", 333_000)), Timestamp: when.Add(time.Hour)},
	)
	newTopic(t, "copy-to", 2)
	printed := chronik(t, "read", "--json", "copy-from").succeeds(t)
	var report struct{ Records int }
	chronik(t, "write", "--json", "copy-to").reads(printed).decodes(t, &report)
	if report.Records != 5 {
		t.Errorf("got %d records written, want 5", report.Records)
	}
	copied := chronik(t, "read", "--json", "copy-to").succeeds(t)
	if want := strings.ReplaceAll(printed, `"copy-from"`, `"copy-to"`); copied != want {
		t.Errorf("got %.1000q, want %.1000q", copied, want)
	}
	newTopic(t, "copy-csv", 2)
	table := chronik(t, "read", "--csv", "--separator", ";", "copy-from").succeeds(t)
	chronik(t, "write", "--csv", "--topic", "copy-csv").reads(table).succeeds(t)
	copied = chronik(t, "read", "--json", "copy-csv").succeeds(t)
	if want := strings.ReplaceAll(printed, `"copy-from"`, `"copy-csv"`); copied != want {
		t.Errorf("through CSV: got %.1000q, want %.1000q", copied, want)
	}
	for _, want := range []string{
		`"time":"2026-12-01T10:30:00.123Z","key":"gone","value":null,"headers":[]`, `"key":"","value":""`,
		`"key":"größe\u0000\u001b[2J","value_base64":"//4NCiJc5bC65a+4"`, `{"key_base64":"/w==","value_base64":"gA=="}`,
	} {
		if !strings.Contains(printed, want) {
			t.Errorf("got %.1000q, want %q in it", printed, want)
		}
	}
}

// A read ends where the topic ended when it began, whatever is at that place: markers of transactions are no
// records, and what was aborted or is still open is shown only to who asks for it.
func TestReadEndsBehindTransactions(t *testing.T) {
	t.Parallel()
	client := newTopic(t, "read-transactions", 1, kgo.TransactionalID("read-transactions"))
	for i, commit := range []kgo.TransactionEndTry{kgo.TryCommit, kgo.TryAbort, kgo.TryCommit, kgo.TryAbort} {
		if err := client.BeginTransaction(); err != nil {
			t.Fatal(err)
		}
		produce(t, client, numbered(10*i+1, 10*i+2, 1)...)
		if err := client.EndTransaction(bounded(t), commit); err != nil {
			t.Fatal(err)
		}
	}
	read := func(more ...string) string {
		return chronik(t, append([]string{"read", "read-transactions"}, more...)...).succeeds(t)
	}
	if got, want := read(), "1\n2\n21\n22\n"; got != want {
		t.Errorf("got %q, want %q", got, want)
	}
	if got := read("--last", "0"); got != "" {
		t.Errorf("the last 0 records: got %q", got)
	}
	if got, want := read("--last", "3"), "2\n21\n22\n"; got != want {
		t.Errorf("the last three: got %q, want %q", got, want)
	}
	if got, want := read("--uncommitted"), "1\n2\n11\n12\n21\n22\n31\n32\n"; got != want {
		t.Errorf("all: got %q, want %q", got, want)
	}
	if got, want := read("--group", "read-transactions"), "1\n2\n21\n22\n"; got != want {
		t.Errorf("a group: got %q, want %q", got, want)
	}
}

// A group goes on where it stopped, and has read only what was printed.
func TestReadAsMemberGoesOn(t *testing.T) {
	t.Parallel()
	client := newTopic(t, "read-group", 1)
	produce(t, client, numbered(1, 5, 1)...)
	read := func(more ...string) string {
		return chronik(t, append([]string{"read", "read-group", "--group", "readers"}, more...)...).succeeds(t)
	}
	if got, want := read("--count", "2"), lines(1, 2); got != want {
		t.Errorf("first: got %q, want %q", got, want)
	}
	if got, want := read(), lines(3, 5); got != want {
		t.Errorf("then: got %q, want %q", got, want)
	}
	produce(t, client, numbered(6, 7, 1)...)
	if got, want := read(), lines(6, 7); got != want {
		t.Errorf("after more was written: got %q, want %q", got, want)
	}
	if got := read(); got != "" {
		t.Errorf("with nothing left: got %q", got)
	}
}

// A group whose position has expired goes on with the oldest record there is: --from is for what it has not read.
func TestReadAsMemberGoesOnWhereRecordsBegin(t *testing.T) {
	t.Parallel()
	produce(t, newTopic(t, "read-begin", 1), numbered(1, 5, 1)...)
	commit(t, "read-begin", "read-begin", 1)
	expire(t, "read-begin", 3)
	got := chronik(t, "read", "read-begin", "--group", "read-begin", "--from", "end").succeeds(t)
	if want := lines(4, 5); got != want {
		t.Errorf("got %q, want %q", got, want)
	}
}

// expire deletes the records of the first partition of a topic before an offset.
func expire(t *testing.T, topic string, before int64) {
	t.Helper()
	gone := make(kadm.Offsets)
	gone.AddOffset(topic, 0, before, -1)
	deleted, err := kadm.NewClient(clientOf(t)).DeleteRecords(bounded(t), gone)
	if err == nil {
		err = deleted.Error()
	}
	if err != nil {
		t.Fatal(err)
	}
}

// A member that gets a partition whose records have expired meanwhile has nothing to wait for.
func TestReadAsMemberEndsWhereRecordsHaveExpired(t *testing.T) {
	t.Parallel()
	produce(t, newTopic(t, "read-expired", 1), numbered(1, 3, 1)...)
	holder := clientOf(t, kgo.ConsumerGroup("expired"), kgo.ConsumeTopics("read-expired"), kgo.DisableAutoCommit(),
		kgo.ConsumeResetOffset(kgo.NewOffset().AtStart()))
	awaitRecords(t, holder)
	screen := chronik(t, "read", "read-expired", "--group", "expired").atTerminal(t, 80)
	admins := kadm.NewClient(clientOf(t))
	eventually(t, "the command to join the group", func() bool {
		found, err := admins.DescribeGroups(bounded(t), "expired")
		if err != nil {
			t.Fatal(err)
		}
		return len(found["expired"].Members) == 2
	})
	expire(t, "read-expired", 3)
	holder.LeaveGroup()
	if status, shown := screen.ends(); status != 0 || shown != "" {
		t.Errorf("got status %d and %q, want an end without records", status, shown)
	}
}

// At a terminal new records appear as they come, cannot drive it, and Ctrl-C is a good end.
func TestFollowAtATerminal(t *testing.T) {
	t.Parallel()
	client := newTopic(t, "read-follow", 1)
	produce(t, client, &kgo.Record{Value: []byte("old \x1b]0;title\a größe")})
	screen := chronik(t, "read", "--follow", "read-follow").atTerminal(t, 80)
	screen.sees(`old \x1b]0;title\a größe`)
	produce(t, client, &kgo.Record{Value: []byte("new")})
	screen.sees("new")
	screen.types("\x03")
	if status, shown := screen.ends(); status != 0 || strings.Contains(shown, "\x1b") {
		t.Errorf("got status %d and %q, want 0 and no escapes", status, shown)
	}
}

// What is read through a pipe shows no progress: who reads from the pipe may write to the same terminal.
func TestReadThroughAPipeLeavesTheTerminalAlone(t *testing.T) {
	t.Parallel()
	client := newTopic(t, "read-pipe", 1)
	for range 3 {
		produce(t, client, &kgo.Record{Value: bytes.Repeat([]byte("x"), 200_000)})
	}
	c := chronik(t)
	slow := exec.CommandContext(bounded(t), "sh", "-c", program+" read read-pipe | (sleep 2; wc -c)")
	slow.Env = c.command.Env
	status, shown := (&call{command: slow, home: c.home}).atTerminal(t, 80).ends()
	if status != 0 || strings.TrimSpace(shown) != "600003" {
		t.Errorf("got status %d and %q, want the number alone", status, shown)
	}
}

// Lines become records without what editors and other systems put around them.
func TestWriteLines(t *testing.T) {
	t.Parallel()
	newTopic(t, "write-lines", 1)
	write := func(input string, arguments ...string) string {
		return chronik(t, append([]string{"write", "write-lines"}, arguments...)...).reads(input).succeeds(t)
	}
	if got, want := write("\ufeffone\r\ntwo\n\nfour"), "4 records written to write-lines, partition 0, offsets 0 to 3\n"; got != want {
		t.Errorf("got %q, want %q", got, want)
	}
	write("a\tb\tc\nd\t\n", "--key-separator", `\t`, "--tombstones", "--header", "from=a=b,c", "--compression", "zstd")
	write("whole\r\nfile\n", "--whole", "--key", "k")
	file := filepath.Join(t.TempDir(), "größe.txt")
	if err := os.WriteFile(file, []byte("of a file\n"), 0o600); err != nil {
		t.Fatal(err)
	}
	write("", file)
	got := chronik(t, "read", "write-lines", "--format", `%k|%v|%h{%k:%v}\n`).succeeds(t)
	want := "|one|\n|two|\n||\n|four|\na|b\tc|from:a=b,c\nd||from:a=b,c\nk|whole\r\nfile\n|\n|of a file|\n"
	if got != want {
		t.Errorf("got %q, want %q", got, want)
	}
}

// A line that cannot be written is named, and what was before it is written and counted.
func TestWriteStopsAtABrokenLine(t *testing.T) {
	t.Parallel()
	newTopic(t, "write-broken", 1)
	for name, c := range map[string]struct {
		arguments, input string
		want             []string
	}{
		"no key":       {"--key-separator :", "a:1\nb:2\nc\n", []string{"line 3", "no key", "2 records written before"}},
		"no JSON":      {"--json", `{"value":"1"}` + "\n\nvalue\n", []string{"line 3", "1 record written before"}},
		"a wrong name": {"--json", `{"vlaue":"1"}`, []string{"line 1", "vlaue"}},
		"no value":     {"--json", `{"key":"1"}`, []string{"line 1", "no value"}},
		"too large":    {"", "1\n" + strings.Repeat("x", 2<<20), []string{"line 2", "max.message.bytes", "1 record written before"}},
		"partition":    {"--json", `{"partition":7,"value":"1"}`, []string{"line 1", "partition 7", "--by-key"}},
	} {
		t.Run(name, func(t *testing.T) {
			arguments := append([]string{"write", "write-broken"}, strings.Fields(c.arguments)...)
			chronik(t, arguments...).reads(c.input).fails(t, 1, c.want...)
		})
	}
	if got := chronik(t, "read", "write-broken", "--from", "start").succeeds(t); strings.Count(got, "\n") != 4 {
		t.Errorf("got %q, want the 4 records that were reported", got)
	}
}

func TestAFileWithABrokenLineIsNotWritten(t *testing.T) {
	t.Parallel()
	newTopic(t, "write-checked", 1)
	file := filepath.Join(t.TempDir(), "keyed.txt")
	if err := os.WriteFile(file, []byte("a:1\n\nb\n"), 0o600); err != nil {
		t.Fatal(err)
	}
	chronik(t, "write", "write-checked", file, "-K", ":").fails(t, 1, "line 3", "nothing was written")
	if got := chronik(t, "read", "write-checked").succeeds(t); got != "" {
		t.Errorf("got %q, want no records", got)
	}
}

func TestWriteRefusesRecordsOlderThanTheRetention(t *testing.T) {
	t.Parallel()
	input := fmt.Sprintf(`[{"key":1,"value":1,"time":"2001-01-01"},{"key":2,"value":2,"time":%d}]`, time.Now().Unix())
	for i, setting := range []string{"retention.ms=1d", "retention.ms=-1", "cleanup.policy=compact"} {
		topic := fmt.Sprint("write-old-", i)
		chronik(t, "topic", "create", topic, setting).succeeds(t)
		got := chronik(t, "write", "--json", topic).reads(input).run(t)
		if isRefused := i == 0; (got.status == 1) != isRefused || strings.Contains(got.errors, "--allow-expired") != isRefused {
			t.Errorf("%s: got %+v", setting, got)
		}
		got = chronik(t, "write", "--json", topic, "--allow-expired").reads(input).run(t)
		if got.status != 0 || strings.Contains(got.errors, "1 record is older than the retention") != (i == 0) {
			t.Errorf("%s: got %+v", setting, got)
		}
	}
}

// A topic can be for small records only, and what fits is written.
func TestWriteToATopicForSmallRecords(t *testing.T) {
	t.Parallel()
	small := "300"
	configs := map[string]*string{"max.message.bytes": &small}
	if _, err := kadm.NewClient(clientOf(t)).CreateTopic(bounded(t), 1, 1, configs, "write-small"); err != nil {
		t.Fatal(err)
	}
	write := chronik(t, "write", "write-small").reads(strings.Repeat("some text\n", 100))
	if got, want := write.succeeds(t), "100 records written"; !strings.HasPrefix(got, want) {
		t.Errorf("got %q, want %q", got, want)
	}
	chronik(t, "write", "write-small").reads(strings.Repeat("x", 290)).fails(t, 1, "at most 300 (max.message.bytes)")
	chronik(t, "write", "write-small", "--whole", "--tombstones").fails(t, 2, "--tombstones")
}

// Who lacks a permission is told which, and nothing is read or written.
func TestRecordsWithoutPermission(t *testing.T) {
	t.Parallel()
	client := newTopic(t, "records-closed", 1)
	produce(t, client, &kgo.Record{Value: []byte("secret")})
	admins := kadm.NewClient(client)
	created, err := admins.AlterUserSCRAMs(bounded(t), nil, []kadm.UpsertSCRAM{{
		User: "records-stranger", Mechanism: kadm.ScramSha512, Iterations: 4096, Password: "pass word",
	}})
	if err != nil || created.Error() != nil {
		t.Fatal(err, created.Error())
	}
	chronik(t, "read", "records-closed").as("records-stranger", "pass word").fails(t, 1, "records-closed", "acl")
	chronik(t, "write", "records-closed").as("records-stranger", "pass word").reads("x\n").fails(t, 1, "records-closed", "acl")
	allow(t, "records-stranger", kadm.NewACLs().Topics("records-closed").Operations(kadm.OpDescribe))
	got := chronik(t, "read", "records-closed").as("records-stranger", "pass word").run(t)
	if got.status != 1 || !strings.Contains(got.errors, "acl --help") || strings.Contains(got.errors, "damaged") {
		t.Errorf("who may only see that there are records: got %+v", got)
	}
	if got := chronik(t, "read", "records-closed").succeeds(t); got != "secret\n" {
		t.Errorf("got %q, want only what was there", got)
	}
}
