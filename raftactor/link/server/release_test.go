package server_test

import (
	"errors"
	"fmt"
	"strings"
	"testing"
	"testing/synctest"

	"google.golang.org/grpc"

	"github.com/chronik-go/chronik/raftactor/link"
	"github.com/chronik-go/chronik/raftactor/link/wire"
)

// withRelease returns the Number of a Greet to node 1 from another release.
func withRelease(release uint64) uint64 { return wire.GreetNumber(1, 1)&^(0xff<<52) | release<<52 }

// nodeWithPeers returns a node whose server knows its links, as in a broker.
func (w *world) nodeWithPeers(id int32) *node {
	n := w.newNode(id)
	n.stop(n.server)
	n.config.Peers = n.peers
	n.serve()
	return n
}

func TestOnlyNeighbouringReleasesAreAccepted(t *testing.T) {
	for release, refusal := range map[uint64]string{
		0: "", wire.Release - 1: "", wire.Release: "", wire.Release + 1: "",
		wire.Release - 2: "node 2 (build test) is more than one release older than node 1",
		wire.Release + 2: "node 1 (build test) is more than one release older than node 2",
	} {
		synctest.Test(t, func(t *testing.T) {
			w := inMemory(t)
			got, err := w.exchange(w.nodeWithPeers(1), nil, wire.ControlMethod, wire.Item{Kind: wire.Greet, Hello: new(hello(2)), Number: withRelease(release)})
			if err != nil || (got.Kind == wire.Welcome) != (refusal == "") || !strings.Contains(got.Text, refusal) {
				t.Errorf("release %d: got %+v and %v, want %q", release, got, err, refusal)
			}
		})
	}
}

// unnumberedPeer sends no release, and knows no service.
type unnumberedPeer struct{ wire.Server }

func (unnumberedPeer) Control(stream grpc.ServerStream) error {
	var calls wire.Frame
	err := errors.Join(stream.RecvMsg(new(wire.Frame)),
		stream.SendMsg(&wire.Frame{Items: []wire.Item{{Kind: wire.Welcome, Hello: new(hello(2)), Number: 7}}}),
		stream.RecvMsg(&calls))
	for _, call := range calls.Items {
		refusal := wire.Item{Kind: wire.Return, Number: call.Number, Failed: true, Text: fmt.Sprint("unknown service ", call.Service)}
		err = errors.Join(err, stream.SendMsg(&wire.Frame{Items: []wire.Item{refusal}}))
	}
	<-stream.Context().Done()
	return err
}

func TestAPeerWithoutTheEventLogIsRefusedBothWaysUntilItRestarts(t *testing.T) {
	synctest.Test(t, func(t *testing.T) {
		w := inMemory(t)
		listener, s := w.newListener(), grpc.NewServer(grpc.ForceServerCodecV2(wire.Codec{}))
		s.RegisterService(wire.Service(), unnumberedPeer{})
		go func() { _ = s.Serve(listener) }()
		defer s.Stop()
		a := w.nodeWithPeers(1)
		a.dial(2, listener.Addr().String())
		if got := until[link.Refused](t, a.events); !strings.Contains(got.Err.Error(), "stop all nodes and upgrade them together") {
			t.Errorf("got %v", got.Err)
		}
		restarted := hello(2)
		restarted.Instance++
		for from, want := range map[*link.Hello]wire.Kind{new(hello(2)): wire.Refuse, &restarted: wire.Welcome} {
			got, err := w.exchange(a, nil, wire.ControlMethod, wire.Item{Kind: wire.Greet, Hello: from, Number: withRelease(0)})
			if err != nil || got.Kind != want {
				t.Errorf("instance %d: got %+v and %v, want the kind %d", from.Instance, got, err, want)
			}
		}
	})
}
