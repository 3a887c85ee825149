package mirrors

import (
	"bytes"
	"context"
	"errors"
	"fmt"
	"math"
	"slices"
	"strconv"
	"time"

	"github.com/twmb/franz-go/pkg/kerr"
	"github.com/twmb/franz-go/pkg/kgo"

	"github.com/chronik-go/chronik/actors/config"
	"github.com/chronik-go/chronik/actors/metadata/image/kafkaconfig"
	"github.com/chronik-go/chronik/cmd/commands/session"
	"github.com/chronik-go/chronik/internal/adminclient/ops"
	"github.com/chronik-go/chronik/internal/logreader"
	"github.com/chronik-go/chronik/internal/requests"
	"github.com/chronik-go/chronik/protocol"
	"github.com/chronik-go/chronik/protocol/batch"
)

const (
	// offsetHeader has the offset that a saved record had.
	offsetHeader = "chronik.offset"
	// deliveryTimeout is how long a saved record may wait for its acknowledgement.
	deliveryTimeout = 30 * time.Second
)

// saver writes strays to topics of their own. It may be interrupted, and saves no record twice.
type saver struct {
	*session.Session
	logs     *logs
	producer *kgo.Client
}

func newSaver(s *session.Session, logs *logs) (*saver, error) {
	producer, err := s.Client(kgo.RecordPartitioner(kgo.ManualPartitioner()),
		kgo.BrokerMaxWriteBytes(1<<30), kgo.ProducerBatchMaxBytes(int32(config.LargestBatch)),
		kgo.MaxBufferedBytes(int(config.LargestBatch)), kgo.RecordDeliveryTimeout(0)) // See deliver.
	return &saver{s, logs, producer}, err
}

// save writes each record to the partition with the same number, and counts them.
func (w *saver) save(s *strays) error {
	s.Records = 0
	for index := range int32(len(s.partitions)) {
		if err := w.savePartition(s, index); err != nil {
			return fmt.Errorf("save the records of %s: %w", s.Topic, err)
		}
	}
	if s.Records > 0 {
		w.Note("Saved %d records of %s to %s.", s.Records, s.Topic, s.To)
	}
	return nil
}

func (w *saver) savePartition(s *strays, index int32) error {
	var count, written, before int64
	var saved []protocol.Offset
	var failed error
	promise := kgo.AbortingFirstErrPromise(w.producer)
	err := s.each(w.Context, w.logs, index, func(record batch.Record) {
		if count++; count == 1 {
			if before, failed = w.prepareSave(s.To, len(s.partitions), index); failed == nil {
				saved, failed = w.savedOffsets(s.To, index, before)
			}
		}
		if _, isSaved := slices.BinarySearch(saved, record.Offset); !isSaved && failed == nil {
			written++
			deliver(w.Context, w.producer, savedRecord(s.To, index, record), promise.Promise())
		}
	})
	if err = errors.Join(err, failed, promise.Err()); err != nil || count == 0 {
		return err
	}
	s.Records += count
	after, err := w.prepareSave(s.To, len(s.partitions), index)
	if err == nil && after < before+written {
		err = fmt.Errorf("partition %d of %s ends at offset %d, and not at %d; repeat the command", index, s.To,
			after, before+written)
	}
	return err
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
func (w *saver) savedOffsets(name string, index int32, end int64) (offsets []protocol.Offset, _ error) {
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
func (w *saver) prepareSave(name string, partitions int, index int32) (end int64, err error) {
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
			end, err = r.Offset(w.Context, requests.LogEnd)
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
