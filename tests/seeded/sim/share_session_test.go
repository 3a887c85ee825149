package sim

import (
	"slices"
	"time"

	"github.com/twmb/franz-go/pkg/kmsg"

	"github.com/chronik-go/chronik/protocol"
	"github.com/chronik-go/chronik/protocol/batch"
	shares "github.com/chronik-go/chronik/tests/harness/shares/history"
	"github.com/chronik-go/chronik/tests/harness/txn/history"
)

// shareSession is the share session of a consumer. Its acquired records are released when the connection
// closes. The history treats each session as a separate consumer.
type shareSession struct {
	line
	worker     *worker
	generation int    // of the worker
	member     string // that it is to the group
	node       processID
	places     []history.Place
	epoch      int32         // of the session: counts its requests
	at         time.Duration // when the last answered request was sent
	hand       []held
}

// held is a record that the consumer has acquired.
type held struct {
	place  history.Place
	offset int64
	count  int16
	marker bool // of a transaction: nobody wants it
}

// enter logs in if need be, and begins the session.
func (s *shareSession) enter() {
	if !s.world.options.logins {
		s.fetch()
		return
	}
	one := s.world.anyAccount()
	if one == nil {
		s.hangUp()
		return
	}
	s.logIn(one, one.password, func(in bool) {
		if in {
			s.fetch()
		}
	})
}

// over hears that the connection has ended. The node may have ended it at any time since the last answered
// request was sent, as it does when a password changes.
func (s *shareSession) over() {
	k := s.worker
	k.shareGroup.excuse(s.name, s.at, k.shareGroup.now()+time.Second)
	if k.shareSession == s {
		if k.shareSession = nil; k.starts == s.generation {
			k.next(k.pause(), k.work)
		}
	}
}

// say sends a request of the session.
func (s *shareSession) say(r kmsg.Request, answer func(response kmsg.Response, when shares.Span)) {
	sent := s.worker.shareGroup.now()
	s.epoch++
	s.send(r, func(response kmsg.Response) {
		if s.world.options.hangs && hasLostSession(response) { // The session's actor has failed.
			s.hangUp()
			return
		}
		s.at = sent
		answer(response, shares.Span{From: sent, To: s.worker.shareGroup.now()})
	})
}

func hasLostSession(response kmsg.Response) bool {
	const lost = int16(protocol.ShareSessionNotFound)
	if fetched, is := response.(*kmsg.ShareFetchResponse); is {
		return fetched.ErrorCode == lost
	}
	return response.(*kmsg.ShareAcknowledgeResponse).ErrorCode == lost
}

// then goes on after a time, if the session is still there.
func (s *shareSession) then(after time.Duration, f func()) {
	s.worker.next(after, func() {
		if s.socket != nil && !s.socket.over {
			f()
		}
	})
}

// fetch asks for records.
func (s *shareSession) fetch() {
	random, group := s.world.scheduler.random, crewName
	r := kmsg.NewPtrShareFetchRequest()
	r.Version, r.ShareSessionEpoch, r.GroupID, r.MemberID = 2, s.epoch, &group, &s.member
	r.MaxWaitMillis, r.MinBytes, r.MaxBytes = int32(random.IntN(3000)), 1, 1<<(8+random.IntN(9))
	if random.IntN(5) == 0 {
		r.MinBytes = 3000
	}
	r.MaxRecords, r.BatchSize, r.ShareAcquireMode = int32(1+random.IntN(20)), int32(1+random.IntN(20)), int8(random.IntN(2))
	for _, place := range s.places {
		if s.epoch > 0 {
			break // the session has them
		}
		topic, one := kmsg.NewShareFetchRequestTopic(), kmsg.NewShareFetchRequestTopicPartition()
		topic.TopicID, one.Partition = s.world.image.Topic(place.Topic).ID, place.Partition
		topic.Partitions = append(topic.Partitions, one)
		r.Topics = append(r.Topics, topic)
	}
	s.say(r, func(response kmsg.Response, when shares.Span) { s.taken(response.(*kmsg.ShareFetchResponse), when) })
}

// taken looks at what has come.
func (s *shareSession) taken(m *kmsg.ShareFetchResponse, when shares.Span) {
	if m.ErrorCode != 0 {
		s.world.violate("%s is refused: %s", s.name, protocol.Code(m.ErrorCode))
		return
	}
	elsewhere := false
	for i := range m.Topics {
		name := s.world.image.TopicByID(m.Topics[i].TopicID).Name
		for j := range m.Topics[i].Partitions {
			p := &m.Topics[i].Partitions[j]
			elsewhere = elsewhere || p.ErrorCode != 0
			s.take(history.Place{Topic: name, Partition: p.Partition}, p, when)
		}
	}
	switch {
	case len(s.hand) > 0:
		s.treat()
	case elsewhere || s.world.scheduler.chance(0.4):
		s.leave()
	default:
		s.then(s.worker.pause(), s.fetch)
	}
}

// take notes the records of one partition.
func (s *shareSession) take(place history.Place, p *kmsg.ShareFetchResponseTopicPartition, when shares.Span) {
	var all []batch.Batch
	for rest := p.Records; len(rest) > 0; {
		b, more, err := batch.Split(rest)
		if err != nil || b == nil {
			s.world.violate("%s gets %s with a broken batch: %v", s.name, nameOf(place), err)
			return
		}
		s.world.compare(s.name, place, b)
		all, rest = append(all, b), more
	}
	partitionHistory := s.worker.shareGroup.partitionHistory(place)
	leads := partitionHistory.leads(s.node)
	for _, some := range p.AcquiredRecords {
		s.world.log("%s gets %d to %d of %s for time %d", s.name, some.FirstOffset, some.LastOffset, nameOf(place),
			some.DeliveryCount)
		for offset := some.FirstOffset; offset <= some.LastOffset; offset++ {
			at := slices.IndexFunc(all, func(b batch.Batch) bool {
				return int64(b.BaseOffset()) <= offset && offset <= int64(b.LastOffset())
			})
			if at < 0 {
				s.world.violate("%s is to have %d of %s, which has not come", s.name, offset, nameOf(place))
				return
			}
			one := held{place, offset, some.DeliveryCount, all[at].IsControl()}
			if s.hand = append(s.hand, one); leads && !one.marker {
				partitionHistory.Deliveries = append(partitionHistory.Deliveries, shares.Delivery{
					Record: recordOf(place, offset), Consumer: s.name, Count: one.count, When: when,
				})
			}
		}
	}
}

// treat does something with the records that the worker has, which takes a while.
func (s *shareSession) treat() {
	scheduler, k := s.world.scheduler, s.worker
	drawn := scheduler.random.IntN(100)
	late := slices.ContainsFunc(s.hand, func(one held) bool { return one.count >= cursed })
	switch {
	case k.shareGroup.calm || late:
		s.acknowledgeAll(s.verdict)
	case drawn < 3:
		s.then(scheduler.about(time.Second), func() {
			s.hangUp()
			k.die()
		})
	case drawn < 6:
		s.then(scheduler.about(time.Second), s.leave)
	case drawn < 9:
		s.then(scheduler.between(shareLockDuration, shareLockDuration+2*time.Second), func() { s.acknowledgeAll(s.verdict) })
	case drawn < 20:
		s.then(scheduler.between(0, shareLockDuration), s.renew)
	case drawn < 30:
		s.then(scheduler.between(0, shareLockDuration), func() { s.acknowledgeAll(s.verdict) })
	default:
		s.then(scheduler.about(200*time.Millisecond), func() { s.acknowledgeAll(s.verdict) })
	}
}

// renew keeps the records for another while.
func (s *shareSession) renew() {
	s.acknowledgeAll(func(held) shares.AckType { return shares.Renew })
}

// cursed is how many attempts some records take. None may have its last one, which nobody might hear of.
const cursed = 6

func (s *shareSession) verdict(one held) shares.AckType {
	drawn := s.world.scheduler.random.IntN(100)
	switch {
	case s.worker.shareGroup.calm, one.count >= cursed:
		return shares.Accept
	case one.offset%40 == 11, drawn < 15:
		return shares.Release
	case drawn < 20:
		return shares.Reject
	}
	return shares.Accept
}

// gap is what a worker says of an offset without a record.
const gap int8 = 0

// acknowledgeAll acknowledges the acquired records with the types that verdict chooses, and continues the
// session.
func (s *shareSession) acknowledgeAll(verdict func(held) shares.AckType) {
	shareGroup, group := s.worker.shareGroup, crewName
	r := kmsg.NewPtrShareAcknowledgeRequest()
	r.Version, r.ShareSessionEpoch, r.GroupID, r.MemberID = 2, s.epoch, &group, &s.member
	ackRanges := map[history.Place][2]int{} // where these acknowledgements are in each partition's history
	for _, one := range s.hand {
		v := verdict(one)
		r.IsRenewAck = v == shares.Renew
		if one.marker && !r.IsRenewAck {
			acknowledge(r, s.world.image.Topic(one.place.Topic).ID, one, gap)
			continue
		}
		acknowledge(r, s.world.image.Topic(one.place.Topic).ID, one, int8(v))
		partitionHistory := shareGroup.partitionHistory(one.place)
		if _, known := ackRanges[one.place]; !known {
			ackRanges[one.place] = [2]int{len(partitionHistory.Acknowledgements)}
		}
		partitionHistory.Acknowledgements = append(partitionHistory.Acknowledgements, shares.Acknowledgement{
			Record: recordOf(one.place, one.offset), Consumer: s.name, Type: v, When: shares.Span{From: shareGroup.now()},
		})
		ackRanges[one.place] = [2]int{ackRanges[one.place][0], len(partitionHistory.Acknowledgements)}
	}
	hand := s.hand
	s.hand = nil
	s.say(r, func(response kmsg.Response, when shares.Span) {
		if s.recordAckResults(ackRanges, response.(*kmsg.ShareAcknowledgeResponse), when); r.IsRenewAck {
			s.hand = hand
			s.then(s.world.scheduler.between(0, shareLockDuration), func() { s.acknowledgeAll(s.verdict) })
			return
		}
		s.then(s.rest(), s.fetch)
	})
}

// rest is how long a worker does nothing between two fetches.
func (s *shareSession) rest() time.Duration {
	if s.worker.shareGroup.calm {
		return s.worker.pause()
	}
	return s.world.idle(time.Second)
}

// acknowledge adds a record to a request, behind those before it.
func acknowledge(r *kmsg.ShareAcknowledgeRequest, topic [16]byte, one held, kind int8) {
	if n := len(r.Topics); n == 0 || r.Topics[n-1].TopicID != topic {
		r.Topics = append(r.Topics, kmsg.ShareAcknowledgeRequestTopic{TopicID: topic})
	}
	t := &r.Topics[len(r.Topics)-1]
	if n := len(t.Partitions); n == 0 || t.Partitions[n-1].Partition != one.place.Partition {
		t.Partitions = append(t.Partitions, kmsg.ShareAcknowledgeRequestTopicPartition{Partition: one.place.Partition})
	}
	p := &t.Partitions[len(t.Partitions)-1]
	if n := len(p.AcknowledgementBatches); n == 0 || p.AcknowledgementBatches[n-1].LastOffset+1 != one.offset {
		p.AcknowledgementBatches = append(p.AcknowledgementBatches,
			kmsg.ShareAcknowledgeRequestTopicPartitionAcknowledgementBatch{FirstOffset: one.offset})
	}
	b := &p.AcknowledgementBatches[len(p.AcknowledgementBatches)-1]
	b.LastOffset, b.AcknowledgeTypes = one.offset, append(b.AcknowledgeTypes, kind)
}

// recordAckResults notes what the node made of acknowledgements. One that is not the leader any more does not know.
func (s *shareSession) recordAckResults(ackRanges map[history.Place][2]int, m *kmsg.ShareAcknowledgeResponse, when shares.Span) {
	if m.ErrorCode != 0 {
		s.world.violate("%s is refused: %s", s.name, protocol.Code(m.ErrorCode))
		return
	}
	for i := range m.Topics {
		name := s.world.image.TopicByID(m.Topics[i].TopicID).Name
		for _, p := range m.Topics[i].Partitions {
			place := history.Place{Topic: name, Partition: p.Partition}
			outcome := shares.Refused
			switch protocol.Code(p.ErrorCode) {
			case protocol.None:
				outcome = shares.Done
			case protocol.NotLeaderOrFollower:
				outcome = shares.Unknown
			}
			all := s.worker.shareGroup.partitionHistory(place).Acknowledgements[ackRanges[place][0]:ackRanges[place][1]]
			for i := range all {
				all[i].Outcome, all[i].When = outcome, when
			}
		}
	}
}

// leave closes the session cleanly, which releases the acquired records.
func (s *shareSession) leave() {
	group := crewName
	r := kmsg.NewPtrShareAcknowledgeRequest()
	r.Version, r.ShareSessionEpoch, r.GroupID, r.MemberID = 2, -1, &group, &s.member
	s.say(r, func(_ kmsg.Response, when shares.Span) {
		s.worker.shareGroup.excuse(s.name, when.From, when.To)
		s.hangUp()
	})
}
