package testcluster

import (
	"cmp"
	"context"
	"net"
	"net/http"
	"testing"

	"github.com/twmb/franz-go/pkg/kgo"
	"github.com/twmb/franz-go/pkg/kmsg"

	"github.com/chronik-go/chronik/actors/broker"
	"github.com/chronik-go/chronik/actors/kit"
)

// Dial connects to a listener of a node. It uses TCP if the first node does.
func (c *Cluster) Dial(ctx context.Context, network, address string) (net.Conn, error) {
	if c.Nodes[0].Network == nil {
		return new(net.Dialer).DialContext(ctx, network, address)
	}
	return c.Network.DialContext(ctx, network, address)
}

// HTTPClient returns a client of the nodes' HTTP listeners, which keeps no idle connections.
func (c *Cluster) HTTPClient() *http.Client {
	return &http.Client{Transport: &http.Transport{DialContext: c.Dial, DisableKeepAlives: true}}
}

// Addrs returns the Kafka address of every node.
func (c *Cluster) Addrs() (addresses []string) {
	for _, node := range c.Nodes {
		addresses = append(addresses, node.Addr())
	}
	return addresses
}

// Addr returns the Kafka address that the node is bound to, or the configured one while it does not serve.
func (n *Node) Addr() string {
	if running := n.Running(); running != nil {
		return running.Addr()
	}
	return n.Config.KafkaListeners()[0].Bind
}

// NewClient returns a Kafka client, which the caller closes. Its default seed broker is the first node.
func (c *Cluster) NewClient(options ...kgo.Opt) (*kgo.Client, error) {
	defaults := []kgo.Opt{kgo.SeedBrokers(c.Nodes[0].Addr()), kgo.Dialer(c.Dial)}
	return kgo.NewClient(append(defaults, options...)...)
}

// Client is like NewClient, but closes the client when the test ends. Closing it earlier is fine.
func (c *Cluster) Client(t testing.TB, options ...kgo.Opt) *kgo.Client {
	t.Helper()
	client, err := c.NewClient(options...)
	if err != nil {
		t.Fatal(err)
	}
	t.Cleanup(client.Close)
	return client
}

// Request sends an in-process request, to which no ACLs apply, to a node that serves.
func (n *Node) Request(request kmsg.Request) (kmsg.Response, error) {
	ctx, cancel := context.WithTimeout(context.Background(), n.Timeout)
	defer cancel()
	running := n.Running()
	got, err := kit.Ask[broker.Responded](ctx, running.System(), running.Broker(), func(a kit.Address) any {
		return broker.Request{Body: request, ReplyTo: a}
	})
	return got.Body, cmp.Or(err, got.Err)
}
