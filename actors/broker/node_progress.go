package broker

import (
	"context"
	"errors"
	"fmt"
	"slices"

	"github.com/chronik-go/chronik/actors/kit"
	"github.com/chronik-go/chronik/actors/metadata"
	"github.com/chronik-go/chronik/actors/metadata/image"
	"github.com/chronik-go/chronik/actors/ops/admin"
	"github.com/chronik-go/chronik/actors/ops/reconciler"
)

// plan returns the controller's report, with the moves that are held because automatic moves are off.
func (r changer) plan(ctx context.Context) (admin.Plan, error) { return r.describe(ctx, true) }

func (r changer) describe(ctx context.Context, preview bool) (admin.Plan, error) {
	if r.standalone {
		return admin.Plan{}, errStandalone
	}
	described, err := kit.Ask[reconciler.Described](ctx, r.system, r.reconciler, func(replyTo kit.Address) any {
		return reconciler.Describe{Preview: preview, ReplyTo: replyTo}
	})
	if err = errors.Join(err, described.Err); err != nil && !errors.Is(err, reconciler.ErrOldController) {
		err = fmt.Errorf("%w; %w", err, admin.ErrUnavailable)
	}
	return described.Report, err
}

// progress describes the removal or maintenance of a node. It answers only if this node and the controller
// agree on the state, so that a stale image never looks like a cancelled or completed removal.
func (r changer) progress(ctx context.Context, id int32) (admin.NodeProgress, error) {
	ctx, cancel := r.concerning(ctx, id)
	defer cancel()
	plan, err := r.describe(ctx, false)
	i := r.current.Image()
	node := r.report.nodeProgress(i, id)
	at := slices.IndexFunc(plan.Nodes, func(n reconciler.Node) bool { return n.ID == id })
	switch {
	case r.hasLeftItself(id):
		if last := r.report.plan.Load(); last != nil {
			addPlan(&node, &admin.Plan{Controller: metadata.NoController, Recoveries: last.Recoveries})
		}
		return node, nil
	case err != nil:
		return node, err
	case at < 0 && i.Broker(id) == nil && i.Retired(id):
		node.State = admin.NodeRemoved // even if it is expected again
	case at < 0 && i.Broker(id) == nil && i.Version() >= plan.Version:
		return node, fmt.Errorf("node %d is not registered", id)
	case at < 0 || plan.Nodes[at].State != node.State && plan.Version != i.Version():
		return node, fmt.Errorf("the state of node %d is changing; %w", id, admin.ErrUnavailable)
	}
	addPlan(&node, &plan)
	return node, nil
}

// addPlan adds what only the controller knows of a node.
func addPlan(node *admin.NodeProgress, plan *admin.Plan) {
	node.Controller = plan.Controller
	for _, one := range plan.Nodes {
		if one.ID == node.ID {
			node.State, node.BytesLeft, node.SecondsLeft = one.State, one.BytesLeft, one.SecondsLeft
		}
	}
	for _, one := range plan.Obstacles {
		if one.Node == node.ID {
			node.Obstacles = append(node.Obstacles, one.Text)
		}
	}
	for _, one := range plan.Recoveries {
		if one.Node == node.ID {
			node.Recoveries = append(node.Recoveries, one.Text)
		}
	}
}

// nodeProgress counts what a node hosts and leads.
func (r *report) nodeProgress(i *image.Image, id int32) admin.NodeProgress {
	node := admin.NodeProgress{ID: id, State: i.StateOf(id).String(), Controller: metadata.NoController}
	for topic := range i.Topics() {
		for _, p := range topic.Partitions {
			if slices.Contains(image.BrokersOf(p.Witnesses()), id) {
				node.Witnesses++
			}
			if _, hosts := p.ReplicaOn(id); !hosts {
				continue
			}
			node.Replicas++
			known := r.leaders.Newest(p.Group, r.table.Lookup(topic.Name, p.Index), r.node)
			if known.Node != id || !r.alive(id) {
				continue
			}
			node.Leaders++
			canLead := func(other int32) bool {
				return other != id && r.alive(other) && i.StateOf(other) != image.Maintenance &&
					!slices.Contains(known.Learners, other)
			}
			if slices.ContainsFunc(known.InSync, canLead) {
				node.Transferable++
			} else if len(node.SoleLeaderOf) < admin.MaxNamed {
				node.SoleLeaderOf = append(node.SoleLeaderOf, fmt.Sprintf("%s-%d", topic.Name, p.Index))
			}
		}
	}
	return node
}
