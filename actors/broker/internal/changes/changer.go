package changes

import (
	"cmp"
	"context"
	"errors"
	"fmt"
	"slices"
	"sync/atomic"
	"time"

	"github.com/chronik-go/chronik/actors/broker/internal/report"
	"github.com/chronik-go/chronik/actors/kit"
	"github.com/chronik-go/chronik/actors/metadata"
	"github.com/chronik-go/chronik/actors/ops/admin"
	"github.com/chronik-go/chronik/actors/ops/reconciler"
)

// errStandalone fails cluster changes on a node that has no peer listener.
var errStandalone = errors.New("this node was started without [[peers]] and is a cluster of its own; " +
	"set bind.raft; see docs/operate/clusters.md#grow-from-one-node-to-three")

// Changer lets HTTP handlers change the cluster and watch the progress. Methods with a context block.
type Changer struct {
	system               *kit.System
	current              *metadata.Current
	report               *report.Reporter
	metadata, reconciler kit.Address
	partitions           kit.Address

	left     context.Context // done when this node has left the cluster
	markLeft context.CancelFunc
	asked    atomic.Pointer[time.Time] // when a request last concerned this node
}

// New returns the Changer of the node that has these actors.
func New(system *kit.System, node *report.Reporter, metadata, reconciler, partitions kit.Address) *Changer {
	c := &Changer{
		system: system, current: node.Current, report: node, metadata: metadata, reconciler: reconciler,
		partitions: partitions,
	}
	c.left, c.markLeft = context.WithCancel(context.Background())
	return c
}

// Change carries out a request of the admin API. A change has a case here only if it takes more than
// submitting the request of its admin.Action.
func (c *Changer) Change(ctx context.Context, change admin.Change) error {
	action := change.Action()
	if !c.offers(change) {
		return errStandalone
	}
	switch m := change.(type) {
	case admin.GiveUpDisk:
		return c.giveUp(ctx, m)
	case admin.AutomaticMoves:
		return c.setAutomaticMoves(ctx, m)
	case admin.RemoveNode:
		return c.remove(ctx, m)
	case admin.Maintenance:
		return c.setMaintenance(ctx, m)
	case admin.Bootstrap:
		accepted, err := kit.Ask[metadata.BootstrapAccepted](ctx, c.system, c.metadata,
			func(replyTo kit.Address) any {
				return metadata.Bootstrap{Without: m.Without, ReplyTo: replyTo}
			})
		return errors.Join(err, accepted.Err)
	}
	if action.Request == nil {
		return fmt.Errorf("unknown kind of change %T", change)
	}
	return c.submit(ctx, action.Request)
}

// offers reports whether this kind of node can make a change.
func (c *Changer) offers(change admin.Change) bool {
	if _, is := change.(admin.Rebalance); is {
		return c.report.Reconciles()
	}
	return c.report.Peers != nil || change.Action().Standalone
}

// Check returns why Change would refuse a change, as far as this node can tell without the controller.
func (c *Changer) Check(change admin.Change) error {
	request := change.Action().Request
	switch removal, removes := change.(admin.RemoveNode); {
	case !c.offers(change):
		return errStandalone
	case request == nil || c.isStalled():
		return nil
	case removes && c.current.Image().Retired(removal.ID) && c.current.Image().Broker(removal.ID) == nil:
		return nil
	case removes:
		request = c.removalRequest(removal)
	}
	return c.current.Check(request)
}

func (c *Changer) setMaintenance(ctx context.Context, m admin.Maintenance) error {
	request, id := m.Action().Request, *m.ID
	if c.isStalled() {
		return c.submitAtPeers(ctx, request)
	}
	if err := c.submit(ctx, request); err != nil || !*m.On {
		return err
	}
	if left := c.report.NodeProgress(c.current.Image(), id).Transferable; left > 0 {
		return fmt.Errorf("%w: node %d is in maintenance, and its leaders are moving away (%d left)",
			admin.ErrStored, id, left)
	}
	return nil
}

// setAutomaticMoves stores the switch, unless the controller's setting would override it.
func (c *Changer) setAutomaticMoves(ctx context.Context, m admin.AutomaticMoves) error {
	if !c.report.Reconciles() {
		return fmt.Errorf("%w; before it gets further disks, set reconciler.automatic_moves", errStandalone)
	}
	switch plan, err := c.describe(ctx, false); {
	case plan.Automatic == reconciler.MovesUndecided:
	case err != nil:
		return err
	case plan.Configured && *m.On != (plan.Automatic == reconciler.MovesOn):
		return fmt.Errorf("automatic moves stay %s, because reconciler.automatic_moves says so on node %d, "+
			"the controller; change or remove that setting on all nodes", plan.Automatic, plan.Controller)
	}
	return c.submit(ctx, m.Action().Request)
}

// submit sends a request to the controller, and returns once the images of all healthy nodes have the result.
func (c *Changer) submit(ctx context.Context, request any) error {
	submitted, err := kit.Ask[metadata.Submitted](ctx, c.system, c.metadata, func(replyTo kit.Address) any {
		return metadata.Submit{Request: request, ReplyTo: replyTo}
	})
	if err = cmp.Or(err, submitted.Err); err == nil {
		metadata.WaitForPeers(ctx, c.metadata)
	}
	return err
}

// Plan returns the controller's report, with the moves that are held because automatic moves are off.
func (c *Changer) Plan(ctx context.Context) (admin.Plan, error) { return c.describe(ctx, true) }

func (c *Changer) describe(ctx context.Context, preview bool) (admin.Plan, error) {
	if !c.report.Reconciles() {
		return admin.Plan{}, errStandalone
	}
	if c.isStalled() {
		return c.describeAtPeers(ctx, preview)
	}
	described, err := kit.Ask[reconciler.Described](ctx, c.system, c.reconciler, func(replyTo kit.Address) any {
		return reconciler.Describe{Preview: preview, ReplyTo: replyTo}
	})
	if err = errors.Join(err, described.Err); err != nil {
		err = fmt.Errorf("%w; %w", err, admin.ErrUnavailable)
	}
	return described.Report, err
}

// Progress describes the removal or maintenance of a node. It answers only if this node and the controller
// agree on the state, so that a stale image never looks like a cancelled or completed removal.
func (c *Changer) Progress(ctx context.Context, id int32) (admin.NodeProgress, error) {
	ctx, cancel := c.concerning(ctx, id)
	defer cancel()
	plan, err := c.describe(ctx, false)
	i := c.current.Image()
	node := c.report.NodeProgress(i, id)
	at := slices.IndexFunc(plan.Nodes, func(n reconciler.Node) bool { return n.ID == id })
	switch {
	case c.hasLeftItself(id):
		if last := c.report.Plan.Load(); last != nil {
			addPlan(&node, &admin.Plan{Controller: metadata.NoController, Recoveries: last.Recoveries})
		}
		return node, nil
	case err != nil:
		return node, err
	case at < 0 && i.Broker(id) == nil && i.Retired(id):
		node.State = admin.NodeRemoved // even if it is expected again
	case at < 0 && i.Broker(id) == nil && i.Version() >= plan.Version:
		return node, fmt.Errorf("node %d is not registered", id)
	case at < 0 || plan.Nodes[at].State != node.State && plan.Version != i.Version() && !c.isStalled():
		return node, fmt.Errorf("the state of node %d is changing; %w", id, admin.ErrUnavailable)
	}
	addPlan(&node, &plan)
	return node, nil
}

// addPlan adds what only the controller knows of a node.
func addPlan(node *admin.NodeProgress, plan *admin.Plan) {
	node.Controller = plan.Controller
	for _, planned := range plan.Nodes {
		if planned.ID == node.ID {
			node.State, node.BytesLeft, node.SecondsLeft = planned.State, planned.BytesLeft, planned.SecondsLeft
		}
	}
	for _, obstacle := range plan.Obstacles {
		if obstacle.Node == node.ID {
			node.Obstacles = append(node.Obstacles, obstacle.Text)
		}
	}
	for _, recovery := range plan.Recoveries {
		if recovery.Node == node.ID {
			node.Recoveries = append(node.Recoveries, recovery.Text)
		}
	}
}
