package link

import (
	"reflect"
	"testing"

	"github.com/chronik-go/chronik/actors/kit"
)

func TestRelayCarriesNoticesAndCalls(t *testing.T) {
	var got []any
	relays := make(map[int32]kit.Address)
	linksOf := func(from int32) LinksFunc {
		return func(to int32) kit.Address {
			return kit.AddressFor("link", func(message any) {
				switch m := message.(type) {
				case Notice:
					relays[to].Tell(Noticed{from, m.Service, m.Body})
				case Call:
					back := kit.AddressFor("back", func(answer any) { m.ReplyTo.Tell(Returned(answer.(Answer))) })
					relays[to].Tell(Incoming{from, m.Service, m.Timeout, m.Body, back, m.Token})
				}
			})
		}
	}
	end := kit.AddressFor("end", func(message any) {
		if call, is := message.(Incoming); is {
			call.ReplyTo.Tell(Answer{Token: call.Token, Body: append(call.Body, byte(call.From))})
		} else {
			got = append(got, message)
		}
	})
	for _, node := range []int32{2, 3} {
		relays[node] = Relay(linksOf(node), map[Service]kit.Address{ServiceLeaders: end})
	}
	for _, service := range []Service{ServiceLeaders, ServiceKafka} {
		Through(linksOf(1), 2, 3).Tell(Notice{service, []byte{7}})
		Through(linksOf(1), 2, 3).Tell(Call{Service: service, Body: []byte{8}, ReplyTo: end, Token: 9})
	}
	relays[2].Tell(Noticed{Body: []byte{secondLeg, byte(ServiceLeaders)}})
	want := []any{
		Relayed{Noticed{1, ServiceLeaders, []byte{7}}, 2},
		Returned{Token: 9, Body: []byte{8, 1}}, Returned{Token: 9, Err: errNotRelayed},
	}
	if !reflect.DeepEqual(got, want) {
		t.Errorf("got %+v, want %+v", got, want)
	}
}
