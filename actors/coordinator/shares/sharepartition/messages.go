package sharepartition

import (
	"sync/atomic"
	"time"

	"github.com/chronik-go/chronik/actors/coordinator/shares/window"
	"github.com/chronik-go/chronik/actors/kit"
	"github.com/chronik-go/chronik/actors/metadata/image"
	"github.com/chronik-go/chronik/protocol"
	"github.com/chronik-go/chronik/storage/partitionlog"
)

// Key identifies a share-partition by its share group and topic partition.
type Key struct {
	Group     string
	Topic     image.TopicID
	Partition int32
}

// Acquire asks to acquire records for a share session, on behalf of a ShareFetch. The reply is Acquired.
type Acquire struct {
	Key
	Session    window.SessionID // assigned by the broker and never reused
	MaxRecords int              // record limit; the last batch is acquired whole unless Exact is set
	Exact      bool
	BatchSize  int // ranges are split at the first batch boundary after this many records; 0: never
	MaxBytes   int // byte limit; at least one batch is returned
	MinBytes   int // new records are not acquired until this many bytes are available
	ReplyTo    kit.Address
	Waiter     kit.Address // gets Ready; it has to watch Acquired.From, whose successor sends none
	Token      uint64
}

// Refuse implements kit.Request.
func (m Acquire) Refuse(err error) { m.ReplyTo.Tell(Acquired{Token: m.Token, Err: err}) }

// Acquired is the reply to Acquire. If it has no Ranges, Code or Err, the session has been queued as a
// waiter and will get a Ready with the same token.
type Acquired struct {
	Token   uint64
	From    kit.Address // the share-partition actor, to which later requests can go directly
	Code    protocol.Code
	Err     error // the request was not handled and can be retried
	Records *Records
	Jobs    []byte // in place of Records for a work queue: batches with only the acquired records
	Ranges  []window.Range
	Lock    time.Duration // duration of the acquisition lock, counted from now
	Bytes   int           // bytes available, if they are fewer than Acquire.MinBytes
}

// IsReply implements kit.Reply.
func (Acquired) IsReply() {}

// Refuse releases the log region of an undeliverable reply. The acquisition locks are left to expire.
func (m Acquired) Refuse(error) { m.Records.Release() }

// Records is the log region that contains the acquired records. Only the first Take or Release has an effect,
// because kit may call Refuse on a message that its receiver has already used.
type Records struct {
	region partitionlog.Region
	gone   atomic.Bool
}

// Take transfers ownership of the region to the caller. It returns false if the region was already taken or
// released.
func (r *Records) Take() (partitionlog.Region, bool) {
	if r == nil || r.gone.Swap(true) {
		return partitionlog.Region{}, false
	}
	return r.region, true
}

// Release releases the region unless it was taken.
func (r *Records) Release() {
	if region, there := r.Take(); there {
		region.Release()
	}
}

// Ready tells a waiting session to try Acquire again.
type Ready struct {
	Token uint64
}

// Pass is the response to Ready from a session whose client has stopped waiting. The share-partition then
// notifies the next waiter.
type Pass struct {
	Key
	Session window.SessionID
}

// Acknowledge accepts, releases, rejects or renews records that a session has acquired. The reply is
// Acknowledged, sent when the state change is committed.
type Acknowledge struct {
	Key
	Session window.SessionID
	All     []window.Acknowledgement // ascending, without overlaps
	ReplyTo kit.Address
	Token   uint64
}

// Refuse implements kit.Request.
func (m Acknowledge) Refuse(err error) { m.ReplyTo.Tell(Acknowledged{Token: m.Token, Err: err}) }

// Acknowledged is the reply to Acknowledge. If Code or Err is set, none of the acknowledgements took effect,
// except that the outcome is unknown after a leader change.
type Acknowledged struct {
	Token uint64
	Code  protocol.Code
	Err   error
}

// IsReply implements kit.Reply.
func (Acknowledged) IsReply() {}

// Leave releases all records that a closed share session has acquired.
type Leave struct {
	Key
	Session window.SessionID
}

// Reload reports that the group's durable share state was reinitialized or deleted. The actor stops, and the
// next request loads the state again.
type Reload struct {
	Key
}

// Start makes the actor of a work queue run, and look at the topic's configs, although no session asks it.
type Start struct {
	Key
}

// LoadFailed tells the manager that the actor stops because the partition's Raft group could not give it the
// durable state. The replica may still look ready, so a successor without a backoff would fail in a loop.
type LoadFailed struct {
	Key
}

// DLQWriterStarted reports that a new DLQ writer has replaced a failed one. The actor sends its pending
// ranges again. Unlike Reload, this keeps the acquisition locks.
type DLQWriterStarted struct{}

// expired triggers the check for expired acquisition locks.
type expired struct{}

// idle triggers the check whether the actor is unused and can stop.
type idle struct{}

// wake causes a turn, in which the index of a queue reads on.
type wake struct{}

// queueTimer causes a turn when a job is due, or its backoff is over.
type queueTimer struct{}
