package coordinator

import (
	"time"

	"github.com/chronik-go/chronik/protocol"
)

// Nothing waits for a CompleteCommit or CompleteAbort record. If it is lost, the log ends with the decision,
// and the next coordinator repeats the markers, which take an offset and end no transaction. That is safe
// because the producer cannot write again before a later record of its id is committed. So the record takes
// effect at once, and goes to the log in the batch of the next record that somebody waits for.

// maxCompletionDelay is how long such a record waits for another one.
const maxCompletionDelay = 10 * time.Millisecond

// completions has the CompleteCommit and CompleteAbort records that are not proposed yet.
type completions struct {
	writes []write
	due    time.Time
}

// finish responds to EndTxn and completes the transaction, provided that all markers are written.
func (c *core) finish(now time.Time, id string) {
	t := c.transactions[id]
	if step := t.Complete(now); !step.Write {
		return
	}
	wasOpen := t.Record().State.Open()
	t.Written(true)
	c.chargePartitions(id)
	c.count(writing{id: id}, wasOpen, protocol.None)
	c.queueCompletion(now, id, maxCompletionDelay)
	c.release(id)
	c.unpark(now, id)
}

// queueCompletion queues the record of a completed transaction, unless a later record of its id replaces it.
func (c *core) queueCompletion(now time.Time, id string, delay time.Duration) {
	t := c.transactions[id]
	if t == nil || !t.IsComplete() {
		return
	}
	c.last++
	c.writing[c.last] = writing{id: id, isCompletion: true}
	c.completions.writes = append(c.completions.writes, write{c.last, id, new(*t.Record())})
	c.completions.due = earlier(c.completions.due, now.Add(delay))
}

// flushCompletions queues the completions for the log. They must precede any later record of their ids.
func (c *core) flushCompletions() {
	c.writes, c.completions = append(c.writes, c.completions.writes...), completions{}
}
