package telemetry

import (
	"github.com/chronik-go/chronik/actors/kit"
	"github.com/chronik-go/chronik/protocol"
)

// InstanceID is the id of a running client. Clients are given one with their first question.
type InstanceID [16]byte

// Client is who asks, or reports.
type Client struct {
	ID              string // of the header of its requests
	Host            string
	Principal       string
	Software        string
	SoftwareVersion string
}

// Subscribe asks what a client shall report. Answered with Subscribed.
type Subscribe struct {
	Instance InstanceID // zero: it has none yet
	Client   Client
	ReplyTo  kit.Address
	Token    uint64
}

// Refuse implements kit.Refusable.
func (m Subscribe) Refuse(error) { m.ReplyTo.Tell(Subscribed{Token: m.Token, Code: askAgain}) }

// Subscribed answers Subscribe. If the code is not None, the rest is empty.
type Subscribed struct {
	Token        uint64
	Code         protocol.Code
	Instance     InstanceID
	Subscription Subscription
}

// IsReply implements kit.Reply.
func (Subscribed) IsReply() {}

// Push is what a client reports. Answered with Pushed. The metrics are not changed, and not kept.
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

// Refuse implements kit.Refusable.
func (m Push) Refuse(error) { m.ReplyTo.Tell(Pushed{Token: m.Token, Code: askAgain}) }

// Pushed answers Push.
type Pushed struct {
	Token uint64
	Code  protocol.Code
}

// IsReply implements kit.Reply.
func (Pushed) IsReply() {}

// askAgain is what clients are told that could not be answered: they try again later, like after a timeout.
const askAgain = protocol.RequestTimedOut

// sweep makes the actor forget clients that are gone.
type sweep struct{}

// flush makes it write to the collector.
type flush struct{}

// delivered says how a write to the collector has ended.
type delivered struct {
	err        error
	final      bool   // there is no use in repeating it
	noBackend  bool   // a 5xx that is not final and asks for no pause, as from a gateway without a route
	retryAfter string // the Retry-After header of a failure that is not final
	rejected   int64  // data points that the collector has dropped from a successful write
	warning    string // the collector's message about a successful write
}

// IsReply implements kit.Reply: the actor may have gone meanwhile.
func (delivered) IsReply() {}
