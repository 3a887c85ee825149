package mirror

import (
	"context"
	"fmt"
	"net"
	"strings"
	"sync/atomic"
	"testing"
	"time"

	"github.com/twmb/franz-go/pkg/kgo"
	"github.com/twmb/franz-go/pkg/kmsg"
	"github.com/twmb/franz-go/pkg/kversion"

	"github.com/chronik-go/chronik/protocol"
)

func TestRunningClientsFollowARedirectToTheirBootstrapName(t *testing.T) {
	for name, versions := range map[string]*kversion.Versions{"new": kversion.Stable(), "old": kversion.V3_5_0()} {
		t.Run(name, func(t *testing.T) {
			run(t, func(w *world) {
				a, b := w.start("a", 3), w.start("b", 3)
				a.create("orders", 1)
				b.follow(a)
				var named atomic.Pointer[cluster]
				named.Store(a)
				byName := []kgo.Opt{
					kgo.SeedBrokers("kafka:9092"), kgo.MaxVersions(versions), kgo.ClientID("application"),
					kgo.Dialer(func(ctx context.Context, network, address string) (net.Conn, error) {
						if address == "kafka:9092" {
							address = named.Load().Addrs()[0]
						}
						return a.Dial(ctx, network, address)
					}),
				}
				producer := a.Client(w.t, byName...) // It has none of the options of the other tests.
				consumer := a.Client(w.t, append(byName, kgo.ConsumeTopics("orders"))...)
				for _, c := range []*cluster{a, b} {
					c.login = []kgo.Opt{kgo.ClientID("chronik")}
				}
				var got, want []string
				for i, next := range []*cluster{b, a, b} {
					former := named.Load()
					w.must(w.send(producer, "orders", "before"))
					next.mirror("promote m --redirect --yes")
					time.AfterFunc(time.Duration(i)*10*time.Second, func() { named.Store(next) })
					w.must(w.send(producer, "orders", "after"))
					want = append(want, fmt.Sprintf("%d:before %d:after", 2*i, 2*i+1))
					w.eventually(func() error {
						if records := w.poll(consumer); len(records) > 0 {
							got = append(got, listed(records))
						}
						return same(strings.Join(got, " "), strings.Join(want, " "))
					})
					former.mirror("reverse m --yes --from " + next.seeds())
					former.mirror("status --wait 1m")
				}
			})
		})
	}
}

func TestASourceKeepsItsClientsUnlessAllTopicsAreHandedOver(t *testing.T) {
	run(t, func(w *world) {
		a, b := w.pair("--except local")
		a.create("local", 1)
		b.refuses("promote m --redirect --yes", "needs all topics", "local")
		b.mirror("promote m --yes")
		time.Sleep(time.Minute)
		a.expect("orders", "0:a 1:b")
	})
}

func TestAMemberOfAGroupWithoutOffsetsJoinsAgainAfterASwitch(t *testing.T) {
	run(t, func(w *world) {
		a, b := w.pair()
		b.mirror("promote m --yes")
		for c, want := range map[*cluster]protocol.Code{a: protocol.GroupIDNotFound, b: protocol.UnknownMemberID} {
			heartbeat := kmsg.NewPtrConsumerGroupHeartbeatRequest()
			heartbeat.Group, heartbeat.MemberID, heartbeat.MemberEpoch = "readers", "from-the-source", 7
			w.eventually(func() error {
				response, err := heartbeat.RequestWith(w.ctx, c.producer)
				w.must(err)
				return same(protocol.Code(response.ErrorCode), fmt.Sprint(want))
			})
		}
	})
}

func TestARedirectThatComesTooLateIsNoSuccess(t *testing.T) {
	run(t, func(w *world) {
		_, b := w.pair()
		b.mirror("promote m --yes")
		b.refuses("promote m --redirect --yes", "the source keeps its clients")
	})
}

func TestACommandWithAnotherClientIDReversesARedirect(t *testing.T) {
	run(t, func(w *world) {
		a, b := w.pair()
		b.mirror("promote m --redirect --yes")
		a.login = []kgo.Opt{kgo.ClientID("operator"), kgo.SoftwareNameAndVersion("chronik", "1")}
		a.mirror("reverse m --yes --from " + b.seeds())
	})
}
