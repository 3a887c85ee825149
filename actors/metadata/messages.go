package metadata

import (
	"time"

	"github.com/chronik-go/chronik/actors/kit"
	"github.com/chronik-go/chronik/actors/metadata/image"
)

// Submit asks for a change of the cluster's metadata. Request is one of the requests of package
// controller. It is answered exactly once with Submitted.
type Submit struct {
	Request any
	// Timeout bounds how long the change may take; 0 stands for 30 s. After it the outcome is unknown.
	Timeout time.Duration
	ReplyTo kit.Address
	Token   uint64
}

// Refuse implements kit.Refusable.
func (m Submit) Refuse(err error) { m.ReplyTo.Tell(Submitted{Token: m.Token, Err: refused(err)}) }

// Submitted answers Submit. Event is what changed, or would have changed, as package controller lists it.
// Err has a code for protocol.CodeOf, of which only REQUEST_TIMED_OUT leaves the outcome open.
type Submitted struct {
	Token uint64
	Event image.Event
	Err   error
}

// IsReply implements kit.Reply: askers with a deadline may be gone.
func (Submitted) IsReply() {}

// Subscribe asks for an ImageChanged now and after every change. A subscriber that stops is forgotten.
type Subscribe struct {
	Who kit.Address
}

// ImageChanged tells a subscriber of a newer image. Images come in order and none is left out.
type ImageChanged struct {
	Image *image.Image
	// Events lead from the image before to this one.
	Events []image.Event
	// First says that the changes up to this image are not listed: it answers Subscribe, or the node has read
	// a snapshot. The subscriber compares the whole image with its own state.
	First bool
	// CaughtUp says that nothing is missing that was committed before this node started. Until then a topic
	// that is not in the image may exist all the same, so nothing may be removed for its absence.
	CaughtUp bool
}

// AllocateProducerID asks for an unused producer id (KIP-98). Answered exactly once with ProducerIDAllocated.
type AllocateProducerID struct {
	ReplyTo kit.Address
	Token   uint64
}

// Refuse implements kit.Refusable.
func (m AllocateProducerID) Refuse(err error) {
	m.ReplyTo.Tell(ProducerIDAllocated{Token: m.Token, Err: refused(err)})
}

// ProducerIDAllocated answers AllocateProducerID. Err is a *protocol.Error.
type ProducerIDAllocated struct {
	Token uint64
	ID    int64
	Err   error
}

// IsReply implements kit.Reply.
func (ProducerIDAllocated) IsReply() {}

// Announce tells the actor where clients reach this broker, which registers it with these addresses.
type Announce struct {
	Endpoints []image.Endpoint
}

// Found founds a cluster although some configured nodes are missing, for which all others would wait. It is
// refused once a reachable node knows of a cluster. Answered exactly once with Founding.
type Found struct {
	Without []int32 // that will not come
	ReplyTo kit.Address
	Token   uint64
}

// Refuse implements kit.Refusable.
func (m Found) Refuse(err error) { m.ReplyTo.Tell(Founding{Token: m.Token, Err: err}) }

// Founding answers Found: the cluster is founded as soon as the other empty nodes have agreed. Err is a
// sentence that says why not.
type Founding struct {
	Token uint64
	Err   error
}

// IsReply implements kit.Reply.
func (Founding) IsReply() {}

// Spare asks Options.Replicas whether the cluster can do without the data that a broker had on its disk.
// Answered exactly once with Spared.
type Spare struct {
	Broker  int32
	ReplyTo kit.Address
	Token   uint64
}

// Refuse implements kit.Refusable.
func (m Spare) Refuse(err error) { m.ReplyTo.Tell(Spared{Token: m.Token, Err: err}) }

// Spared answers Spare: it can if both lists are empty.
type Spared struct {
	Token   uint64
	Version uint64   // of the image whose partitions were asked about
	Needed  []string // partitions that no other broker has completely
	Unsure  []string // partitions of which that is known only when others have answered
	Waits   []int32  // these
	Err     error
}

// IsReply implements kit.Reply.
func (Spared) IsReply() {}

// Removed tells the parent that this broker does not belong to the cluster any more, or cannot come to it as
// it is. Err says what to do.
type Removed struct{ Err error }

// applied tells the actor what its machine applied. Events has one event per command.
type applied struct {
	image  *image.Image
	events []image.Event
}

// tick makes the actor look at its deadlines.
type tick struct{}

// forsaken makes the actor look whether it has found a leader meanwhile.
type forsaken struct{}

// leave makes the actor look whether a broker may leave by now.
type leave struct{ token uint64 }

// recount makes the actor look whether all brokers have their votes by now.
type recount struct{}

// unheard says that the peers have had time enough to be heard.
type unheard struct{}

// remark makes the actor look whether it still waits for the same nodes.
type remark struct{ waits string }

// flush makes the actor send the queued changes.
type flush struct{}

// rejoin makes the actor take up joining the cluster again.
type rejoin struct{}

// sweep makes the actor look for delegation tokens that have expired.
type sweep struct{}
