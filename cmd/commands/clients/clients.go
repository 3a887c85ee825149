package clients

import (
	"cmp"
	"context"
	"fmt"
	"net/http"
	"slices"
	"strings"
	"time"

	"golang.org/x/sync/errgroup"

	"github.com/chronik-go/chronik/actors/ops/admin"
	"github.com/chronik-go/chronik/cmd/commands/session"
	"github.com/chronik-go/chronik/internal/adminclient/nodeapi"
	"github.com/chronik-go/chronik/internal/adminclient/ops"
	"github.com/chronik-go/chronik/internal/backoff"
	"github.com/chronik-go/chronik/internal/show"
)

// Command is chronik-server client.
type Command struct {
	session.Flags

	List List `cmd:"" help:"List the connections to all nodes of a Chronik cluster, with what they do now. --json: all counts are since the connection was opened."`
	Kill Kill `cmd:"" help:"Close the selected connections on all nodes, and list them. Clients with valid credentials connect again. The command fails if it cannot reach a node."`
}

// List prints one line for each connection.
type List struct {
	User     string `name:"of" placeholder:"USER" help:"Only connections of this user."`
	Software string `name:"software" placeholder:"NAME" help:"Only clients whose software has this in its name."`
	Node     *int32 `name:"node" placeholder:"ID" help:"Only connections to this node."`
}

// rateInterval is the time between the two samples. It is short enough to wait for, and long enough for a
// client that polls every half second.
const rateInterval = time.Second

// client is what is printed about a connection.
type client struct {
	NodeID int32 `json:"node_id"`
	admin.Client
	RequestRate float64 `json:"requests_per_second"`
	InRate      float64 `json:"bytes_in_per_second"`
	OutRate     float64 `json:"bytes_out_per_second"`
}

// Run lists the connections.
func (l *List) Run(s *session.Session) error {
	if l.User != "" {
		if _, err := (&Kill{User: &l.User}).selection(); err != nil {
			return ops.Misuse("%v", err)
		}
	}
	nodes, down, err := selectNodes(s, l.Node)
	if err != nil {
		return err
	}
	for _, id := range down {
		s.Note("node %d is down, or cannot be reached by the others", id)
	}
	before := queryAll(s.Context, nodes, listClients)
	if err := backoff.Sleep(s.Context, rateInterval); err != nil {
		return err
	}
	now := queryAll(s.Context, nodes, listClients)
	if err := s.Context.Err(); err != nil {
		return err
	}
	found, failures := []client{}, []error(nil)
	for i, node := range nodes {
		if err := cmp.Or(before[i].err, now[i].err); err != nil {
			failures = append(failures, fmt.Errorf("the clients of node %d are not known: %w", node.ID(), err))
			continue
		}
		found = append(found, compare(before[i].answer, now[i].answer, now[i].at.Sub(before[i].at))...)
	}
	if len(failures) == len(nodes) {
		return failures[0]
	}
	for _, err := range failures {
		s.Note("%v", err)
	}
	found = l.choose(found)
	if s.JSON {
		return s.Value(found)
	}
	table := s.Table(
		"NODE", "SOFTWARE", "CLIENT", "USER", "ADDRESS", "LISTENER", "SINCE", "REQUESTS/S", "IN/S", "OUT/S")
	for _, one := range found {
		table.Row(one.NodeID, one.software(), one.ClientID, one.User, one.Address, one.Listener,
			show.Right(show.Time(time.Since(one.Since).Truncate(time.Second))),
			show.Right(fmt.Sprintf("%.1f", one.RequestRate)),
			show.Right(show.Bytes(int64(one.InRate))), show.Right(show.Bytes(int64(one.OutRate))))
	}
	return table.End()
}

// selectNodes returns the nodes to ask and the nodes that are down. If only is not nil, it names one node.
func selectNodes(s *session.Session, only *int32) (nodes []*nodeapi.Client, down []int32, err error) {
	node, err := s.Node()
	if err != nil {
		return nil, nil, err
	}
	nodes, down, err = node.AllNodes(s.Context)
	if err != nil || only == nil {
		return nodes, down, err
	}
	nodes = slices.DeleteFunc(nodes, func(one *nodeapi.Client) bool { return one.ID() != *only })
	switch {
	case slices.Contains(down, *only):
		return nil, nil, fmt.Errorf("node %d is down, or cannot be reached by the others", *only)
	case len(nodes) == 0:
		return nil, nil, ops.Misuse("--node: the cluster has no node %d", *only)
	}
	return nodes, nil, nil
}

// sample is one node's list of connections at one time.
type sample struct {
	answer admin.Clients
	at     time.Time
	err    error
}

// queryAll asks all nodes at once.
func queryAll(ctx context.Context, nodes []*nodeapi.Client,
	ask func(context.Context, *nodeapi.Client) (admin.Clients, error),
) []sample {
	const atOnce = 16
	samples := make([]sample, len(nodes))
	var work errgroup.Group
	work.SetLimit(atOnce)
	for i, node := range nodes {
		work.Go(func() error {
			answer, err := ask(ctx, node)
			samples[i] = sample{answer, time.Now(), err}
			return nil
		})
	}
	_ = work.Wait() // nothing in it fails
	return samples
}

func listClients(ctx context.Context, node *nodeapi.Client) (admin.Clients, error) {
	answer, err := node.Clients(ctx)
	if nodeapi.StatusOf(err) == http.StatusNotFound {
		err = fmt.Errorf("it is older than the command and does not tell who is connected: %w", err)
	}
	return answer, err
}

// compare computes the rates between two samples. A connection is identified by its address and opening time,
// since a later connection may reuse the address.
func compare(before, now admin.Clients, passed time.Duration) []client {
	type key struct {
		address string
		since   int64 // times that are the same need not be equal: each has the zone it was written in
	}
	old := make(map[key]admin.Client, len(before.Clients))
	for _, one := range before.Clients {
		old[key{one.Address, one.Since.UnixNano()}] = one
	}
	found := make([]client, len(now.Clients))
	for i, one := range now.Clients {
		was := old[key{one.Address, one.Since.UnixNano()}] // of a new connection all counts are zero
		rate := func(now, before int64) float64 { return float64(now-before) / passed.Seconds() }
		found[i] = client{
			NodeID: now.NodeID, Client: one, RequestRate: rate(one.Requests, was.Requests),
			InRate: rate(one.BytesIn, was.BytesIn), OutRate: rate(one.BytesOut, was.BytesOut),
		}
	}
	return found
}

// choose keeps what was asked for. Users may be given with Kafka's type before the name or without.
func (l *List) choose(all []client) []client {
	return slices.DeleteFunc(all, func(c client) bool {
		isUser := l.User == "" || c.User == l.User || c.User == "User:"+l.User
		return !isUser || !strings.Contains(strings.ToLower(c.software()), strings.ToLower(l.Software))
	})
}

func (c *client) software() string { return strings.TrimSpace(c.Software + " " + c.Version) }
