package telemetry

import (
	"github.com/chronik-go/chronik/actors/kit"
	"github.com/chronik-go/chronik/protocol"
)

// InstanceID is a client instance id, which a broker assigns in the first GetTelemetrySubscriptions response.
type InstanceID [16]byte

// Client identifies the sender of a telemetry request.
type Client struct {
	ID              string // client.id from the request header
	Host            string
	Principal       string
	Software        string
	SoftwareVersion string
}

// Subscribe carries a GetTelemetrySubscriptions request. The reply is Subscribed.
type Subscribe struct {
	Instance InstanceID // zero: it has none yet
	Client   Client
	ReplyTo  kit.Address
	Token    uint64
}

// Refuse replies with a retriable error when the actor cannot process the request.
func (m Subscribe) Refuse(error) { m.ReplyTo.Tell(Subscribed{Token: m.Token, Code: retriable}) }

// Subscribed answers Subscribe. If the code is not None, the rest is empty.
type Subscribed struct {
	Token        uint64
	Code         protocol.Code
	Instance     InstanceID
	Subscription Subscription
}

// IsReply implements kit.Reply.
func (Subscribed) IsReply() {}

// Push carries a PushTelemetry request. The reply is Pushed. The actor neither modifies nor retains Metrics.
type Push struct {
	Instance     InstanceID
	Client       Client
	Subscription int32
	Last         bool // the client is about to close
	Codec        int8
	Metrics      []byte
	ReplyTo      kit.Address
	Token        uint64
}

// Refuse replies with a retriable error when the actor cannot process the request.
func (m Push) Refuse(error) { m.ReplyTo.Tell(Pushed{Token: m.Token, Code: retriable}) }

// Pushed answers Push.
type Pushed struct {
	Token uint64
	Code  protocol.Code
}

// IsReply implements kit.Reply.
func (Pushed) IsReply() {}

// retriable is the error code for a request that the actor could not process. Clients retry after it.
const retriable = protocol.RequestTimedOut

// sweep makes the actor remove expired client instances.
type sweep struct{}

// flush makes the actor resume writing to the collector after a backoff.
type flush struct{}

// delivered says how a write to the collector has ended.
type delivered struct {
	err        error
	final      bool   // the error is not retriable
	noBackend  bool   // a 5xx that is not final and asks for no pause, as from a gateway without a route
	retryAfter string // the Retry-After header of a failure that is not final
	rejected   int64  // data points that the collector has dropped from a successful write
	warning    string // the collector's message about a successful write
}

// IsReply implements kit.Reply: the actor may have gone meanwhile.
func (delivered) IsReply() {}
