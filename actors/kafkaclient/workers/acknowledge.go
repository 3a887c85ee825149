package workers

import (
	"errors"
	"fmt"

	"github.com/twmb/franz-go/pkg/kmsg"

	"github.com/chronik-go/chronik/actors/kafkaclient"
	"github.com/chronik-go/chronik/actors/kit"
	"github.com/chronik-go/chronik/actors/local/pull"
	"github.com/chronik-go/chronik/protocol"
)

var errUnanswered = errors.New("the broker's response lacks a result")

// onFinished queues the outcome of a record for the next request of its session.
func (m *member) onFinished(record *acquired, ack ackType) {
	switch {
	case ack == accept:
		m.onProgress(record.partitionID)
		m.outage.onSucceeded()
		m.endDeferrals()
	case ack == reject && record.rejection != nil:
		m.giveUp(record, record.rejection.err)
	case ack == reject:
		m.giveUp(record, errRejected)
	case ack == release && record.lost == nil && m.isLastDelivery(record):
		m.giveUp(record, errUnfinished) // onFailed has reported any other cause
	}
	if record.ack, record.job.Record = ack, (pull.Record{}); record.lost != nil {
		m.countLost(record)
		return
	}
	record.session.outcomes = append(record.session.outcomes, record)
}

// acknowledge sends either renewals or outcomes. A broker applies all acknowledgements of a partition or
// none, so a refused renewal would take outcomes with it.
func (m *member) acknowledge(c *kit.Context, s *session) {
	var acks acknowledgements
	if s.renewalDue {
		acks = s.takeRenewals(c.Now())
	}
	renewing, then := len(acks) > 0, m.onRenewed
	if !renewing {
		acks, then = s.takeOutcomes(), m.onAcknowledged
	}
	if len(acks) == 0 {
		return
	}
	r := acks.request()
	r.GroupID, r.MemberID, r.ShareSessionEpoch = &m.options.Group, new(m.id), s.begin(c.Now())
	r.IsRenewAck = renewing
	kafkaclient.Send(c, m.options.Transport, s.call(r),
		func(c *kit.Context, r *kmsg.ShareAcknowledgeResponse, err error) {
			if s.busy = false; err == nil {
				err = kafkaclient.ErrorOf(r.ErrorCode, r.ErrorMessage)
			}
			if err != nil {
				m.onSessionLost(c, s, err)
				return
			}
			results := make(map[partitionID]error)
			for _, topic := range r.Topics {
				for _, p := range topic.Partitions {
					results[partitionID{topic.TopicID, p.Partition}] = kafkaclient.ErrorOf(p.ErrorCode, p.ErrorMessage)
				}
			}
			then(s, acks, results)
		})
}

func (m *member) onAcknowledged(s *session, acks acknowledgements, results map[partitionID]error) {
	for id, records := range kit.InOrderOf(acks, partitionID.compare) {
		err, answered := results[id]
		if !answered {
			err = errUnanswered
		}
		for _, record := range records {
			if delete(s.held, record.recordID); err != nil {
				m.lose(record, err)
			}
		}
		m.maybeLosePartition(s, id, err)
	}
}

// onRenewed keeps the records whose locks may still be valid, as when a group has just forbidden renewals.
func (m *member) onRenewed(s *session, acks acknowledgements, results map[partitionID]error) {
	for id, records := range kit.InOrderOf(acks, partitionID.compare) {
		err := results[id]
		if err == nil {
			continue
		}
		m.log.Warn().Err(err).Str("topic", s.known[id]).Int32("partition", id.index).
			Msg("cannot renew locks; records may be delivered again while their jobs run")
		if protocol.CodeOf(err) == protocol.InvalidRecordState {
			for _, record := range records {
				m.loseDelivery(record, err)
			}
		}
		m.maybeLosePartition(s, id, err)
	}
}

// maybeLosePartition gives up the records of a partition if err says that their locks are gone.
func (m *member) maybeLosePartition(s *session, id partitionID, err error) {
	switch protocol.CodeOf(err) {
	case protocol.NotLeaderOrFollower, protocol.FencedLeaderEpoch, protocol.UnknownTopicID,
		protocol.UnknownTopicOrPartition:
		for _, record := range s.held {
			if record.partitionID == id {
				m.lose(record, err)
			}
		}
	}
}

// loseDelivery is lose for a lock that the broker may have ended, which uses up the delivery. A change of the
// leader does not, because acquisitions are not replicated.
func (m *member) loseDelivery(record *acquired, err error) {
	if record.ack == renew && m.isLastDelivery(record) {
		m.giveUp(record, fmt.Errorf("the lock was lost during the last delivery: %w", err))
	}
	m.lose(record, err)
}

// lose forgets the lock of a record. Its job does not start any more, but one that runs may finish.
func (m *member) lose(record *acquired, err error) {
	delete(record.session.held, record.recordID)
	record.lost = err
	m.countLost(record)
}

func (m *member) countLost(record *acquired) {
	if record.ack == accept || record.ack == reject {
		m.lost, m.lostErr = m.lost+1, record.lost
	}
}

func (m *member) reportLost(c *kit.Context) {
	if m.lost == 0 {
		return
	}
	c.Log().Warn().Err(m.lostErr).Int("records", m.lost).
		Msg("cannot acknowledge finished jobs; their records may be delivered again")
	if m.draining {
		m.drainErr = errors.Join(m.drainErr, fmt.Errorf("acknowledge %d finished jobs: %w", m.lost, m.lostErr))
	}
	m.lost = 0
}
