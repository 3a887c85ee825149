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

func TestACommitIsAnsweredAtOnceWhenItsGroupOrCoordinatorFails(t *testing.T) {
	for _, message := range []string{"groupactor.Write", "groupactor.Written"} {
		synctest.Test(t, func(t *testing.T) {
			s, faults := newStage(t), new(kit.Faults)
			system := kit.NewSystem(kit.SystemConfig{Name: "beside", Faults: faults})
			t.Cleanup(system.Shutdown)
			coordinator := s.coordinatorIn(system)
			s.commit(coordinator, 6)
			if _, err := faults.Add(kit.Fault{Path: "**", Message: message, Do: kit.Drop}); err != nil {
				t.Fatal(err)
			}
			began := time.Now()
			if code := s.commit(coordinator, 7); code != protocol.NotCoordinator || time.Since(began) > 0 {
				t.Errorf("%s: got %v after %v", message, code, time.Since(began))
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
