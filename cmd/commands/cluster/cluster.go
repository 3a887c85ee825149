package cluster

import (
	"context"
	"fmt"
	"time"

	"github.com/chronik-go/chronik/actors/admin"
	"github.com/chronik-go/chronik/actors/admin/client/nodeapi"
	"github.com/chronik-go/chronik/actors/admin/client/show"
	"github.com/chronik-go/chronik/cmd/commands/session"
)

// Command talks to the HTTP listener of the node whose configuration it is given.
type Command struct {
	session.NodeFlags

	Config *string `short:"c" name:"config" placeholder:"FILE" help:"Configuration of the node to ask, which can be any node of the cluster ($CHRONIK_CONFIG)."`

	Status     statusCommand     `cmd:"" help:"Print nodes, links and partitions; the exit status is 1 if something is wrong."`
	Ready      readyCommand      `cmd:"" help:"Check that this node serves clients, whatever the others do; the exit status is 1 if it does not."`
	AddNode    addNodeCommand    `cmd:"" name:"add-node" help:"Announce a new node before it is started."`
	RemoveNode removeNodeCommand `cmd:"" name:"remove-node" help:"Move a node's replicas to the other nodes and remove it."`
	Found      foundCommand      `cmd:"" help:"Found a new cluster although some of its nodes are missing."`
	Rebalance  rebalanceCommand  `cmd:"" help:"Spread replicas and leaders evenly over the nodes."`
	Raise      raiseCommand      `cmd:"" name:"raise-copies" help:"Add copies to partitions that have fewer than replication_factor, including internal topics."`
}

type statusCommand struct {
	Wait time.Duration `name:"wait" placeholder:"TIME" help:"Wait until nothing is wrong, for at most this long."`
}

type readyCommand struct {
	Copies  bool `name:"copies" help:"And that it has got the records that it missed while it was down: the next node can be restarted then."`
	Healthy bool `name:"healthy" help:"And that cluster status finds nothing wrong but differing settings. This needs no credentials."`

	Wait time.Duration `name:"wait" placeholder:"TIME" help:"Wait until it does, for at most this long."`
}

type addNodeCommand struct {
	ID    int32  `arg:"" name:"id" help:"Id of the new node."`
	Kafka string `name:"kafka" required:"" placeholder:"HOST:PORT" help:"Address that clients connect to."`
	WAL   string `name:"wal" placeholder:"HOST:PORT" help:"Accepted but not used."`
	Raft  string `name:"raft" required:"" placeholder:"HOST:PORT" help:"Address that the other nodes connect to."`
}

type removeNodeCommand struct {
	ID     int32         `arg:"" name:"id" help:"Id of the node."`
	Force  bool          `name:"force" help:"Give up data that only this node has, once it has not answered for the time of --within. For a node that will not come back."`
	Fewer  bool          `name:"fewer-copies" help:"Allow partitions to have fewer copies if no other node can take one. No data is lost."`
	Within time.Duration `name:"within" placeholder:"TIME" default:"1h" help:"How long to wait until it is done (default 1h); the work continues after that."`
}

type foundCommand struct {
	Without []int32 `name:"without" required:"" placeholder:"ID,..." help:"Missing nodes. They can join later, unless they have the data of another cluster."`
}

type rebalanceCommand struct {
	Within time.Duration `name:"within" placeholder:"TIME" default:"1h" help:"How long to wait until it is done (default 1h); the work continues after that."`
}

type raiseCommand struct {
	Within time.Duration `name:"within" placeholder:"TIME" default:"1h" help:"How long to wait until it is done (default 1h); the work continues after that."`
}

// How often a node is asked again. A start takes less than a second, a move of replicas far longer.
const (
	statusEvery = 50 * time.Millisecond
	changeEvery = 500 * time.Millisecond

	// silenceSlack is how much longer than --within a forced removal is seen to: a node is given up only when it
	// has been silent for that long, and then the rest has to be done.
	silenceSlack = 5 * time.Second
)

func (s *statusCommand) Run(ctx context.Context, node *nodeapi.Client, out *show.Printer) error {
	status, err := node.Status(ctx)
	if s.Wait > 0 {
		waiting, cancel := context.WithTimeout(ctx, s.Wait)
		defer cancel()
		for (err != nil || !status.Healthy()) && !nodeapi.IsDenied(err) && pause(waiting, statusEvery) {
			status, err = node.Status(ctx)
		}
	}
	if err != nil {
		return err
	}
	printStatus(out, &status)
	if !status.Healthy() {
		noun := "problems"
		if len(status.Problems) == 1 {
			noun = "problem"
		}
		return fmt.Errorf("the cluster needs attention: %d %s", len(status.Problems), noun)
	}
	return nil
}

// Run asks for this node alone: a supervisor that restarts it must not do so for the sake of its neighbours,
// nor for a full disk, with which it goes on to serve consumers.
func (r *readyCommand) Run(ctx context.Context, node *nodeapi.Client, out *show.Printer) error {
	said, err := r.check(ctx, node)
	if r.Wait > 0 {
		waiting, cancel := context.WithTimeout(ctx, r.Wait)
		defer cancel()
		for err != nil && pause(waiting, statusEvery) {
			said, err = r.check(ctx, node)
		}
	}
	if err == nil {
		say(out, "%s", said)
	}
	return err
}

func (r *readyCommand) check(ctx context.Context, node *nodeapi.Client) (said string, err error) {
	if said, err = node.Ready(ctx, r.Copies); err == nil && r.Healthy {
		err = node.Healthy(ctx)
	}
	return said, err
}

func (a *addNodeCommand) Run(ctx context.Context, node *nodeapi.Client, out *show.Printer) error {
	request := admin.AddNode{ID: a.ID, Kafka: a.Kafka, WAL: a.WAL, Raft: a.Raft}
	changed, err := node.Change(ctx, "add-node", request)
	if err == nil {
		say(out, "%s", changed.Message)
	}
	return err
}

// Run repeats the request until the node has left. Each call continues where the one before ended, so an
// interrupted one does no harm.
func (r *removeNodeCommand) Run(ctx context.Context, node *nodeapi.Client, out *show.Printer) error {
	request, within := admin.RemoveNode{ID: r.ID, Force: r.Force, FewerCopies: r.Fewer}, r.Within
	if r.Force { // the silence of the node may begin with this command
		request.SilenceMs, within = max(r.Within.Milliseconds(), 1), r.Within+silenceSlack
	}
	waiting, cancel := context.WithTimeout(ctx, within)
	defer cancel()
	said := ""
	for {
		changed, err := node.Change(ctx, "remove-node", request)
		if err != nil {
			return err
		}
		if changed.Message != said {
			said = changed.Message
			say(out, "%s", said)
		}
		if !changed.UnderWay {
			return nil
		}
		if !pause(waiting, changeEvery) {
			return fmt.Errorf("node %d has not left yet; its replicas go on moving: "+
				"repeat the command to finish", r.ID)
		}
	}
}

func (f *foundCommand) Run(ctx context.Context, node *nodeapi.Client, out *show.Printer) error {
	changed, err := node.Change(ctx, "found", admin.Found{Without: f.Without})
	if err == nil {
		say(out, "%s", changed.Message)
	}
	return err
}

func (r *rebalanceCommand) Run(ctx context.Context, node *nodeapi.Client, out *show.Printer) error {
	changed, err := node.Change(ctx, "rebalance", admin.Rebalance{})
	if err != nil {
		return err
	}
	say(out, "%s", changed.Message)
	return awaitMoves(ctx, node, out, r.Within, "balanced")
}

func (r *raiseCommand) Run(ctx context.Context, node *nodeapi.Client, out *show.Printer) error {
	changed, err := node.Change(ctx, "raise-copies", admin.RaiseCopies{})
	if err != nil {
		return err
	}
	say(out, "%s", changed.Message)
	return awaitMoves(ctx, node, out, r.Within, "copied")
}

// awaitMoves waits until nothing is being moved any more, and says so. Balanced is not safe: if partitions
// have fewer copies than they should, it says that too.
func awaitMoves(
	ctx context.Context, node *nodeapi.Client, out *show.Printer, within time.Duration, done string,
) error {
	waiting, cancel := context.WithTimeout(ctx, within)
	defer cancel()
	left := -1
	for {
		status, err := node.Status(ctx)
		switch {
		case nodeapi.IsDenied(err):
			return fmt.Errorf("the moves go on, but cannot be watched: %w", err)
		case err != nil: // the node may be restarting; the rebalancing goes on
		case status.Reassigning == 0:
			say(out, "%s", done)
			printFewCopies(out, &status)
			return nil
		case status.Reassigning != left:
			left = status.Reassigning
			say(out, "%d partitions are being moved", left)
		}
		if !pause(waiting, changeEvery) {
			return fmt.Errorf("%d partitions are still being moved; that goes on in the background", max(left, 0))
		}
	}
}

// say prints a line. Text of a node in it cannot drive the terminal; a reader that has gone wants nothing
// more.
func say(out *show.Printer, format string, values ...any) {
	_ = out.Line("%s", show.Lines(fmt.Sprintf(format, values...)))
}

// pause returns false when the context ends before the time is over.
func pause(ctx context.Context, length time.Duration) bool {
	timer := time.NewTimer(length)
	defer timer.Stop()
	select {
	case <-timer.C:
		return true
	case <-ctx.Done():
		return false
	}
}
