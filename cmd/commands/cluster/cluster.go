package cluster

import (
	"context"
	"fmt"
	"strings"
	"time"

	"github.com/chronik-go/chronik/actors/ops/admin"
	"github.com/chronik-go/chronik/cmd/commands/session"
	"github.com/chronik-go/chronik/internal/adminclient/cluster"
	"github.com/chronik-go/chronik/internal/adminclient/nodeapi"
	"github.com/chronik-go/chronik/internal/backoff"
	"github.com/chronik-go/chronik/internal/show"
)

// Command is chronik-server cluster. Its subcommands call the admin API of one node.
type Command struct {
	session.Flags

	Status      statusCommand      `cmd:"" help:"Print nodes, links and partitions; the exit status is 1 if something is wrong."`
	Events      eventsCommand      `cmd:"" help:"Print what the cluster has done by itself, and when its problems began and ended."`
	Ready       readyCommand       `cmd:"" help:"Check that this node serves clients, whatever the others do; the exit status is 1 if it does not."`
	Live        liveCommand        `cmd:"" help:"Check that this node needs no restart; the exit status is 1 if it does, or does not answer."`
	CanStop     canStopCommand     `cmd:"" name:"can-stop" help:"Check that no other node is down, behind or about to stop; the exit status is 1 if this node should keep running."`
	AddNode     addNodeCommand     `cmd:"" name:"add-node" help:"Announce a new node before it is started."`
	RemoveNode  removeNodeCommand  `cmd:"" name:"remove-node" help:"Move a node's replicas to the other nodes and remove it."`
	Bootstrap   bootstrapCommand   `cmd:"" name:"bootstrap" aliases:"found" help:"Bootstrap a new cluster although some of its nodes are missing."`
	Rebalance   rebalanceCommand   `cmd:"" help:"Spread replicas and leaders evenly over the nodes and racks."`
	AddReplicas addReplicasCommand `cmd:"" name:"add-replicas" aliases:"raise-copies" help:"Add replicas to partitions that have fewer than replication_factor, including internal topics."`

	Plan           planCommand           `cmd:"" help:"Print the load of the nodes, and which replicas move or would move, and why."`
	Maintenance    maintenanceCommand    `cmd:"" help:"With on, move the leaders off a node (default the one that is asked) and suspend its repair; off ends that."`
	AutomaticMoves automaticMovesCommand `cmd:"" name:"automatic-moves" help:"Allow (on) or forbid (off) moves without a command, for repair, racks, disks and balance."`
	Acknowledge    acknowledgeCommand    `cmd:"" help:"Print the reports of lost data, and take them off the list of problems."`
}

type statusCommand struct {
	Wait time.Duration `name:"wait" placeholder:"TIME" help:"Wait until nothing is wrong, for at most this long."`
}

type readyCommand struct {
	Replicas bool `name:"replicas" aliases:"copies" help:"Also require that this node's replicas have caught up. Use it between the steps of a rolling restart."`
	Healthy  bool `name:"healthy" help:"Also require that cluster status finds no problem that forbids a restart. This needs no credentials."`

	Wait time.Duration `name:"wait" placeholder:"TIME" help:"Wait until the node is ready, for at most this long."`
}

type addNodeCommand struct {
	ID    int32  `arg:"" name:"id" help:"Id of the new node."`
	Kafka string `name:"kafka" placeholder:"HOST:PORT" help:"Address that clients connect to, if any."`
	WAL   string `name:"wal" placeholder:"HOST:PORT" help:"Accepted but not used."`
	Raft  string `name:"raft" required:"" placeholder:"HOST:PORT" help:"Address that the other nodes connect to."`
}

type bootstrapCommand struct {
	Without []int32 `name:"without" required:"" placeholder:"ID,..." help:"Missing nodes. They can join later, unless they have the data of another cluster."`
}

// Polling intervals. A node starts in less than a second, and a reassignment takes far longer.
const (
	statusEvery = 50 * time.Millisecond
	changeEvery = 500 * time.Millisecond
)

func (s *statusCommand) Run(ctx context.Context, node *nodeapi.Client, out *show.Printer) error {
	status, err := node.Status(ctx)
	if s.Wait > 0 {
		waiting, cancel := context.WithTimeout(ctx, s.Wait)
		defer cancel()
		for (err != nil || !status.Healthy()) && !nodeapi.IsDenied(err) &&
			backoff.Sleep(waiting, statusEvery) == nil {
			status, err = node.Status(ctx)
		}
	}
	if err != nil {
		return err
	}
	if out.JSON {
		err = out.Value(status)
	} else {
		printStatus(out, &status)
	}
	if !status.Healthy() {
		return fmt.Errorf("the cluster needs attention: %s",
			show.Counted(len(status.Problems), "problem", "problems"))
	}
	return err
}

// Run checks only this node. A supervisor must not restart a node because other nodes are down, or because of
// a full disk, with which it still serves consumers.
func (r *readyCommand) Run(ctx context.Context, node *nodeapi.Client, out *show.Printer) error {
	message, err := r.check(ctx, node)
	if r.Wait > 0 {
		waiting, cancel := context.WithTimeout(ctx, r.Wait)
		defer cancel()
		for err != nil && backoff.Sleep(waiting, statusEvery) == nil {
			message, err = r.check(ctx, node)
		}
	}
	if err == nil {
		printLine(out, "%s", message)
	}
	return err
}

func (r *readyCommand) check(ctx context.Context, node *nodeapi.Client) (message string, err error) {
	if message, err = node.Ready(ctx, r.Replicas); err == nil && r.Healthy {
		err = node.Healthy(ctx)
	}
	return message, err
}

func (a *addNodeCommand) change() (admin.Change, bool) {
	return admin.AddNode{ID: a.ID, Kafka: a.Kafka, WAL: a.WAL, Raft: a.Raft}, false
}

func (a *addNodeCommand) Run(ctx context.Context, node *nodeapi.Client, out *show.Printer) error {
	change, _ := a.change()
	return submit(ctx, node, out, change)
}

func (f *bootstrapCommand) Run(ctx context.Context, node *nodeapi.Client, out *show.Printer) error {
	return submit(ctx, node, out, admin.Bootstrap{Without: f.Without})
}

type acknowledgeCommand struct{}

// Run acknowledges only the reports that it prints.
func (*acknowledgeCommand) Run(ctx context.Context, node *nodeapi.Client, out *show.Printer) error {
	status, err := node.Status(ctx)
	if err != nil {
		return err
	}
	if len(status.Losses) == 0 {
		printLine(out, "node %d knows no stored report of loss", status.NodeID)
		return nil
	}
	changed, err := cluster.Send(ctx, node, admin.Acknowledge{Through: status.LastLoss()})
	if err == nil {
		printLine(out, "%s", strings.Join(append(status.LossReports(), changed.Message), "\n"))
	}
	return err
}

// submit asks the node for a change, and prints the message of its response.
func submit(ctx context.Context, node *nodeapi.Client, out *show.Printer, change admin.Change) error {
	changed, err := cluster.Send(ctx, node, change)
	if err == nil {
		printLine(out, "%s", changed.Message)
	}
	return err
}

// printLine prints a line with control characters escaped. It ignores write errors, which mean that the
// reader has gone.
func printLine(out *show.Printer, format string, values ...any) {
	_ = out.Line("%s", show.Lines(fmt.Sprintf(format, values...)))
}
