package chroniktest

import (
	"context"
	"errors"
	"slices"
	"sync"
	"time"

	"github.com/chronik-go/chronik/internal/backoff"
	"github.com/chronik-go/chronik/internal/chaos/ledger"
)

// Ledger is a list of records for the assertions of Broker: the records that were acknowledged to a producer,
// those that a consumer has processed, or those in a topic. A record is identified by its key and its value
// together. The zero value is an empty Ledger. It is safe for concurrent use.
type Ledger struct {
	read func() ([]Entry, error) // is set by Broker.Stored, and takes the place of entries
	of   *Broker                 // is set with read

	mu      sync.Mutex
	entries []Entry
}

// Entry is a record in a Ledger.
type Entry struct{ Key, Value string }

// String formats the record for a message.
func (e Entry) String() string { return ledger.Entry(e).String() }

// Add appends a record. A producer calls it for each record that it reports as written, in the order in which
// it has sent the records of a key. Add panics for a Ledger of Broker.Stored.
func (l *Ledger) Add(key, value []byte) {
	if l.read != nil {
		panic("chroniktest: a Ledger of Stored has the records of its topic, and takes no others")
	}
	l.mu.Lock()
	defer l.mu.Unlock()
	l.entries = append(l.entries, Entry{string(key), string(value)})
}

// saveTime is long beside a request, so that a kill often falls into a Save.
const saveTime = 50 * time.Millisecond

// ErrSaveFailed is the error of a Ledger.Save that a fault has hit. The record is not in the Ledger.
var ErrSaveFailed = errors.New("chroniktest: the database has refused the write")

// Save stands for a write to a database. It takes 50 ms and then calls Add, unless ctx ends first: then it
// returns the error of ctx. With Process.Context, a killed process therefore saves nothing.
//
// With a context that comes from a Process, it returns ErrSaveFailed under Program.FailSaves and SaveErrors.
func (l *Ledger) Save(ctx context.Context, key, value []byte) error {
	if backoff.Sleep(ctx, saveTime) != nil || ctx.Err() != nil {
		return ctx.Err()
	}
	if program, _ := ctx.Value(programKey{}).(*Program); program != nil && program.failsSave() {
		return ErrSaveFailed
	}
	l.Add(key, value)
	return nil
}

// Entries returns a copy of the records. For a Ledger of Broker.Stored it reads the topic, and fails the test
// if it cannot.
func (l *Ledger) Entries() []Entry {
	entries, err := l.snapshot()
	if err != nil {
		l.of.t.Helper()
		l.of.report(err)
	}
	return entries
}

func (l *Ledger) snapshot() ([]Entry, error) {
	if l.read != nil {
		return l.read()
	}
	l.mu.Lock()
	defer l.mu.Unlock()
	return slices.Clone(l.entries), nil
}

// comparable returns the records in the type that the rules take.
func (l *Ledger) comparable() ([]ledger.Entry, error) {
	entries, err := l.snapshot()
	converted := make([]ledger.Entry, len(entries))
	for i, entry := range entries {
		converted[i] = ledger.Entry(entry)
	}
	return converted, err
}
