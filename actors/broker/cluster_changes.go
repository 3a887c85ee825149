package broker

import (
	"context"
	"errors"
	"fmt"

	"github.com/chronik-go/chronik/actors/kit"
	"github.com/chronik-go/chronik/actors/metadata"
	"github.com/chronik-go/chronik/actors/metadata/controller"
	"github.com/chronik-go/chronik/actors/metadata/image"
	"github.com/chronik-go/chronik/actors/ops/admin"
	"github.com/chronik-go/chronik/actors/ops/reconciler"
)

func (a *Actor) changer(c *kit.Context) changer {
	return changer{
		system: a.system, current: a.current, report: a.report, standalone: a.cluster == nil,
		metadata: c.Self().Child(nameMetadata), reconciler: c.Self().Child(nameReconciler),
	}
}

// errStandalone fails cluster changes on a node that has no peer listener.
var errStandalone = errors.New("this node was started without [[peers]] and is a cluster of its own; " +
	"set bind.raft: docs/nodes-and-disks.md says how others join it")

// changer lets HTTP handlers change the cluster and watch the progress. Its methods block.
type changer struct {
	system     *kit.System
	current    *metadata.Current
	report     *report
	standalone bool

	metadata, reconciler kit.Address
}

func (r changer) change(ctx context.Context, change any) error {
	if r.standalone {
		return errStandalone
	}
	switch m := change.(type) {
	case admin.AddNode:
		_, err := r.submit(ctx, controller.ExpectBroker{ID: m.ID, Raft: m.Raft, Kafka: m.Kafka})
		return err
	case admin.RemoveNode:
		return r.remove(ctx, m)
	case admin.CancelRemoval:
		_, err := r.submit(ctx, controller.CancelDrain{Broker: m.ID})
		return err
	case admin.Maintenance:
		return r.setMaintenance(ctx, *m.ID, *m.On)
	case admin.AutomaticMoves:
		return r.setAutomaticMoves(ctx, *m.On)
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
		_, err := r.submit(ctx, controller.Rebalance{KeepManual: m.KeepManual})
		return err
	}
	return fmt.Errorf("unknown kind of change %T", change)
}

func (r changer) setMaintenance(ctx context.Context, id int32, on bool) error {
	if _, err := r.submit(ctx, controller.SetMaintenance{Broker: id, On: on}); err != nil || !on {
		return err
	}
	if left := r.report.nodeProgress(r.current.Image(), id).Transferable; left > 0 {
		return fmt.Errorf("%w: node %d is in maintenance, and its leaders are moving away (%d left)",
			admin.ErrStored, id, left)
	}
	return nil
}

// setAutomaticMoves stores the switch, unless the controller's setting would override it.
func (r changer) setAutomaticMoves(ctx context.Context, on bool) error {
	switch plan, err := r.describe(ctx, false); {
	case errors.Is(err, reconciler.ErrOldController), plan.Automatic == reconciler.MovesUndecided:
	case err != nil:
		return err
	case plan.Configured && on != (plan.Automatic == reconciler.MovesOn):
		return fmt.Errorf("automatic moves stay %s, because reconciler.automatic_moves says so on node %d, "+
			"the controller; change or remove that setting on all nodes", plan.Automatic, plan.Controller)
	}
	_, err := r.submit(ctx, controller.SetAutomaticMoves{On: on})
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
