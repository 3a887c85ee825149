package history

import (
	"context"
	"errors"
	"fmt"
	"slices"
	"sync"
	"time"

	"github.com/chronik-go/chronik/actors/console/history/internal/store"
	"github.com/chronik-go/chronik/actors/frontend/tunnel"
	"github.com/chronik-go/chronik/actors/kit"
	"github.com/chronik-go/chronik/actors/metadata/image"
	"github.com/chronik-go/chronik/actors/metadata/image/acl"
	"github.com/chronik-go/chronik/actors/request"
	"github.com/chronik-go/chronik/raftactor/link"
)

// readTimeout bounds the wait for the nodes.
const readTimeout = time.Second

// Reader merges the histories of all nodes for one user. Its methods block, so actors must not call them.
type Reader struct {
	Env         *request.Env
	MayDescribe func(acl.Resource) bool
	Local       kit.Address // gets Read for this node
	Links       link.Links  // nil: there are no other nodes
	Who         tunnel.Client
}

// Chart returns the series that a query selects, or ErrDenied or ErrNotFound. The user needs Describe on the
// cluster, on the topic, or on the group and its topics. A topic's Size and Lag need it on the cluster too.
func (r Reader) Chart(ctx context.Context, q Query) (Chart, error) {
	i := r.Env.Image()
	wanted, nodes, err := r.plan(i, q)
	if err != nil {
		return Chart{}, err
	}
	reports, notes := r.ask(ctx, nodes, wanted)
	chart := mergeChart(q, finestTier(i), r.Env.Now().Unix(), reports, notes)
	if q.Scope == Group && !r.maySeeGroup(&chart, reports) {
		return Chart{}, ErrDenied
	}
	if q.Scope == Topic && !r.MayDescribe(acl.Cluster) {
		delete(chart.Values, Size)
		delete(chart.Values, Lag)
	}
	return chart, nil
}

// maySeeGroup reports whether the user may describe the topics behind a group's chart. No node knows them
// once the group is deleted or while its coordinator moves. Its past then needs Describe on the cluster, as
// the sum of all groups does.
func (r Reader) maySeeGroup(chart *Chart, reports []*report) bool {
	var topics []topicLag
	for _, one := range reports {
		topics = append(topics, one.GroupTopics...)
	}
	if len(topics) > 0 {
		return !slices.ContainsFunc(topics, func(t topicLag) bool { return !r.mayDescribeTopic(t.Topic) })
	}
	past := slices.Concat(chart.Values[Lag], chart.Values[Consumed])
	return r.MayDescribe(acl.Cluster) || !slices.ContainsFunc(past, func(v float64) bool { return v > 0 })
}

// plan authorizes a query, and returns what to ask of which nodes.
func (r Reader) plan(i *image.Image, q Query) (selection, []*image.Broker, error) {
	wanted := selection{Scope: q.Scope, Tier: tierFor(finestTier(i), int64(q.Range.Seconds()))}
	nodes, resource, exists := i.Brokers(), acl.Cluster, q.Scope <= Group
	switch q.Scope {
	case Node:
		nodes, exists = []*image.Broker{i.Broker(q.Node)}, i.Broker(q.Node) != nil
	case Topic:
		if resource, exists = acl.Topic(q.Name), i.Topic(q.Name) != nil; exists {
			wanted.Key = keyOf(i.Topic(q.Name).ID)
		}
	case Group:
		resource, wanted.Key = acl.Group(q.Name), q.Name
	}
	switch {
	case !r.MayDescribe(resource):
		return wanted, nil, ErrDenied
	case !exists:
		return wanted, nil, ErrNotFound
	}
	return wanted, nodes, nil
}

// tierFor returns the first tier from finest on that keeps a number of seconds, or else the last tier.
func tierFor(finest int, seconds int64) int {
	for finest < len(store.Tiers)-1 && store.Tiers[finest].Span < seconds {
		finest++
	}
	return finest
}

func (r Reader) mayDescribeTopic(name string) bool { return r.MayDescribe(acl.Topic(name)) }

// Summary returns the current figures.
func (r Reader) Summary(ctx context.Context) Summary {
	i := r.Env.Image()
	reports, notes := r.ask(ctx, i.Brokers(), selection{Summary: true})
	return r.mergeSummary(i, reports, notes)
}

// ask returns the reports of the nodes that answer in time, and a note for each other node.
func (r Reader) ask(
	ctx context.Context, nodes []*image.Broker, wanted selection,
) (reports []*report, notes []string) {
	ctx, cancel := context.WithTimeout(ctx, readTimeout)
	defer cancel()
	answers := make([]answered, len(nodes))
	var all sync.WaitGroup
	for n, node := range nodes {
		all.Go(func() {
			defer func() {
				if reason := recover(); reason != nil {
					answers[n].err = fmt.Errorf("panic: %v", reason)
					r.Env.Log.Error().Err(answers[n].err).Msg("cannot read the history of a node")
				}
			}()
			answers[n].report, answers[n].err = r.askNode(ctx, node.ID, wanted)
		})
	}
	all.Wait()
	for n, answer := range answers {
		if answer.err != nil {
			notes = append(notes, fmt.Sprintf("The figures lack node %d, which %s.", nodes[n].ID, cause(answer.err)))
			continue
		}
		answer.report.node = nodes[n].ID
		reports = append(reports, answer.report)
	}
	return reports, notes
}

func cause(err error) string {
	if _, refused := errors.AsType[link.RemoteError](err); refused || errors.Is(err, errVersion) {
		return "is starting, runs another version or has no console"
	}
	if errors.Is(err, link.ErrDown) {
		return "is unreachable"
	}
	return "did not answer"
}

func (r Reader) askNode(ctx context.Context, node int32, wanted selection) (*report, error) {
	if node == r.Env.NodeID {
		answer, err := link.Await[answered](ctx, func(replyTo kit.Address) { r.Local.Tell(Read{wanted, replyTo}) })
		return answer.report, errors.Join(err, answer.err)
	}
	if !r.Env.IsAlive(node) {
		return nil, link.ErrDown
	}
	call := tunnel.Call{Kind: tunnel.HistoryCall, Who: r.Who}
	return tunnel.CallPeer(ctx, r.Links, node, call, readMethod, wanted)
}
