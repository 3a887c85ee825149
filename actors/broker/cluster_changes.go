package broker

import (
	"cmp"
	"context"
	"errors"
	"fmt"
	"time"

	"github.com/chronik-go/chronik/actors/admin"
	"github.com/chronik-go/chronik/actors/kit"
	"github.com/chronik-go/chronik/actors/metadata"
	"github.com/chronik-go/chronik/actors/metadata/controller"
	"github.com/chronik-go/chronik/actors/metadata/image"
	"github.com/chronik-go/chronik/protocol"
)

// changer returns the function with which HTTP handlers add and remove nodes and make other cluster changes.
// That function blocks.
func (a *Actor) changer(c *kit.Context) func(ctx context.Context, change any) error {
	if a.cluster == nil {
		return func(context.Context, any) error { return errStandalone }
	}
	one := changer{
		system: a.system, metadata: c.Self().Child(nameMetadata), current: a.current,
	}
	return one.change
}

// errStandalone fails cluster changes on a node that has no peer listener.
var errStandalone = errors.New("this node was started without [[peers]] and is a cluster of its own; " +
	"set bind.raft: docs/nodes-and-disks.md says how others join it")

type changer struct {
	system   *kit.System
	metadata kit.Address
	current  *metadata.Current
}

func (r changer) change(ctx context.Context, change any) error {
	switch m := change.(type) {
	case admin.AddNode:
		_, err := r.submit(ctx, controller.ExpectBroker{ID: m.ID, Raft: m.Raft, Kafka: m.Kafka})
		return err
	case admin.RemoveNode:
		return r.remove(ctx, m)
	case admin.Bootstrap:
		accepted, err := kit.Ask[metadata.BootstrapAccepted](ctx, r.system, r.metadata,
			func(replyTo kit.Address) any {
				return metadata.Bootstrap{Without: m.Without, ReplyTo: replyTo}
			})
		return errors.Join(err, accepted.Err)
	case admin.AddReplicas:
		_, err := r.submit(ctx, controller.RaiseReplication{})
		return err
	case admin.Rebalance:
		_, err := r.submit(ctx, controller.Rebalance{})
		return err
	}
	return fmt.Errorf("unknown kind of change %T", change)
}

// defaultSilence is the default for how long a broker must have been unreachable before it is force-removed.
const defaultSilence = time.Minute

// remove stores the drain of a broker. It returns admin.ErrUnderWay until the reconciler has removed it.
func (r changer) remove(ctx context.Context, m admin.RemoveNode) error {
	drain := controller.Drain{Broker: m.ID, FewerReplicas: m.Force || m.FewerReplicas}
	if m.Force {
		drain.ForceAfter = cmp.Or(time.Duration(m.SilenceMs)*time.Millisecond, defaultSilence)
	}
	var request any = drain
	if r.current.Image().Broker(m.ID) == nil { // it is only expected, or has left
		request = controller.UnregisterBroker{ID: m.ID}
	}
	_, err := r.submit(ctx, request)
	switch code := protocol.CodeOf(err); {
	case code == protocol.BrokerIDNotRegistered && (request == drain || r.current.Image().Retired(m.ID)):
		return nil
	case code == protocol.RequestTimedOut:
		return fmt.Errorf("%w: %w", admin.ErrUnderWay, err)
	case err == nil && request == drain:
		return fmt.Errorf("%w: node %d is draining", admin.ErrUnderWay, m.ID)
	}
	return err
}

// submit sends a request to the controller, and returns the result once this node's metadata image includes
// it.
func (r changer) submit(ctx context.Context, request any) (image.Event, error) {
	submitted, err := kit.Ask[metadata.Submitted](ctx, r.system, r.metadata, func(replyTo kit.Address) any {
		return metadata.Submit{Request: request, ReplyTo: replyTo}
	})
	if err != nil {
		return nil, err
	}
	return submitted.Event, submitted.Err
}
