package conn

import (
	"github.com/twmb/franz-go/pkg/kmsg"

	"github.com/chronik-go/chronik/actors/frontend/requestfault"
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

// mayBegin reports whether a request need not wait for those before it.
func (a *Actor) mayBegin(m received) bool {
	if m.delay.holds() {
		return false
	}
	if m.err != nil || m.sasl != nil {
		return true
	}
	switch kindOf(kmsg.Key(m.request.Key)) {
	case writes:
		return a.begun[coordinated]+a.begun[others] == 0
	case polls:
		return a.begun[writes]+a.begun[others] == 0
	case coordinated:
		return a.begun[writes]+a.begun[others] == 0
	}
	return a.begun[writes]+a.begun[coordinated]+a.begun[others] == 0
}

// open allocates the reply slot of a request, and returns its number.
func (a *Actor) open(p pending, silent bool) uint64 {
	silent = silent || p.hit != nil && p.hit.Action == requestfault.DropResponse
	a.notePastHandshake(&p, silent)
	a.begun[kindOf(kmsg.Key(p.request.Key))]++
	return a.slots.open(p, silent)
}
