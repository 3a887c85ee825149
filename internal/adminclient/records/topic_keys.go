package records

import (
	"context"
	"errors"
	"fmt"
	"hash/crc32"
	"hash/fnv"
	"hash/maphash"
	"io"
	"math"
	"slices"
	"sync/atomic"

	"github.com/twmb/franz-go/pkg/kadm"
	"github.com/twmb/franz-go/pkg/kerr"
	"github.com/twmb/franz-go/pkg/kgo"

	"github.com/chronik-go/chronik/internal/adminclient/ops"
	"github.com/chronik-go/chronik/internal/schema/serde"
)

// Scan calls each for the records in some ranges of a topic, also for uncommitted ones, until it returns
// false.
type Scan func(ctx context.Context, client *kgo.Client, topic string, ranges []Range,
	each func(*kgo.Record) bool) error

// Range has the offsets of a partition from From up to, but not with, Until.
type Range struct {
	Partition   int32
	From, Until int64
}

// A sample has the newest sampleOffsets of a topic, but at least minSampleOffsets of each partition. It ends
// after sampleBytes.
const (
	sampleOffsets    = 100_000
	minSampleOffsets = 100
	sampleBytes      = 64 << 20
)

// partitioner returns the partition of a key among count partitions.
type partitioner = kgo.PartitionerHasher

// partitioners are the defaults of the common clients, with that of write first.
var partitioners = []partitioner{
	func(key []byte, count int) int { // Java, franz-go and KafkaJS use murmur2.
		return murmur2.Partition(&kgo.Record{Key: key}, count)
	},
	func(key []byte, count int) int { // This is rd_kafka_msg_partitioner_consistent of librdkafka.
		return int(crc32.ChecksumIEEE(key) % uint32(count))
	},
	kgo.SaramaCompatHasher(func(key []byte) uint32 { // This is also the partitioner fnv1a of librdkafka.
		hash := fnv.New32a()
		hash.Write(key)
		return hash.Sum32()
	}),
}

// murmur2 keeps no state for records that have a key.
var murmur2 = kgo.StickyKeyPartitioner(nil).ForTopic("")

// fitting returns those of some partitioners that choose the partition which a record has. It changes all.
func fitting(all []partitioner, record *kgo.Record, count int) []partitioner {
	return slices.DeleteFunc(all, func(choose partitioner) bool {
		return choose(record.Key, count) != int(record.Partition)
	})
}

// topicKeys finds out where the target had its keys before the write. It reads only when it is asked, and
// keeps the answers for the next pass over the input.
type topicKeys struct {
	session *ops.Session
	to      *target
	scan    Scan           // It may be nil.
	encoder *serde.Encoder // It is that of the keys, or nil.
	seed    maphash.Seed

	logs    []Range        // It is nil until begin has succeeded.
	origins map[string]int // It has the number of partitions of other topics, or 0 if that is unknown.
	sampled *keySample
	indexed *keyIndex

	hasNewInput atomic.Bool // Input may have arrived since the offsets were listed.
	// skipOwn returns the offset behind the records that this write has stored from an offset on.
	skipOwn func(partition int32, from int64) int64
}

// watchedInput tells topicKeys when input arrives.
type watchedInput struct {
	io.Reader
	keys *topicKeys
}

func (w watchedInput) Read(into []byte) (int, error) {
	defer w.keys.hasNewInput.Store(true)
	return w.Reader.Read(into)
}

// keySample describes the keys of the newest records of a topic.
type keySample struct {
	homes        map[uint64]int32 // It has the partition of the newest value of each key, by its hash.
	partitioners []partitioner    // They explain the partitions of all these records.
	isWhole      bool             // The topic has no other keys.
	err          error            // It says why the user may not read the topic.
}

func newTopicKeys(s *ops.Session, to *target, scan Scan, encoder *serde.Encoder) *topicKeys {
	return &topicKeys{
		session: s, to: to, scan: scan, encoder: encoder, seed: maphash.MakeSeed(), origins: map[string]int{},
	}
}

func (k *topicKeys) hash(key []byte) uint64 { return maphash.Bytes(k.seed, key) }

// begin fixes the offsets of the sample. It must precede the first record that is produced.
func (k *topicKeys) begin() (err error) {
	if k.logs != nil || k.scan == nil {
		return nil
	}
	k.hasNewInput.Store(false)
	k.logs, err = k.listLogs()
	return err
}

// listLogs returns the offsets of the partitions that have records.
func (k *topicKeys) listLogs() ([]Range, error) {
	admin := kadm.NewClient(k.to.client)
	starts, err := admin.ListStartOffsets(k.session.Context, k.to.topic)
	ends, endErr := admin.ListEndOffsets(k.session.Context, k.to.topic)
	if err := errors.Join(err, endErr, starts.Error(), ends.Error()); err != nil {
		return nil, fmt.Errorf("the offsets of topic %q cannot be listed: %v", k.to.topic, err)
	}
	logs := []Range{}
	for number, end := range ends[k.to.topic] {
		if start := starts[k.to.topic][number].Offset; start < end.Offset {
			logs = append(logs, Range{number, start, end.Offset})
		}
	}
	return logs, nil
}

// read scans ranges for the records that have a key and a value.
func (k *topicKeys) read(ranges []Range, each func(*kgo.Record) bool) error {
	if len(ranges) == 0 {
		return nil
	}
	return k.scan(k.session.Context, k.to.client, k.to.topic, ranges, func(record *kgo.Record) bool {
		return record.Key == nil || record.Value == nil || each(record)
	})
}

// partitionsOf returns the number of partitions of a topic, or 0 if the user sees none in this cluster. The
// name of the target counts as unknown too, since a copy from another cluster often keeps its name.
func (k *topicKeys) partitionsOf(origin string) (int, error) {
	count, known := k.origins[origin]
	if !known && origin != k.to.topic {
		var err error
		if count, err = countPartitions(k.session.Context, kadm.NewClient(k.to.client), origin); err != nil {
			return 0, err
		}
		k.origins[origin] = count
	}
	return count, nil
}

func (k *topicKeys) sample() (*keySample, error) {
	if k.sampled != nil {
		return k.sampled, nil
	}
	sample := &keySample{homes: map[uint64]int32{}, partitioners: slices.Clone(partitioners), isWhole: true}
	newest, bytes := slices.Clone(k.logs), 0
	for i, log := range newest {
		newest[i].From = max(log.From, log.Until-int64(max(sampleOffsets/len(newest), minSampleOffsets)))
		sample.isWhole = sample.isWhole && newest[i] == log
	}
	err := k.read(newest, func(record *kgo.Record) bool {
		if len(record.Key) > 0 { // librdkafka sends an empty key to any partition.
			sample.partitioners = fitting(sample.partitioners, record, k.to.partitions)
		}
		sample.homes[k.hash(record.Key)] = record.Partition
		bytes += len(record.Key) + len(record.Value)
		return bytes < sampleBytes
	})
	sample.isWhole = sample.isWhole && bytes < sampleBytes && err == nil
	if errors.Is(err, kerr.TopicAuthorizationFailed) {
		sample.partitioners, sample.err = nil, err
	} else if err != nil {
		return nil, fmt.Errorf("the keys of topic %q cannot be read: %v", k.to.topic, err)
	}
	k.sampled = sample
	return sample, nil
}

// isConclusive reports whether too many keys follow a partitioner for that to be chance.
func (s *keySample) isConclusive(partitions int) bool {
	const bitsOfEvidence = 16
	return len(s.partitioners) > 0 && float64(len(s.homes))*math.Log2(float64(partitions)) >= bitsOfEvidence
}
