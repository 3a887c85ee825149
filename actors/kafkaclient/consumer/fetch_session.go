package consumer

import (
	"slices"

	"github.com/twmb/franz-go/pkg/kmsg"

	"github.com/chronik-go/chronik/internal/requests"
)

// fetchSession is the incremental fetch session with one leader (KIP-227): a request lists only the
// partitions whose position has changed.
type fetchSession struct {
	leader    string
	id, epoch int32        // epoch 0 sends all partitions and opens a new session
	busy      bool         // a fetch is in flight
	sent      []fetchEntry // all partitions of the last fetch, sorted
	wanted    []fetchEntry // all partitions of the next fetch, sorted
	rotation  int          // the partition that comes first, so that a broker without sessions starves none
}

// fetchEntry is what a fetch asks of one partition.
type fetchEntry struct {
	cursor      *cursor
	from        position
	leaderEpoch int32
}

func findEntry(in []fetchEntry, id partitionID) (fetchEntry, bool) {
	at, found := slices.BinarySearchFunc(in, id, func(p fetchEntry, id partitionID) int {
		return p.cursor.id.compare(id)
	})
	if !found {
		return fetchEntry{}, false
	}
	return in[at], true
}

// nextRequest returns the request for the wanted positions.
func (s *fetchSession) nextRequest() *kmsg.FetchRequest {
	r := kmsg.NewPtrFetchRequest()
	r.SessionID, r.SessionEpoch = s.id, s.epoch
	if s.epoch == 0 {
		s.sent, s.rotation = s.sent[:0], (s.rotation+1)%len(s.wanted)
	}
	for i := range s.wanted {
		want := s.wanted[(s.rotation+i)%len(s.wanted)]
		id := want.cursor.id
		if known, _ := findEntry(s.sent, id); known == want {
			continue
		}
		p := requests.AddFetched(r, requests.Topic{ID: id.topic}, id.index, want.from.offset, prefetchBytes)
		p.CurrentLeaderEpoch, p.LastFetchedEpoch = want.leaderEpoch, want.from.epoch
	}
	for _, old := range s.sent {
		if _, stays := findEntry(s.wanted, old.cursor.id); !stays {
			r.ForgottenTopics = append(r.ForgottenTopics, kmsg.FetchRequestForgottenTopic{
				TopicID: old.cursor.id.topic, Partitions: []int32{old.cursor.id.index},
			})
		}
	}
	s.busy, s.sent, s.wanted = true, s.wanted, s.sent[:0]
	return r
}

// finish ends the fetch in flight. After an error, or if the broker keeps no session, the next fetch is full.
func (s *fetchSession) finish(r *kmsg.FetchResponse, err error) {
	s.busy = false
	if err != nil || r.SessionID == 0 {
		s.epoch = 0
		return
	}
	s.id, s.epoch = r.SessionID, max(s.epoch+1, 1) // the epoch wraps around to 1
}
