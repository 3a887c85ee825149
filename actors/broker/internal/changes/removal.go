package changes

import (
	"context"
	"fmt"
	"slices"
	"strings"
	"time"

	"github.com/chronik-go/chronik/actors/metadata/controller"
	"github.com/chronik-go/chronik/actors/ops/admin"
	"github.com/chronik-go/chronik/internal/backoff"
	"github.com/chronik-go/chronik/protocol"
)

const (
	// A request waits for up to unregisterTime for a node that has nothing to move, and looks every
	// unregisterPoll.
	unregisterTime = 3 * time.Second
	unregisterPoll = 20 * time.Millisecond
	// LingerTime is how long a removed node keeps its HTTP listener open after a request about its removal.
	// Without that, a command that watches the node could not tell its removal from a crash.
	LingerTime = 3 * time.Second
)

// NoteOwnRemoval records that this node has left the cluster.
func (c *Changer) NoteOwnRemoval() { c.markLeft() }

// Lingers reports whether this node has left, and a caller is likely to ask for its progress again.
func (c *Changer) Lingers(now time.Time) bool {
	asked := c.asked.Load()
	return c.left.Err() != nil && asked != nil && now.Sub(*asked) < unregisterTime+LingerTime
}

// concerning prepares a request about a node. If that is this node, the context ends when it has left,
// because the controller does not answer it any more.
func (c *Changer) concerning(ctx context.Context, id int32) (context.Context, context.CancelFunc) {
	if id != c.report.Node {
		return ctx, func() {}
	}
	c.asked.Store(new(c.report.Now()))
	ctx, cancel := context.WithCancel(ctx)
	stop := context.AfterFunc(c.left, cancel)
	return ctx, func() { stop(); cancel() }
}

// hasLeftItself reports whether id is this node, and has been removed while it was running.
func (c *Changer) hasLeftItself(id int32) bool {
	return id == c.report.Node && c.left.Err() != nil
}

// remove stores the drain of a broker. It returns admin.ErrStored until the reconciler has removed it.
func (c *Changer) remove(ctx context.Context, m admin.RemoveNode) error {
	ctx, cancel := c.concerning(ctx, m.ID)
	defer cancel()
	before := c.current.Image().Broker(m.ID)
	drain, request := m.Action().Request, c.removalRequest(m)
	err := c.submit(ctx, request)
	switch code := protocol.CodeOf(err); {
	case c.hasLeftItself(m.ID):
		return nil
	case code == protocol.BrokerIDNotRegistered && (request == drain || c.current.Image().Retired(m.ID)):
		return nil
	case code == protocol.RequestTimedOut:
		return fmt.Errorf("%w: %w", admin.ErrUnderWay, err)
	case err == nil && request == drain:
		if err = c.drainOutcome(ctx, m.ID); err != nil && before != nil && before.ForceAfter > 0 && !m.Force {
			return fmt.Errorf("%w; the removal is no longer forced", err)
		}
	}
	return err
}

// removalRequest returns what the controller is asked for a removal.
func (c *Changer) removalRequest(m admin.RemoveNode) any {
	if c.current.Image().Broker(m.ID) == nil { // It is only expected, or has left.
		return controller.UnregisterBroker{ID: m.ID}
	}
	return m.Action().Request
}

// drainOutcome returns nil if a draining broker has left, and otherwise an error that says what remains.
func (c *Changer) drainOutcome(ctx context.Context, id int32) error {
	node := c.report.NodeProgress(c.current.Image(), id)
	if node.Replicas+node.Witnesses == 0 {
		c.awaitUnregistration(ctx, id)
	}
	if plan, err := c.describe(ctx, false); err == nil { // otherwise the answer lacks the obstacles
		addPlan(&node, &plan)
	}
	text := fmt.Sprintf("%d replicas are left on node %d", node.Replicas, id)
	switch {
	case c.current.Image().Broker(id) == nil:
		return nil
	case node.Replicas == 0 && node.Witnesses > 0:
		text = fmt.Sprintf("%d partitions of two replicas still need node %d, until both are in sync",
			node.Witnesses, id)
	case !c.report.Alive(id):
		text += ", which does not answer"
	}
	parts := slices.Concat([]string{text}, node.Recoveries, node.Obstacles)
	return fmt.Errorf("%w: %s", admin.ErrStored, strings.Join(parts, "; "))
}

func (c *Changer) awaitUnregistration(ctx context.Context, id int32) {
	ctx, cancel := context.WithTimeout(ctx, unregisterTime)
	defer cancel()
	for ctx.Err() == nil && c.current.Image().Broker(id) != nil {
		_ = backoff.Sleep(ctx, unregisterPoll) // The loop checks ctx.
	}
}
