package changes

import (
	"context"
	"fmt"
	"time"

	"github.com/chronik-go/chronik/actors/metadata"
	"github.com/chronik-go/chronik/actors/ops/admin"
	"github.com/chronik-go/chronik/actors/ops/reconciler"
	"github.com/chronik-go/chronik/internal/backoff"
)

// The actors of a stalled node may hang, and its image may stand still. An operator still has to be able to
// put it in maintenance, so it asks its peers directly.

// askPeersEvery is the pause between two rounds of submitAtPeers, which lets an election end.
const askPeersEvery = 200 * time.Millisecond

func (c *Changer) isStalled() bool { return !c.report.Serves(c.report.Node) }

// submitAtPeers repeats a request, which must be idempotent, until a controller has decided on it.
func (c *Changer) submitAtPeers(ctx context.Context, request any) error {
	for {
		for _, node := range c.report.Peers.Nodes() {
			if decided, err := metadata.SubmitAt(ctx, c.report.Peers, node, request); decided {
				return err
			}
		}
		if err := backoff.Sleep(ctx, askPeersEvery); err != nil {
			return fmt.Errorf("%w: %w", reconciler.ErrNoController, err)
		}
	}
}

func (c *Changer) describeAtPeers(ctx context.Context, preview bool) (admin.Plan, error) {
	for _, node := range c.report.Peers.Nodes() {
		if plan, err := reconciler.DescribeAt(ctx, c.report.Peers, node, preview); err == nil {
			return plan, nil
		}
	}
	return admin.Plan{}, fmt.Errorf("%w; %w", reconciler.ErrNoController, admin.ErrUnavailable)
}
