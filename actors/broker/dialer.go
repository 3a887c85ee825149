package broker

import (
	"context"
	"errors"
	"fmt"
	"net"

	"github.com/twmb/franz-go/pkg/kgo"

	"github.com/chronik-go/chronik/actors/kafkaclient"
	"github.com/chronik-go/chronik/actors/kafkaclient/connection"
	"github.com/chronik-go/chronik/actors/kit"
	"github.com/chronik-go/chronik/internal/backoff"
)

var (
	errNoCluster    = errors.New("the PID of the node or the remote cluster is nil")
	errProxyStopped = fmt.Errorf("%w, and will not restart", kit.ErrStopped)
)

// Client returns a franz-go client for the cluster of kafka, which is an actor of Props or Remote. Use it for
// all that the client actors do not cover, such as admin requests with kadm. With an embedded node it reaches
// every node without a Kafka listener, has the principal of WithPrincipal, and outlives restarts of the node.
// Client does not wait for the node to be ready. The caller must close the client.
func Client(system *kit.HostSystem, kafka *kit.HostPID, options ...kgo.Opt) (*kgo.Client, error) {
	if kafka == nil {
		return nil, errNoCluster
	}
	return newClient(hostedEndpoint(system, kafka).acrossRestarts, options)
}

// Client returns a franz-go client that reaches every node through this one, like the function Client.
func (r *Running) Client(options ...kgo.Opt) (*kgo.Client, error) {
	return newClient(func(ctx context.Context, m describeEndpoint) (connection.Endpoint, error) {
		return askEndpoint(ctx, r.broker, m)
	}, options)
}

type endpointSource func(context.Context, describeEndpoint) (connection.Endpoint, error)

// acrossRestarts asks again while the node has ended and the host's supervisor may restart it. franz-go does
// not repeat a request whose dial has failed, unless it knows another broker.
func (ask endpointSource) acrossRestarts(ctx context.Context, m describeEndpoint,
) (connection.Endpoint, error) {
	for failures := 0; ; failures++ {
		endpoint, err := ask(ctx, m)
		if !kit.IsGone(err) || errors.Is(err, errProxyStopped) {
			return endpoint, err
		}
		if backoff.Sleep(ctx, kafkaclient.Backoff(failures)) != nil {
			return endpoint, err
		}
	}
}

func newClient(ask endpointSource, options []kgo.Opt) (*kgo.Client, error) {
	ctx, cancel := context.WithTimeout(context.Background(), kafkaclient.RequestTimeout)
	defer cancel()
	endpoint, err := ask(ctx, describeEndpoint{seedsOnly: true})
	if err != nil {
		return nil, err
	}
	dial := func(ctx context.Context, network, address string) (net.Conn, error) {
		ctx, cancel := context.WithTimeout(ctx, kafkaclient.RequestTimeout)
		defer cancel()
		current, err := ask(ctx, describeEndpoint{})
		if err != nil {
			return nil, &net.OpError{Op: "dial", Net: network, Err: err} // franz-go then tries another broker
		}
		return current.Dial(ctx, network, address)
	}
	defaults := []kgo.Opt{kgo.SeedBrokers(endpoint.Seeds...), kgo.ClientID(endpoint.ClientID), kgo.Dialer(dial)}
	if endpoint.SASL != nil {
		defaults = append(defaults, kgo.SASL(endpoint.SASL))
	}
	return kgo.NewClient(append(defaults, options...)...)
}

func hostedEndpoint(system *kit.HostSystem, kafka *kit.HostPID) endpointSource {
	return func(ctx context.Context, m describeEndpoint) (connection.Endpoint, error) {
		if _, found := system.ProcessRegistry.GetLocal(kafka.Id); !found {
			return connection.Endpoint{}, fmt.Errorf("connect through %s: %w", kafka.Id, errProxyStopped)
		}
		return askEndpoint(ctx, kit.AddressOf(system, kafka), m)
	}
}

// askEndpoint blocks, so only the goroutines that dial may call it.
func askEndpoint(ctx context.Context, to kit.Address, m describeEndpoint) (connection.Endpoint, error) {
	replies := make(chan endpointDescribed, 1)
	m.reply, m.abandoned = replies, func() bool { return ctx.Err() != nil }
	to.Tell(m)
	select {
	case reply := <-replies:
		return reply.Endpoint, reply.err
	case <-ctx.Done():
		return connection.Endpoint{}, fmt.Errorf(
			"actor %s is still starting, or is neither a broker.Props nor a broker.Remote: %w", to, ctx.Err())
	}
}
