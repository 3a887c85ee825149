package console

import (
	"errors"
	"fmt"
	"testing"
	"testing/synctest"

	"github.com/chronik-go/chronik/actors/console/search"
	"github.com/chronik-go/chronik/actors/frontend/tunnel"
	"github.com/chronik-go/chronik/actors/kit"
	"github.com/chronik-go/chronik/actors/metadata/image/acl"
	"github.com/chronik-go/chronik/raftactor/link"
)

// oldNodes answer calls as the release does that knows only version 1.
type oldNodes struct{}

func (oldNodes) Link(int32) kit.Address {
	return kit.AddressFor("link", func(message any) {
		switch m, isCall := message.(link.Call); {
		case !isCall:
		case m.Body[0] == 1:
			m.ReplyTo.Tell(link.Returned{Body: []byte("{}")})
		default:
			text := fmt.Sprintf("the call of a console has version %d, and this node knows 1", m.Body[0])
			m.ReplyTo.Tell(link.Returned{Err: &link.RemoteError{Text: text}})
		}
	})
}

func TestAnOldNodeServesOnlyPeopleWithoutGroups(t *testing.T) {
	for groups, want := range map[acl.Groups]error{{}: nil, acl.NewGroups("interns"): tunnel.ErrNodeTooOld} {
		synctest.Test(t, func(t *testing.T) {
			host := &Host{NodeID: 1, Links: oldNodes{}}
			who := Person{Principal: "User:ann", Address: "127.0.0.1:1", Groups: groups}
			if _, err := host.Search(t.Context(), who, 2, search.Query{}); !errors.Is(err, want) {
				t.Errorf("a search: got %v, want %v", err, want)
			}
			socket, err := host.Dial(t.Context(), who, Address(2))
			if err != nil {
				t.Fatal(err)
			}
			defer socket.Close()
			if _, err := socket.Write([]byte("\x00\x00\x00\x07request")); err != nil {
				t.Fatal(err)
			}
			if _, err := socket.Read(make([]byte, 6)); !errors.Is(err, want) {
				t.Errorf("a request: got %v, want %v", err, want)
			}
		})
	}
}
