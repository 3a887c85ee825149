package fetcher

import (
	"errors"
	"fmt"
	"time"

	"github.com/twmb/franz-go/pkg/kmsg"

	"github.com/chronik-go/chronik/actors/kafkaclient"
	"github.com/chronik-go/chronik/actors/kit"
	"github.com/chronik-go/chronik/actors/ops/mirror/site"
	"github.com/chronik-go/chronik/actors/partition"
	"github.com/chronik-go/chronik/protocol"
	"github.com/chronik-go/chronik/raftactor/group"
)

// advance sends the next request of each lane that may have one.
func (a *Actor) advance(c *kit.Context) {
	for i := range a.lanes {
		switch l := &a.lanes[i]; {
		case l.busy || !l.unchecked && l.fetching == 0:
		case !l.connected:
			a.maybeConnect(c, l)
		case l.unchecked && (l.fetching == 0 || !l.checkedLast): // Failing partitions must not starve the others.
			a.check(c, l)
		default:
			a.maybeFetch(c, l)
		}
	}
}

// call returns a call that fails unless the lane still has the connection that maybeConnect has opened.
func (a *Actor) call(l *lane, request kmsg.Request) kafkaclient.Call {
	return kafkaclient.Call{Address: a.options.Broker, Lane: l.name, Request: request, Continues: true}
}

// maybeConnect opens the connection of a lane, and makes sure that it leads to the right cluster.
func (a *Actor) maybeConnect(c *kit.Context, l *lane) {
	if pause := l.retryAt.Sub(c.Now()); pause > 0 && pause <= retryBackoff.Max {
		a.wakeAfter(c, pause)
		return
	}
	call := a.call(l, &kmsg.MetadataRequest{Topics: []kmsg.MetadataRequestTopic{}})
	l.busy, call.Continues = true, false
	site.Send(c, a.source, call, func(c *kit.Context, response *kmsg.MetadataResponse, err error) {
		if l.busy = false; err == nil {
			err = a.source.CheckCluster(site.ClusterOf(response))
		}
		if l.connected = true; err != nil {
			a.disconnect(c, l, err)
		}
	})
}

// disconnect has all cursors of a lane checked again on a new connection.
func (a *Actor) disconnect(c *kit.Context, l *lane, err error) {
	l.connected, l.epoch, l.size = false, 0, max(l.size/4, leastFetchBytes)
	l.failures, l.retryAt = l.failures+1, c.Now().Add(retryBackoff.Pause(l.failures))
	problem := new(err.Error())
	for _, p := range a.cursors {
		if p.lane != l || p.step == stopped {
			continue
		}
		if c.Guard(func() { p.Progress.SetProblem(problem) }); p.step == fetching || p.step == checking {
			a.open(c, p)
		}
	}
	c.Parent().Tell(Outdated{})
}

func (a *Actor) maybeFetch(c *kit.Context, l *lane) {
	bytes, sent := min(l.size, a.assignment.FetchBytes), c.Now()
	if l.uncommitted > int(a.assignment.FetchBytes) {
		return
	}
	if l.limited {
		if pause := a.options.Limiter.wait(sent); pause > 0 {
			a.wakeAfter(c, pause)
			return
		}
		bytes = a.options.Limiter.size(bytes)
	}
	request := l.request(bytes, func() []*cursor { return a.cursorsOf(l, fetching) })
	call := site.FetchVersions(a.call(l, request), l.withoutID == 0)
	l.busy, l.checkedLast, call.Timeout = true, false, fetchTimeout
	site.Send(c, a.source, call, func(c *kit.Context, response *kmsg.FetchResponse, err error) {
		if l.busy = false; err == nil {
			err = kafkaclient.ErrorOf(response.ErrorCode, nil)
		}
		switch protocol.CodeOf(err) {
		case protocol.None:
			a.onFetched(c, l, response, sent)
		case protocol.FetchSessionIDNotFound, protocol.InvalidFetchSessionEpoch, protocol.FetchSessionTopicIDError:
			if request.SessionEpoch != 0 { // The broker has evicted the session.
				l.session, l.epoch = 0, 0
				return
			}
			fallthrough
		default:
			a.disconnect(c, l, err)
		}
	})
}

func (a *Actor) onFetched(c *kit.Context, l *lane, response *kmsg.FetchResponse, sent time.Time) {
	l.answered(response, c.Now().Sub(sent), a.assignment.FetchBytes)
	bytes, outdated := 0, false
	for i := range response.Topics {
		topic := &response.Topics[i]
		if response.Version >= 13 {
			topic.Topic = a.names[topic.TopicID]
		}
		for j := range topic.Partitions {
			fetched := &topic.Partitions[j]
			bytes += len(fetched.RecordBatches)
			switch p := a.byPlace[site.Place{Topic: topic.Topic, Partition: fetched.Partition}]; {
			case p == nil || p.lane != l || p.step != fetching:
			case fetched.ErrorCode != 0:
				outdated = a.refused(c, p, kafkaclient.ErrorOf(fetched.ErrorCode, nil)) || outdated
			default:
				a.take(c, p, fetched, sent)
			}
		}
	}
	c.Guard(func() {
		if a.options.Progress.Bytes.Add(int64(bytes)); l.limited {
			a.options.Limiter.charge(sent, bytes)
		}
		if response.ThrottleMillis == 0 { // Kafka gives a client that is over its quota an empty response.
			l.confirmed.Store(completeAt(sent))
		}
	})
	if outdated {
		c.Parent().Tell(Outdated{})
	}
}

// deposedTime is how long a leader that is cut off from its cluster may go on answering fetches after another
// one has taken records. It is the time within which a Chronik leader without a quorum steps down.
const deposedTime = 2 * time.Second

// completeAt returns the time, in Unix milliseconds, up to which the response to a fetch shows all that the
// source had acknowledged. Having the leader confirm each fetch instead would keep idle Raft groups awake.
func completeAt(sent time.Time) int64 { return sent.Add(-deposedTime).UnixMilli() }

// take proposes what the source has sent for one partition.
func (a *Actor) take(c *kit.Context, p *cursor, fetched *kmsg.FetchResponseTopicPartition, sent time.Time) {
	c.Guard(p.Progress.Detach)
	config, before := p.Replica.Config(), p.tail.position()
	r := response{
		records: fetched.RecordBatches, start: protocol.Offset(fetched.LogStartOffset),
		end: protocol.Offset(fetched.HighWatermark), sentAt: completeAt(sent), now: c.Now().UnixMilli(),
		compacted: config.Compact, tombstoneMillis: config.Log.DeleteRetentionMs,
		currentAt: p.Progress.CurrentAt(), keepRetention: a.assignment.KeepRetention,
		heldStart: p.Replica.Hold().Start,
	}
	if len(r.records) > 0 {
		if err := a.reserve(p, len(r.records)); err != nil {
			a.retry(c, p, err)
			return
		}
	}
	requests, err := p.tail.take(a.requests[:0], &r)
	if doubt, is := errors.AsType[unlessCompacted](err); is {
		a.failUnlessCompacted(c, p, doubt.error)
		return
	}
	if err != nil {
		a.retry(c, p, fmt.Errorf("broker %s: %w", a.options.Broker, err))
		return
	}
	a.proposeAll(c, p, requests, len(r.records))
	clear(requests)
	if a.requests = requests; p.tail.position() != before {
		p.lane.moved = append(p.lane.moved, p)
	}
	p.failures, p.outOfRange = 0, false
	c.Guard(func() {
		p.Progress.SetProblem(nil)
		p.Progress.SetSourceEnd(r.end)
	})
	// An end below the copy's is that of a new leader which does not know its high watermark yet.
	if p.newest = (mark{}); !p.tail.unverified && r.end >= p.tail.next {
		p.newest = mark{r.end, r.sentAt}
		p.noteProgress(c)
	}
}

// proposeAll asks only for the result of the last append, since the partition refuses all that follow one
// that has failed.
func (a *Actor) proposeAll(c *kit.Context, p *cursor, requests []any, bytes int) {
	last := len(requests) - 1
	for ; last >= 0; last-- {
		if _, appends := requests[last].(partition.AppendCopied); appends {
			break
		}
	}
	for i, request := range requests {
		switch {
		case i < last:
			p.Replica.Core.Tell(group.Propose{Request: request, ReplyTo: nobody, Group: p.Replica.Group})
		case i == last:
			a.propose(c, p, request, p.tail.next, bytes)
		default:
			a.propose(c, p, request, 0, 0)
		}
	}
}

var nobody = kit.AddressFor("nobody", func(any) {})
