package share

import (
	"slices"
	"sync/atomic"

	"github.com/twmb/franz-go/pkg/kmsg"

	"github.com/chronik-go/chronik/actors/kit"
	"github.com/chronik-go/chronik/actors/shares/sharepartition"
	"github.com/chronik-go/chronik/actors/shares/window"
	"github.com/chronik-go/chronik/protocol"
)

// Sessions counts the share sessions of all connections. The zero value is ready; any goroutine may use it.
type Sessions struct {
	open atomic.Int64
	last atomic.Uint32
}

// begin counts one more session and numbers it, or returns false past the limit.
func (s *Sessions) begin(limit int64) (window.Holder, bool) {
	if s.open.Add(1) > limit {
		s.open.Add(-1)
		return 0, false
	}
	number := s.last.Add(1)
	if number == 0 { // nobody
		number = s.last.Add(1)
	}
	return window.Holder(number), true
}

func (s *Sessions) end() { s.open.Add(-1) }

// Epochs of a share session with a meaning of their own.
const (
	openingEpoch int32 = 0
	finalEpoch   int32 = -1
)

// maxPartitions limits the partitions of a session; the limit is there for clients that send garbage.
const maxPartitions = 100_000

// session is a member of a share group that fetches over this connection.
type session struct {
	group, member string
	number        window.Holder
	epoch         int32                        // expected next
	parts         []*part                      // that it fetches
	byKey         map[sharepartition.Key]*part // those, and those that it has fetched before
	turn          int                          // the place in parts that is asked first
}

// part is one partition of a session.
type part struct {
	sharepartition.Key
	session  *session
	token    uint64      // of questions about it
	wanted   bool        // the session fetches it
	at       kit.Address // the actor of the share-partition; zero: the manager knows it
	dry      bool        // it had nothing, and will say Ready
	called   bool        // it has said so, and waits to hear whether we come
	answered uint64      // number of the last request whose response has its records or its error
	retried  bool        // its actor was gone, and the manager has been asked
	bytes    int         // that it had, if that was too little
}

// update adds and forgets partitions; new ones get their tokens from number. What a worker has in hand of one
// that it forgets stays there: it may still acknowledge that, and Kafka's clients do.
func (s *session) update(r *kmsg.ShareFetchRequest, number func(*part) uint64) {
	changed := false
	for i := range r.Topics {
		topic := &r.Topics[i]
		for j := range topic.Partitions {
			key := sharepartition.Key{Group: s.group, Topic: topic.TopicID, Partition: topic.Partitions[j].Partition}
			one := s.byKey[key]
			if one == nil {
				one = &part{Key: key, session: s}
				one.token = number(one)
				s.byKey[key] = one
			}
			if !one.wanted {
				one.wanted = true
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
		s.parts = slices.DeleteFunc(s.parts, func(one *part) bool { return !one.wanted })
		s.turn = 0
	}
}

// nextEpoch counts from 1 up and starts again at 1.
func nextEpoch(epoch int32) int32 {
	if epoch == 1<<31-1 {
		return 1
	}
	return epoch + 1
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

// enter finds, makes or ends the session of a request, which then belongs to it. A code other than None is
// the answer to the whole request.
func (a *Actor) enter(group, member string, epoch int32, fetches bool) (*session, protocol.Code) {
	known := a.find(group, member)
	switch {
	case epoch == openingEpoch && !fetches:
		return nil, protocol.InvalidShareSessionEpoch
	case epoch == openingEpoch:
		if known != nil {
			a.leave(known)
		}
		number, room := a.shared.begin(a.limit())
		if !room {
			return nil, protocol.ShareSessionLimitReached
		}
		made := &session{group: group, member: member, number: number, epoch: 1, byKey: map[sharepartition.Key]*part{}}
		a.sessions = append(a.sessions, made)
		return made, protocol.None
	case known == nil:
		return nil, protocol.ShareSessionNotFound
	case epoch == finalEpoch:
		return known, protocol.None
	case epoch != known.epoch:
		return nil, protocol.InvalidShareSessionEpoch
	}
	known.epoch = nextEpoch(epoch)
	return known, protocol.None
}

// leave ends a session: what its worker has in hand is released.
func (a *Actor) leave(s *session) {
	for i, one := range a.sessions {
		if one == s {
			a.sessions = append(a.sessions[:i], a.sessions[i+1:]...)
			a.shared.end()
			break
		}
	}
	for _, one := range kit.InOrder(a.parts) {
		if one.session == s {
			delete(a.parts, one.token)
			a.tell(one, sharepartition.Leave{Key: one.Key, Session: s.number})
		}
	}
}
