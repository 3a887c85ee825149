package imports

import (
	"context"
	"errors"
	"fmt"
	"time"

	"github.com/twmb/franz-go/pkg/kadm"
	"github.com/twmb/franz-go/pkg/kerr"
	"golang.org/x/sync/errgroup"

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
	for _, one := range l {
		sum += len(one)
	}
	return int64(sum)
}

// copy continues the copy of a partition until it has all committed records below an offset.
func (c *copier) copy(ctx context.Context, at topicPartition, until protocol.Offset) error {
	end, err := c.to.offset(ctx, at, logEnd)
	if err != nil || end >= until {
		return err
	}
	group, ctx := errgroup.WithContext(ctx)
	loads := make(chan load, 1)
	group.Go(func() error {
		defer close(loads)
		return c.read(ctx, at, end, until, loads)
	})
	group.Go(func() error {
		for one := range loads {
			if err := c.write(ctx, at, one); err != nil {
				return err
			}
			c.copied(one.bytes())
		}
		return nil
	})
	return group.Wait()
}

// read fetches what the copy lacks.
func (c *copier) read(
	ctx context.Context, at topicPartition, from, until protocol.Offset, loads chan<- load,
) error {
	t := translator{covered: from, seen: from}
	send := func(one load) error {
		select {
		case loads <- one:
			return nil
		case <-ctx.Done():
			return ctx.Err()
		}
	}
	for moved := time.Now(); t.seen < until; {
		found, err := c.from.fetch(ctx, at, t.seen, loadBytes)
		if errors.Is(err, kerr.OffsetOutOfRange) {
			if err := c.skipDeleted(ctx, at, &t); err != nil {
				return err
			}
			continue
		}
		if err != nil {
			return err
		}
		before := t.seen
		batches, err := t.translate(found.records, found.aborted)
		switch {
		case err != nil:
			return fmt.Errorf("%s, partition %s: %w", c.from.role, at, err)
		case t.seen > before:
			moved = time.Now()
			if err := send(batches); err != nil {
				return err
			}
		case time.Since(moved) > retryTimeout:
			return fmt.Errorf("%s, partition %s: nothing comes from offset %d on", c.from.role, at, t.seen)
		default: // A new leader may not know the high watermark yet.
			if err := pause(ctx, minBackoff); err != nil {
				return err
			}
		}
	}
	rest, err := t.finish(until)
	if err != nil {
		return fmt.Errorf("%s, partition %s: %w", c.from.role, at, err)
	}
	c.end, c.gaps = t.covered, t.gaps
	return send(rest)
}

// skipDeleted advances the translator to the source's log start offset.
func (c *copier) skipDeleted(ctx context.Context, at topicPartition, t *translator) error {
	start, err := c.from.offset(ctx, at, logStart)
	if err != nil {
		return err
	}
	if start <= t.seen {
		return fmt.Errorf("%s, partition %s: the log ends before offset %d, where the copy goes on. The topic was "+
			"made anew: delete the copy to import it again", c.from.role, at, t.seen)
	}
	t.seen = start
	return nil
}

// write appends batches in order. After an ambiguous result it resumes from the target's log end offset.
func (c *copier) write(ctx context.Context, at topicPartition, batches []batch.Batch) error {
	for began := time.Now(); len(batches) > 0; {
		some := batches[:min(len(batches), loadBatches)]
		err := c.to.write(ctx, at, some)
		if err == nil {
			batches, began = batches[len(some):], time.Now()
			continue
		}
		if !errors.Is(err, errMisplaced) {
			return err
		}
		end, err := c.to.offset(ctx, at, logEnd)
		if err != nil {
			return err
		}
		left := after(batches, end)
		first, next := placeOf(batches, end), placeOf(left, end)
		if next != end && end > first || time.Since(began) > retryTimeout {
			return fmt.Errorf("%s, partition %s: the log ends at offset %d, and the copy goes on at %d. Somebody "+
				"else writes to the topic: delete it to import it anew", c.to.role, at, end, next)
		}
		if len(left) == len(batches) { // an earlier request is still being written, or the leader is a new one
			if err := pause(ctx, minBackoff); err != nil {
				return err
			}
		}
		batches = left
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
func (c *copier) trim(ctx context.Context, at topicPartition, start protocol.Offset) error {
	now, err := c.to.offset(ctx, at, logStart)
	if err != nil || now >= start {
		return err
	}
	offsets := kadm.Offsets{}
	offsets.AddOffset(at.topic, at.number, int64(start), -1)
	err = retry(ctx, func() error {
		answers, err := c.to.admin.DeleteRecords(ctx, offsets)
		if err = errors.Join(err, answers.Error()); errors.Is(err, kerr.PolicyViolation) {
			return errors.New("the leader still has the topic as compacted")
		}
		return err
	}, func() {})
	if err != nil {
		return fmt.Errorf("%s, partition %s: deleting what is before offset %d: %w", c.to.role, at, start, err)
	}
	return nil
}
