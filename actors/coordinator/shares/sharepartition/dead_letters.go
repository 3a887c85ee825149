package sharepartition

import (
	"slices"

	"github.com/chronik-go/chronik/actors/coordinator/shares/deadletter"
	"github.com/chronik-go/chronik/actors/coordinator/shares/window"
	"github.com/chronik-go/chronik/actors/kit"
)

// maxDLQSends bounds the ranges of one share-partition that are at the DLQ writer. Further ranges wait in the
// share-partition. Their records count as in flight, so a slow writer stops the acquisition of new records.
const maxDLQSends = 32

// sendToDLQ adds ranges to those for the group's dead-letter topic, and sends as many as the writer may have.
func (a *Actor) sendToDLQ(c *kit.Context, ranges ...window.DLQRange) {
	a.archiving = append(a.archiving, ranges...)
	for ; a.dlqSends < min(len(a.archiving), maxDLQSends); a.dlqSends++ {
		next := a.archiving[a.dlqSends]
		oldest := next.First
		for _, sent := range a.archiving[:min(len(a.archiving), maxDLQSends)] {
			oldest = min(oldest, sent.First)
		}
		a.options.DLQWriter.Tell(deadletter.Send{
			Group: a.options.Group, Source: a.replica, First: next.First, Last: next.Last,
			Deliveries: next.Deliveries, Rejected: next.Rejected, Oldest: oldest, ReplyTo: c.Self(),
		})
	}
}

func (a *Actor) onDelivered(c *kit.Context, m deadletter.Delivered) {
	a.window.FinishArchiving(m.First, m.Last)
	at := slices.IndexFunc(a.archiving[:a.dlqSends], func(r window.DLQRange) bool { return r.First == m.First })
	if at >= 0 {
		a.archiving = slices.Delete(a.archiving, at, at+1)
		a.dlqSends--
		a.sendToDLQ(c)
	}
}

// resendToDLQ repeats the unanswered ranges. A writer that knows a range does not write it again.
func (a *Actor) resendToDLQ(c *kit.Context) {
	a.dlqSends = 0
	a.sendToDLQ(c)
}
