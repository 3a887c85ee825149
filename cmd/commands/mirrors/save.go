package mirrors

import (
	"bytes"
	"cmp"
	"context"
	"errors"
	"fmt"
	"math"
	"slices"
	"strconv"
	"time"

	"github.com/twmb/franz-go/pkg/kerr"
	"github.com/twmb/franz-go/pkg/kgo"

	"github.com/chronik-go/chronik/actors/adminclient/ops"
	"github.com/chronik-go/chronik/actors/config"
	"github.com/chronik-go/chronik/actors/metadata/image"
	"github.com/chronik-go/chronik/actors/metadata/image/kafkaconfig"
	"github.com/chronik-go/chronik/actors/ops/mirror/api"
	"github.com/chronik-go/chronik/actors/partition"
	"github.com/chronik-go/chronik/internal/backoff"
	"github.com/chronik-go/chronik/internal/logreader"
	"github.com/chronik-go/chronik/protocol"
	"github.com/chronik-go/chronik/protocol/batch"
)

const (
	// offsetHeader has the offset that a saved record had.
	offsetHeader = "chronik.offset"
	// finalTimeout is how long the command waits for open transactions. Most end after a minute.
	finalTimeout = 75 * time.Second
	// deliveryTimeout is how long a saved record may wait for its acknowledgement.
	deliveryTimeout = 30 * time.Second
)

var errStillOpen = errors.New("a topic that is to be deleted is read-only now, but still has an open " +
	"transaction; see transaction list, and repeat the command when it has ended")

// save says where the records go that only this cluster has of a topic.
type save struct {
	Topic   string `json:"topic"`
	To      string `json:"to"`
	Records int64  `json:"records"`
}

// saveName contains a part of the topic's id, so that a repeated command finds its own topic and no other.
func saveName(topic *api.PlannedTopic) string {
	const longest = 220
	id, _ := image.ParseTopicID(topic.ID) // The node has written it.
	return fmt.Sprintf("%s-unmirrored-%x", topic.Name[:min(len(topic.Name), longest)], id[:4])
}

// countSaves counts the committed records that the source lacks.
func (w *adding) countSaves() error {
	w.saves = nil
	for _, topic := range w.topicsIn(api.Diverged) {
		s := &save{Topic: topic.Name, To: saveName(&topic)}
		for index := range int32(len(topic.Ends)) {
			if err := w.eachUnmirrored(&topic, index, func(batch.Record) { s.Records++ }); err != nil {
				return err
			}
		}
		w.saves = append(w.saves, s)
	}
	return nil
}

// eachUnmirrored calls take for the committed records beyond the fork, and for those before it whose
// transaction the failover has aborted. If this cluster had lost records that the other one had copied, the
// logs part before the fork.
func (w *adding) eachUnmirrored(topic *api.PlannedTopic, index int32, take func(batch.Record)) error {
	fork := &topic.Forks[index]
	isAborted := func(b batch.Batch) bool {
		return b.IsTransactional() && (fork.AbortedCount > len(fork.Aborted) ||
			slices.ContainsFunc(fork.Aborted, func(t partition.OpenTransaction) bool {
				return t.Producer == b.ProducerID() && t.First <= b.BaseOffset()
			}))
	}
	shared := min(fork.Stable, topic.Stable[index])
	from, err := w.logs.agreeUntil(w.Context, topic.Name, index, shared, topic.Compacted)
	if err != nil {
		return err
	}
	for b, err := range w.logs.here(w.Context, topic.Name, index, from, topic.Stable[index]).All {
		if err == nil && (from < shared || b.LastOffset() >= fork.Offset || isAborted(b)) {
			err = b.Records(func(record batch.Record) bool {
				if record.Offset >= from {
					take(record)
				}
				return true
			})
		}
		if err != nil {
			return err
		}
	}
	return nil
}

// dropDiverged makes the diverged topics read-only, saves what only they have, and deletes them.
func (w *adding) dropDiverged() error {
	var names []string
	for _, topic := range w.topicsIn(api.Diverged) {
		names = append(names, topic.Name)
	}
	if len(names) == 0 {
		return nil
	}
	if _, err := w.node.ChangeMirror(w.Context, api.Change{Action: api.Seal, Topics: names}); err != nil {
		return err
	}
	diverged, err := w.awaitFinal(names)
	if err != nil {
		return err
	}
	admin, err := w.Admin()
	if err != nil {
		return err
	}
	producer, err := w.Client(kgo.RecordPartitioner(kgo.ManualPartitioner()),
		kgo.BrokerMaxWriteBytes(1<<30), kgo.ProducerBatchMaxBytes(int32(config.LargestBatch)),
		kgo.MaxBufferedBytes(int(config.LargestBatch)), kgo.RecordDeliveryTimeout(0)) // See deliver.
	if err != nil {
		return err
	}
	w.saves = nil
	for _, topic := range diverged {
		saved, err := w.save(producer, &topic)
		if err != nil {
			return fmt.Errorf("save the records of %s: %w", topic.Name, err)
		}
		if w.saves = append(w.saves, saved); saved.Records > 0 {
			w.Note("Saved %d records of %s to %s.", saved.Records, saved.Topic, saved.To)
		}
		if answer, err := admin.DeleteTopic(w.Context, topic.Name); err != nil {
			return fmt.Errorf("delete %s: %w", topic.Name, ops.Refused(err, answer.ErrMessage))
		}
	}
	return nil
}

// awaitFinal returns the named topics once nothing can be added to them.
func (w *adding) awaitFinal(names []string) ([]api.PlannedTopic, error) {
	for began, polls := time.Now(), 0; time.Since(began) < finalTimeout; polls++ {
		if err := w.makePlan(); err != nil {
			return nil, err
		}
		diverged := slices.DeleteFunc(w.topicsIn(api.Diverged), func(t api.PlannedTopic) bool {
			_, confirmed := slices.BinarySearch(names, t.Name)
			return !confirmed
		})
		if !slices.ContainsFunc(diverged, func(t api.PlannedTopic) bool { return !t.Final }) {
			return diverged, nil
		}
		if err := backoff.Sleep(w.Context, 4*pollBackoff.Pause(polls)); err != nil {
			return nil, err
		}
	}
	return nil, errStillOpen
}

// save writes each record to the partition with the same number.
func (w *adding) save(producer *kgo.Client, topic *api.PlannedTopic) (*save, error) {
	s := &save{Topic: topic.Name, To: saveName(topic)}
	for index := range int32(len(topic.Ends)) {
		var count, written, before int64
		var saved []protocol.Offset
		var failed error
		promise := kgo.AbortingFirstErrPromise(producer)
		err := w.eachUnmirrored(topic, index, func(record batch.Record) {
			if count++; count == 1 {
				if before, failed = w.prepareSave(s.To, len(topic.Ends), index); failed == nil {
					saved, failed = w.savedOffsets(s.To, index, before)
				}
			}
			if _, isSaved := slices.BinarySearch(saved, record.Offset); !isSaved && failed == nil {
				written++
				deliver(w.Context, producer, savedRecord(s.To, index, record), promise.Promise())
			}
		})
		if err = errors.Join(err, failed, promise.Err()); err != nil {
			return nil, err
		}
		if s.Records += count; count == 0 {
			continue
		}
		if after, err := w.prepareSave(s.To, len(topic.Ends), index); err != nil || after < before+written {
			return nil, cmp.Or(err, fmt.Errorf("partition %d of %s ends at offset %d, and not at %d; repeat the "+
				"command", index, s.To, after, before+written))
		}
	}
	return s, nil
}

// deliver produces a record, and gives up after deliveryTimeout. The client's own timeout would count from
// the timestamp of the record, which is as old as the outage.
func deliver(ctx context.Context, producer *kgo.Client, record *kgo.Record, done func(*kgo.Record, error)) {
	ctx, cancel := context.WithTimeout(ctx, deliveryTimeout)
	producer.Produce(ctx, record, func(record *kgo.Record, err error) {
		cancel()
		done(record, err)
	})
}

// savedOffsets returns the old offsets of the records that an interrupted command has saved, sorted. Their
// number alone would not tell where to go on, since retention and compaction keep working on the old topic.
func (w *adding) savedOffsets(name string, index int32, end int64) (offsets []protocol.Offset, _ error) {
	for b, err := range w.logs.here(w.Context, name, index, 0, protocol.Offset(end)).All {
		if err == nil {
			err = b.Records(func(record batch.Record) bool {
				if n := len(record.Headers); n > 0 && record.Headers[n-1].Key == offsetHeader {
					if offset, err := strconv.ParseInt(string(record.Headers[n-1].Value), 10, 64); err == nil {
						offsets = append(offsets, protocol.Offset(offset))
					}
				}
				return true
			})
		}
		if err != nil {
			return nil, err
		}
	}
	slices.Sort(offsets)
	return offsets, nil
}

// prepareSave creates the topic for saved records unless it exists, and returns the end of a partition.
func (w *adding) prepareSave(name string, partitions int, index int32) (end int64, err error) {
	admin, err := w.Admin()
	if err != nil {
		return 0, err
	}
	unlimited := new(strconv.FormatInt(math.MaxInt64, 10))
	answer, err := admin.CreateTopic(w.Context, int32(partitions), -1, map[string]*string{
		kafkaconfig.CleanupPolicy: new(kafkaconfig.PolicyDelete), kafkaconfig.RetentionMillis: new("-1"),
		kafkaconfig.RetentionBytes: new("-1"), kafkaconfig.TimestampType: new("CreateTime"),
		kafkaconfig.TimestampBeforeMax: unlimited, kafkaconfig.TimestampAfterMax: unlimited,
		kafkaconfig.MaxMessageBytes: new(strconv.FormatInt(int64(config.LargestBatch), 10)),
	}, name)
	if err != nil && !errors.Is(err, kerr.TopicAlreadyExists) {
		return 0, ops.Refused(err, answer.ErrMessage)
	}
	err = retry(w.Context, func() error {
		return w.logs.leaders.Do(w.Context, name, index, func(r logreader.Reader) (err error) {
			end, err = r.Offset(w.Context, logreader.LogEnd)
			return err
		})
	})
	return end, err
}

func savedRecord(topic string, index int32, record batch.Record) *kgo.Record {
	saved := &kgo.Record{
		Topic: topic, Partition: index, Key: bytes.Clone(record.Key), Value: bytes.Clone(record.Value),
		Timestamp: time.UnixMilli(record.Timestamp),
	}
	for _, header := range record.Headers {
		saved.Headers = append(saved.Headers, kgo.RecordHeader{Key: header.Key, Value: bytes.Clone(header.Value)})
	}
	offset := strconv.AppendInt(nil, int64(record.Offset), 10)
	saved.Headers = append(saved.Headers, kgo.RecordHeader{Key: offsetHeader, Value: offset})
	return saved
}
