package chroniktest

import (
	"context"
	"errors"
	"time"

	"github.com/chronik-go/chronik/internal/chaos/ledger"
)

// Settle waits until the faults of Chaos have ended and the cluster is healed. It then ends the feeds, and
// waits for their last acknowledgements. Each assertion calls it first.
func (b *Broker) Settle() {
	<-b.healed()
	b.workload.stopFeeds()
}

// AssertNoneLost fails the test unless got has each record of sent. It waits for missing records as long as
// new ones arrive, and for five minutes after the last of them. Under Chaos in real time that is one minute.
//
// Like the other assertions, it reports whether it holds, fails if got has no record of sent, and allows
// records in got that sent lacks: a record whose write has failed may be stored all the same.
func (b *Broker) AssertNoneLost(sent, got *Ledger) bool {
	b.t.Helper()
	return b.assert(sent, got, shortWatch, ledger.NoneLost)
}

// AssertNoneDoubled fails the test if got has a record more often than sent has, or twice if sent lacks it.
// It first waits for the records of sent as AssertNoneLost does, but accepts that some never arrive. In
// virtual time it then waits a minute for duplicates. In real time it waits 12 seconds under Chaos, and
// otherwise not at all, so wait for the program first.
func (b *Broker) AssertNoneDoubled(sent, got *Ledger) bool {
	b.t.Helper()
	return b.assert(sent, got, longWatch, ledger.NoneDoubled)
}

// AssertOrderByKey fails the test unless the records of each key first appear in got in the order of sent.
// It accepts that records are repeated or lost, and waits as AssertNoneLost does. Records without a key have
// no order, and the assertion fails if there are no others.
func (b *Broker) AssertOrderByKey(sent, got *Ledger) bool {
	b.t.Helper()
	return b.assert(sent, got, shortWatch, ledger.HasKeys, ledger.OrderByKey)
}

// AssertExactlyOnce makes all three assertions: no record is lost, none is doubled, and each key keeps its
// order.
func (b *Broker) AssertExactlyOnce(sent, got *Ledger) bool {
	b.t.Helper()
	return b.assert(sent, got, longWatch, ledger.NoneLost, ledger.NoneDoubled, ledger.OrderByKey)
}

const (
	// In virtual time an assertion watches the ledgers for a while after all records have arrived. shortWatch
	// covers the last acknowledgements of a producer. longWatch outlasts the default session of a killed member
	// and the lock of a share group, whose ends bring duplicates.
	shortWatch, longWatch = 8 * time.Second, time.Minute
	// longestPause is the longest time between two readings of the ledgers.
	longestPause = 5 * time.Second
)

func (b *Broker) assert(sent, got *Ledger, watch time.Duration, rules ...ledger.Rule) bool {
	b.t.Helper()
	if sent == got {
		b.report(errors.New("sent and got are the same Ledger, so the assertion would prove nothing"))
		return false
	}
	b.Settle()
	wait := ledger.Wait{Patience: patience, Watch: watch, Pause: longestPause}
	if isRealTime := currentBubble() == ""; isRealTime && b.chaos != nil {
		wait.Patience, wait.Watch = time.Minute, min(watch, 2*chaosSession)
	} else if isRealTime {
		wait.Watch = 0
	}
	ctx := context.Background()
	written, received, err := wait.Until(ctx, func() (written, received []ledger.Entry, err error) {
		if written, err = sent.comparable(); err == nil {
			received, err = got.comparable()
		}
		return written, received, err
	})
	if err == nil {
		err = ledger.Check(written, received, rules...)
	}
	b.report(err)
	return err == nil
}
