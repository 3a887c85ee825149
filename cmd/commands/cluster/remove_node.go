package cluster

import (
	"context"
	"errors"
	"fmt"
	"slices"
	"time"

	"github.com/chronik-go/chronik/actors/ops/admin"
	"github.com/chronik-go/chronik/internal/adminclient/cluster"
	"github.com/chronik-go/chronik/internal/adminclient/nodeapi"
	"github.com/chronik-go/chronik/internal/adminclient/ops"
	"github.com/chronik-go/chronik/internal/adminclient/statustext"
	"github.com/chronik-go/chronik/internal/show"
)

type removeNodeCommand struct {
	ID     int32         `arg:"" name:"id" help:"Id of the node."`
	Force  bool          `name:"force" help:"Give up data that only this node has, once it has not answered for the time of --within. For a node that will not come back. Implies --fewer-replicas."`
	Fewer  bool          `name:"fewer-replicas" aliases:"fewer-copies" help:"Allow partitions to have fewer replicas if no other node can take one. No data is lost."`
	Cancel bool          `name:"cancel" help:"End the removal and keep the node."`
	Within time.Duration `name:"within" placeholder:"TIME" default:"1h" help:"How long to wait until it is done (default 1h); the work continues after that."`
	Yes    bool          `name:"yes" short:"y" help:"Do not ask."`
}

const (
	// silenceSlack is how much longer than --within a forced removal is awaited. The node must first have
	// been unreachable for that whole time, and the removal comes after that.
	silenceSlack = 15 * time.Second
	// restartTime is how long a request is repeated without an answer.
	restartTime = 30 * time.Second
	// progressEvery is the time between two lines that differ only in the bytes and the time left.
	progressEvery = 10 * time.Second
)

func (r *removeNodeCommand) change() (admin.Change, bool) {
	if r.Cancel {
		return admin.CancelRemoval{ID: r.ID}, r.Yes
	}
	return r.request(), r.Yes
}

func (r *removeNodeCommand) request() admin.RemoveNode {
	request := admin.RemoveNode{ID: r.ID, Force: r.Force, FewerReplicas: r.Fewer}
	if r.Force {
		request.SilenceMs = max(r.Within.Milliseconds(), 1)
	}
	return request
}

// Run stores the removal and then only watches it, so that it does not undo a cancellation. The request is
// repeated only while the cluster has not stored it.
func (r *removeNodeCommand) Run(ctx context.Context, node *nodeapi.Client, out *show.Printer) error {
	if r.Cancel {
		return r.cancel(ctx, node, out)
	}
	within := r.Within
	if r.Force { // the silence of the node may begin with this command
		within += silenceSlack
	}
	w := removalWatcher{node: node, out: out, request: r.request()}
	err := watch(ctx, out, within, func() (bool, error) {
		if w.stored {
			return w.poll(ctx)
		}
		return w.ask(ctx)
	})
	switch {
	case !errors.Is(err, errStoppedWatching):
		return err
	case w.stored:
		return fmt.Errorf("node %d has not left yet, and its removal goes on: chronik-server cluster status "+
			"shows it, and chronik-server cluster remove-node %[1]d --cancel ends it", r.ID)
	case !w.accepted.IsZero():
		return fmt.Errorf("node %d has not left yet, and the cluster has not stored its removal: "+
			"repeat the command to finish", r.ID)
	}
	return fmt.Errorf("the removal of node %d may have begun, and then goes on: chronik-server cluster "+
		"remove-node %[1]d --cancel ends it", r.ID)
}

func (r *removeNodeCommand) cancel(ctx context.Context, node *nodeapi.Client, out *show.Printer) error {
	if r.Force || r.Fewer {
		return ops.Misuse("--cancel cannot be combined with --force or --fewer-replicas")
	}
	return submit(ctx, node, out, admin.CancelRemoval{ID: r.ID})
}

// removalWatcher follows one removal.
type removalWatcher struct {
	node    *nodeapi.Client
	out     *show.Printer
	request admin.RemoveNode

	accepted    time.Time // when the request was last accepted
	stored      bool
	news        news
	shown       admin.NodeProgress // of the last line about the progress
	shownAt     time.Time
	controllers []int32 // those that have reported on the removal
}

// ask requests the removal. It fails at once on a node that has never answered.
func (w *removalWatcher) ask(ctx context.Context) (done bool, err error) {
	changed, err := cluster.Send(ctx, w.node, w.request)
	if err != nil {
		return ctx.Err() == nil && (time.Since(w.accepted) > restartTime || !nodeapi.IsTemporary(err)), err
	}
	w.accepted, w.stored = time.Now(), changed.Stored
	w.news.print(w.out, changed.Message)
	return !changed.UnderWay, nil
}

func (w *removalWatcher) poll(ctx context.Context) (done bool, err error) {
	p, err := w.node.Progress(ctx, w.request.ID)
	if err != nil {
		return false, err
	}
	if p.Controller >= 0 && !slices.Contains(w.controllers, p.Controller) {
		w.controllers = append(w.controllers, p.Controller)
	}
	w.news.print(w.out, slices.Concat(p.Recoveries, p.Obstacles)...)
	switch p.State {
	case admin.NodeDraining:
		w.printProgress(p)
		return false, nil
	case admin.NodeRemoved:
		if w.request.Force && len(w.controllers) > 1 {
			printLine(w.out, "warning: the controller has changed meanwhile, so partitions that lost their "+
				"majority may be missing above; the logs of nodes %s name them all", show.IDs(w.controllers, ", "))
		}
		printLine(w.out, "node %d has left", p.ID)
		return true, nil
	}
	return true, fmt.Errorf("the removal of node %d was cancelled, and the node stays in the cluster", p.ID)
}

func (w *removalWatcher) printProgress(p admin.NodeProgress) {
	sameCounts := p.Replicas == w.shown.Replicas && p.Witnesses == w.shown.Witnesses
	if sameCounts && (p.BytesLeft == w.shown.BytesLeft || time.Since(w.shownAt) < progressEvery) {
		return
	}
	w.shown, w.shownAt = p, time.Now()
	text := fmt.Sprintf("node %d has %s", p.ID, show.Counted(p.Replicas, "replica", "replicas"))
	if p.Witnesses > 0 {
		text += " and " + show.Counted(p.Witnesses, "witness", "witnesses")
	}
	if p.BytesLeft > 0 {
		text += ": " + statustext.Left(p.BytesLeft, p.SecondsLeft)
	}
	printLine(w.out, "%s", text)
}
