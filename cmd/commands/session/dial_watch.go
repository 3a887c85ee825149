package session

import (
	"context"
	"errors"
	"fmt"
	"maps"
	"net"
	"slices"
	"sync"
	"time"

	"github.com/twmb/franz-go/pkg/kgo"
)

// dialWatch remembers the nodes that cannot be reached at their advertised addresses. The Kafka client
// retries those until a deadline, whose error does not say why it has passed.
type dialWatch struct {
	mu     sync.Mutex
	failed map[int32]error // The last attempt at each node, if it has failed.
}

// OnBrokerConnect implements kgo.HookBrokerConnect.
func (w *dialWatch) OnBrokerConnect(node kgo.BrokerMetadata, _ time.Duration, _ net.Conn, err error) {
	if node.NodeID < 0 || errors.Is(err, context.Canceled) { // A negative id is an address that the user gave.
		return
	}
	w.mu.Lock()
	defer w.mu.Unlock()
	if !isDialError(err) {
		delete(w.failed, node.NodeID)
		return
	}
	if w.failed == nil {
		w.failed = map[int32]error{}
	}
	w.failed[node.NodeID] = fmt.Errorf("node %d cannot be reached at %s (%w)",
		node.NodeID, net.JoinHostPort(node.Host, fmt.Sprint(node.Port)), err)
}

// explain adds an unreachable node to a timeout, for which ops.Explain then names the setting.
func (w *dialWatch) explain(err error) error {
	w.mu.Lock()
	defer w.mu.Unlock()
	timedOut := errors.Is(err, context.DeadlineExceeded) || errors.Is(err, kgo.ErrRecordTimeout)
	if !timedOut || isDialError(err) || len(w.failed) == 0 {
		return err
	}
	return fmt.Errorf("%w: %w", err, w.failed[slices.Min(slices.Collect(maps.Keys(w.failed)))])
}

func isDialError(err error) bool {
	failure, is := errors.AsType[*net.OpError](err)
	return is && failure.Op == "dial"
}
