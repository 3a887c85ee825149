package eventlog

import (
	"context"
	"errors"
	"fmt"
	"slices"
	"sync"

	"github.com/chronik-go/chronik/actors/kit"
	"github.com/chronik-go/chronik/actors/metadata/image/acl"
	"github.com/chronik-go/chronik/internal/events"
	"github.com/chronik-go/chronik/raftactor/link"
)

// Reader merges the events of all nodes. Its methods block, so actors must not call them.
type Reader struct {
	Node  int32
	Local kit.Address // the actor of this node
	Peers *link.Peers // nil on a standalone node
}

// Read returns the events that a query selects, as far as a user may describe what they are about.
func (r Reader) Read(
	ctx context.Context, query events.Query, mayDescribe func(acl.Resource) bool,
) events.Report {
	ctx, cancel := context.WithTimeout(ctx, readTimeout)
	defer cancel()
	nodes := []int32{r.Node}
	if r.Peers != nil {
		nodes = append(nodes, r.Peers.Nodes()...)
	}
	reports := make([]events.Report, len(nodes))
	var all sync.WaitGroup
	for at, node := range nodes {
		all.Go(func() { reports[at] = r.ask(ctx, node, query) })
	}
	all.Wait()
	var merged events.Report
	var list []events.Event
	for at, report := range reports {
		list = append(list, report.Events...)
		merged.HasOlder = merged.HasOlder || report.HasOlder
		for _, gap := range report.Gaps {
			merged.Gaps = append(merged.Gaps, fmt.Sprintf("node %d %s", nodes[at], gap))
		}
	}
	merged.Events = []events.Event{}
	for _, e := range events.Merge(list) {
		if restrict(&e, mayDescribe) && query.Matches(&e) {
			merged.Events = append(merged.Events, e)
		}
	}
	merged.Keep(query.MaxEvents())
	return merged
}

// ask returns the report of a node. If there is none, the gap says why.
func (r Reader) ask(ctx context.Context, node int32, query events.Query) (report events.Report) {
	var err error
	switch {
	case node == r.Node:
		var reply found
		reply, err = link.Await[found](ctx, func(replyTo kit.Address) { r.Local.Tell(read{query, replyTo}) })
		report, err = reply.report, errors.Join(err, reply.err)
	case r.Peers.Alive(node):
		report, err = readMethod.Call(ctx, r.Peers, node, query)
	default:
		err = link.ErrDown
	}
	if err != nil {
		return events.Report{Gaps: []string{"does not answer, so events that only it has are missing"}}
	}
	return report
}

// restrict removes the names that a user may not describe, and reports whether the user may see the rest. An
// event of a group or a transactional id needs one of those, and an event of topics one of its topics. All
// others need the cluster.
func restrict(e *events.Event, mayDescribe func(acl.Resource) bool) bool {
	groups, transactions := len(e.Groups), len(e.Transactions)
	keep := func(names *[]string, resource func(string) acl.Resource) {
		before := len(*names)
		*names = slices.DeleteFunc(*names, func(name string) bool { return !mayDescribe(resource(name)) })
		if len(*names) < before {
			e.Count = 0 // It would tell of the others.
		}
	}
	keep(&e.Topics, acl.Topic)
	keep(&e.Groups, acl.Group)
	keep(&e.Transactions, acl.TransactionalID)
	switch {
	case groups+transactions > 0:
		return len(e.Groups)+len(e.Transactions) > 0
	case e.Kind.Define().Traits&events.OfTopics != 0:
		return len(e.Topics) > 0
	}
	return mayDescribe(acl.Cluster)
}
