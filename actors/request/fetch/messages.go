package fetch

import (
	"github.com/chronik-go/chronik/actors/request"
	"github.com/chronik-go/chronik/protocol"
)

// Read asks the actor to serve a Fetch request. The actor sends exactly one Done to its parent.
type Read struct {
	Slot    uint64 // comes back with the response
	Request *protocol.Request
	Bytes   int64 // of the request, see Waits
	Empty   bool  // the client has used up its quota: the response has no partitions

	Injected *request.InjectedError // nil unless a test has asked for an error
}

// Waits tells the connection that a Read is delayed until there is data. From then on the memory of the
// request counts against the limit for delayed fetches instead of the limit for requests in progress. Long
// polls therefore cannot keep other clients from sending requests.
type Waits struct{ Slot uint64 }

// Done carries the response to a Read.
type Done struct {
	Slot  uint64
	frame Frame
}

// NewDone returns a Done for another actor whose responses contain file regions.
func NewDone(slot uint64, frame Frame) Done { return Done{Slot: slot, frame: frame} }

// Take transfers the frame to the caller. If the receiver panics while it handles the message, kit calls
// Refuse, possibly while a goroutine is already sending the frame. After Take that call no longer closes the
// files, whose descriptors could otherwise be reused during the send.
func (d Done) Take() Frame { return d.frame.take() }

// Refuse releases the frame, unless it was taken.
func (d Done) Refuse(error) { d.frame.Release() }

// Reauthenticated gives the actor the identity with which to authorize further requests (KIP-368).
type Reauthenticated struct{ Client request.Client }

// Hurry asks the actor to complete its delayed fetches, because the client has sent another request.
type Hurry struct{}

// Finish asks the actor to complete its delayed fetches and to delay no further ones, because the connection
// is draining.
type Finish struct{}

// expired signals that the timer of a delayed fetch has fired.
type expired struct {
	fetch uint64
}
