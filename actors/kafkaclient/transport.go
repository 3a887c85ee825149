package kafkaclient

import (
	"cmp"
	"errors"
	"net"
	"strconv"
	"time"

	"github.com/twmb/franz-go/pkg/kmsg"

	"github.com/chronik-go/chronik/actors/kit"
	"github.com/chronik-go/chronik/internal/backoff"
	"github.com/chronik-go/chronik/internal/retriable"
	"github.com/chronik-go/chronik/protocol"
)

// Transport carries requests to brokers. Package connection implements it, and so does the simulation.
type Transport interface {
	// Send does not block. It calls done exactly once, on any goroutine, after its last use of the request.
	// Calls with the same Address and Lane are sent and completed in order, unless their connection breaks.
	Send(call Call, done func(kmsg.Response, error))
}

// InstanceOf returns a name for the member that uses t, which no other live member has and which its
// successor has after a restart of the process. It returns "" if t knows none. A Transport that knows one has
// the method Instance, whose result is final once a call has had a response.
func InstanceOf(t Transport) string {
	if named, is := t.(interface{ Instance() string }); is {
		return named.Instance()
	}
	return ""
}

// Call is one request to one broker.
type Call struct {
	// Address is the HOST:PORT of the broker, or AnyBroker.
	Address string
	// Lane selects one of several connections to the broker. A connection responds in order, so requests
	// that may wait need a lane of their own.
	Lane string
	// Request gets its version from the transport, within Versions.
	Request kmsg.Request
	// Timeout bounds the wait for the response. The default is RequestTimeout.
	Timeout time.Duration
	// Rotate makes AnyBroker another broker from now on, because the current one may be cut off.
	Rotate bool
	// Lowest and Highest replace the range of Versions, unless Highest is 0.
	Lowest, Highest int16
	// Continues makes the call fail with ErrDisconnected unless its connection exists. The caller so knows that
	// it still talks to the process whose earlier responses it relies on.
	Continues bool
}

// Versions returns the lowest and the highest version in which the call may be sent.
func (c *Call) Versions() (lowest, highest int16) {
	if c.Highest != 0 {
		return c.Lowest, c.Highest
	}
	return Versions(c.Request)
}

// ErrDisconnected is the error of a Call that Continues a connection which has closed.
var ErrDisconnected = errors.New("the connection has closed")

const (
	// AnyBroker is the address for requests that every broker can serve.
	AnyBroker = ""
	// RequestTimeout is the default of Call.Timeout.
	RequestTimeout = 10 * time.Second
	// rotateAfter is the number of attempts after which another broker is asked for leaders or coordinators.
	rotateAfter = 6
)

// Versions returns the lowest and the highest version of a request that the client actors can use. They fill
// in both topic names and topic ids where that range needs both.
func Versions(request kmsg.Request) (lowest, highest int16) {
	switch r := request.(type) {
	case *kmsg.ProduceRequest:
		if r.TransactionID != nil {
			return 12, 13 // adds the partition to the transaction (KIP-890)
		}
		return 7, 13
	case *kmsg.FetchRequest:
		return 13, 17
	case *kmsg.ListOffsetsRequest:
		return 4, 9
	case *kmsg.OffsetForLeaderEpochRequest:
		return 2, 4
	case *kmsg.MetadataRequest:
		return 7, 12
	case *kmsg.OffsetCommitRequest, *kmsg.OffsetFetchRequest:
		return 9, 10
	case *kmsg.FindCoordinatorRequest:
		return 1, 3
	case *kmsg.InitProducerIDRequest:
		return 0, 5
	case *kmsg.EndTxnRequest, *kmsg.TxnOffsetCommitRequest:
		return 5, 5
	case *kmsg.ConsumerGroupHeartbeatRequest, *kmsg.SASLHandshakeRequest:
		return 1, 1
	case *kmsg.ShareGroupHeartbeatRequest:
		return 1, 1
	case *kmsg.ShareFetchRequest, *kmsg.ShareAcknowledgeRequest:
		return 2, 2 // has strict record limits (KIP-1206) and lock renewal (KIP-1222)
	case *kmsg.ApiVersionsRequest:
		return 3, 3
	}
	return 0, request.MaxVersion()
}

// Send sends a call, and runs then in a later turn of the actor. The response is nil if there is an error.
func Send[R kmsg.Response](c *kit.Context, t Transport, call Call, then func(*kit.Context, R, error)) {
	self := c.Self()
	call.Timeout = cmp.Or(call.Timeout, RequestTimeout)
	t.Send(call, func(response kmsg.Response, err error) {
		typed, _ := response.(R)
		self.Tell(Continuation(func(c *kit.Context) { then(c, typed, err) }))
	})
}

// ErrorOf returns the error for the code and the optional message of a response, or nil for no error.
func ErrorOf(code int16, message *string) error {
	if code == 0 {
		return nil
	}
	err := &protocol.Error{Code: protocol.Code(code)}
	if message != nil && *message != err.Code.String() {
		err.Message = *message
	}
	return err
}

// Retriable reports whether a request that failed with err may succeed when it is repeated. That holds for
// all errors of the network, and for UNKNOWN_SERVER_ERROR, with which older nodes report some failed actors.
func Retriable(err error) bool {
	if refusal, is := errors.AsType[*protocol.Error](err); is {
		return retriable.Code(int16(refusal.Code)) || refusal.Code == protocol.UnknownServerError
	}
	return err != nil
}

// Backoff returns the pause after a number of consecutive failures. It starts short, because a new leader is
// usually elected within milliseconds.
func Backoff(failures int) time.Duration {
	return backoff.Policy{Min: 2 * time.Millisecond, Max: 500 * time.Millisecond}.Pause(failures)
}

// AddressOf returns the Call.Address of a broker.
func AddressOf(host string, port int32) string {
	return net.JoinHostPort(host, strconv.Itoa(int(port)))
}
