package pages

import (
	"context"
	"slices"
	"sync"
	"time"

	"github.com/chronik-go/chronik/actors/ops/admin"
	"github.com/chronik-go/chronik/internal/adminclient/nodeapi"
	"github.com/chronik-go/chronik/internal/adminclient/statustext"
)

// statusTime bounds the wait for another node that has stopped answering but is not yet known to be down.
const statusTime = time.Second

// nodeRow is one node as the console's node sees it.
type nodeRow struct {
	admin.NodeStatus
	Controller  bool
	State, Mood string
	Status      *admin.Status // This is the node's own report, or nil if the node has not answered.
}

// Scrubbed returns the age of the last scrub pass, and the progress of a running one.
func (r nodeRow) Scrubbed() string { return statustext.Scrubbed(r.Scrub) }

// nodeRows returns the state of each node.
func nodeRows(own admin.Status, statuses map[int32]*admin.Status) (rows []nodeRow) {
	for _, one := range own.Nodes {
		row := nodeRow{NodeStatus: one, Controller: one.ID == own.Controller, State: "up", Mood: "good"}
		row.Status = statuses[one.ID]
		switch {
		case !one.Registered:
			row.State, row.Mood = "expected", "odd"
		case !one.Alive:
			row.State, row.Mood = "down", "bad"
		case row.Status == nil:
			row.State, row.Mood = "no answer", "odd"
		case !row.Status.Ready:
			row.State, row.Mood = "not ready", "odd"
		}
		if more := statustext.NodeState(one); more != "" {
			row.State += ", " + more
			if one.Alive {
				row.Mood = "odd"
			}
		}
		rows = append(rows, row)
	}
	return rows
}

// statuses returns the status of each node that answers in time, including own.
func (v *pageRequest) statuses(own admin.Status) map[int32]*admin.Status {
	found := askPeers(v, &own, (*nodeapi.Client).Status)
	found[own.NodeID] = &own
	return found
}

// askPeers calls ask for all other reachable nodes at once, and returns the answers that came in time.
func askPeers[T any](
	v *pageRequest, own *admin.Status, ask func(*nodeapi.Client, context.Context) (T, error),
) map[int32]*T {
	ctx, cancel := context.WithTimeout(v.ctx, statusTime)
	defer cancel()
	var mu sync.Mutex
	var calls []func()
	found := map[int32]*T{}
	for _, node := range own.Nodes {
		if node.ID == own.NodeID || !isReachable(own, node) {
			continue
		}
		calls = append(calls, func() {
			if answer, err := ask(v.node(node.ID), ctx); err == nil {
				mu.Lock()
				defer mu.Unlock()
				found[node.ID] = &answer
			}
		})
	}
	v.concurrently(calls...)
	return found
}

// isReachable reports whether node is the console's node, or is alive and has a working link from there.
func isReachable(own *admin.Status, node admin.NodeStatus) bool {
	isBroken := func(link admin.LinkStatus) bool { return link.Node == node.ID && link.State != admin.LinkUp }
	return node.ID == own.NodeID || node.Alive && !slices.ContainsFunc(own.Links, isBroken)
}

// concurrently runs the calls and waits for all of them. The calls must not add notes to the page.
func (v *pageRequest) concurrently(calls ...func()) {
	var all sync.WaitGroup
	for _, call := range calls {
		all.Go(func() {
			defer logPanic(&v.host.Log)
			call()
		})
	}
	all.Wait()
}
