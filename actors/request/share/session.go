package share

import (
	"slices"
	"sync/atomic"

	"github.com/twmb/franz-go/pkg/kmsg"

	"github.com/chronik-go/chronik/actors/coordinator/shares/sharepartition"
	"github.com/chronik-go/chronik/actors/coordinator/shares/window"
	"github.com/chronik-go/chronik/actors/kit"
	"github.com/chronik-go/chronik/actors/request"
	"github.com/chronik-go/chronik/actors/request/activity"
	"github.com/chronik-go/chronik/internal/capacity"
	"github.com/chronik-go/chronik/internal/holdings"
	"github.com/chronik-go/chronik/protocol"
)

// Sessions counts the share sessions of all connections. The zero value is ready; any goroutine may use it.
type Sessions struct {
	Account *capacity.Account // It must be set before Sessions is shared, if at all.

	open atomic.Int64
	last atomic.Uint32
}

// begin counts one more session and numbers it, or returns false past the limit.
func (s *Sessions) begin(limit int64) (window.SessionID, bool) {
	if s.open.Add(1) > limit {
		s.open.Add(-1)
		return 0, false
	}
	number := s.last.Add(1)
	if number == 0 { // 0 means "no holder"
		number = s.last.Add(1)
	}
	return window.SessionID(number), true
}

func (s *Sessions) end() { s.open.Add(-1) }

// Epochs of a share session with a meaning of their own.
const (
	openingEpoch int32 = 0
	finalEpoch   int32 = -1
)

// maxPartitions limits the partitions of a session; the limit is there for clients that send garbage.
const maxPartitions = 100_000

// session is the share session of one member of a share group on this connection.
type session struct {
	group, member string
	holding       *holdings.Holding // its count in Sessions
	reader        *activity.Reader  // nil until its first ShareFetch
	closeReader   *holdings.Holding
	number        window.SessionID
	epoch         int32                                    // expected next
	parts         []*sessionPartition                      // the partitions that the session fetches
	byKey         map[sharepartition.Key]*sessionPartition // parts, and the partitions that were forgotten
	turn          int                                      // the index in parts to acquire from first
	footprint     capacity.Amount                          // as the ledger of the actor has it
	unreported    bool                                     // parts has changed since the last SessionChanged.
}

// sessionPartition is one partition of a session.
type sessionPartition struct {
	sharepartition.Key
	session  *session
	holding  *holdings.Holding // the Leave that the share-partition is owed
	token    uint64            // identifies the partition in replies
	wanted   bool              // the session fetches it
	at       kit.Address       // the actor of the share-partition; zero: the manager knows it
	drained  bool              // it had no records and will send Ready
	ready    bool              // it has sent Ready and awaits Acquire or Pass
	answered uint64            // number of the last request whose response has its records or its error
	retried  bool              // its actor was gone, and the manager has been asked
	bytes    int               // available bytes, if they were below MinBytes
}

// update adds and forgets partitions. New partitions get their tokens from assignToken. Records that the
// share consumer has acquired from a forgotten partition stay acquired: the consumer may still acknowledge
// them, and Kafka's clients do.
func (s *session) update(r *kmsg.ShareFetchRequest, assignToken func(*sessionPartition) uint64) {
	changed := false
	for i := range r.Topics {
		topic := &r.Topics[i]
		for j := range topic.Partitions {
			key := sharepartition.Key{Group: s.group, Topic: topic.TopicID, Partition: topic.Partitions[j].Partition}
			one := s.byKey[key]
			if one == nil {
				one = &sessionPartition{Key: key, session: s}
				one.token = assignToken(one)
				s.byKey[key] = one
			}
			if !one.wanted {
				one.wanted, s.unreported = true, true
				s.parts = append(s.parts, one)
			}
		}
	}
	for i := range r.ForgottenTopicsData {
		topic := &r.ForgottenTopicsData[i]
		for _, partition := range topic.Partitions {
			key := sharepartition.Key{Group: s.group, Topic: topic.TopicID, Partition: partition}
			if one := s.byKey[key]; one != nil && one.wanted {
				one.wanted, changed = false, true
			}
		}
	}
	if changed {
		s.parts = slices.DeleteFunc(s.parts, func(one *sessionPartition) bool { return !one.wanted })
		s.turn, s.unreported = 0, true
	}
}

// partitionBytes is the memory of a sessionPartition with its entries in maps.
const partitionBytes = 450

// admitSession charges a session that is new or has got more partitions, or returns the code of the refusal.
// Each new partition may also need the actor of its share-partition.
func (a *Actor) admitSession(s *session) protocol.Code {
	footprint := capacity.Of(1, len(s.group)+(1+len(s.byKey))*partitionBytes)
	growth := footprint.Bytes - s.footprint.Bytes
	if growth == 0 {
		return protocol.None
	}
	growth += growth / partitionBytes * capacity.SharePartitionBytes
	refusal := a.shared.Account.AdmitGrowth(capacity.ShareSessions, capacity.UserOf(s.group), growth)
	if refusal != nil {
		return refusal.Code
	}
	a.charge(s, footprint)
	return protocol.None
}

// charge replaces the footprint of a session.
func (a *Actor) charge(s *session, footprint capacity.Amount) {
	a.ledger.Add(capacity.ShareSessions, capacity.UserOf(s.group), footprint.Plus(s.footprint.Negated()))
	s.footprint = footprint
}

// find returns the session of a member, nil if there is none.
func (a *Actor) find(group, member string) *session {
	for _, one := range a.sessions {
		if one.member == member && one.group == group {
			return one
		}
	}
	return nil
}

// resolveSession finds or opens the share session of a request and advances its epoch. A code other than None
// fails the whole request.
func (a *Actor) resolveSession(group, member string, epoch int32, fetches bool) (*session, protocol.Code) {
	known := a.find(group, member)
	switch {
	case epoch == openingEpoch && !fetches:
		return nil, protocol.InvalidShareSessionEpoch
	case epoch == openingEpoch:
		if known != nil {
			a.closeSession(known)
		}
		number, ok := a.shared.begin(a.limit())
		if !ok {
			return nil, protocol.ShareSessionLimitReached
		}
		made := &session{
			group: group, member: member, number: number, epoch: 1, byKey: map[sharepartition.Key]*sessionPartition{},
			holding: a.holdings.Hold(a.shared.end), unreported: true,
		}
		a.sessions = append(a.sessions, made)
		return made, protocol.None
	case known == nil:
		return nil, protocol.ShareSessionNotFound
	case epoch == finalEpoch:
		return known, protocol.None
	case epoch != known.epoch:
		return nil, protocol.InvalidShareSessionEpoch
	}
	known.epoch = request.NextSessionEpoch(epoch)
	return known, protocol.None
}

// closeSession closes a session and releases the records that its share consumer has acquired.
func (a *Actor) closeSession(s *session) {
	for i, one := range a.sessions {
		if one == s {
			a.sessions = append(a.sessions[:i], a.sessions[i+1:]...)
			a.charge(s, capacity.Amount{})
			s.holding.Release()
			s.closeReader.Release()
			break
		}
	}
	for _, one := range kit.InOrder(a.parts) {
		if one.session == s {
			delete(a.parts, one.token)
			a.routeTo(one).Tell(sharepartition.Leave{Key: one.Key, Session: s.number})
			one.holding.Take()
		}
	}
}
