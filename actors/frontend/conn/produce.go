package conn

import (
	"errors"
	"fmt"

	"github.com/twmb/franz-go/pkg/kmsg"

	"github.com/chronik-go/chronik/actors/kit"
	"github.com/chronik-go/chronik/actors/request/produce"
	"github.com/chronik-go/chronik/protocol"
)

// queuedProduce is a produce request whose appends wait. The first one is being verified by its write actor;
// those behind it have not begun, so that they cannot overtake it:
//
//	state      event                         next
//	waiting    it is the first               verifying, or gone when nothing has to be verified
//	verifying  produce.Verified, produce.Done    gone, and the next one is the first
//
// Settings.MaxInFlight bounds the queue.
type queuedProduce struct {
	number    uint64 // of the slot
	child     kit.Address
	proposals []produce.Proposal
}

// produceQueue has the produce requests whose appends are not proposed yet, oldest first.
type produceQueue []queuedProduce

func (q produceQueue) isFirst(slot uint64) bool { return len(q) > 0 && q[0].number == slot }

// pop drops the first request. The queue is empty already if the connection has closed.
func (q *produceQueue) pop() {
	if len(*q) > 1 {
		(*q)[0], *q = queuedProduce{}, (*q)[1:]
	} else {
		*q = nil
	}
}

// produce answers a produce request, now or when those before it have been proposed.
func (a *Actor) produce(c *kit.Context, p pending) {
	queued := queuedProduce{number: a.open(p, isUnanswered(p.request.Body))}
	if len(a.produces) > 0 || a.beginProduce(c, &queued) {
		a.produces = append(a.produces, queued)
	}
}

// proposeHeld begins held requests, up to one that has to be verified.
func (a *Actor) proposeHeld(c *kit.Context) {
	for len(a.produces) > 0 && a.produces[0].child.IsZero() {
		if a.beginProduce(c, &a.produces[0]) {
			return
		}
		a.produces.pop()
	}
}

// beginProduce checks a request and proposes its appends, or reports that they are verified first.
//
// The connection sends the appends itself, in order, with the write actor as their reply address: if the
// write actors sent them, the appends of two requests of this connection could overtake each other.
func (a *Actor) beginProduce(c *kit.Context, h *queuedProduce) (verifying bool) {
	p := a.pipeline.slots.get(h.number)
	if p == nil {
		return false // the connection has closed
	}
	gather, proposals := produce.Begin(a.shared.Env, a.client, p.request)
	timeout := produce.Timeout(p.request, a.shared.Env.Settings.ProduceTimeout)
	if waited := c.Now().Sub(p.since); waited > 0 {
		if timeout -= waited; timeout <= 0 {
			gather.Expire()
		}
	}
	if gather.Open() == 0 {
		a.written(c, produce.Done{Slot: h.number, Response: gather.Response(), Failed: gather.Failed()})
		return false
	}
	verifying = gather.Unverified()
	h.child = a.children.writers.Begin(h.number, gather, timeout, func(spec kit.Spec) kit.Address {
		spec.Log = c.Log()
		return a.children.spawn(c, "write", p.request.CorrelationID, spec)
	})
	p.child, p.gather = h.child, gather
	h.proposals = proposals
	if !verifying {
		gather.Propose(h.proposals, h.child, nil)
	}
	return verifying
}

// onVerified proposes the batches that have passed schema validation and transaction verification.
func (a *Actor) onVerified(c *kit.Context, m produce.Verified) {
	if a.produces.isFirst(m.Slot) {
		a.pipeline.slots.get(m.Slot).gather.Propose(a.produces[0].proposals, a.produces[0].child, m.Refused)
		a.produces.pop()
		a.proposeHeld(c)
	}
}

// onWritten handles the result of a write actor. Appends that still awaited verification are never proposed.
func (a *Actor) onWritten(c *kit.Context, m produce.Done) {
	a.written(c, m)
	if a.produces.isFirst(m.Slot) {
		a.produces.pop()
		a.proposeHeld(c)
	}
}

// written fills the slot of a produce request. With acks=0 an error cannot be reported, so the connection
// closes, and the client asks for the leaders again.
func (a *Actor) written(c *kit.Context, m produce.Done) {
	p := a.pipeline.slots.get(m.Slot)
	if p == nil {
		return
	}
	if a.children.writers.OnDone(c, m); p.request.Body.(*kmsg.ProduceRequest).Acks != 0 {
		a.answer(m.Slot, m.Response)
		return
	}
	a.fill(m.Slot, reply{})
	if m.Failed {
		a.close(c, endedByRequest, firstError(m.Response))
	}
}

// firstError returns the first error that a produce request with acks=0 would have been answered with.
func firstError(r *kmsg.ProduceResponse) error {
	for i := range r.Topics {
		for j := range r.Topics[i].Partitions {
			p, message := &r.Topics[i].Partitions[j], ""
			if p.ErrorMessage != nil {
				message = ": " + *p.ErrorMessage
			}
			if code := protocol.Code(p.ErrorCode); code != protocol.None {
				return fmt.Errorf("%w for partition %d of topic %q with %v%s", errAcksZeroFailed, p.Partition,
					r.Topics[i].Topic, code, message)
			}
		}
	}
	return errAcksZeroFailed
}

var errAcksZeroFailed = errors.New("a produce request with acks=0 failed")
