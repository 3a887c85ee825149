package workers

import (
	"bytes"
	"cmp"
	"math"
	"slices"
	"time"

	"github.com/twmb/franz-go/pkg/kmsg"

	"github.com/chronik-go/chronik/actors/kafkaclient"
	"github.com/chronik-go/chronik/actors/kit"
	"github.com/chronik-go/chronik/internal/admintag"
)

// partitionID names a partition by its topic id.
type partitionID struct {
	topic [16]byte
	index int32
}

func (a partitionID) compare(b partitionID) int {
	return cmp.Or(bytes.Compare(a.topic[:], b.topic[:]), cmp.Compare(a.index, b.index))
}

type recordID struct {
	partitionID
	offset int64
}

func (a recordID) compare(b recordID) int {
	return cmp.Or(a.partitionID.compare(b.partitionID), cmp.Compare(a.offset, b.offset))
}

// acquired is a record from its acquisition until the broker has confirmed its outcome.
type acquired struct {
	recordID
	session *session
	job     Job       // loses its Record when no worker needs that any more
	since   time.Time // when it was acquired
	size    int
	locked  time.Time // no later than the last start of its lock
	ack     ackType   // renew until the record has an outcome
	lost    error     // why the session no longer holds the record
	givenUp bool      // and reported as such
	// repeated says that the record was queued again after a pause, within its delivery.
	repeated  bool
	rejection *rejection // nil unless a worker has rejected the record with a cause
}

// session is the share session with one leader. It has one request in flight at most. The broker ends the
// session when its connection closes.
type session struct {
	leader     string
	epoch      int32                  // of the next request; 0 opens the session
	configured bool                   // the leader is known to have the group's configs
	wanted     map[partitionID]string // the partitions to fetch, with their topic names
	known      map[partitionID]string // wanted, as of the last fetch
	held       map[recordID]*acquired
	outcomes   []*acquired // held records whose outcome is not sent yet
	lockTime   time.Duration
	renewalDue bool

	busy     bool
	sent     time.Time
	reserved int  // the records that the fetch in flight may acquire
	backlog  bool // the last fetch had records
}

func (s *session) unfinished() bool { return len(s.held) > 0 || s.reserved > 0 }

// checkLocks asks for a renewal when a third of a lock's time has passed.
func (s *session) checkLocks(now time.Time) {
	for _, record := range s.held {
		s.renewalDue = s.renewalDue || record.ack == renew && now.Sub(record.locked).Abs() > s.lockTime/3
	}
}

// begin marks the session as busy, and returns the epoch for the request.
func (s *session) begin(now time.Time) int32 {
	epoch := s.epoch
	s.busy, s.sent, s.epoch = true, now, epoch%math.MaxInt32+1
	return epoch
}

// canFetch reports whether the next request may be a fetch. A fetch cannot renew locks, and it would acquire
// records from each partition for which it has outcomes.
func (s *session) canFetch() bool {
	return len(s.wanted) > 0 && !s.renewalDue &&
		!slices.ContainsFunc(s.outcomes, func(record *acquired) bool { return s.wanted[record.partitionID] == "" })
}

// acknowledgements has the records that one request acknowledges.
type acknowledgements map[partitionID][]*acquired

// maxCauses bounds the rejections with a cause in one request, since a broker bounds its tagged fields.
const maxCauses = 1000

func (s *session) takeOutcomes() acknowledgements {
	acks := make(acknowledgements)
	for causes := 0; len(s.outcomes) > 0 && causes < maxCauses; s.outcomes = s.outcomes[1:] {
		record := s.outcomes[0]
		if s.outcomes[0] = nil; record.lost != nil {
			continue
		}
		if acks[record.partitionID] = append(acks[record.partitionID], record); record.rejection != nil {
			causes++
		}
	}
	return acks
}

func (s *session) takeRenewals(now time.Time) acknowledgements {
	acks := make(acknowledgements)
	for _, record := range s.held {
		if record.ack == renew {
			record.locked = now
			acks[record.partitionID] = append(acks[record.partitionID], record)
		}
	}
	s.renewalDue = false
	return acks
}

type (
	ackBatch      = kmsg.ShareAcknowledgeRequestTopicPartitionAcknowledgementBatch
	fetchAckBatch = kmsg.ShareFetchRequestTopicPartitionAcknowledgementBatch
)

// batchesOf sorts the records of one partition, and returns their acknowledgements as ranges.
func batchesOf[B ackBatch | fetchAckBatch](records []*acquired) (batches []B) {
	slices.SortFunc(records, func(a, b *acquired) int { return cmp.Compare(a.offset, b.offset) })
	for len(records) > 0 {
		first, n := records[0], 1
		for n < len(records) && records[n].ack == first.ack && records[n].offset == first.offset+int64(n) &&
			records[n].rejection == first.rejection {
			n++
		}
		one := ackBatch{
			FirstOffset: first.offset, LastOffset: records[n-1].offset, AcknowledgeTypes: []int8{int8(first.ack)},
		}
		if first.rejection != nil {
			admintag.SetRejectCause(&one.UnknownTags, first.rejection.text)
		}
		batches, records = append(batches, B(one)), records[n:]
	}
	return batches
}

// fetchRequest returns a request with the changes of the session's partitions, and the acknowledgements.
func (s *session) fetchRequest(acks acknowledgements) *kmsg.ShareFetchRequest {
	r := kmsg.NewPtrShareFetchRequest()
	for id := range kit.InOrderOf(s.wanted, partitionID.compare) {
		if s.known[id] != "" && acks[id] == nil {
			continue
		}
		if len(r.Topics) == 0 || r.Topics[len(r.Topics)-1].TopicID != id.topic {
			r.Topics = append(r.Topics, kmsg.ShareFetchRequestTopic{TopicID: id.topic})
		}
		last := &r.Topics[len(r.Topics)-1]
		last.Partitions = append(last.Partitions, kmsg.ShareFetchRequestTopicPartition{
			Partition: id.index, AcknowledgementBatches: batchesOf[fetchAckBatch](acks[id]),
		})
	}
	for id := range kit.InOrderOf(s.known, partitionID.compare) {
		if s.wanted[id] == "" {
			r.ForgottenTopicsData = append(r.ForgottenTopicsData,
				kmsg.ShareFetchRequestForgottenTopicsData{TopicID: id.topic, Partitions: []int32{id.index}})
		}
	}
	s.known = s.wanted
	return r
}

func (acks acknowledgements) request() *kmsg.ShareAcknowledgeRequest {
	r := kmsg.NewPtrShareAcknowledgeRequest()
	for id, records := range kit.InOrderOf(acks, partitionID.compare) {
		if len(r.Topics) == 0 || r.Topics[len(r.Topics)-1].TopicID != id.topic {
			r.Topics = append(r.Topics, kmsg.ShareAcknowledgeRequestTopic{TopicID: id.topic})
		}
		last := &r.Topics[len(r.Topics)-1]
		last.Partitions = append(last.Partitions, kmsg.ShareAcknowledgeRequestTopicPartition{
			Partition: id.index, AcknowledgementBatches: batchesOf[ackBatch](records),
		})
	}
	return r
}

// call has a long timeout, because a timeout ends the session and so costs each held record a delivery.
func (s *session) call(request kmsg.Request) kafkaclient.Call {
	return kafkaclient.Call{Address: s.leader, Lane: "share", Request: request, Timeout: 30 * time.Second}
}
