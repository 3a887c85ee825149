package nodeapi

import (
	"cmp"
	"context"
	"slices"
	"strconv"
	"strings"
)

// Of returns a client for another node of the cluster, which need not be reachable from here: the node that
// was named by its configuration relays the requests. Of the changes, it relays only those that the route
// table of package admin marks.
func (a *Client) Of(node int32) *Client {
	other := *a
	other.of = &node
	return &other
}

// Relayed reports whether the client's requests are relayed by another node.
func (a *Client) Relayed() bool { return a.of != nil }

// ID returns the id of the node that serves the client's requests.
func (a *Client) ID() int32 {
	if a.of != nil {
		return *a.of
	}
	return a.id
}

// AllNodes returns a client for each node of the cluster, ordered by id, and the nodes that are down.
func (a *Client) AllNodes(ctx context.Context) (all []*Client, down []int32, err error) {
	status, err := a.Status(ctx)
	if err != nil {
		return nil, nil, err
	}
	own := *a
	own.id = status.NodeID // its configuration may leave it to a flag or a variable
	all = []*Client{&own}
	for _, one := range status.Nodes {
		switch {
		case one.ID == own.id || !one.Registered:
		case one.Alive:
			all = append(all, own.Of(one.ID))
		default:
			down = append(down, one.ID)
		}
	}
	slices.SortFunc(all, func(a, b *Client) int { return cmp.Compare(a.ID(), b.ID()) })
	return all, down, nil
}

// withNodeParameter adds the parameter node to path if the request is to be relayed.
func (a *Client) withNodeParameter(path string) string {
	if a.of == nil {
		return path
	}
	separator := "?"
	if strings.Contains(path, separator) {
		separator = "&"
	}
	return path + separator + "node=" + strconv.Itoa(int(*a.of))
}
