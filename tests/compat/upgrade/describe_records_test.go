package upgrade

import (
	"cmp"
	"context"
	"errors"
	"fmt"
	"hash/crc32"
	"slices"
	"strings"

	"github.com/klauspost/compress/zstd"
	"github.com/twmb/franz-go/pkg/kerr"
	"github.com/twmb/franz-go/pkg/kgo"
	"github.com/twmb/franz-go/pkg/kmsg"

	"github.com/chronik-go/chronik/actors/metadata/image"
	"github.com/chronik-go/chronik/actors/partition"
	"github.com/chronik-go/chronik/protocol/batch"
	"github.com/chronik-go/chronik/tests/harness/topics"
)

// addRecords adds what each replica of each partition serves, as a checksum of the bytes, and whom it knows
// to have written.
func (d *description) addRecords(ctx context.Context) error {
	for _, topic := range d.topics {
		if strings.HasPrefix(*topic.Topic, "__") {
			continue // what is in there shows elsewhere, and nodes write to it by themselves
		}
		starts, err := topics.Offsets(ctx, d.client, *topic.Topic, int32(len(topic.Partitions)), topics.Earliest)
		if err != nil {
			return err
		}
		for _, p := range topic.Partitions {
			var agreed string
			for _, replica := range p.Replicas {
				r := reader{client: d.client, node: replica, topic: topic, partition: p, start: starts[p.Partition]}
				text, err := r.read(ctx)
				if err != nil {
					return fmt.Errorf("read %s-%d from node %d: %w", *topic.Topic, p.Partition, replica, err)
				}
				if agreed != "" && agreed != text {
					return fmt.Errorf("replicas of %s-%d differ: %s and %s", *topic.Topic, p.Partition, agreed, text)
				}
				agreed = text
			}
			d.line("%s-%d %s", *topic.Topic, p.Partition, agreed)
			if err := d.addProducers(ctx, *topic.Topic, p); err != nil {
				return err
			}
		}
		if isTiered(*topic.Topic) {
			if err := d.addTiers(ctx, *topic.Topic); err != nil {
				return err
			}
		}
	}
	return nil
}

func isTiered(topic string) bool { return topic == tiered || topic == queue }

// These timestamps ask ListOffsets for the first local record and for the last uploaded one.
const earliestLocal, latestTiered = -4, -5

// addTiers adds which records of a tiered topic are on the disks and which are in the bucket.
func (d *description) addTiers(ctx context.Context, name string) error {
	local, localErr := topics.Offsets(ctx, d.client, name, 1, earliestLocal)
	uploaded, uploadedErr := topics.Offsets(ctx, d.client, name, 1, latestTiered)
	if err := errors.Join(localErr, uploadedErr); err != nil {
		return err
	}
	d.line("  local from %d, uploaded to %d", local[0], uploaded[0])
	return nil
}

func (d *description) addProducers(
	ctx context.Context, name string, p kmsg.MetadataResponseTopicPartition,
) error {
	topic := kmsg.NewDescribeProducersRequestTopic()
	topic.Topic, topic.Partitions = name, []int32{p.Partition}
	request := kmsg.NewPtrDescribeProducersRequest()
	request.Topics = append(request.Topics, topic)
	answer, err := d.client.Broker(int(p.Leader)).Request(ctx, request)
	if err != nil {
		return err
	}
	one := answer.(*kmsg.DescribeProducersResponse).Topics[0].Partitions[0]
	slices.SortFunc(one.ActiveProducers, byID)
	for _, producer := range one.ActiveProducers {
		d.line("  producer %d epoch %d: sequence %d, transaction from %d", producer.ProducerID,
			producer.ProducerEpoch, producer.LastSequence, producer.CurrentTxnStartOffset)
	}
	return kerr.ErrorForCode(one.ErrorCode)
}

func byID(x, y kmsg.DescribeProducersResponseTopicPartitionActiveProducer) int {
	return cmp.Compare(x.ProducerID, y.ProducerID)
}

// reader reads one replica from its start to its end.
type reader struct {
	client    *kgo.Client
	node      int32
	topic     kmsg.MetadataResponseTopic
	partition kmsg.MetadataResponseTopicPartition
	start     int64
}

func (r reader) read(ctx context.Context) (string, error) {
	next, end, seen := r.start, int64(-1), content{latest: map[string]string{}}
	for next != end {
		got, err := r.fetch(ctx, next, false)
		if err != nil {
			return "", err
		}
		begun := next
		end, next = got.HighWatermark, seen.add(next, got.RecordBatches)
		if next == begun && next != end {
			return "", fmt.Errorf("nothing at %d, below the end %d", next, end)
		}
	}
	stable, aborted, err := r.readCommitted(ctx)
	end, stable = end-seen.skipped, stable-seen.skipped
	return fmt.Sprintf("%d-%d, stable to %d, aborted %q: %s", r.start, end, stable, aborted,
		seen.String(*r.topic.Topic == compacted)), err
}

// readCommitted returns the last stable offset and the aborted transactions, as a read_committed consumer learns
// them.
func (r reader) readCommitted(ctx context.Context) (stable int64, aborted []string, err error) {
	seen := content{latest: map[string]string{}}
	for next := r.start; ; {
		got, err := r.fetch(ctx, next, true)
		if err != nil {
			return 0, nil, err
		}
		for _, one := range got.AbortedTransactions {
			aborted = append(aborted, fmt.Sprintf("%d from %d", one.ProducerID, one.FirstOffset))
		}
		begun := next
		if next = seen.add(next, got.RecordBatches); next >= got.LastStableOffset {
			slices.Sort(aborted)
			return got.LastStableOffset, slices.Compact(aborted), nil
		}
		if next == begun {
			return 0, nil, fmt.Errorf("nothing at %d, below the stable offset %d", next, got.LastStableOffset)
		}
	}
}

// content is what was read of a replica.
type content struct {
	batches, records int
	bytes            []byte
	latest           map[string]string // by key
	skipped          int64             // the offsets that a restore has skipped, which older versions did not
}

// add takes whole batches and returns the offset behind them.
func (c *content) add(next int64, batches []byte) int64 {
	for {
		one, rest, err := batch.Split(batches)
		if err != nil || len(one) == 0 {
			return next
		}
		const restoredEpoch = 1 << 28 // The gap of a recovery has a lower one, and older versions had it too.
		span := int64(one.LastOffsetDelta()) + 1
		if span >= partition.SkippedOffsets && one.Count() == 0 && one.LeaderEpoch() >= restoredEpoch {
			c.skipped, next, batches = span, int64(one.NextOffset()), rest
			continue
		}
		if one.LeaderEpoch() >= image.MinBaseTerm { // Older versions began a restored topic at the first term.
			one.Stamp(one.BaseOffset(), one.LeaderEpoch()%image.CopyGap)
		}
		fetched := kmsg.FetchResponseTopicPartition{RecordBatches: one}
		records, _ := kgo.ProcessFetchPartition(kgo.ProcessFetchPartitionOpts{}, &fetched, decompressor{}, nil)
		for _, record := range records.Records {
			c.latest[string(record.Key)] = fmt.Sprintf("%d %s %s %v", record.Offset, record.Timestamp.UTC(),
				record.Value, record.Headers)
		}
		c.batches, c.records, c.bytes = c.batches+1, c.records+len(records.Records), append(c.bytes, one...)
		next, batches = int64(one.LastOffset())+1, rest
	}
}

// zstdDecoder is made outside of any synctest bubble. NewReader fails only for invalid options.
var zstdDecoder, _ = zstd.NewReader(nil)

// decompressor is that of franz-go with another zstd decoder. The decoders of franz-go close a channel in a
// finalizer, which is a fatal error if the channel was made in a synctest bubble.
type decompressor struct{}

func (decompressor) Decompress(data []byte, codec kgo.CompressionCodecType) ([]byte, error) {
	if codec == kgo.CodecZstd {
		return zstdDecoder.DecodeAll(data, nil)
	}
	return kgo.DefaultDecompressor().Decompress(data, codec)
}

// String tells of all bytes, or only of the latest record of each key: each replica is compacted by itself.
func (c *content) String(latest bool) string {
	if !latest {
		return fmt.Sprintf("%d records, %d batches, %08x", c.records, c.batches, crc32.ChecksumIEEE(c.bytes))
	}
	return fmt.Sprintf("%d keys, %08x", len(c.latest), crc32.ChecksumIEEE(fmt.Append(nil, c.latest)))
}

func (r reader) fetch(
	ctx context.Context, offset int64, committed bool,
) (kmsg.FetchResponseTopicPartition, error) {
	partition := kmsg.NewFetchRequestTopicPartition()
	partition.Partition, partition.FetchOffset = r.partition.Partition, offset
	partition.PartitionMaxBytes = 8 << 20
	partition.CurrentLeaderEpoch = -1
	topic := kmsg.NewFetchRequestTopic()
	topic.Topic, topic.TopicID = *r.topic.Topic, r.topic.TopicID
	topic.Partitions = append(topic.Partitions, partition)
	request := kmsg.NewPtrFetchRequest()
	request.MaxBytes, request.SessionEpoch = 8<<20, -1
	if isTiered(*r.topic.Topic) {
		request.MinBytes, request.MaxWaitMillis = 1, 500 // The node has to get the records from the bucket first.
	}
	request.Rack = "any" // only readers who name one are served by followers
	if committed {
		request.IsolationLevel = 1
	}
	request.Topics = append(request.Topics, topic)
	answer, err := r.client.Broker(int(r.node)).Request(ctx, request)
	if err != nil {
		return kmsg.FetchResponseTopicPartition{}, err
	}
	response := answer.(*kmsg.FetchResponse)
	if err := kerr.ErrorForCode(response.ErrorCode); err != nil {
		return kmsg.FetchResponseTopicPartition{}, err
	}
	got := response.Topics[0].Partitions[0]
	return got, kerr.ErrorForCode(got.ErrorCode)
}
