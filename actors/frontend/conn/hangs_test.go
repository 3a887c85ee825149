package conn_test

import (
	"fmt"
	"testing"
	"testing/synctest"
	"time"

	"github.com/rs/zerolog"
	"github.com/twmb/franz-go/pkg/kmsg"

	"github.com/chronik-go/chronik/actors/frontend/conn"
	"github.com/chronik-go/chronik/actors/kit"
	"github.com/chronik-go/chronik/protocol"
	"github.com/chronik-go/chronik/storage/vfs"
)

func serveWithFaults(t *testing.T, faults ...kit.Fault) *server {
	n := inMemory()
	n.system = kit.SystemConfig{Faults: new(kit.Faults), HangAfter: 4 * time.Second}
	for _, fault := range faults {
		if _, err := n.system.Faults.Add(fault); err != nil {
			t.Fatal(err)
		}
	}
	s := serveAt(t, n, conn.ListenerConfig{Name: "test"}, vfs.NewMem(), conn.Settings{}, zerolog.Nop())
	t.Cleanup(n.system.Faults.Clear)
	s.CreateTopic("orders", 1, nil)
	return s
}

func TestAHangOrAFailureEndsARequestWithinSeconds(t *testing.T) {
	var produce kmsg.Request // Its timestamp has to be one of the virtual time.
	synctest.Test(t, func(*testing.T) { produce = produceOf(9, -1, "orders", 0, batchOf("v")) })
	poll, shortPoll := fetchOf(12, "orders", 0, 0), fetchOf(12, "orders", 0, 0)
	poll.MinBytes, poll.MaxWaitMillis = 1, long
	shortPoll.MinBytes, shortPoll.MaxWaitMillis = 1<<20, 500
	heartbeat := &kmsg.HeartbeatRequest{Version: 4, Group: "billing"}
	for _, test := range []struct {
		actor, message string
		request        kmsg.Request
	}{
		{"conn", "kit.Started", produce}, {"conn", "conn.received", produce}, {"conn", "produce.Done", produce},
		{"conn", "conn.flushed", produce}, {"conn", "conn.readEnded", produce}, {"conn", "fetch.Done", poll},
		{"conn", "request.Done", heartbeat}, {"write", "applier.Proposed", produce}, {"fetch", "kit.Started", poll},
		{"fetch", "fetch.Read", poll}, {"fetch", "partition.Woken", poll}, {"fetch", "fetch.expired", shortPoll},
		{"call", "kit.Started", heartbeat}, {"call", "coordinatorkit.Answered", heartbeat},
		{"share", "share.Request", &kmsg.ShareFetchRequest{Version: 1}}, {"listener", "listener.accepted", produce},
	} {
		for _, effect := range []kit.Effect{kit.Stall, kit.Drop} {
			if effect == kit.Drop && test.message == "kit.Started" {
				continue
			}
			t.Run(fmt.Sprintf("%s/%s/%v", test.actor, test.message, effect), func(t *testing.T) {
				synctest.Test(t, func(t *testing.T) {
					s := serveWithFaults(t, kit.Fault{Path: "**/" + test.actor + "-*", Message: test.message, Do: effect})
					c, begun := s.dial(), time.Now()
					_, _ = c.Write(c.format.AppendRequest(nil, test.request, 1)) // The connection may be closed.
					synctest.Wait()
					s.Append("orders", 0, "v")
					if _, err := c.tryFrame(); time.Since(begun) > 6*time.Second {
						t.Errorf("got %v after %v", err, time.Since(begun))
					}
					_ = c.Close()
					time.Sleep(6 * time.Second)
					if open, used := s.shared.Metrics.Open(), s.shared.Budget.Used(); open != 0 || used != 0 {
						t.Errorf("%d connections and %d bytes are left", open, used)
					}
					if struck := s.network.system.Faults.List()[0]; struck.Strikes != 1 {
						t.Errorf("got %+v, want one fault", struck)
					}
				})
			})
		}
	}
}

func TestASlowRequestWaitsUntilItIsAbandoned(t *testing.T) {
	synctest.Test(t, func(t *testing.T) {
		s := serveWithFaults(t)
		s.Cores["orders-0"].Hold.Store(true)
		idle, waiting := s.dial(), s.dial()
		waiting.send(produceOf(9, -1, "orders", 0, batchOf("v")))
		time.Sleep(9 * time.Second)
		if open := s.shared.Metrics.Open(); open != 2 {
			t.Fatalf("got %d connections, want both", open)
		}
		s.shared.AbandonRequests()
		abandoned := time.Now()
		if _, err := waiting.tryFrame(); err != nil || time.Since(abandoned) > 0 {
			t.Fatalf("got %v after %v, want a response at once", err, time.Since(abandoned))
		}
		waiting.send(produceOf(9, -1, "orders", 0, batchOf("v")))
		synctest.Wait()
		s.Env.Unfit = func(int32) bool { return true }
		s.shared.AbandonRequests()
		waiting.expectEnd()
		idle.roundTrip(&kmsg.MetadataRequest{Version: 9})
	})
}

func TestAStalledNodeServesOnlyWhatNoOtherCan(t *testing.T) {
	synctest.Test(t, func(t *testing.T) {
		s := serveWithFaults(t)
		s.Env.Unfit = func(int32) bool { return true }
		c := s.dial()
		if code := codeOf(t, c.roundTrip(produceOf(9, -1, "orders", 0, batchOf("v")))); code != protocol.None {
			t.Errorf("got %v from the only replica", code)
		}
		got := c.roundTrip(&kmsg.HeartbeatRequest{Version: 4, Group: "billing"}).(*kmsg.HeartbeatResponse)
		if code := protocol.Code(got.ErrorCode); code != protocol.NotCoordinator {
			t.Errorf("got %v, want NOT_COORDINATOR", code)
		}
		c.send(&kmsg.DescribeLogDirsRequest{Version: 4})
		c.expectEnd()
	})
}
