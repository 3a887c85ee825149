package chroniktest

import (
	"errors"
	"fmt"
	"slices"
	"strings"
	"time"
)

// Settle waits until the faults of Chaos have ended and the cluster is healed. It then ends the feeds, and
// waits for their last acknowledgements. Each assertion calls it first.
func (b *Broker) Settle() {
	<-b.healed()
	b.workload.stopFeeds()
}

// AssertNoneLost fails the test unless got has each record of sent. It waits for missing records as long as
// new ones arrive, and for five minutes after the last of them.
//
// Like the other assertions, it reports whether it holds, fails if got has no record of sent, and allows
// records in got that sent lacks: a record whose write has failed may be stored all the same.
func (b *Broker) AssertNoneLost(sent, got *Ledger) bool {
	b.t.Helper()
	return b.assert(sent, got, shortWatch, findLost)
}

// AssertNoneDoubled fails the test if got has a record more often than sent has, or twice if sent lacks it.
// It first waits for the records of sent as AssertNoneLost does, but accepts that some never arrive. In
// virtual time it then waits a minute for duplicates. In real time it does not, so wait for the program
// first.
func (b *Broker) AssertNoneDoubled(sent, got *Ledger) bool {
	b.t.Helper()
	return b.assert(sent, got, longWatch, findDoubled)
}

// AssertOrderByKey fails the test unless the records of each key first appear in got in the order of sent.
// It accepts that records are repeated or lost, and waits as AssertNoneLost does. Records without a key have
// no order, and the assertion fails if there are no others.
func (b *Broker) AssertOrderByKey(sent, got *Ledger) bool {
	b.t.Helper()
	return b.assert(sent, got, shortWatch, requireKeys, findReordered)
}

// AssertExactlyOnce makes all three assertions: no record is lost, none is doubled, and each key keeps its
// order.
func (b *Broker) AssertExactlyOnce(sent, got *Ledger) bool {
	b.t.Helper()
	return b.assert(sent, got, longWatch, findLost, findDoubled, findReordered)
}

// rule returns an error if got breaks a promise about sent.
type rule func(sent, got []Entry) error

func (b *Broker) assert(sent, got *Ledger, watch time.Duration, rules ...rule) bool {
	b.t.Helper()
	if sent == got {
		b.report(errors.New("sent and got are the same Ledger, so the assertion would prove nothing"))
		return false
	}
	b.Settle()
	written, received, err := awaitRecords(sent, got, watch)
	problems := []error{err}
	switch {
	case err != nil:
	case len(written) == 0:
		problems[0] = errors.New("no record was sent, so the assertion would prove nothing")
	case !haveCommonRecord(written, received):
		problems[0] = fmt.Errorf("none of the %d records that were sent has arrived", len(written))
	default:
		for _, check := range rules {
			problems = append(problems, check(written, received))
		}
	}
	err = errors.Join(problems...)
	b.report(err)
	return err == nil
}

const (
	// In virtual time an assertion watches the ledgers for a while after all records have arrived. shortWatch
	// covers the last acknowledgements of a producer. longWatch outlasts the default session of a killed member
	// and the lock of a share group, whose ends bring duplicates.
	shortWatch, longWatch = 8 * time.Second, time.Minute
	// longestPause is the longest time between two readings of the ledgers.
	longestPause = 5 * time.Second
	// longestWait ends the wait for ledgers that never stop growing.
	longestWait = 30 * time.Minute
)

// awaitRecords returns both ledgers once got has all of sent, or has stopped growing. It reads sent first,
// because a producer may still run.
func awaitRecords(sent, got *Ledger, watch time.Duration) (written, received []Entry, err error) {
	begun, isRealTime := time.Now(), currentBubble() == ""
	var completed time.Time // is when got first had all of sent
	for grown, pause := begun, time.Millisecond; ; pause = min(2*pause, longestPause) {
		before := len(received)
		if written, err = sent.snapshot(); err != nil {
			return nil, nil, err
		}
		if received, err = got.snapshot(); err != nil {
			return nil, nil, err
		}
		if len(received) != before {
			grown = time.Now()
		}
		complete := len(written) > 0 && findLost(written, received) == nil
		if complete && completed.IsZero() {
			completed = time.Now()
		}
		switch {
		case complete && (isRealTime || time.Since(completed) >= watch), time.Since(grown) >= patience:
			return written, received, nil
		case time.Since(begun) >= longestWait:
			return nil, nil, errors.Join(findLost(written, received), fmt.Errorf(
				"records still arrive after %v; end the producer before the assertion", longestWait))
		}
		time.Sleep(pause)
	}
}

func haveCommonRecord(sent, got []Entry) bool {
	arrived := count(got)
	return slices.ContainsFunc(sent, func(entry Entry) bool { return arrived[entry] > 0 })
}

func count(entries []Entry) map[Entry]int {
	counts := make(map[Entry]int, len(entries))
	for _, entry := range entries {
		counts[entry]++
	}
	return counts
}

func findLost(sent, got []Entry) error {
	var lost []string
	left := count(got)
	for _, entry := range sent {
		if left[entry]--; left[entry] < 0 {
			lost = append(lost, entry.String())
		}
	}
	return violation(lost, "%d of %d records are lost", len(lost), len(sent))
}

func findDoubled(sent, got []Entry) error {
	var doubled []string
	allowed, seen := count(sent), map[Entry]int{}
	for _, entry := range got {
		if seen[entry]++; seen[entry] > max(allowed[entry], 1) {
			doubled = append(doubled, entry.String())
		}
	}
	return violation(doubled, "%d of %d records are duplicates", len(doubled), len(got))
}

func requireKeys(sent, _ []Entry) error {
	if slices.ContainsFunc(sent, func(entry Entry) bool { return entry.Key != "" }) {
		return nil
	}
	return errors.New("no record has a key, so the assertion would prove nothing")
}

// findReordered leaves out equal records of which one was lost or repeated, since nothing tells which one.
func findReordered(sent, got []Entry) error {
	positions := map[Entry][]int{} // are those in sent that have not appeared in got
	written, arrived := count(sent), count(got)
	for position, entry := range sent {
		if entry.Key != "" && (written[entry] == 1 || written[entry] == arrived[entry]) {
			positions[entry] = append(positions[entry], position)
		}
	}
	var late []string
	newest := map[string]int{}
	for _, entry := range got {
		if len(positions[entry]) == 0 {
			continue
		}
		position := positions[entry][0]
		if before := newest[entry.Key]; position < before {
			late = append(late, fmt.Sprintf("%v after %v", entry, sent[before]))
		}
		positions[entry], newest[entry.Key] = positions[entry][1:], max(position, newest[entry.Key])
	}
	return violation(late, "%d of %d records are out of order", len(late), len(sent))
}

// maxExamples bounds the records that a failed assertion names.
const maxExamples = 5

// violation returns nil without examples.
func violation(examples []string, format string, values ...any) error {
	if len(examples) == 0 {
		return nil
	}
	if len(examples) > maxExamples {
		examples = append(examples[:maxExamples], "...")
	}
	return fmt.Errorf("%s: %s", fmt.Sprintf(format, values...), strings.Join(examples, ", "))
}
