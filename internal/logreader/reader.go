package logreader

import (
	"cmp"
	"context"
	"errors"
	"time"

	"github.com/twmb/franz-go/pkg/kerr"
	"github.com/twmb/franz-go/pkg/kmsg"

	"github.com/chronik-go/chronik/internal/requests"
)

// Neither of these errors means that the log ends. A caller that expects records asks again.
var (
	// ErrEmpty also comes from a leader that is busy, is new, or waits for tiered storage.
	ErrEmpty = errors.New("the answer has no records")
	// ErrNoPartition is how Kafka answers a client that is over its quota.
	ErrNoPartition = errors.New("the cluster answers without the partition; a quota may hold it back")
)

// Reader reads one partition from one broker. It has no position.
type Reader struct {
	Leader    kmsg.Requestor
	Topic     string
	TopicID   [16]byte // It is zero if the cluster has no topic ids.
	Partition int32
}

// RequestFunc makes a function the Leader of a Reader.
type RequestFunc func(context.Context, kmsg.Request) (kmsg.Response, error)

// Request calls f.
func (f RequestFunc) Request(ctx context.Context, r kmsg.Request) (kmsg.Response, error) {
	return f(ctx, r)
}

// OneBatch is the MaxBytes for a single batch: a broker returns the first one whatever its size (KIP-74).
const OneBatch = 1

// Options are the limits of a fetch.
type Options struct {
	MaxBytes  int32
	MaxWait   time.Duration // The leader may wait so long for the first byte.
	Committed bool          // It selects read_committed.
	Whole     bool          // Records also returns those records of the first batch that precede the offset.
}

// Fetched is the answer to a fetch. Its batches are as the leader sent them, and the last may be cut off.
type Fetched struct {
	kmsg.FetchResponseTopicPartition
	Throttle time.Duration

	topic     string
	committed bool
	from      int64 // Earlier records of the first batch are left out.
}

// Fetch reads from the batch that has offset. The error is ErrEmpty, ErrNoPartition, a *kerr.Error or that of
// the connection. Even with an error, the result has what the leader has answered.
func (r Reader) Fetch(ctx context.Context, offset int64, options Options) (Fetched, error) {
	request, topic := kmsg.NewPtrFetchRequest(), requests.Topic{Name: r.Topic, ID: r.TopicID}
	request.MaxBytes = options.MaxBytes
	requests.AddFetched(request, topic, r.Partition, offset, options.MaxBytes)
	if options.MaxWait > 0 {
		request.MinBytes, request.MaxWaitMillis = 1, int32(options.MaxWait.Milliseconds())
	}
	if options.Committed {
		request.IsolationLevel = requests.ReadCommitted
	}
	response, err := request.RequestWith(ctx, r.Leader)
	if err != nil {
		return Fetched{}, err
	}
	fetched := Fetched{Throttle: time.Duration(response.ThrottleMillis) * time.Millisecond, topic: r.Topic}
	if fetched.committed = options.Committed; !options.Whole {
		fetched.from = offset
	}
	if response.ErrorCode != 0 || len(response.Topics) != 1 || len(response.Topics[0].Partitions) != 1 {
		fetched.ErrorCode = response.ErrorCode
		return fetched, cmp.Or(kerr.ErrorForCode(response.ErrorCode), ErrNoPartition)
	}
	fetched.FetchResponseTopicPartition = response.Topics[0].Partitions[0]
	if fetched.ErrorCode == 0 && len(fetched.RecordBatches) == 0 {
		return fetched, ErrEmpty
	}
	return fetched, kerr.ErrorForCode(fetched.ErrorCode)
}

// Offset returns the offset of requests.LogStart or requests.LogEnd.
func (r Reader) Offset(ctx context.Context, timestamp int64) (int64, error) {
	request := requests.ListOffsets(requests.ReadUncommitted)
	requests.AddListed(request, r.Topic, r.Partition, timestamp)
	response, err := request.RequestWith(ctx, r.Leader)
	if err != nil {
		return 0, err
	}
	if len(response.Topics) != 1 || len(response.Topics[0].Partitions) != 1 {
		return 0, ErrNoPartition
	}
	listed := response.Topics[0].Partitions[0]
	return listed.Offset, kerr.ErrorForCode(listed.ErrorCode)
}

// SkipDeleted returns the log start offset, for an offset that Fetch has found out of range. If the offset is
// beyond the end instead, the error is kerr.OffsetOutOfRange. With any error it returns offset itself.
func (r Reader) SkipDeleted(ctx context.Context, offset int64) (int64, error) {
	start, err := r.Offset(ctx, requests.LogStart)
	if err != nil || start <= offset {
		return offset, cmp.Or[error](err, kerr.OffsetOutOfRange)
	}
	return start, nil
}
