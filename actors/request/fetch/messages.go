package fetch

import (
	"github.com/chronik-go/chronik/actors/request"
	"github.com/chronik-go/chronik/protocol"
)

// Read asks the actor to answer a Fetch request. It is answered to the parent by one Done.
type Read struct {
	Slot    uint64 // comes back with the answer
	Request *protocol.Request
	Bytes   int64 // of the request, see Waits
	Empty   bool  // the client has used up its quota: the answer has no partitions
}

// Waits says that a Read waits for data. From then on the limit for waiting requests applies to its memory,
// and not the one for requests that are being answered: however many clients wait, and for how long, others
// can send requests.
type Waits struct{ Slot uint64 }

// Done is the answer to a Read.
type Done struct {
	Slot  uint64
	frame Frame
}

// NewDone returns the answer of another actor that sends pieces of files.
func NewDone(slot uint64, frame Frame) Done { return Done{Slot: slot, frame: frame} }

// Take returns the reply, which belongs to the caller. Kit refuses the message when its receiver fails in the
// same turn, maybe while a goroutine is sending the reply already: that must not close the files under it, as
// their descriptors are soon those of others.
func (d Done) Take() Frame { return d.frame.take() }

// Refuse releases the frame, unless it was taken.
func (d Done) Refuse(error) { d.frame.Release() }

// Reauthenticated gives the actor the identity with which to authorize further requests (KIP-368).
type Reauthenticated struct{ Client request.Client }

// Hurry asks the actor to answer the waiting fetches: the client has sent another request.
type Hurry struct{}

// Finish asks the actor to answer at once whatever waits and from then on everything that comes: the
// connection drains.
type Finish struct{}

// expired says that a waiting fetch has waited long enough.
type expired struct {
	work uint64
}
