package upgrade

import (
	"context"
	"errors"
	"fmt"
	"path/filepath"
	"strings"
	"testing"
	"time"

	"github.com/twmb/franz-go/pkg/kadm"
	"github.com/twmb/franz-go/pkg/kerr"
	"github.com/twmb/franz-go/pkg/kgo"
	"github.com/twmb/franz-go/pkg/kmsg"

	"github.com/chronik-go/chronik/cmd/commands/offline"
	"github.com/chronik-go/chronik/storage/vfs"
)

// TestDirectoriesOfOlderVersions opens the data directories that older versions wrote and compares everything with
// what those versions reported. It sorts the directories, opens them again, compares again, and then works with them.
func TestDirectoriesOfOlderVersions(t *testing.T) {
	recordRelease(t, recorder.writeGeneral, []recorder{
		{nodes: 1, end: "stopped", walFileBytes: "1MiB"}, {nodes: 1, end: "killed", walFileBytes: "64MiB"},
		{nodes: 3, end: "stopped", walFileBytes: "1MiB"}, {nodes: 3, end: "killed", walFileBytes: "1MiB"},
		{nodes: joinedNode, end: "killed", walFileBytes: "1MiB"},
	}...)
	eachRecording(t, describedSuffix, func(t *testing.T, r recording) {
		files, err := filepath.Glob(filepath.Join(r.dir, "node*.toml"))
		if err != nil || len(files) == 0 {
			t.Fatalf("got the configuration files %v, %v", files, err)
		}
		if r.hasDrain() {
			files = r.finishDrain(t, files)
		}
		c := r.start(t, files...)
		c.awaitDescription(r.want, false)
		// Retention, compaction and the removal of orphans from the bucket run meanwhile, and must spare everything.
		<-time.After(5 * checkInterval)
		c.stop()
		for _, file := range files {
			_, err := offline.Sort(t.Context(), vfs.OS(), new(r.load(t, file)))
			must(t, err)
			if r.extended() {
				must(t, checkSorted(r.load(t, file).DataDir, sortedRecord, sharedTail, sharedRecord))
			}
		}

		c = r.start(t, files...)
		c.resume(c.awaitDescription(r.want, false))
		if r.extended() {
			c.resumeSchemas(0)
			c.resumeEvents()
		}
		if r.hasSettings() {
			c.until(c.endpoint.checkSettings)
		}
		c.stop()
		for _, pattern := range []string{"data*/*stray*", "data*/*/*stray*"} {
			if aside, _ := filepath.Glob(filepath.Join(r.dir, pattern)); len(aside) > 0 { // The pattern is valid.
				t.Errorf("the nodes have set aside %q", aside)
			}
		}
	})
}

// resume does what the clients of the older version would do next: the members of groups send heartbeats, producers
// write to each partition, and the open transaction commits.
func (c *cluster) resume(d *description) {
	c.t.Helper()
	ctx, cancel := context.WithTimeout(c.t.Context(), virtualDeadline)
	defer cancel()
	client, err := c.endpoint.connect()
	must(c.t, err)
	defer client.Close()
	for _, beat := range d.members {
		must(c.t, beat(ctx, client))
	}
	for _, topic := range d.topics {
		if topic.IsInternal || !takesAnyRecord(*topic.Topic) {
			continue
		}
		for _, p := range topic.Partitions {
			record := &kgo.Record{Topic: *topic.Topic, Partition: p.Partition, Key: []byte("key"), Value: []byte("more")}
			if err := client.ProduceSync(ctx, record).FirstErr(); err != nil {
				c.t.Errorf("write to %s-%d: %v", *topic.Topic, p.Partition, err)
			}
		}
	}
	must(c.t, commitOpenTransaction(ctx, client))
	c.until(func(ctx context.Context) error {
		after, err := describe(ctx, c.endpoint, false)
		return errors.Join(err, checkCommitted(after.String()))
	})
}

// takesAnyRecord is false for the topics that resumeSchemas and resumeEvents write to.
func takesAnyRecord(topic string) bool {
	return topic != schemasTopic && topic != validated && !strings.HasPrefix(topic, eventsTopic)
}

func commitOpenTransaction(ctx context.Context, client *kgo.Client) error {
	described, err := kadm.NewClient(client).DescribeTransactions(ctx, openTransaction)
	open := described[openTransaction]
	if err := errors.Join(err, open.Err); err != nil {
		return fmt.Errorf("describe the open transaction: %w", err)
	}
	request := kmsg.NewPtrEndTxnRequest()
	request.TransactionalID, request.Commit = openTransaction, true
	request.ProducerID, request.ProducerEpoch = open.ProducerID, open.ProducerEpoch
	answer, err := request.RequestWith(ctx, client)
	if err != nil {
		return fmt.Errorf("commit the open transaction: %w", err)
	}
	return kerr.ErrorForCode(answer.ErrorCode)
}

// checkCommitted fails unless a description shows the records and the offset of the transaction that was open.
func checkCommitted(text string) error {
	var end, stable int64
	_, line, _ := strings.Cut(text, "\n"+booked+"-0 ")
	if _, err := fmt.Sscanf(line, "0-%d, stable to %d", &end, &stable); err != nil || stable != end {
		return fmt.Errorf("%s ends at %d and is stable to %d: %v", booked, end, stable, err)
	}
	_, group, _ := strings.Cut(text, "\ngroup of "+openTransaction+" ")
	if _, next, _ := strings.Cut(group, "\n"); !strings.HasPrefix(next, "  offset of single-0: 5,") {
		return errors.New("the offset of the transaction is not committed")
	}
	return nil
}
