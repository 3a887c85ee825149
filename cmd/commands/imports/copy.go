package imports

import (
	"context"
	"errors"
	"fmt"
	"time"

	"github.com/twmb/franz-go/pkg/kadm"
	"github.com/twmb/franz-go/pkg/kerr"
	"golang.org/x/sync/errgroup"

	"github.com/chronik-go/chronik/actors/ops/mirror/rules"
	"github.com/chronik-go/chronik/internal/backoff"
	"github.com/chronik-go/chronik/internal/requests"
	"github.com/chronik-go/chronik/protocol"
	"github.com/chronik-go/chronik/protocol/batch"
)

// These bound the bytes of one fetch and the batches of one produce request. A partition has at most three
// loads in memory: one being written, one queued and one being read.
const (
	loadBytes   = 2 << 20
	loadBatches = 2000
)

// copier copies partitions from one cluster to the other.
type copier struct {
	from, to *cluster
	copied   func(bytes int64) // is told about what was written

	end  protocol.Offset // up to where copy has read the source, which may be beyond its goal
	gaps bool            // compaction had removed records from what copy has read
}

// load is a number of batches for a partition.
type load []batch.Batch

func (l load) bytes() int64 {
	sum := 0
	for _, encoded := range l {
		sum += len(encoded)
	}
	return int64(sum)
}

// copy continues the copy of a partition until it has all committed records below an offset.
func (c *copier) copy(ctx context.Context, partition topicPartition, until protocol.Offset) error {
	end, err := c.to.offset(ctx, partition, requests.LogEnd)
	if err != nil || end >= until {
		return err
	}
	group, ctx := errgroup.WithContext(ctx)
	loads := make(chan load, 1)
	group.Go(func() error {
		defer close(loads)
		return c.read(ctx, partition, end, until, loads)
	})
	group.Go(func() error {
		for batches := range loads {
			if err := c.write(ctx, partition, batches); err != nil {
				return err
			}
			c.copied(batches.bytes())
		}
		return nil
	})
	return group.Wait()
}

// read fetches what the copy lacks.
func (c *copier) read(
	ctx context.Context, partition topicPartition, from, until protocol.Offset, loads chan<- load,
) error {
	t := rules.NewRewriter(from)
	send := func(batches load) error {
		select {
		case loads <- batches:
			return nil
		case <-ctx.Done():
			return ctx.Err()
		}
	}
	for lastProgress := time.Now(); t.Seen < until; {
		fetched, next, err := c.from.fetch(ctx, partition, t.Seen)
		switch {
		case errors.Is(err, errLogEnds):
			return fmt.Errorf("%w, where the copy goes on. The topic was made anew: "+
				"delete the copy to import it again", err)
		case err != nil:
			return err
		case next > t.Seen: // The source has deleted the records before next.
			t.Seen = next
			continue
		}
		fetchOffset := t.Seen
		batches, err := t.Rewrite(fetched.RecordBatches, fetched.AbortedTransactions)
		switch {
		case err != nil:
			return fmt.Errorf("%s, partition %s: %w", c.from.role, partition, err)
		case t.Seen > fetchOffset:
			lastProgress = time.Now()
			if err := send(batches); err != nil {
				return err
			}
		case time.Since(lastProgress) > retryTimeout:
			return fmt.Errorf("%s, partition %s: nothing comes from offset %d on", c.from.role, partition, t.Seen)
		default: // A new leader may not know the high watermark yet.
			if err := backoff.Sleep(ctx, retryBackoff.Min); err != nil {
				return err
			}
		}
	}
	fillers, err := t.Finish(until)
	if err != nil {
		return fmt.Errorf("%s, partition %s: %w", c.from.role, partition, err)
	}
	c.end, c.gaps = t.Covered, t.Gaps
	return send(fillers)
}

// write appends batches in order. After an ambiguous result it resumes from the target's log end offset.
func (c *copier) write(ctx context.Context, partition topicPartition, batches []batch.Batch) error {
	for began := time.Now(); len(batches) > 0; {
		requestBatches := batches[:min(len(batches), loadBatches)]
		err := c.to.write(ctx, partition, requestBatches)
		if err == nil {
			batches, began = batches[len(requestBatches):], time.Now()
			continue
		}
		if !errors.Is(err, errMisplaced) {
			return err
		}
		end, err := c.to.offset(ctx, partition, requests.LogEnd)
		if err != nil {
			return err
		}
		remainder := after(batches, end)
		first, next := placeOf(batches, end), placeOf(remainder, end)
		if next != end && end > first || time.Since(began) > retryTimeout {
			return fmt.Errorf("%s, partition %s: the log ends at offset %d, and the copy goes on at %d. Somebody "+
				"else writes to the topic: delete it to import it anew", c.to.role, partition, end, next)
		}
		if len(remainder) == len(batches) { // an earlier request is still being written, or the leader is a new one
			if err := backoff.Sleep(ctx, retryBackoff.Min); err != nil {
				return err
			}
		}
		batches = remainder
	}
	return nil
}

// after returns the batches that a log which ends at an offset does not have yet.
func after(batches []batch.Batch, end protocol.Offset) []batch.Batch {
	for len(batches) > 0 && placeOf(batches, end) < end {
		batches = batches[1:]
	}
	return batches
}

// placeOf returns the target offset of the first batch, or end if there are no batches.
func placeOf(batches []batch.Batch, end protocol.Offset) protocol.Offset {
	if len(batches) == 0 {
		return end
	}
	offset, _ := batches[0].Place()
	return offset
}

// trim deletes the records of the copy before an offset.
func (c *copier) trim(ctx context.Context, partition topicPartition, start protocol.Offset) error {
	copyStart, err := c.to.offset(ctx, partition, requests.LogStart)
	if err != nil || copyStart >= start {
		return err
	}
	offsets := kadm.Offsets{}
	offsets.AddOffset(partition.topic, partition.number, int64(start), -1)
	err = retry(ctx, func() error {
		answers, err := c.to.admin.DeleteRecords(ctx, offsets)
		if err = errors.Join(err, answers.Error()); errors.Is(err, kerr.PolicyViolation) {
			return errors.New("the leader does not know that the topic is being imported")
		}
		return err
	})
	if err != nil {
		return fmt.Errorf("%s, partition %s: deleting what is before offset %d: %w",
			c.to.role, partition, start, err)
	}
	return nil
}
