package manual

import (
	"fmt"
	"path/filepath"
	"slices"
	"strconv"
	"strings"
	"syscall"
	"testing"

	"github.com/twmb/franz-go/pkg/kadm"
	"github.com/twmb/franz-go/pkg/kgo"
)

// The broker is killed twice while the job has a transaction open. The first time the job keeps running. The
// second time it is killed too, and is resumed from its checkpoint as the page says.
func TestFlinkIsExactlyOnceThroughKills(t *testing.T) {
	t.Parallel()
	b := startBroker(t, freeAddress(t))
	b.follow(b.recipe("integrations.md", "Process a topic exactly once with Flink"))
	flink, output := b.jobs[0], b.newReader("shouts")
	producer := b.client(kgo.RecordPartitioner(kgo.ManualPartitioner()))
	want := []string{"HELLO"}
	write := func(topic, prefix string, count int) {
		var records []*kgo.Record
		for i := range count {
			value := fmt.Sprint(prefix, len(want))
			records = append(records, &kgo.Record{Topic: topic, Partition: int32(i % 3), Value: []byte(value)})
			want = append(want, strings.ToUpper(value))
		}
		if err := producer.ProduceSync(b.context(), records...).FirstErr(); err != nil {
			t.Fatal(err)
		}
	}
	writeWords := func() { write("words", "word-", 300) }

	b.killInTransaction(flink, "shouts", writeWords)
	flink.signal(syscall.SIGCONT)
	b.launch()
	writeWords()
	output.awaitValues(want)

	b.killInTransaction(flink, "shouts", writeWords)
	flink.kill()
	b.launch()
	b.jobs = []*job{b.start(flink.line + " " + newestCheckpoint(t, b.dir))}
	writeWords()
	output.awaitValues(want)

	// The job has processed all its input, so a duplicate would stand before these last records.
	write("shouts", "END-", 3)
	output.awaitValues(want)
	output.expectExactlyOnce(want)
}

// killInTransaction feeds a job until it has an open transaction in the topic, and kills the broker. The job is
// frozen before the decisive look, so it cannot commit in between on any machine. It stays frozen.
func (b *broker) killInTransaction(writer *job, topic string, feed func()) {
	b.t.Helper()
	admin := kadm.NewClient(b.client())
	b.await("an open transaction", func() bool {
		feed()
		writer.signal(syscall.SIGSTOP)
		if b.hasOpenTransaction(admin, topic) {
			return true
		}
		writer.signal(syscall.SIGCONT)
		return false
	})
	b.process.Kill()
}

// newestCheckpoint returns the directory chk-N with the highest N among the complete checkpoints.
func newestCheckpoint(t *testing.T, dir string) string {
	t.Helper()
	complete, err := filepath.Glob(filepath.Join(dir, "checkpoints/*/chk-*/_metadata"))
	if err != nil || len(complete) == 0 {
		t.Fatalf("found no checkpoint: %v", err)
	}
	number := func(metadata string) int {
		n, _ := strconv.Atoi(strings.TrimPrefix(filepath.Base(filepath.Dir(metadata)), "chk-")) // Flink names it.
		return n
	}
	newest := slices.MaxFunc(complete, func(a, b string) int { return number(a) - number(b) })
	return strings.TrimPrefix(filepath.Dir(newest), dir+"/")
}
