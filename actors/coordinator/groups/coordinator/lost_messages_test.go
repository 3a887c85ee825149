package coordinator

import (
	"testing"
	"testing/synctest"
	"time"

	"github.com/twmb/franz-go/pkg/kmsg"

	"github.com/chronik-go/chronik/actors/coordinator/coordinatorkit"
	"github.com/chronik-go/chronik/actors/coordinator/groups/groupactor"
	"github.com/chronik-go/chronik/actors/kit"
	"github.com/chronik-go/chronik/protocol"
)

func TestCommitsGoOnAfterALostMessage(t *testing.T) {
	for _, lost := range [][]string{
		{"coordinatorkit.ReadOn"}, {"groupactor.Write"}, {"groupactor.Written"},
		{"groupactor.Written", "coordinator.heal"},
	} {
		synctest.Test(t, func(t *testing.T) {
			s, struck := newStage(t), make(chan kit.Struck, len(lost))
			faults := &kit.Faults{OnStruck: func(fault kit.Struck) { struck <- fault }}
			for _, message := range lost {
				if _, err := faults.Add(kit.Fault{Path: "**", Message: message, Do: kit.Drop}); err != nil {
					t.Fatal(err)
				}
			}
			system := kit.NewSystem(kit.SystemConfig{Name: "beside", Faults: faults})
			t.Cleanup(system.Shutdown)
			coordinator, began := s.coordinatorIn(system), time.Now()
			for s.commit(coordinator, 7) == protocol.NotCoordinator && time.Since(began) < time.Minute {
				<-time.After(100 * time.Millisecond)
			}
			offset := s.committed(coordinator)
			if took := time.Since(began); offset != 7 || took > 3*time.Second || len(struck) != len(lost) {
				t.Errorf("%v: got offset %d after %v and %d losses", lost, offset, took, len(struck))
			}
		})
	}
}

func TestHeartbeatIsRefusedIfItsCheckHasBecomeStale(t *testing.T) {
	synctest.Test(t, func(t *testing.T) {
		a := &Actor{options: Options{Replica: newStage(t).broker.Replica("__consumer_offsets", 0)}}
		var got protocol.Code
		caller := kit.AddressFor("caller", func(m any) { got = m.(coordinatorkit.Answered).Code })
		for gap, want := range map[time.Duration]protocol.Code{
			time.Second: protocol.UnknownMemberID, heartbeatLease: protocol.CoordinatorNotAvailable,
		} {
			a.reads = reads{since: time.Now(), lastTurn: time.Now()}
			for age := gap; age <= heartbeatLease; age += gap {
				a.reads.noteTurn(time.Now().Add(age))
			}
			a.reads.inflight = []groupactor.Ask{{Body: &kmsg.HeartbeatRequest{}, ReplyTo: caller}}
			if a.onConfirmed(nil, time.Now().Add(heartbeatLease), nil); got != want {
				t.Errorf("with a turn every %v: got %s, want %s", gap, got, want)
			}
		}
	})
}

func TestRefusedForgetIsRepeatedOnce(t *testing.T) {
	deliveries := 0
	groupactor.Forget{}.SendTo(kit.AddressFor("group", func(m any) {
		deliveries++
		m.(kit.Request).Refuse(kit.ErrStopped)
	}))
	if deliveries != 2 {
		t.Errorf("got %d deliveries, want 2", deliveries)
	}
}
