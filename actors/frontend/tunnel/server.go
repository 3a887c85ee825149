package tunnel

import (
	"errors"
	"fmt"
	"net"
	"sync/atomic"
	"time"

	"github.com/chronik-go/chronik/actors/kit"
	"github.com/chronik-go/chronik/actors/memnet"
	"github.com/chronik-go/chronik/actors/metadata/image"
	"github.com/chronik-go/chronik/internal/holdings"
	"github.com/chronik-go/chronik/raftactor/link"
)

// idleTimeout is how long a relayed connection may go without requests. The relay announces its end, so
// this matters only if the relay's node has stopped.
const idleTimeout = 2 * time.Minute

var (
	errPipelined = errors.New("a request came before the answer to the one before it")
	errEnded     = errors.New("the connection has ended; connect again")
)

// end identifies a relayed connection by the node that opened it and its number there.
type end struct {
	node   int32
	number uint64
}

// onIncoming serves a Kafka request that another node relays.
func (a *Actor) onIncoming(c *kit.Context, m link.Incoming) {
	request, err := ParseCall(m.Body)
	if err == nil && request.Kind != kafkaCall {
		err = fmt.Errorf("a call of kind %d is no Kafka request", request.Kind)
	}
	if err != nil {
		m.Refuse(err)
		return
	}
	from := end{m.From, request.number}
	one := a.relayed[from]
	if one != nil && one.ended.Load() { // Its relayEnded is on the way, or lost.
		a.onRelayEnded(relayEnded{from})
		m.Refuse(errEnded)
		return
	}
	if one == nil {
		ours, theirs := memnet.Pipe(request.Who.Address, Address(a.options.NodeID))
		if err := a.serve(c, Enter{Who: request.Who, Listener: image.Inside, Socket: theirs}); err != nil {
			m.Refuse(err)
			return
		}
		one = newRelayServer(from, ours, c.Self())
		a.relayed[from] = one
		one.holding = a.holdings.Hold(func() {
			one.end()
			one.refuse()
		})
		go one.run()
	}
	select {
	case one.calls <- relayedRequest{request.Body, m}:
	default:
		m.Refuse(errPipelined)
	}
}

// onNoticed closes a relayed connection whose remote end has closed. Its goroutine then sends relayEnded.
func (a *Actor) onNoticed(m link.Noticed) {
	request, err := ParseCall(m.Body)
	if one := a.relayed[end{m.From, request.number}]; err == nil && request.Kind == endNotice && one != nil {
		one.end()
	}
}

// onRelayEnded forgets a connection. A request may have come while it ended.
func (a *Actor) onRelayEnded(m relayEnded) {
	one := a.relayed[m.from]
	if one == nil {
		return
	}
	delete(a.relayed, m.from)
	one.holding.Release()
}

// relayServer is this node's end of a relayed connection from another one.
type relayServer struct {
	from    end
	socket  net.Conn // conn-<n> is at its other end
	calls   chan relayedRequest
	over    chan struct{} // has something when the other side has ended
	to      kit.Address
	ended   atomic.Bool // The goroutine takes no more calls.
	holding *holdings.Holding
}

func newRelayServer(from end, socket net.Conn, to kit.Address) *relayServer {
	return &relayServer{
		from: from, socket: socket, calls: make(chan relayedRequest, 1), over: make(chan struct{}, 1), to: to,
	}
}

// end stops the goroutine, even while it waits for a request.
func (t *relayServer) end() {
	_ = t.socket.Close() // a second time does no harm
	select {
	case t.over <- struct{}{}:
	default: // it was told before
	}
}

// relayedRequest is a request that waits for its response.
type relayedRequest struct {
	frame []byte
	call  link.Incoming
}

// refuse answers a request that nobody has taken.
func (t *relayServer) refuse() {
	select {
	case one := <-t.calls:
		one.call.Refuse(errEnded)
	default:
	}
}

// run passes one request after the other to the connection, and its responses back.
func (t *relayServer) run() {
	defer func() {
		_ = recover() // the connection ends, and who asks connects again
		_ = t.socket.Close()
		t.ended.Store(true)
		t.to.Tell(relayEnded{t.from})
	}()
	idle := time.NewTimer(idleTimeout)
	defer idle.Stop()
	for {
		select {
		case one := <-t.calls:
			if !t.roundTrip(one) {
				return
			}
			idle.Reset(idleTimeout)
		case <-idle.C:
			return
		case <-t.over:
			return
		}
	}
}

// roundTrip forwards one request and its response. It reports whether the connection is still usable.
func (t *relayServer) roundTrip(one relayedRequest) bool {
	err := errors.Join(t.socket.SetDeadline(time.Now().Add(responseTimeout)), writeFrame(t.socket, one.frame))
	var response []byte
	if err == nil {
		response, err = readFrame(t.socket)
	}
	if err != nil {
		one.call.Refuse(fmt.Errorf("%w: %w", errEnded, err))
		return false
	}
	relayMethod.Answer(one.call, response, nil)
	return true
}
