package backup

import (
	"fmt"
	"testing"
	"time"

	"github.com/twmb/franz-go/pkg/kerr"

	"github.com/chronik-go/chronik/internal/finished"
	"github.com/chronik-go/chronik/internal/requests"
)

// finish sets the state of the share group workers in partition 0.
func (c *cluster) finish(topic string, start int64, ranges ...finished.Range) {
	c.t.Helper()
	at := requests.GroupOffset{Topic: requests.Topic{Name: topic}, Offset: start, Finished: finished.Of(ranges...)}
	response, err := c.client.Request(c.ctx, requests.CommitOffsets("workers", true, []requests.GroupOffset{at}))
	c.must(err, kerr.ErrorForCode(requests.CommitErrorCode(response)))
}

// useQueues raises the format of the metadata, after which backups have finished ranges.
func (c *cluster) useQueues() {
	c.t.Helper()
	c.create("queue", 1, "queue.groups=others")
	c.delete("queue")
}

func (c *cluster) hasFinished(want string) {
	c.t.Helper()
	known := requests.Known{}
	response, err := c.client.Request(c.ctx, known.FetchOffsets(true, false, "workers"))
	c.must(err)
	at := known.FetchedOffsets(response, "workers")[0].Offsets[0]
	if got := fmt.Sprint(at.Offset, at.Finished.List()); got != want {
		c.t.Errorf("got the start offset and the finished ranges %s, want %s", got, want)
	}
}

func TestFinishedRangesComeBackWithTheirRecords(t *testing.T) {
	virtual(t, func(t *testing.T) {
		c := start(t, t.TempDir(), 1)
		c.useQueues()
		c.create("jobs", 1)
		c.write("jobs", 0, 0, 10)
		until := pauseAround()
		c.write("jobs", 0, 10, 20)
		c.finish("jobs", 2, finished.Range{Start: 3, End: 5}, finished.Range{Start: 8, End: 20})
		c.backup()
		for want, flags := range map[string]Restore{"2 [{3 5} {8 20}]": {}, "2 [{3 5} {8 10}]": {Until: until}} {
			c.delete("jobs")
			time.Sleep(time.Second)
			c.restoreTopic(flags, "jobs")
			c.hasFinished(want)
		}
	})
}

// The previous release could not read such a backup.
func TestABackupHasNoFinishedRangesBeforeTheFirstQueue(t *testing.T) {
	virtual(t, func(t *testing.T) {
		c := start(t, t.TempDir(), 1)
		c.create("jobs", 1)
		c.write("jobs", 0, 0, 10)
		c.finish("jobs", 2, finished.Range{Start: 3, End: 5})
		c.backup()
		c.delete("jobs")
		time.Sleep(time.Second)
		c.restoreTopic(Restore{}, "jobs")
		c.hasFinished("2 []")
	})
}
