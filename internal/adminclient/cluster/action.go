package cluster

import (
	"context"
	"errors"
	"fmt"
	"net/http"

	"github.com/chronik-go/chronik/actors/ops/admin"
	"github.com/chronik-go/chronik/internal/adminclient/nodeapi"
	"github.com/chronik-go/chronik/internal/adminclient/ops"
)

// Action is a change of the admin API, such as admin.RemoveNode.
type Action struct {
	Node   *nodeapi.Client
	Change admin.Change
	// Send, if it is not nil, replaces the one request of the plan, for a caller that also awaits the end.
	Send func() error
}

// Plan implements ops.Change.
func (a *Action) Plan(s *ops.Session) (*ops.Plan, error) {
	preview, err := a.Node.Preview(s.Context, a.Change)
	if err != nil {
		return nil, err
	}
	plan := &ops.Plan{
		Question: preview.Question, Verb: preview.Verb, Facts: preview.Facts, Harms: preview.Harms,
		Warnings: preview.Warnings, Word: preview.Word, State: preview.State, Send: a.Send,
	}
	if a.Send != nil {
		return plan, nil
	}
	plan.Send = func() error {
		changed, err := Send(s.Context, a.Node, a.Change)
		if changed.UnderWay && !changed.Stored {
			return fmt.Errorf("%w: %s", ops.ErrNoAnswer, changed.Message)
		}
		plan.Done = changed.Message
		if removal, is := a.Change.(admin.RemoveNode); is && changed.Stored {
			plan.Done = fmt.Sprintf("node %d is being removed", removal.ID)
		}
		return err
	}
	return plan, nil
}

// Send asks a node for a change. Its error has passed ops.Outcome.
func Send(ctx context.Context, node *nodeapi.Client, change admin.Change) (admin.Changed, error) {
	changed, err := node.Change(ctx, change)
	if refused, is := errors.AsType[*nodeapi.RefusedError](err); is && refused.Code == http.StatusBadGateway {
		err = fmt.Errorf("%w: %w", ops.ErrNoAnswer, err)
	}
	return changed, ops.Outcome(err)
}
