package sharepartition

import (
	"sync/atomic"
	"time"

	"github.com/chronik-go/chronik/actors/kit"
	"github.com/chronik-go/chronik/actors/metadata/image"
	"github.com/chronik-go/chronik/actors/shares/window"
	"github.com/chronik-go/chronik/protocol"
	"github.com/chronik-go/chronik/storage/partitionlog"
)

// Key names a share-partition: the records of one partition for one group.
type Key struct {
	Group     string
	Topic     image.TopicID
	Partition int32
}

// Acquire asks for records. It is answered with Acquired.
type Acquire struct {
	Key
	Session window.Holder // of the broker; never used twice
	Records int           // at most; whole batches beyond that unless Exact
	Exact   bool
	PerPart int // records from which on a range is cut where a batch ends; 0: never
	Bytes   int // at most, but one batch in any case
	Least   int // bytes below which new records are not worth it yet
	ReplyTo kit.Address
	Token   uint64
}

// Refuse implements kit.Refusable.
func (m Acquire) Refuse(err error) { m.ReplyTo.Tell(Acquired{Token: m.Token, Err: err}) }

// Acquired answers Acquire. Without records, a code and an error the session will get Ready with the same
// token.
type Acquired struct {
	Token   uint64
	From    kit.Address // whom to ask from now on
	Code    protocol.Code
	Err     error // nobody has looked at the question: ask again
	Records *Records
	Ranges  []window.Range
	Lock    time.Duration // from now on
	Bytes   int           // that there are, if they are fewer than Least
}

// IsReply implements kit.Reply.
func (Acquired) IsReply() {}

// Refuse gives the records back to the log; their locks end by themselves.
func (m Acquired) Refuse(error) { m.Records.Release() }

// Records is the piece of the log with the records that were handed out. It is taken or released once: a
// message may be refused by kit although its receiver has used it.
type Records struct {
	region partitionlog.Region
	gone   atomic.Bool
}

// Take returns the region, which belongs to the caller; false if it is gone.
func (r *Records) Take() (partitionlog.Region, bool) {
	if r == nil || r.gone.Swap(true) {
		return partitionlog.Region{}, false
	}
	return r.region, true
}

// Release gives the region back unless it was taken.
func (r *Records) Release() {
	if region, there := r.Take(); there {
		region.Release()
	}
}

// Ready says that there are records for a session that was told that there are none.
type Ready struct {
	Token uint64
}

// Pass answers Ready where nobody waits any more: the next session is called.
type Pass struct {
	Key
	Session window.Holder
}

// Acknowledge says what became of records that a session has in hand. It is answered with Acknowledged when
// that is durable.
type Acknowledge struct {
	Key
	Session window.Holder
	All     []window.Acknowledgement // ascending, without overlaps
	ReplyTo kit.Address
	Token   uint64
}

// Refuse implements kit.Refusable.
func (m Acknowledge) Refuse(err error) { m.ReplyTo.Tell(Acknowledged{Token: m.Token, Err: err}) }

// Acknowledged answers Acknowledge. After a code or an error none of it counts, unless the partition has
// another leader: then nobody knows.
type Acknowledged struct {
	Token uint64
	Code  protocol.Code
	Err   error
}

// IsReply implements kit.Reply.
func (Acknowledged) IsReply() {}

// Leave ends a session: what it has in hand is released.
type Leave struct {
	Key
	Session window.Holder
}

// Reload says that the durable state of a group has begun anew, or is gone.
type Reload struct {
	Key
}

// expired is the time to look for locks that have ended.
type expired struct{}

// idle is the time to look whether anybody needs the actor.
type idle struct{}
