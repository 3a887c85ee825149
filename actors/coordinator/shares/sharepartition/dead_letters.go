package sharepartition

import (
	"slices"

	"github.com/chronik-go/chronik/actors/coordinator/shares/deadletter"
	"github.com/chronik-go/chronik/actors/coordinator/shares/window"
	"github.com/chronik-go/chronik/actors/kit"
	"github.com/chronik-go/chronik/protocol"
)

// maxDLQSends bounds the ranges of one share-partition that are at the DLQ writer. Further ranges wait in the
// share-partition. Their records count as in flight, so a slow writer stops the acquisition of new records.
const maxDLQSends = 32

// archiving is a range of records that waits for its dead letters.
type archiving struct {
	window.DLQRange
	causes []window.Acknowledgement // of its write, which may have other ranges too
	err    error                    // why the writer has failed so far
}

// sendToDLQ adds ranges to those for the group's dead-letter topic, and sends as many as the writer may have.
func (a *Actor) sendToDLQ(c *kit.Context, causes []window.Acknowledgement, ranges ...window.DLQRange) {
	for _, one := range ranges {
		a.archiving = append(a.archiving, archiving{DLQRange: one, causes: causes})
	}
	for ; a.dlqSends < min(len(a.archiving), maxDLQSends); a.dlqSends++ {
		next := a.archiving[a.dlqSends]
		oldest := next.First
		for _, sent := range a.archiving[:min(len(a.archiving), maxDLQSends)] {
			oldest = min(oldest, sent.First)
		}
		a.options.DLQWriter.Tell(deadletter.Send{
			Group: a.options.Group, Source: a.replica, First: next.First, Last: next.Last,
			Deliveries: next.Deliveries, Rejected: next.Rejected, Oldest: oldest, ReplyTo: c.Self(),
			Causes: next.causes, NeedsContent: a.jobs != nil,
		})
	}
}

func (a *Actor) onDelivered(c *kit.Context, m deadletter.Delivered) {
	a.window.FinishArchiving(m.First, m.Last)
	if at := a.sentAt(m.First); at >= 0 {
		a.archiving = slices.Delete(a.archiving, at, at+1)
		a.dlqSends--
		a.sendToDLQ(c, nil)
	}
}

func (a *Actor) onDelayed(m deadletter.Delayed) {
	if at := a.sentAt(m.First); at >= 0 {
		a.archiving[at].err = m.Err
	}
}

// sentAt returns the index of the range that the writer has from an offset on, or -1.
func (a *Actor) sentAt(first protocol.Offset) int {
	return slices.IndexFunc(a.archiving[:a.dlqSends], func(r archiving) bool { return r.First == first })
}

// deadLetterProblem returns why a dead letter cannot be written, or nil.
func (a *Actor) deadLetterProblem() error {
	for _, one := range a.archiving[:a.dlqSends] {
		if one.err != nil {
			return one.err
		}
	}
	return nil
}

// resendToDLQ repeats the unanswered ranges. A writer that knows a range does not write it again.
func (a *Actor) resendToDLQ(c *kit.Context) {
	a.dlqSends = 0
	a.sendToDLQ(c, nil)
}
