package conn

import (
	"github.com/twmb/franz-go/pkg/kmsg"

	"github.com/chronik-go/chronik/actors/kit"
)

// kind classifies requests for pipelining: it says which requests of a connection may run concurrently.
//
// Kafka begins a request when the one before is answered, so a client that does not wait still sees the
// effects of its earlier requests: ListOffsets after a Produce returns the new end. Here requests overlap
// where the client cannot notice:
//
//	kind         may begin alongside        because
//	writes       writes and polls           they are proposed in their order
//	polls        polls and coordinated      they wait for other clients, possibly for minutes
//	coordinated  coordinated and polls      their coordinator gets them in their order
//	others       polls                      they read or change arbitrary state
type kind uint8

const (
	others kind = iota
	writes
	polls
	coordinated
	kinds
)

func kindOf(key kmsg.Key) kind {
	switch key {
	case kmsg.Produce:
		return writes
	case kmsg.Fetch, kmsg.JoinGroup, kmsg.SyncGroup, kmsg.ShareFetch, kmsg.ShareAcknowledge:
		return polls
	case kmsg.OffsetCommit, kmsg.OffsetFetch, kmsg.Heartbeat, kmsg.LeaveGroup, kmsg.ConsumerGroupHeartbeat,
		kmsg.ShareGroupHeartbeat, kmsg.StreamsGroupHeartbeat, kmsg.AddPartitionsToTxn, kmsg.AddOffsetsToTxn,
		kmsg.EndTxn:
		return coordinated
	}
	return others
}

// pipeline has the requests of a connection from their arrival until their replies are sent:
//
//	parked ──► open slot ──► filled slot ──► ready ──► with the writer ──► sent
//
// Invariant: a request counts in begun while its slot is open, and its reply in queued from then on.
type pipeline struct {
	parked   []received // requests that were read but may not begin yet, oldest first
	slots    slots
	ready    []reply    // replies in request order that the writer does not have yet
	begun    [kinds]int // requests in progress, by kind
	queued   int64      // memory of all replies that have not been sent
	fetching int        // fetches whose replies have not been sent
	writing  bool       // a flush is under way
	replied  bool       // at least one reply was written
}

// maxFetches limits the fetches of one connection whose replies have not been sent. Normal clients have one
// at a time. A byte limit is not enough, since the size of a reply is unknown in advance, and a reply pins
// its segments on disk.
const maxFetches = 16

// full reports whether no further request may begin: too many bytes of replies have not been sent, too many
// fetches are open, or too many replies wait behind a slow request that has none itself.
func (p *pipeline) full(limits *Settings) bool {
	return p.queued > limits.MaxQueuedBytes || p.fetching >= maxFetches ||
		p.slots.count() >= 2*limits.MaxInFlight
}

// mayBegin reports whether a request need not wait for those before it.
func (p *pipeline) mayBegin(m *received) bool {
	switch {
	case m.delay.holds():
		return false
	case m.err != nil || m.sasl != nil:
		return true
	}
	switch kindOf(kmsg.Key(m.request.Key)) {
	case writes:
		return p.begun[coordinated]+p.begun[others] == 0
	case polls, coordinated:
		return p.begun[writes]+p.begun[others] == 0
	}
	return p.begun[writes]+p.begun[coordinated]+p.begun[others] == 0
}

// mayUnpark reports whether there is a parked request that may begin.
func (p *pipeline) mayUnpark(limits *Settings) bool {
	return len(p.parked) > 0 && !p.full(limits) && p.mayBegin(&p.parked[0])
}

// open allocates the reply slot of a request, and returns its number.
func (p *pipeline) open(begun *pending, silent bool) uint64 {
	p.begun[kindOf(kmsg.Key(begun.request.Key))]++
	return p.slots.open(*begun, silent)
}

// fill ends the request of an open slot. It reports whether the slot is silent, which drops the reply.
func (p *pipeline) fill(number uint64, key kmsg.Key, r *reply) (silent bool) {
	p.begun[kindOf(key)]--
	l := loadOf(*r)
	if returnsRecords(key) && l.fetches == 0 {
		p.fetching--
	}
	p.queued += l.bytes
	return p.slots.fill(number, *r)
}

// idle reports whether the replies to all accepted requests have been sent.
func (p *pipeline) idle() bool {
	return p.slots.count() == 0 && len(p.parked) == 0 && len(p.ready) == 0 && !p.writing
}

// collect moves the replies that are next in request order from their slots to ready.
func (p *pipeline) collect() {
	for {
		next, ok := p.slots.take()
		if !ok {
			return
		}
		p.ready = append(p.ready, next)
	}
}

// release gives back the memory and the files of all requests and replies that the writer does not have.
func (p *pipeline) release(large *kit.Budget) {
	for number := p.slots.first; number < p.slots.next; number++ {
		held := p.slots.at(number) // A slot that is gone holds nothing.
		if held.pending.cost != nil {
			held.pending.cost.release()
		}
		held.reply.release(large)
	}
	for i := range p.parked {
		p.parked[i].cost.release()
	}
	for i := range p.ready {
		p.ready[i].release(large)
	}
	p.slots, p.parked, p.ready = slots{}, nil, nil
}
