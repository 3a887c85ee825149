package cluster

import (
	"context"
	"errors"
	"time"

	"github.com/chronik-go/chronik/actors/ops/admin"
	"github.com/chronik-go/chronik/internal/adminclient/nodeapi"
	"github.com/chronik-go/chronik/internal/backoff"
	"github.com/chronik-go/chronik/internal/show"
)

type liveCommand struct{}

func (*liveCommand) Run(ctx context.Context, node *nodeapi.Client, out *show.Printer) error {
	err := node.Live(ctx)
	if err == nil {
		printLine(out, "live")
	}
	return err
}

type canStopCommand struct {
	Wait  time.Duration `name:"wait" placeholder:"TIME" help:"Wait for the other nodes, for at most this long. Nodes that wait take turns, which last half of this time and at most 30s: give 1m or more."`
	Delay time.Duration `name:"delay" placeholder:"TIME" help:"Exit this long after the check has passed, so that all nodes pass it when the whole cluster is stopped."`
}

const (
	canStopEvery = time.Second
	// maxSilence ends the wait of a node that does not answer, which is of no use to the others.
	maxSilence = 90 * time.Second
)

func (c *canStopCommand) Run(ctx context.Context, node *nodeapi.Client, out *show.Printer) error {
	for begun, answered := time.Now(), time.Now(); ; {
		obstacle, err := node.StopObstacle(ctx, admin.StopQuery{Wait: c.Wait, Delay: c.Delay})
		if obstacle != "" {
			answered, err = time.Now(), errors.New(obstacle)
		}
		if err == nil {
			printLine(out, "the node can be stopped")
			return backoff.Sleep(ctx, c.Delay)
		}
		expired := time.Since(begun) >= c.Wait || time.Since(answered) >= maxSilence
		if expired || backoff.Sleep(ctx, canStopEvery) != nil {
			return err
		}
	}
}
