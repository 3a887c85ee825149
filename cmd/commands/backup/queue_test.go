package backup

import (
	"context"
	"encoding/json"
	"fmt"
	"io"
	"net/http"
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

// hasDead checks the dead jobs in queue show and in the metrics.
func (c *cluster) hasDead(want int64) {
	c.t.Helper()
	var shown []struct{ Dead int64 }
	if c.must(json.Unmarshal([]byte(c.runQueue(&queues.Show{}, true)), &shown)); shown[0].Dead != want {
		c.t.Errorf("queue show has %d dead jobs, want %d", shown[0].Dead, want)
	}
	client := &http.Client{Transport: withKey{c, apiKey}}
	response, err := client.Get("http://node-1/metrics/kafka")
	c.must(err)
	defer response.Body.Close()
	page, err := io.ReadAll(response.Body)
	c.must(err)
	says(c.t, string(page), fmt.Sprintln(`state="dead",topic="dlq.jobs"}`, want))
}

func TestSkippedOffsetsAreNoDeadJobs(t *testing.T) {
	virtual(t, func(t *testing.T) {
		c := start(t, t.TempDir(), 1)
		c.createQueue()
		c = c.successor()
		c.hasDead(0)
		c.addLetters(2)
		c.hasDead(2)
		c = c.successor().successor()
		c.hasDead(2)
		c.addLetters(3)
		c.hasDead(5)
		c.trim("dlq.jobs", gap+1)
		c.hasDead(4)
		c.trim("dlq.jobs", gap+100)
		c.hasDead(3)
		c.replays(3)
		c.hasDead(0)
	})
}
