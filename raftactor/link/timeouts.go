package link

import (
	"fmt"
	"net"
	"sync/atomic"
	"time"
)

// A link stays up while its round trip is shorter than Options.Silence, so it must be possible to make it
// again at that speed. The handshake takes up to six round trips. Its timeout starts short, because an
// attempt whose packets were lost delays the next one, and doubles whenever it expires:
//
//	the peer has sent    the timeout grows up to    which covers
//	nothing              StepTimeout                the two round trips until its first bytes
//	some bytes           handshakeSteps times that  the whole handshake

const (
	minStepTimeout = time.Second
	handshakeSteps = 4
)

// StepTimeout is how long a node waits for the next message of a peer during a handshake. p may be nil.
func (p *Peers) StepTimeout() time.Duration {
	if p == nil {
		return minStepTimeout
	}
	return max(minStepTimeout, 2*p.options.Silence)
}

// HandshakeTimeout is the most that a whole handshake may take. p may be nil.
func (p *Peers) HandshakeTimeout() time.Duration { return handshakeSteps * p.StepTimeout() }

// handshakeTimeoutError ends an attempt whose handshake has taken too long.
type handshakeTimeoutError struct {
	step     string // continues "peer has not"
	timeout  time.Duration
	answered bool // The peer has sent some bytes.
}

func (e *handshakeTimeoutError) Error() string {
	return fmt.Sprintf("peer has not %s within %v", e.step, e.timeout)
}

// timeoutAfter returns the timeout for the attempt that follows an expired one.
func (p *Peers) timeoutAfter(expired *handshakeTimeoutError) time.Duration {
	if expired.answered {
		return min(2*expired.timeout, p.HandshakeTimeout())
	}
	return min(2*expired.timeout, p.StepTimeout())
}

// timeoutLike returns the timeout for the attempt that follows a successful one of the given duration.
func (p *Peers) timeoutLike(took time.Duration) time.Duration {
	return min(max(2*took, minStepTimeout), p.HandshakeTimeout())
}

// observedSocket notes that the peer has sent bytes.
type observedSocket struct {
	net.Conn
	answered *atomic.Bool
}

// Read implements net.Conn.
func (s observedSocket) Read(memory []byte) (int, error) {
	n, err := s.Conn.Read(memory)
	if n > 0 && !s.answered.Load() {
		s.answered.Store(true)
	}
	return n, err
}
