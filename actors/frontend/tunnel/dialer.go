package tunnel

import (
	"context"
	"errors"
	"fmt"
	"net"
	"strconv"
	"strings"

	"github.com/chronik-go/chronik/actors/kit"
	"github.com/chronik-go/chronik/actors/memnet"
	"github.com/chronik-go/chronik/actors/metadata/image"
	"github.com/chronik-go/chronik/raftactor/link"
)

// Dialer connects clients in this process to the nodes. It is safe for concurrent use.
type Dialer struct {
	NodeID   int32
	Listener string      // image.Inside or image.Embedded
	Actor    kit.Address // gets Enter
	Links    link.Links  // nil: there are no other nodes. Tunnels need a *link.Peers.
}

var errNoNode = errors.New("that is no node of this cluster")

// Address returns the pseudo-address under which Dial reaches a node, such as node-3:1.
func Address(node int32) string {
	at := image.InsideOf(node)
	return net.JoinHostPort(at.Host, strconv.Itoa(int(at.Port)))
}

// Dial opens a Kafka connection to a node, authenticated as who. The address must come from Address or from a
// response on such a connection. ctx bounds only the dial. The error is a *net.OpError, by which Kafka
// clients know to try another node.
func (d Dialer) Dial(ctx context.Context, who Client, address string) (net.Conn, error) {
	ours, theirs := memnet.Pipe(who.Address, address)
	host, _, _ := net.SplitHostPort(address) // A malformed address has no host.
	number, err := strconv.ParseInt(strings.TrimPrefix(host, image.InsideHost), 10, 32)
	switch node := int32(number); {
	case err != nil || node != d.NodeID && d.Links == nil:
		err = errNoNode
	case node == d.NodeID:
		// The caller may be in an actor's turn and must not wait. An actor that is gone refuses at once,
		// and a later refusal closes the connection.
		select {
		case err = <-d.enter(who, theirs):
		default:
		}
	default:
		if err = d.tunnel(ctx, who, node, theirs); errors.Is(err, link.ErrNoTunnels) {
			one := &relay{socket: theirs, node: node, links: d.Links, who: who, number: kit.Random.Uint64()}
			go one.run()
			return ours, nil
		}
	}
	if err != nil {
		return nil, &net.OpError{Op: "dial", Addr: ours.RemoteAddr(), Err: err}
	}
	return ours, nil
}

// enter passes a socket to this node's actor, and returns the channel of the outcome.
func (d Dialer) enter(who Client, socket net.Conn) <-chan error {
	outcome := make(chan error, 1)
	replyTo := kit.AddressFor("dial", func(message any) {
		select {
		case outcome <- message.(Entered).Err:
		default: // This is a second answer, for an actor that has failed.
		}
	})
	d.Actor.Tell(Enter{Who: who, Listener: d.Listener, Socket: socket, ReplyTo: replyTo})
	return outcome
}

func (d Dialer) tunnel(ctx context.Context, who Client, node int32, socket net.Conn) error {
	peers, has := d.Links.(*link.Peers)
	if !has {
		return link.ErrNoTunnels
	}
	header := Call{Kind: tunnelHeader, Who: who, Body: []byte(d.Listener)}
	return peers.Tunnel(ctx, node, header.encode(), socket)
}

// Accept connects a tunnel from another node to this node. It is meant for server.Config.Tunnel.
func (d Dialer) Accept(ctx context.Context, header []byte) (link.Socket, error) {
	request, err := ParseCall(header)
	if err != nil {
		return nil, err
	}
	d.Listener = string(request.Body)
	if request.Kind != tunnelHeader || d.Listener != image.Inside && d.Listener != image.Embedded {
		return nil, fmt.Errorf("unknown tunnel of kind %d for the listener %q", request.Kind, d.Listener)
	}
	ours, theirs := memnet.Pipe(request.Who.Address, Address(d.NodeID))
	select {
	case err = <-d.enter(request.Who, theirs):
	case <-ctx.Done():
		err = ctx.Err()
	}
	if err != nil {
		return nil, errors.Join(err, ours.Close())
	}
	return ours.(link.Socket), nil
}
