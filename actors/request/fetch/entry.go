package fetch

import (
	"github.com/twmb/franz-go/pkg/kmsg"

	"github.com/chronik-go/chronik/internal/watchlist"
	"github.com/chronik-go/chronik/protocol"
)

// key names a partition as the client does: by topic name up to Fetch 12, by topic id from 13 on.
type key struct {
	topic     string
	id        [16]byte
	partition int32
}

func keyOf(version int16, topic string, id [16]byte, partition int32) key {
	if version >= firstTopicIDs {
		return key{id: id, partition: partition}
	}
	return key{topic: topic, partition: partition}
}

// params holds the parameters that a request has for one partition.
type params struct {
	offset   protocol.Offset
	epoch    protocol.LeaderEpoch // the leader epoch that the client knows, or -1
	fetched  protocol.LeaderEpoch // the epoch of the client's last fetched record, or -1
	maxBytes int32
}

// lastSent holds the high watermark and the log start offset that a session last sent for a partition. An
// incremental response omits a partition that has not changed.
type lastSent struct {
	highWatermark, start protocol.Offset
}

// entry is one partition that is fetched, by a session or by a single request.
type entry struct {
	key
	params
	lastSent
	previous, next *entry            // order within its session
	source         *watchlist.Source // nil unless it is idle
	isBusy         bool              // it has had records since all partitions were last checked
}

// scope is the set of partitions of one request: those of a session, or a list of its own.
type scope struct {
	session *session
	epoch   int32   // that the session has after this request
	full    bool    // every partition belongs into the response, not only what changed
	entries []entry // without a session
}

// counts also returns how many of them are active.
func (s *scope) counts() (all, active int) {
	if s.session != nil {
		s.session.mutex.Lock()
		defer s.session.mutex.Unlock()
		return len(s.session.byKey), len(s.session.byKey) - s.session.idle.count
	}
	return len(s.entries), len(s.entries)
}

// each calls fn for the active partitions in the order in which they are served. The parameters of a
// session's entries may change after each returns.
func (s *scope) each(fn func(*entry)) {
	if s.session == nil {
		for i := range s.entries {
			fn(&s.entries[i])
		}
		return
	}
	s.session.mutex.Lock()
	defer s.session.mutex.Unlock()
	for e := s.session.first; e != nil; e = e.next {
		fn(e)
	}
}

// entriesOf returns the partitions that a request names, in one block of memory.
func entriesOf(r *kmsg.FetchRequest) []entry {
	count := partitionCount(r)
	if count == 0 {
		return nil
	}
	entries := make([]entry, 0, count)
	for i := range r.Topics {
		topic := &r.Topics[i]
		for j := range topic.Partitions {
			p := &topic.Partitions[j]
			entries = append(entries, entry{
				key:      keyOf(r.Version, topic.Topic, topic.TopicID, p.Partition),
				params:   paramsOf(r.Version, p),
				lastSent: lastSent{highWatermark: protocol.NoOffset, start: protocol.NoOffset},
			})
		}
	}
	return entries
}

// deduplicate removes duplicate partitions. As in Kafka, a partition keeps the position of its first
// occurrence and the parameters of its last.
func deduplicate(entries []entry) []entry {
	if ascending(entries) {
		return entries
	}
	indexes := make(map[key]int, len(entries))
	kept := entries[:0]
	for i := range entries {
		if at, again := indexes[entries[i].key]; again {
			kept[at].params = entries[i].params
			continue
		}
		indexes[entries[i].key] = len(kept)
		kept = append(kept, entries[i])
	}
	return kept
}

// ascending reports whether all entries belong to one topic and are in strictly ascending order. That holds
// for most requests and rules out duplicates.
func ascending(entries []entry) bool {
	for i := 1; i < len(entries); i++ {
		a, b := &entries[i-1].key, &entries[i].key
		if a.partition >= b.partition || a.topic != b.topic || a.id != b.id {
			return false
		}
	}
	return true
}

func partitionCount(r *kmsg.FetchRequest) int {
	count := 0
	for i := range r.Topics {
		count += len(r.Topics[i].Partitions)
	}
	return count
}

// paramsOf returns the parameters of one partition, ignoring the fields that the request version lacks.
func paramsOf(version int16, p *kmsg.FetchRequestTopicPartition) params {
	w := params{
		offset: protocol.Offset(p.FetchOffset), maxBytes: p.PartitionMaxBytes,
		epoch: protocol.NoLeaderEpoch, fetched: protocol.NoLeaderEpoch,
	}
	if version >= 9 {
		w.epoch = protocol.LeaderEpoch(p.CurrentLeaderEpoch)
	}
	if version >= 12 {
		w.fetched = protocol.LeaderEpoch(p.LastFetchedEpoch)
	}
	return w
}

// entryList is a doubly linked list of entries.
type entryList struct{ first, last *entry }

func (l *entryList) link(e *entry) {
	e.previous, e.next = l.last, nil
	if l.last == nil {
		l.first = e
	} else {
		l.last.next = e
	}
	l.last = e
}

func (l *entryList) unlink(e *entry) {
	if e.previous == nil {
		l.first = e.next
	} else {
		e.previous.next = e.next
	}
	if e.next == nil {
		l.last = e.previous
	} else {
		e.next.previous = e.previous
	}
	e.previous, e.next = nil, nil
}
