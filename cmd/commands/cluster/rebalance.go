package cluster

import (
	"context"
	"errors"
	"fmt"
	"slices"
	"time"

	"github.com/chronik-go/chronik/actors/ops/admin"
	"github.com/chronik-go/chronik/internal/adminclient/nodeapi"
	"github.com/chronik-go/chronik/internal/show"
)

type rebalanceCommand struct {
	KeepManual bool `name:"keep-manual" help:"Leave the partitions and replicas that were placed by hand where they are."`

	Within time.Duration `name:"within" placeholder:"TIME" default:"1h" help:"How long to wait until it is done (default 1h); the work continues after that."`
}

type addReplicasCommand struct {
	Topics []string `arg:"" optional:"" name:"topic" help:"Only these topics (default all)."`

	Within time.Duration `name:"within" placeholder:"TIME" default:"1h" help:"How long to wait until it is done (default 1h); the work continues after that."`
}

func (r *rebalanceCommand) Run(ctx context.Context, node *nodeapi.Client, out *show.Printer) error {
	err := submit(ctx, node, out, admin.Rebalance{KeepManual: r.KeepManual})
	if err != nil {
		return err
	}
	status, err := awaitReassignments(ctx, node, out, r.Within, nil)
	if err != nil {
		return err
	}
	exceptions := balanceExceptions(&status)
	for _, text := range exceptions {
		printLine(out, "warning: %s", show.Text(text))
	}
	offline, full := false, false
	for _, obstacle := range status.Obstacles {
		offline, full = offline || obstacle.Offline, full || obstacle.Disk
		printLine(out, "warning: %s", show.Text(obstacle.Text))
	}
	if offline {
		printLine(out, "the nodes may be uneven, because partitions with offline replicas were left out")
	} else if len(exceptions) == 0 && !full {
		printLine(out, "balanced")
	} else {
		printLine(out, "balanced as far as possible")
	}
	printFewReplicas(out, &status)
	return nil
}

// balanceExceptions returns a sentence for each thing that a rebalance has left as it was.
func balanceExceptions(s *admin.Status) []string {
	found := s.RackWarnings()
	for _, node := range s.Nodes {
		state := node.State
		switch {
		case !node.Registered:
			state = "not joined"
		case !node.Alive:
			state = "down"
		}
		if state != admin.NodeActive {
			found = append(found, fmt.Sprintf("node %d (%s) and its partitions were left out", node.ID, state))
		}
	}
	if s.Pinned > 0 {
		found = append(found, show.Counted(s.Pinned, "partition that was placed by hand was left out",
			"partitions that were placed by hand were left out"))
	}
	return found
}

func (r *addReplicasCommand) Run(ctx context.Context, node *nodeapi.Client, out *show.Printer) error {
	err := submit(ctx, node, out, admin.AddReplicas{Topics: r.Topics})
	if err != nil {
		return err
	}
	status, err := awaitReassignments(ctx, node, out, r.Within, func(s *admin.Status) bool {
		return r.lacking(s) > 0
	})
	if err != nil {
		return err
	}
	for _, obstacle := range status.Obstacles {
		if obstacle.Growth {
			printLine(out, "warning: %s", show.Text(obstacle.Text))
		}
	}
	if count := r.lacking(&status); count > 0 {
		return fmt.Errorf("%s replicas that cannot be added now; the cluster adds them as soon as it can",
			show.Counted(count, "topic lacks", "topics lack"))
	}
	printLine(out, "copied")
	printFewReplicas(out, &status)
	return nil
}

// lacking counts the topics of the command that still wait for replicas.
func (r *addReplicasCommand) lacking(s *admin.Status) (count int) {
	for _, topic := range s.Growing {
		if len(r.Topics) == 0 || slices.Contains(r.Topics, topic) {
			count++
		}
	}
	return count
}

// stallTimeout is how long a command waits for work that is blocked. An election is shorter.
const stallTimeout = 15 * time.Second

// awaitReassignments polls until no reassignment is left, and returns that status. While unfinished, which
// may be nil, reports more work, it waits up to stallTimeout for the next reassignment.
func awaitReassignments(
	ctx context.Context, node *nodeapi.Client, out *show.Printer, within time.Duration,
	unfinished func(*admin.Status) bool,
) (status admin.Status, err error) {
	left, lastMove, idle := 0, time.Now(), false
	err = watch(ctx, out, within, func() (done bool, err error) {
		status, err = node.Status(ctx)
		idle = false
		switch {
		case err != nil:
			return false, err
		case !status.Ready && !status.Disk.Full: // a node that is starting may not know of the moves yet
			return false, errors.New(status.NotReady)
		case status.Reassigning == 0:
			idle = true
			return unfinished == nil || !unfinished(&status) || time.Since(lastMove) >= stallTimeout, nil
		case status.Rebalancing && len(status.Unsettled) == 0: // the next moves are being planned
		case status.Reassigning != left:
			left = status.Reassigning
			printLine(out, "%s being moved", show.Counted(left, "partition is", "partitions are"))
		}
		lastMove = time.Now()
		return false, nil
	})
	if idle {
		return status, nil
	}
	if errors.Is(err, errStoppedWatching) {
		err = fmt.Errorf("%s still being moved; that goes on in the background",
			show.Counted(left, "partition is", "partitions are"))
	}
	return status, err
}
