package crash

import (
	"context"
	"fmt"
	"time"

	"github.com/twmb/franz-go/pkg/kgo"

	"github.com/chronik-go/chronik/tests/harness/logcheck"
	"github.com/chronik-go/chronik/tests/harness/node"
	"github.com/chronik-go/chronik/tests/harness/topics"
)

// content is what the partitions hold, by offset.
type content [partitions][]logcheck.Entry

// readOn appends to c what the partitions hold behind it and returns when their present ends are reached. The
// deadline starts again with each fetch, because the log grows for as long as the test runs.
func (c *content) readOn(parent context.Context, address string) error {
	ctx, cancel := context.WithCancel(parent)
	defer cancel()
	hung := time.AfterFunc(node.Deadline, cancel)
	defer hung.Stop()
	client, err := kgo.NewClient(impatient(address)...)
	if err != nil {
		return err
	}
	defer client.Close()
	ends, err := topics.Offsets(ctx, client, topic, partitions, topics.Latest)
	if err != nil {
		return err
	}
	left := int64(0)
	from := make(map[int32]kgo.Offset)
	for p, end := range ends {
		from[int32(p)] = kgo.NewOffset().At(int64(len(c[p])))
		left += end - int64(len(c[p]))
	}
	if left == 0 {
		return nil
	}
	client.AddConsumePartitions(map[string]map[int32]kgo.Offset{topic: from})
	for left > 0 {
		hung.Reset(node.Deadline)
		fetches := client.PollFetches(ctx)
		if errs := fetches.Errors(); len(errs) > 0 {
			return fmt.Errorf("fetch partition %d: %w, %d records are missing", errs[0].Partition, errs[0].Err, left)
		}
		for records := fetches.RecordIter(); !records.Done(); {
			r := records.Next()
			reached, err := c.add(r)
			if err != nil {
				return err
			}
			if reached <= ends[r.Partition] {
				left--
			}
		}
	}
	return nil
}

// add takes the next record of a partition and returns the offset behind it.
func (c *content) add(r *kgo.Record) (int64, error) {
	if want := int64(len(c[r.Partition])); r.Offset != want {
		return 0, fmt.Errorf("partition %d: got offset %d, want %d", r.Partition, r.Offset, want)
	}
	id, err := parse(r.Value, r.Partition)
	if err != nil {
		return 0, fmt.Errorf("partition %d offset %d: %w", r.Partition, r.Offset, err)
	}
	c[r.Partition] = append(c[r.Partition], id.at(r.Offset))
	return r.Offset + 1, nil
}

// repetitions counts the records that stand more than once.
func (c *content) repetitions() int {
	count := 0
	for p := range c {
		seen := make(map[logcheck.Record]bool, len(c[p]))
		for _, e := range c[p] {
			if seen[e.Record] {
				count++
			}
			seen[e.Record] = true
		}
	}
	return count
}
