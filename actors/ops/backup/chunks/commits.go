package chunks

import (
	"context"

	"github.com/chronik-go/chronik/actors/coordinator/groups/records"
	"github.com/chronik-go/chronik/actors/ops/backup/manifest"
	"github.com/chronik-go/chronik/protocol"
	"github.com/chronik-go/chronik/protocol/batch"
)

// commitBytes is how much of __consumer_offsets is read at once.
const commitBytes = 1 << 20

// commits returns the last offset of each group and partition that a transaction has committed between two
// cuts. It sets compacted if compaction may have removed some of them.
//
// The job has fetched the offsets of all groups after the first cut. A plain commit or a deletion before that
// cut is therefore known to the job, and overrides the transactions before it. Later ones are ignored, since
// the output that they stand for may be beyond the second cut.
func (l *Leader) commits(ctx context.Context, r *Commits) (commits []Commit, compacted bool, err error) {
	led, err := l.open(r.Partition)
	if err != nil {
		return nil, false, err
	}
	open, last := newOpenSet(r.Until.Open), map[records.OffsetKey]records.Offset{}
	next, end := max(protocol.Offset(r.Since.Stable()), led.view.Start()), protocol.Offset(r.Until.End)
	for next < end && ctx.Err() == nil {
		found, _, err := led.read(next, end, commitBytes)
		for i := 0; i < len(found.committed) && err == nil; i++ {
			b := found.committed[i]
			if b.IsTransactional() && !open.has(b) || !b.IsTransactional() && int64(b.BaseOffset()) < r.Since.End {
				err = applyCommits(last, b)
			}
		}
		if err != nil {
			return nil, false, err
		}
		next = found.next
	}
	for key, offset := range last {
		commits = append(commits, Commit{Group: []byte(key.Group), Name: key.Topic, Position: manifest.Position{
			Topic: manifest.TopicID(offset.TopicID), Partition: key.Partition, Offset: offset.Offset,
			Metadata: []byte(offset.Metadata),
		}})
	}
	return commits, led.log.CompactionState().Mapped > protocol.Offset(r.Since.Stable()), ctx.Err()
}

// applyCommits adds the offsets of a transactional batch to last, and removes those that a plain batch has.
func applyCommits(last map[records.OffsetKey]records.Offset, b batch.Batch) error {
	var undecodable error
	err := b.Records(func(record batch.Record) bool {
		key, is := records.Key(record.Key).(records.OffsetKey)
		if is && b.IsTransactional() && record.Value != nil {
			last[key], undecodable = records.ReadOffset(record.Value)
		} else if is {
			delete(last, key)
		}
		return undecodable == nil
	})
	if err != nil {
		return err
	}
	return undecodable
}
