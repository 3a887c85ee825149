package coordinator

import (
	"fmt"
	"time"

	"github.com/chronik-go/chronik/actors/coordinator/transactions/transaction"
	"github.com/chronik-go/chronik/actors/kit"
	"github.com/chronik-go/chronik/internal/events"
)

// timeoutEvent describes the abort of a transaction that has timed out.
func timeoutEvent(id string, record *transaction.Record) events.Event {
	e := events.Event{
		Kind: events.TransactionTimeout, Text: "a transaction was aborted", Count: 1, Transactions: []string{id},
		Cause: fmt.Sprintf("its producer did not end it within its timeout of %v",
			time.Duration(record.TimeoutMillis)*time.Millisecond),
	}
	for _, partition := range record.Partitions {
		e.Topics = append(e.Topics, partition.Topic)
	}
	return e
}

func expiryEvent(id string) events.Event {
	return events.Event{
		Kind: events.IDsExpired, Text: "a transactional id was forgotten", Transactions: []string{id},
		Cause: "it was unused for longer than its retention",
	}
}

func (a *Actor) publishEvents(c *kit.Context) {
	for _, event := range a.core.events {
		c.Publish(event)
	}
	a.core.events = nil
}
