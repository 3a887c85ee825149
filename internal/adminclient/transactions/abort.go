package transactions

import (
	"cmp"
	"errors"
	"fmt"
	"hash/fnv"
	"slices"
	"strings"
	"time"

	"github.com/twmb/franz-go/pkg/kerr"
	"github.com/twmb/franz-go/pkg/kmsg"

	"github.com/chronik-go/chronik/internal/adminclient/ops"
	"github.com/chronik-go/chronik/internal/admintag"
	"github.com/chronik-go/chronik/internal/backoff"
	"github.com/chronik-go/chronik/internal/show"
)

// An abort waits up to markerTimeout for a busy coordinator, and again for the markers.
const (
	markerTimeout = 10 * time.Second
	pollInterval  = 100 * time.Millisecond
)

var errChanged = errors.New("nothing was aborted: the transaction that was shown has ended or gone on")

// Abort aborts the open transaction of a producer. Through the coordinator this needs WRITE on the
// transactional id. For a hanging transaction it needs ALTER on the cluster and READ on its topics.
type Abort struct {
	Show
	Hanging   bool          // Abort the producer's hanging transaction, and not the coordinator's.
	Force     bool          // Also if the cluster cannot ensure that no other transaction is hit.
	OlderThan time.Duration // Refuse a younger transaction.
	Yes       bool          // Skip the confirmation.
}

// fingerprint identifies an open transaction. That of a hanging one also changes when its producer writes.
func (t Transaction) fingerprint() string {
	hash := fnv.New64a()
	fmt.Fprintln(hash, t.State, t.ProducerID, t.ProducerEpoch, t.Started)
	for _, p := range t.Partitions {
		if t.IsOrphan() {
			fmt.Fprintln(hash, p.key(), p.open.producer.ProducerEpoch, p.open.condition())
		}
	}
	return fmt.Sprintf("%x", hash.Sum64())
}

// consequences returns sentences about what the abort of the transaction does.
func (t Transaction) consequences() []string {
	if t.IsOrphan() {
		return []string{
			"Its records in these partitions are discarded, and read_committed consumers go on.",
			"No coordinator knows how it was meant to end: records that it has committed elsewhere stay.",
		}
	}
	return []string{
		"Its records in all partitions and the offsets that it has sent are discarded, and read_committed " +
			"consumers go on.",
		"Its producer is fenced. If that is still running, or means to commit after a restart as Flink does, " +
			"these records are lost unless it writes them again.",
	}
}

func (a *Abort) plan(c cluster, seen string) (Transaction, error) {
	if a.Hanging && a.OlderThan > 0 {
		return Transaction{}, ops.Misuse("--older-than is not for --hanging: only a coordinator knows the age")
	}
	found, err := a.find(c)
	if err != nil {
		return Transaction{}, err
	}
	i := slices.IndexFunc(found.Transactions, func(t Transaction) bool {
		return t.IsOpen() && t.IsOrphan() == a.Hanging
	})
	if i < 0 {
		return Transaction{}, a.whyNothing(found)
	}
	t := found.Transactions[i]
	t.incomplete = found.Incomplete
	switch name := show.Text(t.Title()); {
	case t.State == PrepareCommit, t.State == PrepareAbort:
		return t, ops.Misuse("the transaction of %s cannot be aborted. %s", name, t.Outlook())
	case seen != "" && seen != t.fingerprint():
		return t, errChanged
	case t.isYoungerThan(a.OlderThan):
		return t, fmt.Errorf("nothing was aborted: the transaction of %s has been open for only %s", name, t.Age())
	case t.State == Unknown && !t.forcible:
		return t, fmt.Errorf("nothing was aborted, since a coordinator may still commit the transaction of %s: %s",
			name, show.Text(t.Reason))
	case t.State == Unknown && found.Incomplete != nil:
		return t, fmt.Errorf("nothing was aborted: %w", found.Incomplete)
	case t.State == Ongoing && t.Started == nil:
		return t, fmt.Errorf("nothing was aborted: the coordinator of %s does not say when it began", name)
	case t.State == Unknown && !a.Force:
		return t, fmt.Errorf("nothing was aborted: it cannot be proven that the transaction of %s hangs. That "+
			"takes DESCRIBE on the cluster, and nodes that say whether their lists are complete. If you may "+
			"describe every transactional id and all nodes are well, add --force", name)
	case t.State == Hanging && t.unguarded && !a.Force:
		return t, errUntied(t)
	}
	return t, nil
}

// errUntied refuses an abort that a broker may carry out even if the producer has gone on.
func errUntied(t Transaction) error {
	command := "chronik-server transaction abort " + t.arguments() + abortFlags[t.State]
	return fmt.Errorf("nothing was aborted: this cluster cannot tie an abort to one transaction, so it could "+
		"hit the producer's next one. Once you have stopped the producer, run: %s --force", command)
}

// whyNothing explains why none of the producer's transactions is of the kind that is to be aborted.
func (a *Abort) whyNothing(found Found) error {
	for _, t := range found.Transactions {
		switch name := show.Text(t.Title()); {
		case t.State == Unknown:
			return fmt.Errorf("the coordinator of %s was not found: %s", name, show.Text(t.Reason))
		case t.State == Hanging:
			return ops.Misuse("no coordinator knows the transaction of %s; --hanging aborts it in its partitions",
				name)
		case t.IsOpen():
			return ops.Misuse("the transaction of %s does not hang: its coordinator has it as %s", name, t.State)
		}
	}
	last := found.Transactions[0]
	if a.Hanging && found.Incomplete != nil {
		return found.Incomplete
	}
	return fmt.Errorf("%s has no open transaction: its state is %s", show.Text(last.ID), show.Text(last.State))
}

// Run shows the transaction, asks, and aborts it. It returns nil only once all markers are written.
func (a *Abort) Run(s *ops.Session) error { return s.Perform(a, a.Yes) }

// Plan implements ops.Change.
func (a *Abort) Plan(s *ops.Session) (*ops.Plan, error) {
	c, err := connect(s)
	if err != nil {
		return nil, err
	}
	t, err := a.plan(c, "")
	if err != nil {
		return nil, err
	}
	plan := &ops.Plan{
		Question: "Abort the transaction of " + t.Title() + "?", Verb: "Abort", Word: "abort", Final: true,
		Facts: append([]string{"It is the " + t.Phrase() + "."}, t.consequences()...),
		Table: ops.Table{Head: []string{"Topic", "Partition", "Holds back"}, Texts: 1},
		State: t.fingerprint(), Done: "The transaction was aborted.",
		Send: func() error { return a.send(c, t) },
	}
	for _, p := range t.Partitions {
		held := "?"
		if offsets := p.HeldBack(); offsets != nil {
			held = show.Count(*offsets)
		}
		plan.Table.Rows = append(plan.Table.Rows, []string{p.Topic, fmt.Sprint(p.Partition), held})
	}
	if !s.JSON {
		plan.Print = func() error {
			defer s.Note("%s", strings.Join(t.consequences(), "\n"))
			return t.print(s)
		}
	}
	return plan, nil
}

func (a *Abort) send(c cluster, t Transaction) (err error) {
	if a.Hanging {
		err = a.abortInPartitions(c, t)
	} else {
		err = a.abortAtCoordinator(c, t)
	}
	if c.session.JSON {
		return errors.Join(err, c.session.Value(struct {
			Transaction
			Aborted bool `json:"aborted"`
		}{t, err == nil}))
	}
	if err == nil {
		c.session.Note("aborted the transaction of %s", show.Text(t.Title()))
	}
	return err
}

// abortAtCoordinator has the coordinator abort exactly the transaction t, and waits for its markers.
func (a *Abort) abortAtCoordinator(c cluster, t Transaction) error {
	request := t.initRequest()
	admintag.Abort{Started: t.Started.UnixMilli()}.AddTo(&request.UnknownTags)
	err := c.initProducer(request, kerr.ConcurrentTransactions)
	if errors.Is(err, kerr.InvalidTransactionTimeout) {
		err = a.fence(c, t)
	}
	if err != nil && !errors.Is(err, kerr.InvalidTxnState) && !errors.Is(err, kerr.ProducerFenced) {
		return err
	}
	return c.awaitAbort(t, err == nil)
}

// fence aborts t on a broker that ignores admintag.Abort. Such a broker checks the producer's epoch, which
// below transaction version 2 is also that of the producer's next transaction.
func (a *Abort) fence(c cluster, t Transaction) error {
	if !a.Force {
		return errUntied(t)
	}
	if _, err := a.plan(c, t.fingerprint()); err != nil {
		return err
	}
	request := t.initRequest()
	request.TransactionTimeoutMillis = *t.TimeoutMillis
	err := c.initProducer(request, nil)
	if err == nil || errors.Is(err, kerr.ConcurrentTransactions) { // awaitAbort finds out how it has ended.
		return kerr.InvalidTxnState
	}
	return err
}

func (t Transaction) initRequest() *kmsg.InitProducerIDRequest {
	request := kmsg.NewPtrInitProducerIDRequest()
	request.TransactionalID, request.ProducerID = &t.ID, t.ProducerID
	request.ProducerEpoch = int16(t.ProducerEpoch)
	return request
}

// initProducer sends a request to the coordinator, and repeats it for a while if it fails with busy.
func (c cluster) initProducer(request *kmsg.InitProducerIDRequest, busy error) error {
	for began := time.Now(); ; {
		response, err := request.RequestWith(c.session.Context, c.client)
		if err != nil {
			return fmt.Errorf("it is unknown whether the transaction was aborted: %w", err)
		}
		err = kerr.ErrorForCode(response.ErrorCode)
		if err == nil || !errors.Is(err, busy) || time.Since(began) > markerTimeout {
			return err
		}
		if err := backoff.Sleep(c.session.Context, pollInterval); err != nil {
			return err
		}
	}
}

// awaitAbort waits until t has its abort markers. decided says that the coordinator has confirmed the abort.
// Otherwise t may have been aborted by its timeout, or by a request whose response was lost.
func (c cluster) awaitAbort(t Transaction, decided bool) error {
	for began := time.Now(); ; {
		l := &listing{}
		described := c.describe(l, []string{t.ID})
		waiting := cmp.Or(l.err, errNoAnswer)
		if len(described) > 0 {
			now := described[0]
			same := now.Started != nil && now.Started.Equal(*t.Started)
			switch {
			case same && now.State == PrepareAbort:
				decided, waiting = true, fmt.Errorf("its marker is still missing in %s",
					show.Counted(len(now.Partitions), "partition", "partitions"))
			case decided, same && now.State == "CompleteAbort":
				return nil
			default:
				return fmt.Errorf("%w; the state of %s is now %s", errChanged, show.Text(t.ID), show.Text(now.State))
			}
		}
		switch {
		case time.Since(began) > markerTimeout && decided:
			return fmt.Errorf("the transaction is aborted, and the coordinator goes on ending it, but %w", waiting)
		case time.Since(began) > markerTimeout:
			return fmt.Errorf("it is unknown whether the transaction was aborted: %w", waiting)
		}
		if err := backoff.Sleep(c.session.Context, pollInterval); err != nil {
			return err
		}
	}
}

// abortInPartitions writes the abort markers of a hanging transaction (KIP-664). It first repeats the proof
// that the transaction hangs, since the question may have been open for long. It stops at the first failure,
// which may mean that the producer is alive.
func (a *Abort) abortInPartitions(c cluster, shown Transaction) error {
	t, err := a.plan(c, shown.fingerprint())
	if err != nil {
		return err
	}
	for done, p := range t.Partitions {
		err := c.writeAbortMarker(p.open)
		if errors.Is(err, kerr.InvalidTxnState) {
			err = errors.New("the transaction has ended or gone on")
		}
		if err != nil {
			return fmt.Errorf("the abort stopped after %d of %s: %v: %w", done,
				show.Counted(len(t.Partitions), "partition", "partitions"), p.key(), err)
		}
	}
	if t.incomplete != nil {
		return fmt.Errorf("it is aborted in the partitions shown, and may be open in others: %v", t.incomplete)
	}
	return nil
}

func (o *openTransaction) condition() admintag.MarkerCondition {
	return admintag.MarkerCondition{
		FirstOffset: o.producer.CurrentTxnStartOffset, LastSequence: o.producer.LastSequence,
		LastTimestamp: o.producer.LastTimestamp,
	}
}

func (c cluster) writeAbortMarker(open *openTransaction) error {
	request := kmsg.NewPtrWriteTxnMarkersRequest()
	topic := kmsg.WriteTxnMarkersRequestMarkerTopic{Topic: open.topic, Partitions: []int32{open.partition}}
	request.Markers = []kmsg.WriteTxnMarkersRequestMarker{{
		ProducerID: open.producer.ProducerID, ProducerEpoch: int16(open.producer.ProducerEpoch),
		// A higher epoch than the partition knows would fence the real coordinator.
		CoordinatorEpoch: max(open.producer.CoordinatorEpoch, 0),
		Topics:           []kmsg.WriteTxnMarkersRequestMarkerTopic{topic},
	}}
	open.condition().AddTo(&request.UnknownTags)
	response, err := request.RequestWith(c.session.Context, c.client.Broker(int(open.leader)))
	if err != nil {
		return err
	}
	for _, marker := range response.Markers {
		for _, topic := range marker.Topics {
			if len(topic.Partitions) > 0 {
				return kerr.ErrorForCode(topic.Partitions[0].ErrorCode)
			}
		}
	}
	return errNoAnswer
}
