package sim

import (
	"fmt"
	"slices"
	"strings"
	"time"

	"github.com/twmb/franz-go/pkg/kmsg"

	"github.com/chronik-go/chronik/actors/broker"
	"github.com/chronik-go/chronik/actors/kit"
	"github.com/chronik-go/chronik/tests/harness/txn/history"
)

const (
	// answerTime is how long a writer waits for a node before it asks another one. Only its own clock tells a
	// client that a node is frozen.
	answerTime = 300 * time.Millisecond
	// writePause is the usual pause of a writer after each acknowledgement, and before each retry.
	writePause = 20 * time.Millisecond
)

// writer writes one record after the other to a partition, and measures how long each takes until it is
// acknowledged. Like a Kafka client, it learns the leader only from Metadata requests.
type writer struct {
	caller
	place    history.Place
	leader   int32 // 0: unknown
	asked    int   // Metadata requests so far; they go to the nodes in turn
	attempts int
	acks     []ack
	pause    time.Duration // after each acknowledgement, and up to a second of it before each retry
	padding  int           // bytes that are added to each record
}

// ack is an acknowledged record: when it was first due, when its last attempt was sent, and when that was
// acknowledged.
type ack struct{ due, sent, at time.Time }

// writers are those of several partitions.
type writers []*writer

// startWriters starts a writer for each partition, and returns when each has had an acknowledgement.
func (w *world) startWriters() (all writers) {
	for i, place := range w.places {
		one := &writer{caller: caller{world: w, name: fmt.Sprint("writer-", i)}, place: place, asked: i, pause: writePause}
		one.write(w.scheduler.now)
		all = append(all, one)
	}
	w.awaitAcks(all)
	return all
}

func (all writers) setPause(pause time.Duration) {
	for _, one := range all {
		one.pause = pause
	}
}

// awaitAcks runs until each writer has an acknowledgement for an attempt that it sends from now on.
func (w *world) awaitAcks(all writers) {
	from := w.scheduler.now
	w.must("all partitions acknowledge", func() bool {
		return !slices.ContainsFunc(all, func(one *writer) bool {
			return len(one.acks) == 0 || one.acks[len(one.acks)-1].sent.Before(from)
		})
	})
}

// stopWriters ends the writers, and checks that all that was acknowledged is there, on all replicas.
func (w *world) stopWriters(all writers) {
	for _, one := range all {
		one.finish()
	}
	w.pass(time.Second)
	w.checkEnd()
}

// waits returns how long each record has waited that was acknowledged since a time, the longest last.
func (all writers) waits(since time.Time) (waits []time.Duration) {
	for _, one := range all {
		for _, a := range one.acks {
			if !a.at.Before(since) {
				waits = append(waits, a.at.Sub(a.due))
			}
		}
	}
	slices.Sort(waits)
	return waits
}

// unavailable returns the longest time, from some time on, in which a partition has acknowledged nothing.
func (all writers) unavailable(since time.Time) (longest time.Duration) {
	for _, one := range all {
		last := since
		for _, a := range one.acks {
			if a.at.After(last) {
				longest, last = max(longest, a.at.Sub(last)), a.at
			}
		}
	}
	return longest
}

// write makes one attempt. Each attempt has a value of its own, since one that fails may be in the log too.
func (p *writer) write(due time.Time) {
	w := p.world
	if p.over {
		return
	}
	if p.leader == 0 {
		p.findLeader(due)
		return
	}
	p.attempts++
	sent, value := w.scheduler.now, history.Value{Writer: fmt.Sprintf("%s.%d", p.name, p.attempts)}
	one := w.ledger.transaction()
	one.Writes = []history.Write{{Place: p.place, Value: value, Offset: history.Unknown}}
	records := []broker.Record{{Value: []byte(value.String() + "|" + strings.Repeat("x", p.padding))}}
	inTime, leader := p.retryUnlessAnswered(due), w.nodes[p.leader-1]
	p.ask(p.leader, func(replyTo kit.Address) any {
		return broker.Produce{Topic: p.place.Topic, Partition: p.place.Partition, Records: records, ReplyTo: replyTo}
	}, func(message any, err error) {
		m, is := message.(broker.Produced)
		acknowledged := err == nil && is && m.Err == nil
		if acknowledged { // also a late answer, of a leader that was frozen, is a promise
			one.Outcome, one.Writes[0].Offset = history.Committed, m.BaseOffset
			if w.salvages != nil {
				w.salvages.acknowledged(leader, one.Writes[0])
			}
		}
		switch {
		case !inTime():
		case acknowledged:
			p.acks = append(p.acks, ack{due, sent, w.scheduler.now})
			w.scheduler.after(p.pause, func() { p.write(w.scheduler.now) })
		default:
			p.retry(due)
		}
	})
}

// findLeader asks the next node for the leader.
func (p *writer) findLeader(due time.Time) {
	p.asked++
	inTime := p.retryUnlessAnswered(due)
	to := p.world.cluster[p.asked%len(p.world.cluster)]
	p.partitions(to, p.place.Topic, func(all []kmsg.MetadataResponseTopicPartition) {
		switch index := int(p.place.Partition); {
		case !inTime():
		case index < len(all) && all[index].Leader > 0:
			p.leader = all[index].Leader
			p.write(due)
		default:
			p.retry(due)
		}
	})
}

// retryUnlessAnswered retries after answerTime. The answer calls the result, which tells whether it is in time.
func (p *writer) retryUnlessAnswered(due time.Time) (inTime func() bool) {
	return p.world.scheduler.after(answerTime, func() { p.retry(due) }).Stop
}

func (p *writer) retry(due time.Time) {
	p.leader = 0
	p.world.scheduler.after(min(p.pause, time.Second), func() { p.write(due) })
}

// partitions asks a node for the partitions of a topic. The answer is nil if the request fails.
func (c *caller) partitions(to *node, topic string, answer func([]kmsg.MetadataResponseTopicPartition)) {
	r := kmsg.NewPtrMetadataRequest()
	r.SetVersion(9)
	r.Topics = []kmsg.MetadataRequestTopic{{Topic: &topic}}
	c.request(to.id, r, func(body kmsg.Response, _ error) {
		if m, is := body.(*kmsg.MetadataResponse); is && len(m.Topics) == 1 {
			answer(m.Topics[0].Partitions)
			return
		}
		answer(nil)
	})
}

// awaitPartitions asks some nodes until each of them reports of all partitions that something holds.
func (w *world) awaitPartitions(what string, nodes []*node, holds func(kmsg.MetadataResponseTopicPartition) bool) {
	c, open := &caller{world: w, name: "observer"}, 0
	var look func(n *node, t topic)
	look = func(n *node, t topic) {
		c.partitions(n, t.name, func(all []kmsg.MetadataResponseTopicPartition) {
			fails := func(p kmsg.MetadataResponseTopicPartition) bool { return !holds(p) }
			if len(all) < int(t.partitions) || slices.ContainsFunc(all, fails) {
				w.scheduler.after(writePause, func() { look(n, t) })
				return
			}
			open--
		})
	}
	for _, n := range nodes {
		for _, t := range w.options.topics {
			open++
			look(n, t)
		}
	}
	w.must(what, func() bool { return open == 0 })
}

// awaitInSync runs until all nodes serve, and report a leader and a full ISR for all partitions.
func (w *world) awaitInSync() {
	w.must("all nodes serve", w.serving)
	w.awaitPartitions("all replicas are in sync", w.cluster, func(p kmsg.MetadataResponseTopicPartition) bool {
		return p.Leader > 0 && len(p.ISR) == len(p.Replicas)
	})
}
