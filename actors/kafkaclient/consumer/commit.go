package consumer

import (
	"cmp"
	"errors"
	"fmt"
	"slices"
	"time"

	"github.com/twmb/franz-go/pkg/kmsg"

	"github.com/chronik-go/chronik/actors/kafkaclient"
	"github.com/chronik-go/chronik/actors/kit"
	"github.com/chronik-go/chronik/internal/requests"
	"github.com/chronik-go/chronik/protocol"
)

const (
	// commitPause is the least time between two commits, unless a partition is handed over. One commit has
	// the offsets of all partitions, and children do not wait for it.
	commitPause = 100 * time.Millisecond
	// failedCommitPause replaces it after a commit has failed.
	failedCommitPause = time.Second
)

var errUnanswered = errors.New("the response lacks the partition")

// committer is the state of the offset commits.
type committer struct {
	committing  bool
	commitTimer kit.Timer // not nil during the pause
}

// commitEntry is the offset of one partition in a commit.
type commitEntry struct {
	claim *claim
	next  position
}

func (one *claim) uncommitted() bool { return one.state != lost && one.processed != one.committed }

func (m *member) onProcessed(c *kit.Context, p processed) {
	p.claim.restarts.Healthy()
	p.claim.advance(c, p.next.offset, p.retries)
	if m.options.ExactlyOnce {
		return // the transaction has committed the offset
	}
	p.claim.processed = p.next
	if m.commitTimer == nil {
		m.commit(c)
	}
}

// commit sends the uncommitted offsets now, unless a commit is in flight.
func (m *member) commit(c *kit.Context) {
	if m.commitTimer != nil {
		m.commitTimer.Stop()
		m.commitTimer = nil
	}
	if m.committing || !slices.ContainsFunc(m.claims, (*claim).uncommitted) {
		return
	}
	m.committing = true
	var entries []commitEntry
	kafkaclient.CoordinatorRequest[*kmsg.OffsetCommitResponse]{
		Build: func() (request kmsg.Request) {
			request, entries = m.commitRequest()
			return request
		},
		Check: groupErrorOf,
		Then: func(c *kit.Context, r *kmsg.OffsetCommitResponse, err error) {
			m.onCommitted(c, entries, r, err)
		},
	}.Send(c, &m.coordinator)
}

func (m *member) commitRequest() (kmsg.Request, []commitEntry) {
	var entries []commitEntry
	for _, one := range m.claims {
		if one.uncommitted() {
			entries = append(entries, commitEntry{one, one.processed})
		}
	}
	slices.SortFunc(entries, func(a, b commitEntry) int { return a.claim.id.compare(b.claim.id) })
	r := kmsg.NewPtrOffsetCommitRequest()
	r.Group, r.MemberID, r.Generation = m.options.Group, m.id, m.epoch
	for _, e := range entries {
		topic, offset := requests.Topic{Name: e.claim.Topic, ID: e.claim.id.topic}, e.next.offset
		p := requests.AddCommit(r, topic, e.claim.Index, offset, m.originOf(e.claim).metadata(offset))
		p.LeaderEpoch = e.next.epoch
	}
	return r, entries
}

// groupErrorOf returns an error of a response that concerns the whole commit, and not one topic.
func groupErrorOf(r *kmsg.OffsetCommitResponse) error {
	for _, topic := range r.Topics {
		for _, p := range topic.Partitions {
			switch protocol.Code(p.ErrorCode) {
			case protocol.None, protocol.UnknownTopicID, protocol.UnknownTopicOrPartition,
				protocol.TopicAuthorizationFailed:
			default:
				return kafkaclient.ErrorOf(p.ErrorCode, nil)
			}
		}
	}
	return nil
}

func partitionErrorOf(r *kmsg.OffsetCommitResponse, one *claim) error {
	for _, topic := range r.Topics {
		if topic.Topic != one.Topic && topic.TopicID != one.id.topic {
			continue
		}
		for i := range topic.Partitions {
			if p := &topic.Partitions[i]; p.Partition == one.Index {
				return kafkaclient.ErrorOf(p.ErrorCode, nil)
			}
		}
	}
	return errUnanswered
}

func (m *member) onCommitted(c *kit.Context, entries []commitEntry, r *kmsg.OffsetCommitResponse, err error) {
	m.committing = false
	failure := err
	for _, e := range entries {
		err := err
		if err == nil {
			err = partitionErrorOf(r, e.claim)
		}
		// A handover goes on after a failed commit. The next owner then repeats some records.
		if err == nil || e.claim.state == releasing {
			e.claim.committed = e.next
		}
		if err == nil {
			e.claim.noteSuccess(c, commitStage)
		} else {
			e.claim.noteRequestFailure(c, commitStage, e.next.offset,
				fmt.Errorf("commit the offset, so records may be delivered again: %w", err))
		}
		failure = cmp.Or(failure, err)
	}
	pause := commitPause
	released := func(one *claim) bool { return one.state == releasing && one.actor.IsZero() }
	if slices.ContainsFunc(m.claims, released) {
		pause = 0
		m.reconcile(c)
	}
	if failure != nil {
		m.checkMembership(c, failure)
		if m.draining {
			m.drainErr = cmp.Or(m.drainErr, fmt.Errorf("commit offsets: %w", failure))
		}
		pause = failedCommitPause
	}
	m.commitTimer = c.After(pause, kafkaclient.Continuation(m.commit))
}
