package kafkaclient

import (
	"crypto/sha256"
	"encoding/base64"
	"encoding/binary"
	"time"

	"github.com/twmb/franz-go/pkg/kmsg"

	"github.com/chronik-go/chronik/actors/kit"
	"github.com/chronik-go/chronik/protocol"
)

// RetryTimeout is the time after which a CoordinatorRequest begins no further attempt.
const RetryTimeout = 20 * time.Second

// Coordinator finds the coordinator of a group or a transactional id, and remembers it. It belongs to one
// actor.
type Coordinator struct {
	Transport Transport
	Lane      string
	// Key is the group id, or the transactional id if Transactional is set. Without a key, any broker serves.
	Key           string
	Transactional bool

	address string // AnyBroker while the coordinator is unknown
}

// CoordinatorRequest is a request that follows its coordinator and is retried after retriable errors.
type CoordinatorRequest[R kmsg.Response] struct {
	// Build returns the request for one attempt.
	Build func() kmsg.Request
	// Check returns the error that a response contains.
	Check func(R) error
	// Then is called once, with the response or with the last error.
	Then func(*kit.Context, R, error)

	to       *Coordinator
	deadline time.Time
	failures int
}

// Send begins the first attempt.
func (r CoordinatorRequest[R]) Send(c *kit.Context, to *Coordinator) {
	r.to, r.deadline = to, c.Now().Add(RetryTimeout)
	r.attempt(c)
}

func (r *CoordinatorRequest[R]) attempt(c *kit.Context) {
	rotate := r.failures%rotateAfter == rotateAfter-1
	if r.to.address != AnyBroker || r.to.Key == "" {
		call := Call{Address: r.to.address, Lane: r.to.Lane, Request: r.Build(), Rotate: rotate}
		Send(c, r.to.Transport, call, r.onResponse)
		return
	}
	find := kmsg.NewPtrFindCoordinatorRequest()
	find.CoordinatorKey = r.to.Key
	if r.to.Transactional {
		find.CoordinatorType = 1
	}
	Send(c, r.to.Transport, Call{Request: find, Rotate: rotate}, r.onFound)
}

func (r *CoordinatorRequest[R]) onFound(c *kit.Context, found *kmsg.FindCoordinatorResponse, err error) {
	if err == nil {
		err = ErrorOf(found.ErrorCode, found.ErrorMessage)
	}
	if err != nil {
		var none R
		r.onResponse(c, none, err)
		return
	}
	r.to.address = AddressOf(found.Host, found.Port)
	r.attempt(c)
}

func (r *CoordinatorRequest[R]) onResponse(c *kit.Context, response R, err error) {
	if err == nil {
		err = r.Check(response)
	}
	code := protocol.CodeOf(err)
	// A commit has a stale member epoch if a heartbeat overtook it. Build uses the new epoch.
	stale := code == protocol.StaleMemberEpoch || code == protocol.IllegalGeneration
	if err != nil && !stale && code != protocol.ConcurrentTransactions {
		r.to.address = AnyBroker
	}
	if (stale || Retriable(err)) && c.Now().Before(r.deadline) {
		c.After(Backoff(r.failures), Continuation(r.attempt))
		r.failures++
		return
	}
	r.Then(c, response, err)
}

// NewMemberID returns a random member id in the form of a Kafka UUID (KIP-1082).
func NewMemberID() string {
	id := binary.BigEndian.AppendUint64(nil, kit.Random.Uint64()>>1) // never begins with a dash
	return base64.RawURLEncoding.EncodeToString(binary.BigEndian.AppendUint64(id, kit.Random.Uint64()))
}

// MemberIDOf returns the member id that a result of InstanceOf always has, in the form of NewMemberID.
func MemberIDOf(instance string) string {
	id := sha256.Sum256([]byte(instance))
	id[0] >>= 1 // never begins with a dash
	return base64.RawURLEncoding.EncodeToString(id[:16])
}
