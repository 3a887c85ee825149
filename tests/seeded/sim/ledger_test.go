package sim

import (
	"slices"
	"strings"

	"github.com/chronik-go/chronik/tests/harness/txn/history"
)

// ledger is what the clients did and saw.
type ledger struct {
	transactions []*history.Transaction
	readers      []reading
	ruined       map[history.Place]int // how many transactions there were when people took the only copy
	counts       counts
}

// counts tell how much was really tried.
type counts struct {
	plain, idempotent, repeated, committed, aborted, commits, offsets, read, compared, handed int
	logins, refused, changed, shared, schemas, compacted                                      int
}

func (c *counts) add(other counts) {
	c.plain += other.plain
	c.idempotent += other.idempotent
	c.repeated += other.repeated
	c.committed += other.committed
	c.aborted += other.aborted
	c.commits += other.commits
	c.offsets += other.offsets
	c.read += other.read
	c.compared += other.compared
	c.handed += other.handed
	c.logins += other.logins
	c.refused += other.refused
	c.changed += other.changed
	c.shared += other.shared
	c.schemas += other.schemas
	c.compacted += other.compacted
}

// reading is what one reader got of a partition, and how many transactions there were when it began.
type reading struct {
	*history.Reader
	place history.Place
	since int
}

func newLedger() *ledger { return &ledger{ruined: map[history.Place]int{}} }

// transaction notes what is written together: a transaction, or a batch without one.
func (l *ledger) transaction() *history.Transaction {
	one := new(history.Transaction)
	l.transactions = append(l.transactions, one)
	return one
}

// acknowledged returns the number of records that were acknowledged and not aborted.
func (l *ledger) acknowledged() (records int) {
	for _, one := range l.transactions {
		if one.Outcome == history.Committed {
			records += len(one.Writes)
		}
	}
	return records
}

func (l *ledger) reader(name string, place history.Place) *history.Reader {
	one := &history.Reader{Name: name}
	l.readers = append(l.readers, reading{one, place, len(l.transactions)})
	return one
}

// excuse returns a transaction whose records need not be there: people took the only copy after it had begun. What
// was written there is of one partition alone.
func excuse(t history.Transaction) history.Transaction {
	t.Writes = slices.Clone(t.Writes)
	for i := range t.Writes {
		t.Writes[i].Offset = history.Unknown
	}
	t.Outcome = history.Undecided
	return t
}

// history is all of it, with what stands in the partitions at the end.
func (l *ledger) history(final []history.Seen) *history.History {
	h := &history.History{Final: final}
	for i, one := range l.transactions {
		t := *one
		if len(t.Writes) > 0 && i < l.ruined[t.Writes[0].Place] {
			t = excuse(t)
		}
		h.Transactions = append(h.Transactions, t)
	}
	for _, one := range l.readers {
		if one.since >= l.ruined[one.place] {
			h.Readers = append(h.Readers, *one.Reader)
		}
	}
	return h
}

// pad makes a record of a value, with something behind it so that files fill.
func (w *world) pad(v history.Value) []byte {
	return []byte(v.String() + "|" + strings.Repeat("x", w.scheduler.random.IntN(2000)))
}
