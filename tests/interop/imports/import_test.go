package imports

import (
	"context"
	"fmt"
	"maps"
	"os"
	"os/exec"
	"path/filepath"
	"slices"
	"strconv"
	"strings"
	"syscall"
	"testing"
	"time"

	"github.com/twmb/franz-go/pkg/kadm"
	"github.com/twmb/franz-go/pkg/kgo"

	"github.com/chronik-go/chronik/tests/harness/kafka"
	"github.com/chronik-go/chronik/tests/harness/node"
)

var program string

// size is how much to copy in MiB; 0: nothing, since there need not be any Java.
var size, _ = strconv.Atoi(os.Getenv("CHRONIK_IMPORT_MIB"))

func TestMain(m *testing.M) {
	if size == 0 {
		fmt.Println("CHRONIK_IMPORT_MIB says how much to copy from a real Kafka, which takes Java and Maven")
		os.Exit(0)
	}
	os.Exit(node.Main(&program, m.Run))
}

// deadline bounds every wait. It grows with the amount that is copied, beyond the 20 MiB of make imports.
func deadline() time.Duration { return node.Deadline + time.Duration(max(0, size-20))*time.Second }

// bounded returns a context that ends with the test, or after the deadline.
func bounded(t *testing.T) context.Context {
	ctx, cancel := context.WithTimeout(t.Context(), deadline())
	t.Cleanup(cancel)
	return ctx
}

// eventually polls until a condition holds, and fails the test after the deadline.
func eventually(t *testing.T, what string, condition func() bool) {
	t.Helper()
	for begun := time.Now(); !condition(); time.Sleep(100 * time.Millisecond) {
		if time.Since(begun) > deadline() {
			t.Fatalf("waited %v for %s", deadline(), what)
		}
	}
}

// Topics of all kinds come over from Apache Kafka with their offsets, though the import is killed in the middle:
// records, configs and the positions of groups are equal then, and writing goes on where it was.
func TestTopicsOfKafkaComeOverWhole(t *testing.T) {
	broker := kafka.Start(t, nil)
	source, classes := broker.Address, broker.Classes
	topics := fill(t, source, max(2*len(kinds), min(50, size)), size<<20)
	rest(t, source, topics)
	commit(t, source, topics)
	data := filepath.Join(t.TempDir(), "data")
	importPartly(t, source, data)
	target := startChronik(t, data).Address
	copied, total := sum(t, target, topics), sum(t, source, topics)
	if copied == 0 || copied >= total {
		t.Fatalf("the import was killed with %d of %d offsets copied, want a part", copied, total)
	}
	t.Logf("killed with %d of %d offsets copied", copied, total)

	began := time.Now()
	again := start(t, source, target)
	if err := again.Wait(); err != nil {
		t.Fatalf("%v\n%s", err, output(t, again))
	}
	usage := again.ProcessState.SysUsage().(*syscall.Rusage)
	t.Logf("went on for %v, with at most %d MiB of memory and %v of processor time:\n%s", time.Since(began).Round(time.Millisecond),
		usage.Maxrss>>10, again.ProcessState.UserTime()+again.ProcessState.SystemTime(), output(t, again))

	configs := configsOf(t, source, topics)
	for _, topic := range topics {
		if key := topic + " retention.ms"; configs[key] == "" {
			configs[key] = "864000000" // Kafka has log.retention.hours=240, and describes that as a default.
		}
	}
	same(t, "configs", configsOf(t, target, topics), configs)
	same(t, "positions", positionsOf(t, target), positionsOf(t, source))
	want := look(t, source, topics)
	same(t, "records", look(t, target, topics), want)
	records := 0
	for one := range maps.Values(want) {
		records += one.records
	}
	t.Logf("%d records in %d partitions are equal", records, len(want))
	readWithJava(t, classes, target, want, "trimmed-0", "payments-0", "state-0")
}

// importPartly starts an import into a node with the given data directory, and kills it in the middle. The import reaches
// the node through a proxy that forwards only an eighth of the size, so it cannot finish however late the kill comes.
func importPartly(t *testing.T, source, data string) {
	t.Helper()
	p := listen(t, int64(size)<<20/8)
	target := startChronik(t, data, "CHRONIK_ADVERTISE="+p.address())
	go p.serve(target.Address)
	command := start(t, source, p.address(), "--at-once", "1")
	select {
	case <-p.exhausted:
	case <-bounded(t).Done():
		t.Fatalf("the import does not come forward:\n%s", output(t, command))
	}
	if err := command.Process.Kill(); err != nil {
		t.Fatal(err)
	}
	_ = command.Wait() // Its error is the signal.
	p.close()
	if err := target.Stop(deadline()); err != nil {
		t.Fatal(err)
	}
}

// readWithJava reads topics with Kafka's own consumer, across holes at the start, in the middle and at the end, up to the
// last records, which look has written behind them.
func readWithJava(t *testing.T, classes, address string, seen map[string]sight, topics ...string) {
	t.Helper()
	count := 0
	for name, one := range seen {
		if topic, _, _ := strings.Cut(name, "/"); slices.Contains(topics, topic) {
			count += one.records + 1
		}
	}
	text := kafka.Run(t, "java", kafka.JVM(classes, "org.apache.kafka.tools.consumer.ConsoleConsumer",
		"--bootstrap-server", address, "--include", strings.Join(topics, "|"), "--from-beginning",
		"--isolation-level", "read_committed", "--timeout-ms", fmt.Sprint(deadline().Milliseconds()),
		"--max-messages", strconv.Itoa(count))...)
	if want := fmt.Sprintf("Processed a total of %d messages", count); !strings.Contains(text, want) {
		t.Errorf("got %s, want %s", text[max(0, len(text)-500):], want)
	}
}

func startChronik(t *testing.T, data string, environment ...string) *node.Process {
	t.Helper()
	address, err := node.FreeAddress()
	if err != nil {
		t.Fatal(err)
	}
	process, err := node.Start(bounded(t), node.Options{Binary: program, Data: data, Address: address, Env: environment})
	if err != nil {
		t.Fatal(err)
	}
	t.Cleanup(process.Kill)
	return process
}

// start starts an import.
func start(t *testing.T, source, target string, more ...string) *exec.Cmd {
	t.Helper()
	command := exec.CommandContext(bounded(t), program, append([]string{"import", "--from", source, "--server", target, "--without", "acls", "--yes"}, more...)...)
	command.Env = []string{"HOME=" + t.TempDir()}
	log, err := os.Create(filepath.Join(t.TempDir(), "output"))
	if err != nil {
		t.Fatal(err)
	}
	defer log.Close()
	command.Stdout, command.Stderr = log, log
	command.SysProcAttr = &syscall.SysProcAttr{Pdeathsig: syscall.SIGKILL}
	if err := command.Start(); err != nil {
		t.Fatal(err)
	}
	return command
}

func output(t *testing.T, command *exec.Cmd) string {
	text, err := os.ReadFile(command.Stdout.(*os.File).Name())
	if err != nil {
		t.Fatal(err)
	}
	return string(text)
}

// sum adds up the end offsets of those of the topics that exist, as soon as all of their partitions have leaders.
func sum(t *testing.T, address string, topics []string) (total int64) {
	t.Helper()
	admin := kadm.NewClient(kafka.Connect(t, address))
	all, err := admin.ListTopics(bounded(t))
	if err != nil {
		t.Fatal(err)
	}
	names := slices.DeleteFunc(all.Names(), func(name string) bool { return !slices.Contains(topics, name) })
	var ends kadm.ListedOffsets
	eventually(t, "the end offsets of "+address, func() bool {
		ends, err = admin.ListEndOffsets(bounded(t), names...)
		return err == nil && ends.Error() == nil
	})
	ends.Each(func(one kadm.ListedOffset) { total += one.Offset })
	return total
}

// commit gives two groups positions, some with a text.
func commit(t *testing.T, address string, topics []string) {
	t.Helper()
	admin := kadm.NewClient(kafka.Connect(t, address))
	ends, err := admin.ListEndOffsets(bounded(t), topics...)
	if err != nil {
		t.Fatal(err)
	}
	for i, group := range []string{"billing", "audit"} {
		offsets := kadm.Offsets{}
		ends.Each(func(one kadm.ListedOffset) {
			offsets.Add(kadm.Offset{Topic: one.Topic, Partition: one.Partition, At: one.Offset / int64(i+1), LeaderEpoch: 0, Metadata: group})
		})
		if err := admin.CommitAllOffsets(bounded(t), group, offsets); err != nil {
			t.Fatal(err)
		}
	}
}

func positionsOf(t *testing.T, address string) map[string]string {
	t.Helper()
	found := map[string]string{}
	for name, group := range kadm.NewClient(kafka.Connect(t, address)).FetchManyOffsets(bounded(t), "billing", "audit") {
		if group.Err != nil {
			t.Fatal(group.Err)
		}
		group.Fetched.Each(func(one kadm.OffsetResponse) {
			found[name+" "+nameOf(one.Topic, one.Partition)] = fmt.Sprint(one.At, one.Metadata, one.Err)
		})
	}
	return found
}

// rest waits until the source has compacted what it can, and stops that: what it deletes later the copy still has.
func rest(t *testing.T, address string, topics []string) {
	t.Helper()
	admin := kadm.NewClient(kafka.Connect(t, address))
	for _, topic := range topics {
		if !strings.HasPrefix(topic, "state") {
			continue
		}
		eventually(t, topic+" to be compacted", func() bool { return firstOf(t, address, topic) > 0 })
		calm := []kadm.AlterConfig{{Op: kadm.DeleteConfig, Name: "segment.ms"}, {Name: "min.cleanable.dirty.ratio", Value: new("0.99")}}
		if _, err := admin.AlterTopicConfigs(bounded(t), calm, topic); err != nil {
			t.Fatal(err)
		}
	}
}

// firstOf returns the offset of the first record in the first partition of a topic.
func firstOf(t *testing.T, address, topic string) int64 {
	t.Helper()
	start := kgo.NewOffset().AtStart()
	reader := kafka.Connect(t, address, kgo.ConsumePartitions(map[string]map[int32]kgo.Offset{topic: {0: start}}))
	defer reader.Close()
	fetches := reader.PollFetches(bounded(t))
	if err := fetches.Err(); err != nil {
		t.Fatal(err)
	}
	records := fetches.Records()
	if len(records) == 0 {
		t.Fatalf("%s has no records", topic)
	}
	return records[0].Offset
}
