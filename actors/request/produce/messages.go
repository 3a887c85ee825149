package produce

import (
	"github.com/twmb/franz-go/pkg/kmsg"
)

// Verified tells the connection that the appends of a request may be proposed, except for the refused tokens.
// It comes for a request with unverified appends unless Done comes first.
type Verified struct {
	Slot    uint64
	Refused []uint64
}

// validated says that schema validation has ended.
type validated struct{}

// IsReply implements kit.Reply: the request may have timed out meanwhile.
func (validated) IsReply() {}

// again signals that it is time to retry the verification with the transaction coordinator.
type again struct{}

// Done carries the response to a Produce request. The actor sends it to its parent once.
type Done struct {
	Slot     uint64
	Response *kmsg.ProduceResponse
	Failed   bool // at least one partition has an error: with acks=0 the connection closes

	idle *writer // nil unless the actor takes another request
}

// Abandon ends a request as its deadline would. An actor that has gone on to another request ignores it.
type Abandon struct{ Slot uint64 }

// IsReply implements kit.Reply: the actor may have stopped meanwhile.
func (Abandon) IsReply() {}

// verify makes an idle actor begin a request whose appends are not verified yet.
type verify struct{}

// expired signals that the timeout of the request has passed.
type expired struct{}
