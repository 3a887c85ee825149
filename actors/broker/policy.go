package broker

import (
	"context"
	"errors"
	"slices"
	"strings"
	"sync/atomic"

	"github.com/chronik-go/chronik/actors/config"
	"github.com/chronik-go/chronik/actors/kit"
	"github.com/chronik-go/chronik/actors/metadata"
	"github.com/chronik-go/chronik/actors/metadata/policy"
	"github.com/chronik-go/chronik/actors/ops/policyactor"
	"github.com/chronik-go/chronik/actors/partition/replicamanager"
	"github.com/chronik-go/chronik/actors/request"
	"github.com/chronik-go/chronik/storage/archive"
)

// The children of a node read each setting of cluster scope from clusterView.policy when they need it, and
// never from Options.Config. This file has what cannot work that way: ports that close, and cached values.

func (r *resources) policySpec() kit.Spec {
	options := policyactor.Options{
		NodeID: r.self, View: r.policy, Current: r.current, Peers: r.peers, Events: r.root,
		Metadata: r.child(nameMetadata), Raft: r.child(nameRaft), Log: r.options.Log,
	}
	if r.remote.hasBucket() {
		options.BucketOwner = func(ctx context.Context) (string, error) {
			ownership, err := r.remote.prefix.ReadOwnership(ctx)
			if errors.Is(err, archive.ErrEmpty) {
				return "", nil
			}
			return ownership.Cluster, err
		}
	}
	return policyactor.Spec(options)
}

// onPolicyChanged registers a node that has been admitted, and continues the start once it has settled.
func (a *Actor) onPolicyChanged(c *kit.Context, m policyactor.Changed) {
	switch {
	case a.phase > serving:
		return
	case m.Err != nil:
		a.onFatal(c, m.Err)
		return
	case m.Admitted && !a.node.listeners.admitted:
		a.node.listeners.admitted = true
		a.announce(c)
	}
	a.startup.settled = a.startup.settled || m.Settled
	c.Self().Child(namePartitions).Tell(replicamanager.Reconfigure{})
	a.maybeElect(c, a.node.current.Image())
	a.applyPolicy(c)
}

// announce has the metadata actor register the node, once its endpoints are known.
func (a *Actor) announce(c *kit.Context) {
	if endpoints := a.node.listeners.endpoints(); endpoints != nil {
		c.Self().Child(nameMetadata).Tell(metadata.Announce{Endpoints: endpoints})
	}
}

// applyPolicy closes the Kafka listeners that protect less than the cluster's, and opens those that no longer
// do. A standalone node fails instead, since nothing but its own file can change its policy.
func (a *Actor) applyPolicy(c *kit.Context) {
	if !a.phase.isBetween(electing, serving) {
		return
	}
	state := a.node.policy.State()
	if err := state.NotReady(); err != nil && len(state.Policy.Nodes) == 1 {
		a.onFatal(c, err)
		return
	}
	for _, l := range a.node.listeners.all {
		child := a.children.named(listenerPrefix + l.settings.Name)
		switch weak := slices.Contains(state.WeakListeners, strings.ToLower(l.settings.Name)); {
		case weak && child.started:
			child.started = false
			c.Stop(c.Self().Child(child.name))
		case !weak && !child.started && !isAlive(c, child.name):
			a.maybeFail(c, children{child}.spawn(c))
		}
	}
	// Consumer groups authorize their regular expressions when they are loaded, so they are loaded again.
	if enforced := state.Config.Access.ACLs; enforced != a.node.coordinators.enforcesACLs {
		a.node.coordinators.enforcesACLs = enforced
		a.children.named(nameGroups).restarts = nil // This restart is no failure.
		c.Stop(c.Self().Child(nameGroups))
	}
}

// clusterAccess returns the function for request.Env.ClusterAccess. Every request calls it, so it keeps its
// result for as long as the policy stays the same.
func clusterAccess(view *policy.View) func() *request.Access {
	type derived struct {
		state  *policy.State
		access request.Access
	}
	var latest atomic.Pointer[derived]
	return func() *request.Access {
		state, last := view.State(), latest.Load()
		if last == nil || last.state != state {
			if last = (&derived{state, accessOf(&state.Config.Access)}); state.Own.Rescue {
				last.access.Rescue = policy.RescueListener
			}
			latest.Store(last)
		}
		return &last.access
	}
}

func accessOf(settings *config.Access) request.Access {
	return request.Access{
		Enforced: settings.ACLs, SuperUsers: settings.Principals(), Unruled: settings.OpenUnruled,
		TokenSecret: settings.TokenSecret, DisconnectRevoked: settings.DisconnectRevoked,
	}
}
