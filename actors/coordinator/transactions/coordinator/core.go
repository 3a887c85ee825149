package coordinator

import (
	"maps"
	"math"
	"slices"
	"time"

	"github.com/chronik-go/chronik/actors/coordinator/coordinatorkit"
	"github.com/chronik-go/chronik/actors/coordinator/transactions/transaction"
	"github.com/chronik-go/chronik/internal/capacity"
	"github.com/chronik-go/chronik/internal/events"
	"github.com/chronik-go/chronik/protocol"
)

// Settings are the broker's configs for transactions.
type Settings struct {
	MaxTimeout time.Duration        // longest transaction timeout that a producer may request
	Retention  func() time.Duration // how long an unused transactional id is kept
	MaxIDs     int                  // limit of transactional ids per coordinator; 0: unlimited
	TxnVersion func() int16         // the finalized level of transaction.version
	Account    *capacity.Account
}

// maxAwaitingID bounds the requests that wait for a producer id.
const maxAwaitingID = 1000

// ticket identifies a request that awaits its response. Zero means no request.
type ticket uint64

// request is an operation on one transactional id.
type request struct {
	ticket ticket
	id     string
	body   any
	from   coordinatorkit.Connection
}

// abort is the body of the internal request that aborts a timed-out transaction.
type abort struct{}

// answer is the response to the request with the given ticket.
type answer struct {
	ticket ticket
	code   protocol.Code
	result any
}

// write is a record to append for a transactional id. A nil record is a tombstone.
type write struct {
	token  uint64
	id     string
	record *transaction.Record
}

// marker is a transaction marker (commit or abort) for one partition.
type marker struct {
	id         string
	tp         transaction.TopicPartition
	producer   transaction.Producer
	commit     bool
	txnVersion int16
}

// core is the pure state machine for the transactional ids of one partition of __transaction_state. It takes
// requests and produces responses, records to write, markers to send and requests for producer ids.
//
// Invariants: the entries of writing are queued or proposed, and are not known to be committed. Once a
// PrepareCommit or PrepareAbort record is committed, the core emits one marker for each partition of the
// transaction, and markerWritten is called once for each.
type core struct {
	events []events.Event // until the actor publishes them

	settings       *Settings
	transactions   map[string]*transaction.Transaction
	ledger         *capacity.Ledger // counts the transactions
	partitionBytes map[string]int64 // what the ledger has for the partitions of an id, unless that is 0
	writing        map[uint64]writing
	awaitingID     map[uint64]request // requests that wait for a producer id
	completions    completions
	last           uint64           // last token of a write or a producer id request
	parked         parked           // requests that wait for the end of a transaction
	delayed        delayedResponses // EndTxn responses that wait for their markers
	fences         map[string]connectionFence
	loaded         time.Time // when the log had been read

	answers     []answer
	unconfirmed []answer // responses from memory that await a leadership check
	writes      []write
	idRequests  []uint64
	markers     []marker
	counts      counts
}

// writing describes an uncommitted write and the response that depends on it.
type writing struct {
	ticket       ticket
	id           string
	step         transaction.Step
	timedOut     bool // the write aborts a timed-out transaction
	isCompletion bool // the record is in effect already; see completions.go
}

func newCore(settings *Settings) *core {
	return &core{
		settings: settings, transactions: map[string]*transaction.Transaction{},
		writing: map[uint64]writing{}, awaitingID: map[uint64]request{},
		parked: newParked(), fences: map[string]connectionFence{}, ledger: settings.Account.Open(),
		partitionBytes: map[string]int64{},
	}
}

// load restores an id from the log; a nil record means that it was removed.
func (c *core) load(id string, r *transaction.Record) {
	if before := c.transactions[id]; before != nil && before.Record().State.Open() {
		c.counts.ongoing--
	}
	if r == nil {
		c.remove(id)
		return
	}
	c.put(id, transaction.Restore(*r))
	if r.State.Open() {
		c.counts.ongoing++
	}
}

// resume sends the markers of the transactions that were loaded in PrepareCommit or PrepareAbort.
func (c *core) resume(now time.Time) {
	c.loaded = now
	for _, id := range slices.Sorted(maps.Keys(c.transactions)) {
		c.emitMarkers(now, id)
	}
}

// ask handles a request of a client or a broker.
func (c *core) ask(now time.Time, r request) {
	if known := c.transactions[r.id]; known != nil && known.Ending() && waits(r.body) && c.parked.add(now, r) {
		return
	}
	c.handle(now, r, transaction.NoProducerID)
}

// handle executes a request. fresh is a newly allocated producer id if the request has asked for one, and
// NoProducerID otherwise.
func (c *core) handle(now time.Time, r request, fresh int64) {
	t := c.transactions[r.id]
	if init, is := r.body.(transaction.Init); is {
		c.init(now, r, init, t, fresh)
		return
	}
	if t == nil {
		c.respondFromMemory(r, missing(r.body), nil)
		return
	}
	if code := c.admit(r, t.Record()); code != protocol.None {
		c.answer(r.ticket, code, nil)
		return
	}
	switch body := r.body.(type) {
	case Add:
		if !c.hasRoomForPartitions(r.id, t.Record(), body.Partitions) {
			c.answer(r.ticket, protocol.CoordinatorNotAvailable, nil)
			return
		}
		c.proceed(r, t, t.Add(now, body.Producer, body.Partitions, body.TxnVersion))
	case transaction.End:
		c.proceed(r, t, t.End(now, body, fresh))
	case transaction.Terminate:
		c.proceed(r, t, t.Terminate(now, body, c.settings.TxnVersion(), fresh))
	case abort:
		c.proceed(r, t, t.Abort(now, c.settings.TxnVersion(), fresh))
	case Verify:
		codes, code := t.Verify(body.Producer, body.Partitions)
		c.respondFromMemory(r, code, codes)
	case Describe:
		c.answer(r.ticket, protocol.None, Description{*t.Record(), t.Unmarked()})
	}
}

// missing is the code for a request about an id that does not exist.
func missing(body any) protocol.Code {
	if _, is := body.(Describe); is {
		return protocol.TransactionalIDNotFound
	}
	return protocol.InvalidProducerIDMapping
}

// init handles InitProducerId. A new transactional id is stored only when its first record is written, not
// while it waits for a producer id.
func (c *core) init(now time.Time, r request, body transaction.Init, t *transaction.Transaction, fresh int64,
) {
	longest := c.settings.MaxTimeout.Milliseconds()
	switch {
	case len(r.id) > math.MaxInt16: // no key in the log can hold it
		c.answer(r.ticket, protocol.InvalidRequest, nil)
		return
	case body.TimeoutMillis <= 0 || int64(body.TimeoutMillis) > longest:
		c.answer(r.ticket, protocol.InvalidTransactionTimeout, nil)
		return
	case t == nil && !c.hasRoomFor(r.id):
		c.answer(r.ticket, protocol.CoordinatorNotAvailable, nil)
		return
	case t == nil:
		t = transaction.New()
	}
	c.proceed(r, t, t.Init(now, body, c.settings.TxnVersion(), fresh))
}

// proceed carries out the step that a request has caused.
func (c *core) proceed(r request, t *transaction.Transaction, step transaction.Step) {
	switch {
	case step.NeedsID && len(c.awaitingID) >= maxAwaitingID:
		c.answer(r.ticket, protocol.CoordinatorLoadInProgress, nil)
	case step.NeedsID:
		c.last++
		c.awaitingID[c.last] = r
		c.idRequests = append(c.idRequests, c.last)
	case step.Write:
		c.put(r.id, t)
		c.queueWrite(r, t, step)
	default:
		c.respondFromMemory(r, step.Code, step.Producer)
	}
}

// queueWrite queues the pending record of a transactional id for the log.
func (c *core) queueWrite(r request, t *transaction.Transaction, step transaction.Step) {
	record, _ := t.Pending()
	c.last++
	_, timedOut := r.body.(abort)
	c.writing[c.last] = writing{ticket: r.ticket, id: r.id, step: step, timedOut: timedOut}
	c.flushCompletions()
	c.writes = append(c.writes, write{c.last, r.id, record})
}

// allocated resumes a request that waited for a producer id. If the allocation failed, the response is
// COORDINATOR_LOAD_IN_PROGRESS, as in Kafka, which makes the client retry.
func (c *core) allocated(now time.Time, number uint64, id int64, ok bool) {
	r, waits := c.awaitingID[number]
	if !waits {
		return
	}
	delete(c.awaitingID, number)
	if !ok {
		c.answer(r.ticket, protocol.CoordinatorLoadInProgress, nil)
		return
	}
	c.handle(now, r, id)
}

// written applies a committed record, or reports why it was not committed.
func (c *core) written(now time.Time, token uint64, code protocol.Code) {
	w, open := c.writing[token]
	if !open {
		return
	}
	delete(c.writing, token)
	if w.isCompletion {
		if code != protocol.None {
			c.queueCompletion(now, w.id, markerBackoff.Max)
		}
		return
	}
	t := c.transactions[w.id]
	before := t.Record().State.Open()
	if gone := t.Written(code == protocol.None); gone {
		c.remove(w.id)
		delete(c.fences, w.id)
	} else if code != protocol.None {
		c.chargePartitions(w.id)
	}
	c.count(w, before, code)
	switch {
	case code != protocol.None:
		c.answer(w.ticket, code, nil)
		c.queueCompletion(now, w.id, markerBackoff.Max) // It may have been refused in the same batch.
		return
	case w.step.Code != protocol.None:
		c.answer(w.ticket, w.step.Code, nil)
	case t.Record().State.Prepared():
		c.delayed.add(now, w.id, answer{w.ticket, protocol.None, w.step.Producer})
	default:
		c.answer(w.ticket, protocol.None, w.step.Producer)
	}
	c.emitMarkers(now, w.id)
	c.unpark(now, w.id)
}

// emitMarkers emits the markers of a transaction in PrepareCommit or PrepareAbort.
func (c *core) emitMarkers(now time.Time, id string) {
	t := c.transactions[id]
	if t == nil || !t.Record().State.Prepared() {
		return
	}
	r := t.Record()
	for _, tp := range t.Unmarked() {
		c.markers = append(c.markers, marker{
			id: id, tp: tp, producer: r.Producer, commit: r.State == transaction.PrepareCommit,
			txnVersion: r.ClientVersion,
		})
	}
	c.finish(now, id)
}

// markerWritten records that a partition has written its transaction marker or no longer exists.
func (c *core) markerWritten(now time.Time, id string, tp transaction.TopicPartition) {
	if t := c.transactions[id]; t != nil {
		t.Marked(tp)
		c.finish(now, id)
	}
}

// abortTimedOut aborts the transactions that have exceeded their timeout.
func (c *core) abortTimedOut(now time.Time) {
	for _, id := range slices.Sorted(maps.Keys(c.transactions)) {
		if t := c.transactions[id]; t != nil && t.TimedOut(now) {
			c.handle(now, request{id: id, body: abort{}}, transaction.NoProducerID)
		}
	}
}

// expire removes the transactional ids that have been unused for the retention time.
func (c *core) expire(now time.Time) {
	for _, id := range slices.Sorted(maps.Keys(c.transactions)) {
		t := c.transactions[id]
		if step := t.Expire(now, c.settings.Retention()); step.Write {
			c.queueWrite(request{id: id}, t, step)
		}
	}
}

// list returns the summaries of the ids.
func (c *core) list(keep func(*Summary) bool) []Summary {
	var found []Summary
	for _, id := range slices.Sorted(maps.Keys(c.transactions)) {
		t := c.transactions[id]
		r := t.Record()
		one := Summary{ID: id, ProducerID: r.Producer.ID, State: r.State, Started: r.Started}
		if t.Recorded() && keep(&one) {
			found = append(found, one)
		}
	}
	return found
}

func (c *core) answer(t ticket, code protocol.Code, result any) {
	if t != 0 {
		c.answers = append(c.answers, answer{t, code, result})
	}
}

// effects are the results of the core.
type effects struct {
	answers     []answer
	unconfirmed []answer
	writes      []write
	idRequests  []uint64
	markers     []marker
}

// take returns the effects and clears them.
func (c *core) take() effects {
	e := effects{c.answers, c.unconfirmed, c.writes, c.idRequests, c.markers}
	c.answers, c.unconfirmed, c.writes, c.idRequests, c.markers = nil, nil, nil, nil, nil
	return e
}
