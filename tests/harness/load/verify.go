package load

import (
	"context"
	"fmt"
	"slices"

	"github.com/twmb/franz-go/pkg/kgo"

	"github.com/chronik-go/chronik/tests/harness/logcheck"
	"github.com/chronik-go/chronik/tests/harness/topics"
)

// Verify reads the whole topic through one node and compares it with the ledgers of all loads that wrote to
// it. Every acknowledged record must be at its offset with its content, and each producer's records must be
// in order, without gaps or duplicates. No load may be running.
func Verify(ctx context.Context, seed string, loads ...*Load) error {
	options := loads[0].options
	client, err := kgo.NewClient(append(options.Impatient(seed), kgo.FetchMaxWait(fetchWait))...)
	if err != nil {
		return err
	}
	defer client.Close()
	ends, err := topics.Offsets(ctx, client, options.Topic, options.Partitions, topics.Latest)
	if err != nil {
		return err
	}
	left, from := int64(0), make(map[int32]kgo.Offset)
	for p, end := range ends {
		left += end
		from[int32(p)] = kgo.NewOffset().At(0)
	}
	logs := make([][]logcheck.Entry, options.Partitions)
	skipped := make([]int64, options.Partitions)
	client.AddConsumePartitions(map[string]map[int32]kgo.Offset{options.Topic: from})
	for left > 0 {
		fetches := client.PollFetches(ctx)
		if errs := fetches.Errors(); len(errs) > 0 {
			return fmt.Errorf("fetch %s-%d: %w, %d records are missing",
				options.Topic, errs[0].Partition, errs[0].Err, left)
		}
		for records := fetches.RecordIter(); !records.Done(); left-- {
			r := records.Next()
			id, err := parse(r.Value, r.Partition)
			want := int64(len(logs[r.Partition])) + skipped[r.Partition]
			if from, lost := loads[0].ledger.writtenOff[r.Partition]; lost && want == from && r.Offset > want {
				skipped[r.Partition], left = r.Offset-want, left-(r.Offset-want)
			} else if err == nil && r.Offset != want {
				err = fmt.Errorf("offset %d is due", want)
			}
			if err != nil {
				return fmt.Errorf("partition %d offset %d: %w", r.Partition, r.Offset, err)
			}
			logs[r.Partition] = append(logs[r.Partition], id.at(r.Offset))
		}
	}
	return compare(logs, loads)
}

// compare checks the records of each partition against the acknowledgements.
func compare(logs [][]logcheck.Entry, loads []*Load) error {
	for index, log := range logs {
		checker := logcheck.Checker{OrderOf: func(string) logcheck.Order { return logcheck.Consecutive }}
		name := fmt.Sprintf("%s-%d", loads[0].options.Topic, index)
		for _, l := range loads {
			for _, acked := range l.ledger.acked[index] {
				checker.Promise(name, acked)
			}
		}
		if checker.Compare(name, "the reader", logcheck.Everything, log); checker.Err() != nil {
			return checker.Err()
		}
	}
	return nil
}

// WriteOff removes the records from an offset on from the ledger, for a test that loses them on purpose. It
// returns their number. Verify then accepts skipped offsets there.
func (l *Load) WriteOff(partition int32, from int64) int {
	l.ledger.mu.Lock()
	defer l.ledger.mu.Unlock()
	before := l.ledger.acked[partition]
	kept := slices.DeleteFunc(before, func(e logcheck.Entry) bool { return e.Offset >= from })
	l.ledger.acked[partition] = kept
	if l.ledger.writtenOff == nil {
		l.ledger.writtenOff = map[int32]int64{}
	}
	l.ledger.writtenOff[partition] = from
	return len(before) - len(kept)
}
