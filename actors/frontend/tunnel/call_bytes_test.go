//test:race

package tunnel

import (
	"testing"

	"github.com/chronik-go/chronik/actors/kit"
	"github.com/chronik-go/chronik/raftactor/link"
)

func TestCallsKeepTheirBytes(t *testing.T) {
	const want = "\x01\x01\x00\x00\x00\x00\x00\x00\x00\x07\x06User:a\x04hostrequest"
	peer := kit.AddressFor("link", func(message any) {
		call := message.(link.Call)
		if call.Service != 8 || string(call.Body) != want {
			t.Errorf("got %q for service %d, want %q for service 8", call.Body, call.Service, want)
		}
		call.ReplyTo.Tell(link.Returned{Body: []byte("response")})
	})
	links := link.LinksFunc(func(int32) kit.Address { return peer })
	call := Call{Kind: kafkaCall, number: 7, Who: Client{Principal: "User:a", Address: "host"}}
	got, err := CallPeer(t.Context(), links, 2, call, relayMethod, []byte("request"))
	if err != nil || string(got) != "response" {
		t.Errorf("got %q and %v, want the response", got, err)
	}
}
