package broker

import (
	"cmp"
	"context"
	"crypto/tls"
	"errors"
	"fmt"
	"io"
	"net"
	"strconv"
	"strings"
	"syscall"

	"github.com/twmb/franz-go/pkg/kmsg"
	"github.com/twmb/franz-go/pkg/sasl"

	"github.com/chronik-go/chronik/actors/kafkaclient"
	"github.com/chronik-go/chronik/actors/kafkaclient/connection"
	"github.com/chronik-go/chronik/actors/kit"
	"github.com/chronik-go/chronik/internal/slogbridge"
)

// RemoteOptions says how to connect to a Chronik or Kafka cluster. Only Seeds is required.
type RemoteOptions struct {
	// Seeds are HOST:PORT addresses of brokers. An entry may be a list with commas, like bootstrap.servers.
	Seeds []string
	// TLS, if not nil, encrypts the connections. Its ServerName defaults to the host of each broker.
	TLS *tls.Config
	// SASL, if not nil, authenticates the connections. It is any mechanism of franz-go.
	SASL sasl.Mechanism
	// ClientID appears in the quotas and logs of the cluster. The default is "chronik-actors".
	ClientID string
	// Dial opens a connection, below TLS. The default is TCP.
	Dial func(ctx context.Context, network, address string) (net.Conn, error)
	// Producer configures the producer that serves Send.
	Producer ProducerOptions
}

// Remote returns the Props of an actor that stands for a remote cluster. It takes the place of Props for
// Send, Group, Workers and Client. It responds to Await when a broker has responded, and to Stop when
// its groups have stopped and its records are acknowledged. It logs to the logger of the actor system. If the
// options are invalid, the actor fails.
func Remote(options RemoteOptions) *kit.HostProps {
	endpoint, err := options.endpoint()
	return hostProps("remote", func(fail func(error)) (kit.SystemConfig, func(*kit.System) kit.Spec) {
		return kit.SystemConfig{}, func(s *kit.System) kit.Spec {
			log := slogbridge.Logger(s.Host().Logger())
			return kit.Spec{Log: &log, Hang: kafkaclient.ReportHangs, New: func() kit.Actor {
				if err != nil {
					return misconfigured(err, fail)
				}
				return &remoteCluster{endpoint: endpoint, application: clientActors{options: options.Producer}}
			}}
		}
	})
}

func (o RemoteOptions) endpoint() (connection.Endpoint, error) {
	e := connection.Endpoint{Dial: o.dial, SASL: o.SASL, ClientID: cmp.Or(o.ClientID, "chronik-actors")}
	e.Seeds = strings.Fields(strings.ReplaceAll(strings.Join(o.Seeds, " "), ",", " "))
	if len(e.Seeds) == 0 {
		return e, errors.New("RemoteOptions.Seeds is empty")
	}
	for _, seed := range e.Seeds {
		_, port, _ := net.SplitHostPort(seed) // an error leaves the port empty
		if _, err := strconv.ParseUint(port, 10, 16); err != nil {
			return e, fmt.Errorf("RemoteOptions.Seeds has %q, which is not HOST:PORT", seed)
		}
	}
	return e, o.Producer.Validate()
}

func (o RemoteOptions) dial(ctx context.Context, network, address string) (net.Conn, error) {
	if o.Dial == nil {
		o.Dial = new(net.Dialer).DialContext
	}
	socket, err := o.Dial(ctx, network, address)
	if err != nil || o.TLS == nil {
		return socket, err
	}
	settings := o.TLS.Clone()
	if settings.ServerName == "" {
		settings.ServerName, _, _ = net.SplitHostPort(address) // without a name the handshake fails
	}
	secure := tls.Client(socket, settings)
	if err := secure.HandshakeContext(ctx); err != nil {
		_ = socket.Close() // the handshake has the cause
		return nil, fmt.Errorf("TLS handshake: %w", err)
	}
	return secure, nil
}

// remoteCluster is the root actor of Remote.
type remoteCluster struct {
	endpoint    connection.Endpoint
	application clientActors
	stopWaiters []kit.Address
}

var errNeedsNode = errors.New("this message needs an embedded node; use Send, Group, Workers or Client")

// Receive implements kit.Actor.
func (a *remoteCluster) Receive(c *kit.Context) {
	switch m := c.Message().(type) {
	case Send, *kit.HostRequest:
		a.application.onSend(c)
	case describeEndpoint:
		a.application.addMember(c, m.member)
		m.respond(a.endpoint, nil)
	case Await:
		a.probe(c, m)
	case Stop:
		a.onStop(c, m)
	case hostStopping:
		a.onStop(c, Stop{})
	case Stopped:
		a.application.onMemberStopped(m)
	case kafkaclient.Drained:
		a.application.onFlushed(c, m)
	case kafkaclient.Continuation:
		m(c)
	case kit.Terminated:
		a.application.onTerminated(c, m.Who)
	case kit.Stopped:
		a.onStopped()
	case kit.Request:
		m.Refuse(errNeedsNode)
	}
}

// probe asks one broker after the other for metadata. The reply does not pass through the actor, so that the
// caller gets one even if the actor stops.
func (a *remoteCluster) probe(c *kit.Context, m Await) {
	pool := a.application.connections(c)
	var failures []error
	var ask func()
	ask = func() {
		request := &kmsg.MetadataRequest{Topics: []kmsg.MetadataRequestTopic{}}
		call := kafkaclient.Call{Request: request, Timeout: kafkaclient.RequestTimeout}
		pool.Send(call, func(_ kmsg.Response, err error) {
			failures = append(failures, err)
			switch {
			case !kafkaclient.Retriable(err):
				m.ReplyTo.Tell(Ready{Err: err})
			case len(failures) <= len(a.endpoint.Seeds):
				ask()
			default: // the first attempt may have used a connection that had broken before
				m.ReplyTo.Tell(Ready{Err: explainUnreachable(failures[1:])})
			}
		})
	}
	ask()
}

// explainUnreachable keeps the error of each broker, since that of a dead one would hide the cause.
func explainUnreachable(failures []error) error {
	err := errors.Join(failures...)
	if errors.Is(err, io.EOF) || errors.Is(err, syscall.ECONNRESET) {
		return fmt.Errorf("%w; check that RemoteOptions.TLS and RemoteOptions.SASL match the listener", err)
	}
	return err
}

func (a *remoteCluster) onStop(c *kit.Context, m Stop) {
	a.stopWaiters = append(a.stopWaiters, m.ReplyTo)
	if m.Within < 0 {
		a.application.abort(c)
	}
	a.application.drain(c, cmp.Or(m.Within, hostStopTime), func(c *kit.Context) { c.Stop(c.Self()) })
}

func (a *remoteCluster) onStopped() {
	a.application.close()
	for _, caller := range a.stopWaiters {
		caller.Tell(Stopped{Err: a.application.err})
	}
}
