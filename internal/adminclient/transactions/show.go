package transactions

import (
	"cmp"
	"errors"
	"fmt"

	"github.com/chronik-go/chronik/internal/adminclient/ops"
	"github.com/chronik-go/chronik/internal/show"
)

// ErrNotFound is wrapped by the error for a transactional id or a producer that does not exist, or that ACLs
// hide.
var ErrNotFound = errors.New("it does not exist, or you may not describe it")

// Show prints the transaction of a producer with its partitions, and what the producer has left hanging. One
// of its fields must be set.
type Show struct {
	ID       string // The transactional id.
	Producer *int64 // The producer id.
}

// Result returns at least one transaction.
func (q *Show) Result(s *ops.Session) (Found, error) {
	c, err := connect(s)
	if err != nil {
		return Found{}, err
	}
	return q.find(c)
}

func (q *Show) find(c cluster) (Found, error) {
	producer, err := q.producerID(c)
	if err != nil {
		return Found{}, err
	}
	found, err := c.survey(filter{producers: []int64{producer}}, "")
	if err == nil && len(found.Transactions) == 0 {
		err = fmt.Errorf("transaction of producer %d: %w", producer, cmp.Or(found.Incomplete, ErrNotFound))
	}
	return found, err
}

func (q *Show) producerID(c cluster) (int64, error) {
	switch {
	case (q.ID == "") == (q.Producer == nil):
		return 0, ops.Misuse("name either a transactional id or a producer; %s shows both", listCommand)
	case q.Producer != nil && *q.Producer < 0:
		return 0, ops.Misuse("%d is no producer id", *q.Producer)
	case q.Producer != nil:
		return *q.Producer, nil
	}
	// Describing an id that is not listed would create __transaction_state on a cluster that has none.
	l := c.list(filter{id: q.ID})
	if _, listed := l.coordinators[q.ID]; listed {
		if described := c.describe(l, []string{q.ID}); len(described) > 0 {
			return described[0].ProducerID, nil
		}
	}
	if l.err == nil { // A list with a pattern does not say whether a coordinator is missing.
		l = c.list(filter{producers: []int64{-1}})
	}
	return 0, fmt.Errorf("transactional id %s: %w", show.Text(q.ID), cmp.Or(l.err, ErrNotFound))
}

// Run shows the transactions.
func (q *Show) Run(s *ops.Session) error {
	found, err := q.Result(s)
	if err != nil {
		return err
	}
	if found.Incomplete != nil {
		s.Note("%v", found.Incomplete)
	}
	if s.JSON {
		return s.Value(found.Transactions)
	}
	for i, t := range found.Transactions {
		if i > 0 {
			_ = s.Line("") // The next line meets the same error, if there is one.
		}
		if err := t.print(s); err != nil {
			return err
		}
		if flags, abortable := abortFlags[t.State]; abortable {
			s.Note("To end it now: chronik-server transaction abort %s%s", t.arguments(), flags)
		}
	}
	return nil
}

// abortFlags has the states in which a transaction can be aborted, with the flags that this takes.
var abortFlags = map[string]string{Ongoing: "", Hanging: " --hanging"}

// Abortable reports whether the state of the transaction allows an abort.
func (t Transaction) Abortable() bool {
	_, abortable := abortFlags[t.State]
	return abortable
}

// Title returns the transactional id, or else words for the producer.
func (t Transaction) Title() string {
	if t.ID == "" && t.ProducerID < 0 {
		return "unknown producer"
	}
	return cmp.Or(t.ID, fmt.Sprint("producer ", t.ProducerID))
}

// Outlook says in a sentence how the transaction will end.
func (t Transaction) Outlook() string {
	switch t.State {
	case Ongoing:
		return "Unless its producer ends it, the coordinator aborts it when it is " + t.Timeout() + " old."
	case PrepareCommit:
		return "It is committed, and ends when the leaders of its remaining partitions have written its markers."
	case PrepareAbort:
		return "It is aborted, and ends when the leaders of its remaining partitions have written its markers."
	case Hanging:
		return "It hangs and will not end by itself: " + t.Reason + "."
	case Unknown:
		return "Its coordinator was not found: " + t.Reason + "."
	}
	return "No transaction is open."
}

func (t Transaction) print(s *ops.Session) error {
	facts := fmt.Sprintf("%s, producer %d with epoch %d", show.Text(t.State), t.ProducerID, t.ProducerEpoch)
	if t.Coordinator != nil {
		facts += fmt.Sprintf(", coordinator node %d", *t.Coordinator)
	}
	if t.Started != nil {
		facts += ", began " + show.Ago(*t.Started)
	}
	err := s.Line("%s\n%s\n%s", s.Title(show.Text(t.Title())), facts, show.Text(t.Outlook()))
	if err != nil || len(t.Partitions) == 0 {
		return err
	}
	_ = s.Line("") // The table meets the same error, if there is one.
	table := s.Table("TOPIC", "PARTITION", "FIRST OFFSET", "LAST STABLE", "END", "HOLDS BACK")
	for _, p := range t.Partitions {
		table.Row(p.Topic, p.Partition, countCell(p.FirstOffset), countCell(p.LastStable), countCell(p.End),
			countCell(p.HeldBack()))
	}
	return table.End()
}

// unknown stands in a table where the cluster does not tell.
const unknown = "-"

func (t Transaction) stateCell(p *show.Printer) show.Cell {
	switch {
	case t.State == Hanging:
		return show.Marked(t.State, p.Bad)
	case t.IsOpen() && !t.Brief():
		return show.Marked(t.State, p.Odd)
	}
	return show.Marked(t.State, nil)
}

func idCell(producer int64) show.Cell {
	if producer < 0 {
		return show.Right(unknown)
	}
	return show.Right(fmt.Sprint(producer))
}

func countCell(number *int64) show.Cell { return show.Optional(number, show.Count, unknown) }
