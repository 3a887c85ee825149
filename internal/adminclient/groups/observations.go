package groups

import (
	"cmp"
	"context"
	"errors"
	"fmt"
	"maps"
	"slices"
	"sync"
	"time"

	"github.com/twmb/franz-go/pkg/kgo"
	"github.com/twmb/franz-go/pkg/kmsg"

	"github.com/chronik-go/chronik/internal/adminclient/ops"
	"github.com/chronik-go/chronik/internal/adminclient/transactions"
	"github.com/chronik-go/chronik/internal/evidence"
	"github.com/chronik-go/chronik/internal/show"
)

// reportTimeout is how long a node has to answer a query.
const reportTimeout = 5 * time.Second

// errNoEvidence is the answer of a server that does not know the queries of package evidence.
var errNoEvidence = errors.New("the server does not report them (Apache Kafka, or an older node)")

// observations holds what the cluster tells about some groups beyond their members and offsets.
type observations struct {
	adminIDs         []string // client ids of admin tools, which use offsets and fetch without being consumers
	allDenials       bool     // The denials of all clients are wanted.
	histories        map[string]*evidence.History
	historyErrs      map[string]error
	fetches          map[topicPartition][]nodeFetch
	groupDenials     map[string][]nodeDenial // newest first
	topicDenials     map[string][]nodeDenial // of requests that have named no group; newest first
	throttles        []nodeThrottle
	blocked          map[topicPartition]*transactions.Blocked
	transactionalIDs map[int64]string // by producer id
	silentNodes      []string         // sentences on the nodes whose fetches are not all known
	gaps             []string         // sentences on what else is unknown
}

type nodeFetch struct {
	evidence.Fetch
	node int32
}

type nodeDenial struct {
	evidence.Denial
	node int32
}

type nodeThrottle struct {
	evidence.Throttle
	node int32
}

func newObservations() *observations {
	return &observations{
		adminIDs:  []string{"chronik", "console"},
		histories: map[string]*evidence.History{}, historyErrs: map[string]error{},
		fetches: map[topicPartition][]nodeFetch{}, blocked: map[topicPartition]*transactions.Blocked{},
		groupDenials: map[string][]nodeDenial{}, topicDenials: map[string][]nodeDenial{},
		transactionalIDs: map[int64]string{},
	}
}

// diagnose gives each group its reasons. Groups that have caught up cost no request.
func (c *cluster) diagnose(groups []*Group) error {
	suspects := slices.DeleteFunc(slices.Clone(groups), func(g *Group) bool {
		return g.offsetsErr != nil || g.caughtUp() && !slices.ContainsFunc(g.Positions, (*Position).outOfRange)
	})
	seen := newObservations()
	c.observeTransactions(seen, suspects)
	c.observeHistories(seen, suspects)
	c.observeActivity(seen, suspects)
	c.observeOwners(seen)
	for _, g := range groups {
		g.diagnose(seen)
	}
	return c.ctx.Err()
}

func (p *Position) outOfRange() bool {
	return p.Offset != nil && p.End != nil && (*p.Offset < *p.Start || *p.Offset > *p.End)
}

func (c *cluster) observeTransactions(seen *observations, groups []*Group) {
	partitions, added := map[string][]int32{}, map[topicPartition]bool{}
	for _, g := range groups {
		for _, p := range g.Positions {
			if p.hasUnread() && !added[p.key()] {
				partitions[p.Topic], added[p.key()] = append(partitions[p.Topic], p.Partition), true
			}
		}
	}
	if len(partitions) == 0 {
		return
	}
	found := transactions.FindBlocked(c.session, c.client, partitions)
	for i, blocked := range found.Blocked {
		seen.blocked[topicPartition{blocked.Topic, blocked.Partition}] = &found.Blocked[i]
	}
	if found.Err != nil {
		seen.gaps = append(seen.gaps, "Open transactions are not all known: "+show.Text(found.Err.Error()))
	}
}

func (c *cluster) observeHistories(seen *observations, groups []*Group) {
	byNode := map[int32][]string{}
	for _, g := range groups {
		byNode[g.Coordinator] = append(byNode[g.Coordinator], g.Name)
	}
	queries := map[int32][]*evidence.Query{}
	for node, names := range byNode {
		for some := range slices.Chunk(names, evidence.MaxGroups) {
			queries[node] = append(queries[node], &evidence.Query{Groups: some, Histories: true})
		}
	}
	for node, answer := range c.queryNodes(queries) {
		for _, report := range answer.reports {
			maps.Copy(seen.histories, report.Histories)
		}
		for _, name := range byNode[node] {
			if seen.histories[name] == nil {
				seen.historyErrs[name] = cmp.Or(answer.err, errNoAnswer)
			}
		}
	}
}

// observeActivity asks every node about the clients of the groups: followers serve fetches too, and any node
// can deny a request.
func (c *cluster) observeActivity(seen *observations, groups []*Group) {
	if len(groups) == 0 {
		return
	}
	if own, is := c.client.OptValue(kgo.ClientID).(string); is {
		seen.adminIDs = append(seen.adminIDs, own)
	}
	metadata, err := c.admin.BrokerMetadata(c.ctx)
	if err != nil {
		seen.silentNodes = []string{"Fetches, quotas and denied ACLs are not known: " + show.Text(err.Error())}
		return
	}
	var all []*evidence.Query
	for some := range slices.Chunk(groups, evidence.MaxGroups) {
		all = append(all, activityQuery(seen, some))
	}
	queries := map[int32][]*evidence.Query{}
	for _, node := range metadata.Brokers {
		queries[node.NodeID] = all
	}
	answers, failed := c.queryNodes(queries), map[string][]int32{}
	for _, node := range slices.Sorted(maps.Keys(answers)) {
		err := answers[node].err
		for _, report := range answers[node].reports {
			if seen.addReport(node, report); report.Incomplete {
				err = errors.New("there are too many consumers to keep track of")
			}
		}
		if err != nil {
			failed[err.Error()] = append(failed[err.Error()], node)
		}
	}
	for _, why := range keysOf(failed) {
		seen.silentNodes = append(seen.silentNodes, fmt.Sprintf(
			"Fetches, quotas and denied ACLs on node %s are not known: %s",
			show.IDs(failed[why], ", "), show.Text(why)))
	}
	seen.sort()
}

func activityQuery(seen *observations, groups []*Group) *evidence.Query {
	query, clients, topics := new(evidence.Query), map[evidence.Client]bool{}, map[string]bool{}
	for _, g := range groups {
		query.Groups = append(query.Groups, g.Name)
		for _, member := range append(g.readers(seen), formerClients(seen.histories[g.Name])...) {
			clients[member.Client] = true
		}
		for _, topic := range g.topics() {
			topics[topic] = true
		}
	}
	query.AllDenials = seen.allDenials
	query.Clients, query.Topics = slices.Collect(maps.Keys(clients)), keysOf(topics)
	return query
}

// addReport takes over the activity in a node's report.
func (o *observations) addReport(node int32, report *evidence.Report) {
	for _, fetch := range report.Fetches {
		at := topicPartition{fetch.Topic, fetch.Partition.Partition}
		o.fetches[at] = append(o.fetches[at], nodeFetch{fetch, node})
	}
	for _, denial := range report.Denials {
		if denial.Group != "" {
			o.groupDenials[denial.Group] = append(o.groupDenials[denial.Group], nodeDenial{denial, node})
		} else {
			o.topicDenials[denial.Topic] = append(o.topicDenials[denial.Topic], nodeDenial{denial, node})
		}
	}
	for _, throttle := range report.Throttles {
		o.throttles = append(o.throttles, nodeThrottle{throttle, node})
	}
}

// sort gives the incidents an order, which nodes do not.
func (o *observations) sort() {
	for _, byName := range []map[string][]nodeDenial{o.groupDenials, o.topicDenials} {
		for _, denials := range byName {
			slices.SortFunc(denials, func(a, b nodeDenial) int { return cmp.Compare(a.Age, b.Age) })
		}
	}
	slices.SortFunc(o.throttles, func(a, b nodeThrottle) int {
		return cmp.Or(cmp.Compare(a.ID, b.ID), cmp.Compare(a.Quota, b.Quota), cmp.Compare(a.node, b.node))
	})
}

// observeOwners looks up the transactional ids of the producers whose offsets have been pending for long.
func (c *cluster) observeOwners(seen *observations) {
	var producers []int64
	for _, history := range seen.histories {
		for _, pending := range history.Pending {
			if pending.Age >= minPatience {
				producers = append(producers, pending.ProducerID)
			}
		}
	}
	if len(producers) == 0 {
		return
	}
	listed, _ := c.admin.ListTransactions(c.ctx, producers, nil) // A reason without an id names the producer.
	for id, transaction := range listed {
		seen.transactionalIDs[transaction.ProducerID] = id
	}
}

// nodeAnswer holds the reports of a node up to its first failure.
type nodeAnswer struct {
	reports []*evidence.Report
	err     error
}

// queryNodes sends each node its queries. The nodes are asked in parallel.
func (c *cluster) queryNodes(queries map[int32][]*evidence.Query) map[int32]*nodeAnswer {
	answers := make(map[int32]*nodeAnswer, len(queries))
	var work sync.WaitGroup
	for node, list := range queries {
		answer := new(nodeAnswer)
		answers[node] = answer
		work.Go(func() {
			answer.err = ops.CatchPanic(func() error {
				for _, query := range list {
					report, err := askNode(c.ctx, c.client.Broker(int(node)).RetriableRequest, query)
					if err != nil {
						return err
					}
					answer.reports = append(answer.reports, report)
				}
				return nil
			})
		})
	}
	work.Wait()
	return answers
}

func askNode(
	ctx context.Context, send func(context.Context, kmsg.Request) (kmsg.Response, error), query *evidence.Query,
) (*evidence.Report, error) {
	ctx, cancel := context.WithTimeout(ctx, reportTimeout)
	defer cancel()
	request := kmsg.NewPtrDescribeGroupsRequest()
	evidence.Attach(&request.UnknownTags, query)
	response, err := send(ctx, request)
	if err != nil {
		return nil, fmt.Errorf("the node does not answer: %w", err)
	}
	report, err := evidence.FindReport(&response.(*kmsg.DescribeGroupsResponse).UnknownTags)
	switch {
	case err != nil:
		return nil, err
	case report == nil:
		return nil, errNoEvidence
	case report.Error != "":
		return nil, errors.New(report.Error)
	}
	return report, nil
}
