package partition

import (
	"errors"

	"github.com/chronik-go/chronik/actors/metadata/image"
	"github.com/chronik-go/chronik/protocol"
	"github.com/chronik-go/chronik/protocol/batch"
)

// AppendCopied is the request of a group.Propose that appends a batch of another log at its own offset, which
// the batch names (batch.SetPlace). The caller has verified the CRC and gives up the bytes. No rule for
// producers applies. The result is Appended, or EndedTransaction for a marker.
type AppendCopied struct {
	Batch batch.Batch
	// During is the only phase in which the partition takes the batch: image.Following, Restoring or Adopting.
	// With image.Importing a writable partition takes it too.
	During  image.CopyPhase
	Session uint64 // from Followed, with image.Following; the batch then has CopyState.SourceEpoch
	Forked  bool   // the batch follows the records of the other log, so it gets the leader's own epoch
}

// Follow is the request of a group.Propose with which a fetcher takes a following partition over. It ends
// the session of the previous fetcher.
type Follow struct{}

// Followed is the result of Follow: the log as it is once everything that was proposed has been applied.
type Followed struct {
	// Session ends with the leadership, with the next Follow, and with the first request that is refused. So
	// the batches of two histories of the source are never mixed.
	Session    uint64
	Start, End protocol.Offset
	State      CopyState
	Open       []OpenTransaction
}

// NoteSource is the request of a group.Propose that records what a fetcher has learnt. Its result is
// CopyChanged. Zero values change nothing.
type NoteSource struct {
	Session   uint64
	Epoch     *protocol.LeaderEpoch // of the batches that follow
	CurrentAt int64
	EmptyAt   int64
	Failure   string // why the partition cannot follow; it says what to do
}

// ApproachCopy is the request of a group.Propose that takes the partition one entry closer to the state of
// its topic. The caller repeats it until CopyState.Reached.
type ApproachCopy struct {
	Target    image.Copy
	Partition int32
	BaseTerm  uint64 // of the partition in the metadata; the leader's term must be higher

	// A partition that forks records what is last known of its source.
	SourceEnd protocol.Offset
	CurrentAt int64
	Now       int64 // Unix milliseconds
}

// CopyChanged is the result of a request that has changed the CopyState, or had nothing to change.
type CopyChanged struct{}

// CopyLed tells Options.Mirrors that the leadership of a replica has changed for which IsCopying holds.
type CopyLed struct{}

// ErrSessionEnded refuses a request of a fetcher, which may begin again with Follow.
var ErrSessionEnded = errors.New("the partition no longer takes the batches of this fetcher")
