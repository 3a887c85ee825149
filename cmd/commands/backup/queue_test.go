package backup

import (
	"context"
	"fmt"
	"io"
	"strings"
	"testing"
	"time"

	"github.com/twmb/franz-go/pkg/kgo"

	"github.com/chronik-go/chronik/cmd/commands/queues"
	"github.com/chronik-go/chronik/cmd/commands/session"
	"github.com/chronik-go/chronik/protocol/job"
)

// runQueue runs a command that needs clients of its own, and returns its output.
func (c *cluster) runQueue(one command, asJSON bool) string {
	c.t.Helper()
	var out strings.Builder
	ctx, cancel := context.WithTimeout(c.ctx, time.Minute)
	defer cancel()
	c.must(one.Run(session.New(session.World{
		Context: ctx, Stdout: &out, Stderr: io.Discard,
		Connect: func(more ...kgo.Opt) (*kgo.Client, error) { return c.Client(c.t, more...), nil },
	}, &session.Flags{JSON: asJSON})))
	return out.String()
}

func (c *cluster) createQueue() {
	c.runQueue(&queues.Create{Topic: "jobs", Group: "workers", Partitions: 1}, false)
}

func (c *cluster) addLetters(count int) {
	c.t.Helper()
	for range count {
		letter := &kgo.Record{Topic: "dlq.jobs", Value: []byte("job"), Headers: []kgo.RecordHeader{
			{Key: job.LetterTopic, Value: []byte("jobs")}, {Key: job.LetterGroup, Value: []byte("workers")},
			{Key: job.LetterPartition, Value: []byte("0")},
		}}
		c.must(c.client.ProduceSync(c.ctx, letter).FirstErr())
	}
}

func (c *cluster) replays(want int) {
	c.t.Helper()
	says(c.t, c.runQueue(&queues.Replay{Topic: "jobs"}, false), fmt.Sprint(want, " jobs sent back"))
}

// successor backs a cluster up, kills it, and returns one that is restored from the backup.
func (c *cluster) successor() *cluster {
	c.t.Helper()
	c.backup()
	c.Kill()
	next := start(c.t, c.bucket, 1)
	next.restore()
	return next
}

func TestAReplayEndsAtSkippedOffsets(t *testing.T) {
	for name, letters := range map[string]struct{ replayed, before, after int }{
		"none": {}, "replayed": {replayed: 2}, "before": {before: 2}, "around": {before: 2, after: 3},
	} {
		t.Run(name, func(t *testing.T) {
			virtual(t, func(t *testing.T) {
				c := start(t, t.TempDir(), 1)
				c.createQueue()
				c.addLetters(letters.replayed)
				c.replays(letters.replayed)
				c.addLetters(letters.before)
				c = c.successor()
				c.addLetters(letters.after)
				c.replays(letters.before + letters.after)
				c.replays(0)
			})
		})
	}
}
