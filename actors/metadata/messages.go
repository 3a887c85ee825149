package metadata

import (
	"time"

	"github.com/chronik-go/chronik/actors/kit"
	"github.com/chronik-go/chronik/actors/metadata/discovery"
	"github.com/chronik-go/chronik/actors/metadata/image"
)

// Submit asks for a change of the cluster's metadata. Request is one of the requests of package
// controller. It is answered exactly once with Submitted.
type Submit struct {
	Request any
	// IsStored exempts the change from limits.state_memory; see controller.Stored.
	IsStored bool
	// Timeout bounds how long the change may take; 0 stands for 30 s. After it the outcome is unknown.
	Timeout time.Duration
	ReplyTo kit.Address
	Token   uint64
}

// Refuse implements kit.Request.
func (m Submit) Refuse(err error) { m.ReplyTo.Tell(Submitted{Token: m.Token, Err: callerError(err)}) }

// Call sends a change to the actor as a kit.Call, whose outcome goes to m.ReplyTo. The actor keeps m.Timeout
// itself, so timeout may be 0.
func Call(actor kit.Address, timeout time.Duration, m Submit) {
	actor.Call(m.ReplyTo, timeout, func(replyTo kit.Address) kit.Request {
		m.ReplyTo = replyTo
		return m
	})
}

// Submitted answers Submit. Event is what changed, or would have changed, as package controller lists it.
// protocol.CodeOf gives the Kafka error code of Err. Only REQUEST_TIMED_OUT leaves the outcome unknown.
type Submitted struct {
	Token uint64
	Event image.Event
	Err   error
	// Version is that of this node's image at the time of the answer. It includes the change if Err is nil.
	Version uint64
}

// IsReply implements kit.Reply: callers with a deadline may be gone.
func (Submitted) IsReply() {}

// Subscribe asks for an ImageChanged now and after every change. A subscriber that stops is forgotten.
type Subscribe struct {
	Who kit.Address
	// Reconciler also asks for ControllerChanged. Only one subscriber may set it.
	Reconciler bool
}

// ControllerChanged tells the reconciler that Current.Controller may have changed.
type ControllerChanged struct{}

// ImageChanged tells a subscriber of a newer image. Images come in order and none is left out.
type ImageChanged struct {
	Image *image.Image
	// Events are the changes from the previous image to this one.
	Events []image.Event
	// First says that the changes up to this image are not listed: it answers Subscribe, or the node has read
	// a snapshot. The subscriber compares the whole image with its own state.
	First bool
	// CaughtUp is true once the image has everything that was committed before this node started. Until
	// then a topic may exist although the image lacks it, so subscribers must not delete its data.
	CaughtUp bool
}

// AllocateProducerID asks for an unused producer id (KIP-98). Answered exactly once with ProducerIDAllocated.
type AllocateProducerID struct {
	ReplyTo kit.Address
	Token   uint64
}

// Refuse implements kit.Request.
func (m AllocateProducerID) Refuse(err error) {
	m.ReplyTo.Tell(ProducerIDAllocated{Token: m.Token, Err: callerError(err)})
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

// Bootstrap bootstraps a cluster without some configured nodes, for which all others would otherwise wait.
// It is rejected if a reachable node knows of a cluster. It is answered exactly once with
// BootstrapAccepted.
type Bootstrap struct {
	Without []int32 // the nodes that will not come
	ReplyTo kit.Address
	Token   uint64
}

// Refuse implements kit.Request.
func (m Bootstrap) Refuse(err error) { m.ReplyTo.Tell(BootstrapAccepted{Token: m.Token, Err: err}) }

// BootstrapAccepted answers Bootstrap. If Err is nil, the cluster is bootstrapped as soon as the other
// empty nodes have agreed. Otherwise Err tells the operator why not.
type BootstrapAccepted struct {
	Token uint64
	Err   error
}

// IsReply implements kit.Reply.
func (BootstrapAccepted) IsReply() {}

// CheckDiskReplacement asks Options.Replicas whether the cluster can do without the data on a broker's old
// disk. It is answered exactly once with DiskReplacementChecked.
type CheckDiskReplacement struct {
	Broker  int32
	ReplyTo kit.Address
	Token   uint64
}

// Refuse implements kit.Request.
func (m CheckDiskReplacement) Refuse(err error) {
	m.ReplyTo.Tell(DiskReplacementChecked{Token: m.Token, Err: err})
}

// DiskReplacementChecked answers CheckDiskReplacement. The disk is safe to replace if Err is nil and Needed
// and Unsure are empty.
type DiskReplacementChecked struct {
	Token   uint64
	Version uint64   // the image version when the check began
	Needed  []string // partitions that no other broker has completely
	Unsure  []string // partitions that cannot be decided until more brokers respond
	Waits   []int32  // the brokers that must respond
	Err     error
}

// IsReply implements kit.Reply.
func (DiskReplacementChecked) IsReply() {}

// Removed tells the parent that this broker no longer belongs to the cluster, or cannot join it with its
// data directory. Err tells the operator what to do.
type Removed struct{ Err error }

// applied tells the actor what its machine applied. Events has one event per command.
type applied struct {
	image  *image.Image
	events []image.Event
}

// tick is the timer message that expires requests.
type tick struct{}

// checkRegistration is the timer message that registers the broker again if it still knows no leader.
type checkRegistration struct{}

// leave is the timer message that checks whether a broker being unregistered has been demoted.
type leave struct{ token uint64 }

// recount is the timer message that checks whether all pending voters have been promoted.
type recount struct{}

// peerWaitExpired is the timer message that ends the wait for the peers at startup.
type peerWaitExpired struct{}

// logWaitReason is the timer message that logs why the node waits, if the reason has not changed.
type logWaitReason struct{ waits string }

// flush makes the actor send the queued changes.
type flush struct{}

// rejoin is the timer message that retries joining the cluster.
type rejoin struct{}

// sweep makes the actor look for delegation tokens that have expired.
type sweep struct{}

// Discovered is the result of Discoverer.Ask. A request that has failed has the outcome discovery.Wait.
type Discovered struct {
	Address string
	discovery.Response
	Err error // not nil if this node has to stop, because it is an older copy of a running node
}

// discover begins the next round of discovery requests.
type discover struct{}

// listenExpired says that an empty node without peers has waited long enough for a cluster to dial it.
type listenExpired struct{}
