package console

import (
	"io"
	"testing"
	"testing/synctest"

	"github.com/chronik-go/chronik/actors/kit"
	"github.com/chronik-go/chronik/actors/metadata/image/acl"
	"github.com/chronik-go/chronik/raftactor/link"
)

// answeringNodes answer every call, and have no tunnels.
type answeringNodes struct{}

func (answeringNodes) Link(int32) kit.Address {
	return kit.AddressFor("link", func(message any) {
		if m, isCall := message.(link.Call); isCall {
			m.ReplyTo.Tell(link.Returned{Body: []byte("{}")})
		}
	})
}

func TestRequestsAreRelayedWhereThereIsNoTunnel(t *testing.T) {
	synctest.Test(t, func(t *testing.T) {
		host := &Host{NodeID: 1, Links: answeringNodes{}}
		who := Person{Principal: "User:ann", Address: "127.0.0.1:1", Groups: acl.NewGroups("interns")}
		socket, err := host.Dial(t.Context(), who, Address(2))
		if err != nil {
			t.Fatal(err)
		}
		defer socket.Close()
		if _, err := socket.Write([]byte("\x00\x00\x00\x07request")); err != nil {
			t.Fatal(err)
		}
		got := make([]byte, 6)
		if _, err := io.ReadFull(socket, got); err != nil || string(got) != "\x00\x00\x00\x02{}" {
			t.Errorf("got %q and %v, want the answer of the node", got, err)
		}
	})
}
