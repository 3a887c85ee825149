package powerloss

import (
	"bytes"
	"fmt"

	"github.com/chronik-go/chronik/actors/metadata/image"
	"github.com/chronik-go/chronik/protocol"
	"github.com/chronik-go/chronik/protocol/batch"
	"github.com/chronik-go/chronik/tests/harness/logcheck"
	"github.com/chronik-go/chronik/tests/harness/sharedlogtest"
)

// ledger records what was acknowledged or served to clients, across all restarts of the node.
type ledger struct {
	logs     logcheck.Checker // It has one entry for each batch.
	topics   map[string]*topicLedger
	names    []string // keys of topics in the order of their first creation
	byNumber map[int64]*sent
	pids     []int64 // handed out and not used yet
	highest  int64   // serial number of all producer ids that were handed out
	err      error   // the first broken promise

	acked, retried, gaps, incarnations, deleted, transactions, moved int // how much was really tried

	sorter     sharedlogtest.Counts
	operations int // that changed a file
}

func newLedger() *ledger {
	return &ledger{topics: map[string]*topicLedger{}, byNumber: map[int64]*sent{}, highest: -1}
}

// errLost marks the violations in which acknowledged or served data has disappeared.
const errLost = logcheck.LostWrite

// broken records a violation. Only the first one is kept.
func (b *ledger) broken(format string, values ...any) {
	if b.err == nil {
		b.err = fmt.Errorf(format, values...)
	}
}

// topicState is what a client knows of a topic.
//
//	absent    → creating when it asks for it
//	creating  → present with the answer, or when a restart shows it; absent when a restart does not
//	present   → deleting when it asks for that
//	deleting  → absent with the answer, or when a restart shows that; present when a restart shows it
type topicState int

const (
	absent topicState = iota
	creating
	present
	deleting
)

type topicLedger struct {
	name       string
	state      topicState
	id         image.TopicID
	partitions int
	logs       []*partitionLedger
}

// partitionLedger is the ledger of one partition. Data that a reader has seen must survive just like
// acknowledged data.
type partitionLedger struct {
	name      string
	key       string // in ledger.logs, where a topic that is created again is another one
	sent      []*sent
	writers   []*writer
	seenStart protocol.Offset
	seenEnd   protocol.Offset
	requests  int    // for moves
	disk      string // of the last one, if that was confirmed
}

// sent is a produced batch. Its base timestamp holds its number, which identifies it in the log.
type sent struct {
	number   int64
	pristine batch.Batch
	writer   *writer
	marker   bool // it ends a transaction
	attempts int
	refused  int             // attempts of which it was said that nothing happened
	acked    bool            // the producer knows the offset
	promised bool            // acked, or served to a reader
	gone     bool            // a restart has shown that it did not survive, and nobody will send it again
	offset   protocol.Offset // if promised
}

func (s *sent) String() string {
	return fmt.Sprintf("batch %d (producer %d, sequence %d, %d records)", s.number, s.pristine.ProducerID(),
		s.pristine.BaseSequence(), s.pristine.Count())
}

// same reports whether stored equals the produced batch, apart from the base offset and the leader epoch.
func (s *sent) same(stored batch.Batch) bool {
	return bytes.Equal(stored[16:], s.pristine[16:]) && bytes.Equal(stored[8:12], s.pristine[8:12])
}

// promise records that a client has learned the offset of a batch, and returns its entry for the checker.
func (s *sent) promise(offset protocol.Offset) logcheck.Entry {
	s.promised, s.offset = true, offset
	record := logcheck.Record{Writer: s.writer.name, Number: s.number}
	if s.marker { // A marker that is sent again may come after later batches.
		record.Writer = fmt.Sprint("marker-", s.number)
	}
	return logcheck.Entry{Offset: int64(offset), Record: record}
}

// noteViolation keeps the first violation that the checker has found.
func (b *ledger) noteViolation() {
	if err := b.logs.Err(); err != nil {
		b.broken("%w", err)
	}
}

// ack notes the answer to a producer.
func (b *ledger) ack(log *partitionLedger, s *sent, offset protocol.Offset) {
	b.logs.Promise(log.key, s.promise(offset))
	b.noteViolation()
	if !s.acked {
		s.acked = true
		b.acked++
	}
}

// writer is one producer of one partition.
type writer struct {
	name       string
	pid        int64 // -1 for a plain one
	sequence   int32 // of the next batch
	unanswered []*sent
	last       []*sent // the last acked ones, at most as many as a broker remembers
	inFlight   int
	failed     bool // something was not acked: send all that is unanswered again, in order

	transactional bool
	wrote         bool    // something since the last marker
	ending        *ending // nil while no marker has to be written
}

// dedupWindow is the number of batches per producer that a broker keeps to detect duplicates, as in Kafka.
const dedupWindow = 5

func (w *writer) idempotent() bool { return w.pid >= 0 }

// settled takes an acked batch from the list.
func (w *writer) settled(s *sent) {
	for i, one := range w.unanswered {
		if one == s {
			w.unanswered = append(w.unanswered[:i:i], w.unanswered[i+1:]...)
			w.last = append(w.last, s)
			w.last = w.last[max(0, len(w.last)-dedupWindow):]
			return
		}
	}
}

// restarted clears the requests that were in flight at the power loss.
func (b *ledger) restarted() {
	for _, topic := range b.topics {
		for _, log := range topic.logs {
			for _, w := range log.writers {
				w.inFlight, w.failed = 0, len(w.unanswered) > 0
				if w.ending != nil {
					w.ending.inFlight = false
				}
			}
		}
	}
}

func (b *ledger) topic(name string) *topicLedger {
	topic := b.topics[name]
	if topic == nil {
		topic = &topicLedger{name: name}
		b.topics[name] = topic
		b.names = append(b.names, name)
	}
	return topic
}

// created notes that a topic is there.
func (t *topicLedger) created(topic *image.Topic) {
	t.state, t.id, t.partitions, t.logs = present, topic.ID, len(topic.Partitions), nil
	for i := range topic.Partitions {
		name := fmt.Sprintf("%s-%d", t.name, i)
		t.logs = append(t.logs, &partitionLedger{name: name, key: fmt.Sprintf("%s (%v)", name, topic.ID)})
	}
}

func (t *topicLedger) removed() { t.state, t.logs = absent, nil }
