package interbroker

import (
	"encoding/binary"
	"errors"
	"slices"
	"strconv"
	"strings"
	"time"

	"github.com/rs/zerolog"
	"github.com/twmb/franz-go/pkg/kmsg"

	"github.com/chronik-go/chronik/actors/kit"
	"github.com/chronik-go/chronik/protocol"
	"github.com/chronik-go/chronik/raftactor/link"
)

// Limits on pending outgoing and incoming requests.
const (
	maxOpen   = 10_000
	maxServed = 4_000
)

// AttemptTimeout is the timeout of a request that its sender or a client repeats. The link to a node that
// hangs stays up, so only this timeout sends the next attempt to the new leader.
const AttemptTimeout = 3 * time.Second

// answerMargin is added to the timeout of a request, so that the link times out first with its more
// specific error.
const answerMargin = 100 * time.Millisecond

// kafkaMethod carries a Kafka request. The response stays in bytes, since its layout depends on the request.
var kafkaMethod = link.Method[*protocol.Request, []byte]{
	Service: link.ServiceKafka, Response: link.Bytes,
	Request: link.NewCodec(encodeRequest, protocol.ParseRequest),
}

// encodeRequest is protocol.AppendRequest with the client id of the header, if there is one.
func encodeRequest(r *protocol.Request) []byte {
	const clientIDAt = 8
	frame := protocol.AppendRequest(nil, r.Body)
	if r.ClientID != "" {
		binary.BigEndian.PutUint16(frame[clientIDAt:], uint16(len(r.ClientID)))
	}
	return slices.Insert(frame, clientIDAt+2, []byte(r.ClientID)...)
}

// Options holds the dependencies of the actor.
type Options struct {
	NodeID   int32
	Links    link.Links           // nil: there are no other nodes
	Serves   func(key int16) bool // reports whether Handle supports an API key
	Handle   Handle
	Sequence *Sequence // needed with Links
	Log      zerolog.Logger
}

// Handle starts serving a request from a broker. It returns either the response, or a Work whose actor
// passes the response to answer later.
type Handle func(from int32, r *protocol.Request, answer func(kmsg.Response)) (kmsg.Response, Work)

// Work continues a request that could not be answered at once.
type Work struct {
	Spec  kit.Spec
	Begun func(actor kit.Address) // called once the actor is spawned; may be nil
}

// Actor sends requests to other brokers and serves theirs. See the package comment for its card.
type Actor struct {
	options Options
	open    kit.Pending[uint64, Ask]
	served  map[uint64]incoming
	writers map[markerKey]kit.Address // the children that may still propose a marker
	last    uint64                    // the last number given to an outgoing or incoming request
	expiry  time.Time                 // when the expire timer fires; zero if it is not running
	timer   kit.Reminder
}

// incoming is a request that this node is serving, for another node or for itself.
type incoming struct {
	call    link.Incoming // without its body
	header  protocol.Header
	own     bool // sent by this node
	markers []markerKey
}

// Spec returns how to spawn the actor.
func Spec(options Options) kit.Spec {
	return kit.Spec{
		New: func() kit.Actor {
			return &Actor{options: options, served: map[uint64]incoming{}, writers: map[markerKey]kit.Address{}}
		},
		Log:  &options.Log,
		Hang: kit.HangPolicy{Then: kit.Replace, Affects: kit.AllCallers},
	}
}

// Receive implements kit.Actor.
func (a *Actor) Receive(c *kit.Context) {
	switch m := c.Message().(type) {
	case Ask:
		a.onAsk(c, m)
	case link.Returned:
		a.onReturned(m)
	case link.Incoming:
		a.onIncoming(c, m)
	case Handled:
		a.onHandled(m)
	case expire:
		a.onExpire(c)
	case kit.ChildFailed:
		a.onChildFailed(m)
	case kit.Terminated:
		a.onTerminated(c, m)
	case ended:
		a.finish(m.number, nil, errFailed)
	}
}

var errUnserved = errors.New("API or version is not supported")

// onAsk sends a request to another node, or serves it if it is addressed to this one.
func (a *Actor) onAsk(c *kit.Context, m Ask) {
	if m.Timeout <= 0 {
		m.Timeout = link.DefaultTimeout
	}
	switch {
	case a.open.Len() >= maxOpen:
		m.Refuse(link.ErrBusy)
		return
	case !protocol.Supports(m.Request.Key(), m.Request.GetVersion()) || !a.options.Serves(m.Request.Key()):
		m.Refuse(errUnserved)
		return
	case m.Node != a.options.NodeID && a.options.Links == nil:
		m.Refuse(link.ErrDown)
		return
	}
	a.last++
	a.open.Add(a.last, m, c.Now().Add(m.Timeout+answerMargin))
	a.armTimer(c)
	header := protocol.Header{Key: m.Request.Key(), Version: m.Request.GetVersion()}
	request := &protocol.Request{Header: header, Body: m.Request}
	if m.Node == a.options.NodeID {
		a.serve(c, incoming{call: link.Incoming{From: m.Node, Token: a.last}, header: header, own: true}, request)
		return
	}
	request.ClientID = a.options.Sequence.next(c.Now())
	kafkaMethod.Within(m.Timeout).Send(a.options.Links, m.Node, request, c.Self(), a.last)
}

// onReturned relays the response of another node to the caller.
func (a *Actor) onReturned(m link.Returned) {
	one, open := a.open.Take(m.Token)
	if !open {
		return
	}
	if m.Err != nil {
		one.Refuse(m.Err)
		return
	}
	one.answer(protocol.ReadAnswer(one.Request, m.Body))
}

func (m Ask) answer(response kmsg.Response, err error) {
	m.ReplyTo.Tell(Answered{Token: m.Token, Response: response, Err: err})
}

// onIncoming starts serving a request from another node.
func (a *Actor) onIncoming(c *kit.Context, m link.Incoming) {
	switch r, ok := kafkaMethod.Accept(m); {
	case !ok:
	case !a.options.Serves(r.Key):
		m.Refuse(errUnserved)
	case !a.options.Sequence.admit(m.From, r.ClientID, classOf(r.Body, len(m.Body))):
		m.Refuse(errOvertaken)
	case len(a.served) >= maxServed:
		m.Refuse(link.ErrBusy)
	default:
		m.Body = nil
		a.serve(c, incoming{call: m, header: r.Header}, r)
	}
}

// serve passes a request to Options.Handle, and spawns a child if the response takes time.
func (a *Actor) serve(c *kit.Context, one incoming, r *protocol.Request) {
	if one.markers = unfencedMarkers(r.Body); a.stopWriters(c, one.markers) {
		a.reply(one, nil, link.ErrBusy)
		return
	}
	a.last++
	number, self := a.last, c.Self()
	response, work := a.options.Handle(one.call.From, r, func(response kmsg.Response) {
		self.Tell(Handled{Number: number, Response: response})
	})
	if response != nil {
		a.reply(one, response, nil)
		return
	}
	a.served[number] = one
	child := c.Spawn(callName(number), work.Spec)
	for _, key := range one.markers {
		a.writers[key] = child
	}
	if work.Begun != nil {
		work.Begun(child)
	}
}

const callPrefix = "call-"

func callName(number uint64) string { return callPrefix + strconv.FormatUint(number, 10) }

func (a *Actor) onHandled(m Handled) { a.finish(m.Number, m.Response, nil) }

var errFailed = errors.New("the request could not be answered")

// onChildFailed fails the request of a child that panicked.
func (a *Actor) onChildFailed(m kit.ChildFailed) { a.finish(callNumber(m.Who), nil, errFailed) }

// onTerminated goes through the mailbox, because Terminated overtakes the response of the child.
func (a *Actor) onTerminated(c *kit.Context, m kit.Terminated) {
	number := callNumber(m.Who)
	if _, waits := a.served[number]; waits {
		c.Self().Tell(ended{number})
	}
}

func callNumber(child kit.Address) uint64 {
	number, _ := strconv.ParseUint(strings.TrimPrefix(child.Name(), callPrefix), 10, 64) // see callName
	return number
}

// finish responds to a request that a child was serving, unless it has been answered already.
func (a *Actor) finish(number uint64, response kmsg.Response, err error) {
	one, waits := a.served[number]
	if !waits {
		return
	}
	delete(a.served, number)
	for _, key := range one.markers {
		delete(a.writers, key)
	}
	a.reply(one, response, err)
}

func (a *Actor) reply(one incoming, response kmsg.Response, err error) {
	switch {
	case one.own:
		if asked, open := a.open.Take(one.call.Token); open {
			if err == nil {
				response.SetVersion(one.header.Version)
			}
			asked.answer(response, err)
		}
	case err != nil:
		one.call.Refuse(err)
	default:
		kafkaMethod.Answer(one.call, protocol.AppendAnswer(nil, one.header, response), nil)
	}
}

// armTimer sets the timer to the earliest deadline. An early or needless expire is harmless as long as
// there is only one timer: with several, each would arm another.
func (a *Actor) armTimer(c *kit.Context) {
	next := a.open.Next()
	if a.open.Len() == 0 || (!a.expiry.IsZero() && !next.Before(a.expiry)) {
		return
	}
	a.expiry = next
	a.timer.Set(c, next.Sub(c.Now()), expire{})
}

func (a *Actor) onExpire(c *kit.Context) {
	for _, one := range a.open.Expire(c.Now()) {
		one.Refuse(link.ErrTimeout)
	}
	a.timer.Stop()
	a.expiry = time.Time{}
	a.armTimer(c)
}
