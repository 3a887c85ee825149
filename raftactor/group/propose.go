package group

import (
	"fmt"
	"slices"

	"go.etcd.io/raft/v3"
	"go.etcd.io/raft/v3/raftpb"

	"github.com/chronik-go/chronik/actors/kit"
	"github.com/chronik-go/chronik/internal/bufferpool"
	"github.com/chronik-go/chronik/internal/liveness"
	"github.com/chronik-go/chronik/raftactor/applier"
	"github.com/chronik-go/chronik/storage/wal"
)

// proposals takes a request from its arrival to the applier, which answers it. A request is in one place:
//
//	offered ─► blocked, under backpressure ─► prepared ─► waiters, in raft's log ─► handed to the applier
//
// During a leadership transfer it is in transfer.waiting first, and an AwaitMinISR is in minISRWaiters.
//
// Invariant: each request is answered exactly once, and all that the Preparer has prepared enters the log.
type proposals struct {
	raft    *raftNode
	log     *replicaLog
	members *members
	out     *outbox

	preparer applier.Preparer // nil unless this replica leads and is ready
	leadSent uint64           // the term that the machine has been asked to lead

	offered         []Propose
	blocked         queue[blockedProposal]
	prepared        queue[prepared]
	preparedBytes   int64
	entriesPrepared int                   // of prepared, those that become entries
	origins         []origin              // of the current proposals, see stepProposal
	waiters         queue[applier.Waiter] // ordered by index; all belong to the present term
	minISRWaiters   []minISRWaiter        // usually nil
	pending         load                  // prepared in this term, and not applied
	pinsMuch        bool                  // an entry that is not handed over pins more than maxSilentBytes
}

// load is a number of proposals and their bytes.
type load struct {
	count int
	bytes int64
}

// prepared is a request that is about to enter the log, or that waits for what entered before it.
type prepared struct {
	data   []byte // nil: only a waiter; empty: an entry without content, for confirmations
	origin origin
	waiter applier.Waiter
}

// origin is what only the proposing replica knows of an entry; see wal.Entry.
type origin struct {
	sum    wal.Sum
	pins   int
	buffer *bufferpool.Buffer
	// ownsMemory says that the entry is known to fill most of the buffer that it pins.
	ownsMemory bool
}

// requestOverhead is about the size of a request without its entries.
const requestOverhead = 128

// Propose takes requests in order. Each is answered exactly once: in the effects of this turn if it is
// refused, by the applier once it is applied, or in the effects of the turn in which leadership is lost.
//
// Nothing that was prepared may get lost here, since the Preparer counts on it: an offset that was given
// out would be missing from the log. Raft drops a proposal if
//   - the replica does not lead: preparer is set only while it does, and drainReady makes sure that raft has
//     not changed its mind since;
//   - a transfer of leadership is under way: then nothing is offered, see transfer;
//   - the replica has been removed from the group: raft then steps down (StepDownOnRemoval), see above;
//   - too much is uncommitted: raft's own limit is off, ours is checked before Prepare, see backpressure.go.
//
// So submit treats a drop as a bug.
func (c *Core) Propose(requests []Propose) {
	if c.holdsProposals() || len(c.transfer.waiting) > 0 {
		c.transfer.postpone(requests)
		return
	}
	c.proposals.offered = requests
	c.drainReady()
	for len(c.proposals.offered) > 0 {
		if c.proposals.takeOffered(); c.proposals.preparedBytes >= maxStepBytes {
			c.submit()
		}
	}
	c.proposals.offered = nil
	c.submit()
}

// holdsProposals reports whether proposals wait for a leadership transfer or a membership change.
func (c *Core) holdsProposals() bool { return c.transfer.running() || c.reconfiguration.changing() }

// takeOffered prepares, blocks or answers the first offered request.
func (ps *proposals) takeOffered() {
	p := &ps.offered[0]
	_, awaitsISR := p.Request.(AwaitMinISR)
	if ps.preparer == nil || awaitsISR || ps.blocked.len() == 0 && !ps.full() {
		ps.offer(p)
	} else {
		ps.enqueue(p)
	}
	ps.offered = ps.offered[1:] // only now, so that a panic of the Preparer leaves it to abandon
}

// offer prepares one request, or answers it.
func (ps *proposals) offer(p *Propose) {
	liveness.Advance()
	waiter := applier.Waiter{ReplyTo: p.ReplyTo, Token: p.Token}
	await, awaitsISR := p.Request.(AwaitMinISR)
	switch {
	case ps.preparer == nil:
		ps.out.refuse(p, ps.raft.notLeader())
		return
	case awaitsISR:
		ps.minISRWaiters = append(ps.minISRWaiters, minISRWaiter{await.MinISR, ps.log.handed, waiter})
		return
	}
	r := ps.prepare(p.Request)
	switch {
	case r.Confirm:
		waiter.Wait, waiter.Answer, waiter.Err = true, r.Answer, r.Err
		ps.confirm(waiter)
	case r.Err != nil:
		ps.out.refuse(p, r.Err)
	case len(r.Data) > 0:
		ps.pinsMuch = ps.pinsMuch || p.Pins > maxSilentBytes
		ps.pending.count++
		ps.pending.bytes += int64(len(r.Data))
		ps.preparedBytes += int64(len(r.Data))
		ownsMemory := p.Pins > 0 && p.Pins <= len(r.Data)+len(r.Data)/8+requestOverhead
		ps.push(prepared{r.Data, origin{r.Sum, p.Pins, p.Buffer, ownsMemory}, waiter})
	case r.Wait:
		waiter.Wait, waiter.Answer = true, r.Answer
		ps.push(prepared{waiter: waiter})
	default:
		ps.out.tell(waiter, r.Answer, nil)
	}
}

// prepare turns a request into an entry, an immediate response or a leadership check.
func (ps *proposals) prepare(request any) applier.Prepared {
	confirm, is := request.(Confirm)
	switch {
	case !is && ps.removesVoter(request):
		return applier.Prepared{Err: ErrStillVoter}
	case !is:
		return ps.preparer.Prepare(request)
	case confirm.Term != 0 && confirm.Term != ps.raft.term:
		return applier.Prepared{Err: ps.raft.notLeader()}
	}
	return applier.Prepared{Confirm: true}
}

// confirm makes w wait until an entry that is appended now is applied. One entry serves all confirmations of
// a batch, because they all arrived before it entered the log.
func (ps *proposals) confirm(w applier.Waiter) {
	p := prepared{waiter: w}
	if ps.entriesPrepared == 0 {
		p.data = noBytes
	}
	ps.push(p)
}

func (ps *proposals) push(p prepared) {
	if p.data != nil {
		ps.entriesPrepared++
	}
	ps.prepared.push(p)
}

// noBytes is the data of an empty entry. Nil data means that there is no entry.
var noBytes = []byte{}

// submit gives the prepared proposals to raft as one message and registers their waiters.
//
// Raft deep-copies the entries of a proposal. For record batches that would copy all produced data, so raft
// gets empty entries, and their data is filled in right after: Ready returns the very entries that raft has
// appended to its log, and nobody else has seen them yet, neither the WAL nor a peer nor a reader of the
// tail. The price is that raft counts them as empty for its limits on uncommitted data and on the size of a
// message to a peer; maxPendingBytes and maxStepBytes replace these.
func (c *Core) submit() {
	if c.proposals.prepared.len() == 0 {
		return
	}
	if c.proposals.entriesPrepared > 0 {
		c.handleReady(c.proposals.stepProposal())
		c.buffers.proposed(c.proposals.origins)
		if slices.ContainsFunc(c.proposals.origins, func(o origin) bool { return !o.ownsMemory }) {
			c.retention.pinning = max(c.retention.pinning, c.log.last)
		}
		c.proposals.origins = emptied(c.proposals.origins)
	}
	c.proposals.registerWaiters()
	c.drainReady() // what this brought up may end the leadership, which the next Prepare must know
}

// Raft copies the entries of a proposal, and changes nothing in its message. So all proposals share these.
var (
	noData      = slices.Repeat([]*raftpb.Entry{{}}, maxBatch)
	typePropose = raftpb.MsgProp.Enum()
)

// stepProposal appends the prepared entries to raft's log, and returns the Ready with their data filled
// in. Their origins bypass raft, which has no field for them.
func (ps *proposals) stepProposal() raft.Ready {
	n := ps.entriesPrepared
	m := &raftpb.Message{Type: typePropose, From: &ps.raft.replica, Entries: noData[:min(n, maxBatch)]}
	if n > maxBatch {
		m.Entries = slices.Repeat(noData[:1], n)
	}
	if err := ps.raft.Step(m); err != nil {
		panic(fmt.Sprintf("BUG: got %v, want raft to take %d proposals at term %d", err, n, ps.raft.term))
	}
	ps.raft.dirty = true
	rd := ps.raft.Ready()
	if len(rd.Entries) < n {
		panic(fmt.Sprintf("BUG: got %d entries to append, want the %d proposed", len(rd.Entries), n))
	}
	fresh := rd.Entries[len(rd.Entries)-n:]
	for i := range ps.prepared.len() {
		p := ps.prepared.at(i)
		if p.data == nil {
			continue
		}
		e := fresh[0]
		fresh = fresh[1:]
		if len(e.GetData()) != 0 || e.GetTerm() != ps.raft.term || e.GetType() != raftpb.EntryNormal {
			panic(fmt.Sprintf("BUG: got entry %d of term %d, want an empty one of term %d",
				e.GetIndex(), e.GetTerm(), ps.raft.term))
		}
		e.Data = p.data
		ps.origins = append(ps.origins, p.origin)
	}
	return rd
}

// registerWaiters gives the waiters of prepared their indexes, once their entries are in the log.
func (ps *proposals) registerWaiters() {
	index := ps.log.last - uint64(ps.entriesPrepared)
	ps.preparedBytes, ps.entriesPrepared = 0, 0
	for ps.prepared.len() > 0 {
		p := ps.prepared.pop()
		if p.data != nil {
			index++
		}
		w := p.waiter
		w.Index = index
		switch {
		case index > ps.log.handed:
			ps.waiters.push(w)
		case index > ps.log.applied: // the applier has the entry; it takes the waiter next
			ps.out.effects().Applies = append(ps.out.effects().Applies, applier.Apply{Waiters: []applier.Waiter{w}})
		default:
			ps.out.tell(w, w.Answer, w.Err)
		}
	}
}

// takeWaiters removes and returns the waiters up to an index.
func (ps *proposals) takeWaiters(index uint64) []applier.Waiter {
	n := 0
	for n < ps.waiters.len() && ps.waiters.at(n).Index <= index {
		n++
	}
	if n == 0 {
		return nil
	}
	taken := make([]applier.Waiter, n)
	for i := range taken {
		taken[i] = ps.waiters.pop()
	}
	return taken
}

// loseWaiters answers the waiters of entries that were not passed on to the applier.
func (ps *proposals) loseWaiters(err error) {
	for ps.waiters.len() > 0 {
		ps.out.tell(ps.waiters.pop(), nil, err)
	}
}

// Abandon returns the answers that are owed when the core is given up, possibly after a panic in the middle
// of a call or while its effects are carried out: decided answers that were not sent, err for requests that
// were not prepared, and ErrLostLeadership for proposals that may be in the log. The core must not be used
// afterwards. Waiters that were passed on belong to the applier.
func (c *Core) Abandon(err error) ([]Answer, []TransferAnswer) {
	c.proposals.abandon(c.transfer.waiting, err)
	c.transfer.end(err)
	c.log.tail.Release() // the budget is for running cores
	out := c.out.effects()
	c.transfer.waiting, c.out = nil, outbox{}
	return out.Answers, out.Transferred
}

// abandon answers all requests that have not reached the applier, and those that wait for a transfer.
// Only those that cannot have entered the log get err.
func (ps *proposals) abandon(waiting []Propose, err error) {
	for _, p := range slices.Concat(ps.offered, waiting) {
		ps.out.refuse(&p, err)
	}
	for ps.blocked.len() > 0 {
		ps.out.refuse(new(ps.blocked.pop().Propose), err)
	}
	unknown := fmt.Errorf("%w: %w", ErrLostLeadership, kit.ErrOutcomeUnknown)
	for ps.prepared.len() > 0 {
		ps.out.tell(ps.prepared.pop().waiter, nil, unknown)
	}
	ps.out.abandon(unknown)
	for _, w := range ps.minISRWaiters {
		ps.out.tell(w.waiter, nil, unknown)
	}
	ps.loseWaiters(unknown)
	ps.offered, ps.minISRWaiters = nil, nil
}
