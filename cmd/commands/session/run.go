package session

import (
	"context"
	"errors"
	"fmt"
	"net"
	"sync"
	"time"

	"github.com/twmb/franz-go/pkg/kerr"
	"github.com/twmb/franz-go/pkg/kgo"

	"github.com/chronik-go/chronik/internal/kerberosclient"
)

// loginGraceTime is how long a node may refuse a login that has worked before. A node may learn of a new
// password a little later than the others.
const loginGraceTime = 5 * time.Second

// Run runs a command in a new session and closes it. It ends the command with an error if a node keeps
// refusing the login, which the Kafka client would retry for ever without a word.
func Run(world World, flags *Flags, command func(*Session) error) error {
	world.Context, world.abort = context.WithCancelCause(world.Context)
	defer world.abort(nil)
	s := New(world, flags)
	defer s.Close()
	err := s.dials.explain(command(s))
	switch cause := context.Cause(world.Context); {
	case !isLoginFailure(cause), errors.Is(err, cause):
		return err
	case errors.Is(err, context.Canceled):
		return cause
	default:
		return errors.Join(cause, err)
	}
}

func isLoginFailure(err error) bool {
	return errors.Is(err, kerr.SaslAuthenticationFailed) || errors.Is(err, kerberosclient.ErrNoTicket)
}

// loginWatch aborts a command whose logins to a node have failed for loginGraceTime.
type loginWatch struct {
	abort context.CancelCauseFunc

	mu    sync.Mutex
	since map[int32]time.Time // The first of each node's consecutive refusals.
}

// OnBrokerConnect implements kgo.HookBrokerConnect, whose error includes that of SASL. The client repeats a
// failed re-authentication on a new connection, so that arrives here too.
func (w *loginWatch) OnBrokerConnect(node kgo.BrokerMetadata, _ time.Duration, _ net.Conn, err error) {
	w.mu.Lock()
	defer w.mu.Unlock()
	switch first, failing := w.since[node.NodeID]; {
	case err == nil:
		delete(w.since, node.NodeID)
	case !isLoginFailure(err):
	case !failing:
		w.since[node.NodeID] = time.Now()
	case time.Since(first) >= loginGraceTime:
		w.abort(fmt.Errorf("%s no longer accepts the login; has the password changed, or the token expired? %w",
			net.JoinHostPort(node.Host, fmt.Sprint(node.Port)), err))
	}
}
