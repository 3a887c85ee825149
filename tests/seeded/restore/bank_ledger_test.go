package restore

import (
	"fmt"
	"sync"
)

// The topics of the bank. The amounts in the journals and the last balances of all accounts add up to zero.
// Orders pass through two exactly-once stages, and an at-least-once consumer copies them.
const (
	accountsTopic = "accounts" // It is compacted.
	journalTopic  = "journal"  // It is neither compacted nor tiered.
	archiveTopic  = "archive"  // It is tiered. The seed decides that for the topics below.
	branchTopic   = "branch"   // This is a third journal, which is created while the programs run.
	ordersTopic   = "orders"
	checkedTopic  = "checked"
	settledTopic  = "settled"
	copiesTopic   = "copies"
)

var (
	journals   = []string{journalTopic, archiveTopic, branchTopic}
	bankTopics = append([]string{accountsTopic, ordersTopic, checkedTopic, settledTopic, copiesTopic}, journals...)
)

type topicPartition struct {
	topic string
	index int32
}

func (p topicPartition) String() string { return fmt.Sprintf("%s-%d", p.topic, p.index) }

// content is what the value of a record says.
type content struct {
	serial int64 // This is the index in ledger.entries. A header repeats it, since tombstones have no value.
	amount int64 // In the topic of accounts, this is the balance.
	input  int64 // This is the serial of the record that was processed.
}

// entry is a record that a program has sent, or is about to send.
type entry struct {
	content
	to     topicPartition
	key    string
	schema *avroSchema // It is nil for a tombstone.
	of     *write
	offset int64 // It is -1 until the record is acknowledged.
}

func (e *entry) String() string {
	return fmt.Sprintf("record %d at %s@%d of %s", e.serial, e.to, e.offset, e.of)
}

// writeState is what a program knows about a write.
type writeState string

const (
	uncommitted writeState = "uncommitted" // The transaction is open or aborted.
	undecided   writeState = "undecided"   // The commit, or the plain record, is sent and not acknowledged.
	committed   writeState = "committed"
	lost        writeState = "lost" // A restore has not brought it back.
)

// write is a transaction, or a single record outside of transactions.
type write struct {
	program       string
	transactional bool
	entries       []*entry
	state         writeState
	site          int   // This is the number of the cluster to which the last record was sent.
	sent          int64 // At this tick the last record was sent.
	acknowledged  int64 // At this tick the write became committed.
}

func (w *write) String() string {
	return fmt.Sprintf("the %s write %d of %s", w.state, w.entries[0].serial, w.program)
}

// offsetCommit is an acknowledged commit of the at-least-once consumer.
type offsetCommit struct {
	at           topicPartition
	offset       int64
	acknowledged int64
}

// ledger is what the programs have sent, and what the clusters have told them. Its mutex also guards the
// entries, writes and schemas, and is never held during a wait.
type ledger struct {
	mu          sync.Mutex
	ticks       int64 // They order events, of which many happen in one instant of virtual time.
	entries     []*entry
	schemas     []*avroSchema
	commits     []offsetCommit
	producers   map[int64]string // It says to whom each producer id was given.
	transacting map[string]bool  // It has the programs with an open transaction.
	nextCommit  chan struct{}    // It is closed and replaced when a transaction is committed.
}

func (l *ledger) init() {
	l.producers, l.transacting, l.nextCommit = map[int64]string{}, map[string]bool{}, make(chan struct{})
}

func (l *ledger) locked(f func()) {
	l.mu.Lock()
	defer l.mu.Unlock()
	f()
}

// tickLocked returns a number that is higher than all earlier ones.
func (l *ledger) tickLocked() int64 {
	l.ticks++
	return l.ticks
}

// add gives a record its serial, and makes it a part of a write.
func (l *ledger) add(w *write, e *entry, site int) {
	l.mu.Lock()
	defer l.mu.Unlock()
	e.serial, e.of, e.offset = int64(len(l.entries)), w, -1
	l.entries, w.entries = append(l.entries, e), append(w.entries, e)
	w.sent, w.site = l.tickLocked(), site
	if w.transactional {
		l.transacting[w.program] = true
	}
}

func (l *ledger) acknowledge(w *write) {
	l.mu.Lock()
	defer l.mu.Unlock()
	if w.state, w.acknowledged = committed, l.tickLocked(); w.transactional {
		close(l.nextCommit)
		l.nextCommit = make(chan struct{})
	}
}

// noteProducerID fails if a producer id had another meaning before.
func (l *ledger) noteProducerID(id int64, program string, site int) {
	l.mu.Lock()
	defer l.mu.Unlock()
	owner := fmt.Sprintf("%s by cluster %d", program, site)
	if former, given := l.producers[id]; given && former != owner {
		failf("the producer id %d was given to %s, and again to %s", id, former, owner)
	}
	l.producers[id] = owner
}
