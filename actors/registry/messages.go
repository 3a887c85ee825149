package registry

import (
	"errors"

	"github.com/chronik-go/chronik/actors/kit"
	"github.com/chronik-go/chronik/actors/registry/catalog"
	"github.com/chronik-go/chronik/internal/schema"
	"github.com/chronik-go/chronik/protocol"
	"github.com/chronik-go/chronik/storage/wal"
)

var (
	// ErrConflict says that another write came first and that nothing was appended. The writer sends Sync and
	// computes its records again.
	ErrConflict = errors.New("another write to the schema registry came first")
	// ErrOutcomeUnknown is wrapped by the error of an Append that may be committed, now or later.
	ErrOutcomeUnknown = errors.New("the write may or may not have been stored")
	// ErrBusy says that too many requests are waiting. Nothing has happened.
	ErrBusy = errors.New("too many requests are waiting for the schema registry")
	// ErrLoading says that the node has not read the topic yet.
	ErrLoading = errors.New("the schema registry is still reading the topic " + Topic)
)

// Position is a point in the log of the topic. The zero value stands for a topic that does not exist.
type Position struct {
	Group wal.GroupID     // It changes when the topic is created again, and in an unclean recovery.
	Next  protocol.Offset // the first offset that has not been applied
}

// Snapshot is the state of the registry at a position. It is immutable.
type Snapshot struct {
	Catalog  *catalog.Catalog
	Position Position
}

// Sync asks for a snapshot that includes every write that any node has acknowledged before. It is answered
// exactly once with Synced, within RequestTimeout.
type Sync struct {
	ReplyTo kit.Address
}

// Refuse implements kit.Request.
func (m Sync) Refuse(err error) { m.ReplyTo.Tell(Synced{Err: err}) }

// Synced answers Sync. The snapshot is set if Err is nil.
type Synced struct {
	Snapshot
	Err error
}

// IsReply implements kit.Reply.
func (Synced) IsReply() {}

// Append appends records as one batch if the log still ends at At, the position of the snapshot from which
// the records were computed. It is answered exactly once with Appended, within RequestTimeout. The first
// Append of a cluster only creates the topic, and ends with ErrConflict.
type Append struct {
	At      Position
	IDFloor schema.ID // of the snapshot's catalog; if it has changed, the Append ends with ErrConflict
	Records []catalog.Record
	ReplyTo kit.Address
}

// Refuse implements kit.Request.
func (m Append) Refuse(err error) { m.ReplyTo.Tell(Appended{Err: err}) }

// Appended answers Append. If Err is nil, the records are committed and are in this node's snapshot. The
// outcome is open if Err wraps ErrOutcomeUnknown or kit.ErrStopped. After other errors nothing was appended.
type Appended struct {
	Err error
}

// IsReply implements kit.Reply.
func (Appended) IsReply() {}

// Yield says that a writer does not try again after ErrConflict. Without it, the writers of other nodes wait
// until this node's priority has expired.
type Yield struct{}

// Timer messages.
type (
	poll            struct{}               // Look for new records and for changes of the topic.
	resume          struct{}               // The pause after a failed call is over.
	callExpired     struct{ token uint64 } // A call has had no response.
	syncExpired     struct{ sync *pendingSync }
	appendExpired   struct{ append *pendingAppend }
	priorityExpired struct{}
)
