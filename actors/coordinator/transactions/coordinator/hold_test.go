package coordinator

import (
	"testing"
	"testing/synctest"
	"time"

	"github.com/chronik-go/chronik/actors/coordinator/transactions/transaction"
	"github.com/chronik-go/chronik/actors/kit"
	"github.com/chronik-go/chronik/protocol"
)

func (s *stage) refuses(to kit.Address, body any, want protocol.Code) {
	s.t.Helper()
	if got := s.ask(to, body).Code; got != want {
		s.t.Errorf("%T: got %v, want %v", body, got, want)
	}
}

// commitHeld commits a transaction during a hold, and checks that neither a partition nor the producer learns of it.
func (s *stage) commitHeld(to kit.Address, p transaction.Producer) {
	s.t.Helper()
	answers := make(chan any, 1)
	to.Tell(Ask{
		ID: s.id, Body: transaction.End{Producer: p, Commit: true, TxnVersion: transaction.Version2},
		ReplyTo: kit.AddressFor("producer", func(message any) { answers <- message }),
	})
	time.Sleep(2 * maxResponseDelay)
	s.with(func() {
		if len(s.markers) > 0 || len(answers) > 0 {
			s.t.Errorf("got the markers %v and %d responses during the hold", s.markers, len(answers))
		}
	})
}

func TestCommitMarkersWaitForTheRelease(t *testing.T) {
	synctest.Test(t, func(t *testing.T) {
		s := newStage(t)
		c := s.coordinator()
		p := s.begin(c)
		s.must(c, Hold{ID: 1, For: time.Hour})
		s.refuses(c, Hold{ID: 2, For: time.Hour}, protocol.ConcurrentTransactions)
		s.refuses(c, Release{ID: 2}, protocol.RequestTimedOut)
		s.commitHeld(c, p)
		s.must(c, Release{ID: 1})
		s.completes(c)
	})
}

func TestAHoldEndsByItselfAndItsReleaseThenFails(t *testing.T) {
	synctest.Test(t, func(t *testing.T) {
		s := newStage(t)
		c := s.coordinator()
		p := s.begin(c)
		s.must(c, Hold{ID: 1, For: time.Second})
		s.commitHeld(c, p)
		s.completes(c)
		s.refuses(c, Release{ID: 1}, protocol.RequestTimedOut)
	})
}

func TestANewCoordinatorDoesNotVouchForTheHoldOfItsPredecessor(t *testing.T) {
	synctest.Test(t, func(t *testing.T) {
		s := newStage(t)
		s.must(s.coordinator(), Hold{ID: 1, For: time.Hour})
		s.refuses(s.coordinator(), Release{ID: 1}, protocol.RequestTimedOut)
	})
}

func TestAHoldFailsAtOnceWhileAMarkerIsRetried(t *testing.T) {
	synctest.Test(t, func(t *testing.T) {
		s := newStage(t)
		c := s.coordinator()
		p := s.begin(c)
		s.with(func() { s.codes[1] = protocol.NotLeaderOrFollower })
		s.commit(c, p)
		s.refuses(c, Hold{ID: 1, For: time.Hour}, protocol.NotEnoughReplicas)
		s.must(c, Hold{ID: 2, For: time.Hour, Ignore: map[transaction.TopicPartition]bool{orders: true}})
	})
}
