package sim

import (
	"cmp"
	"fmt"
	"time"

	"github.com/twmb/franz-go/pkg/kmsg"

	"github.com/chronik-go/chronik/actors/broker"
	"github.com/chronik-go/chronik/actors/kit"
	"github.com/chronik-go/chronik/protocol"
	"github.com/chronik-go/chronik/tests/harness/txn/history"
)

// probeTimeout is the request.timeout.ms of a probe.
const probeTimeout = 5 * time.Second

// probe is a client that repeats one operation, and knows for how long it has made no progress. It can reach
// all nodes. Like a Kafka client it keeps a leader or coordinator until a request fails or times out, and
// then backs off and asks any node for the new one.
type probe struct {
	coordinated
	operation func(p *probe, done func(error))
	pause     time.Duration // between two operations
	place     history.Place
	leader    int32     // of place; 0: unknown
	offset    int64     // of the next fetch
	due       time.Time // when the current operation was first tried; zero during a pause
	lastError error
	attempts  int
	successes int
}

func (w *world) startProbes() (probes []*probe) {
	add := func(name string, place history.Place, pause time.Duration, operation func(*probe, func(error))) {
		p := &probe{operation: operation, place: place, pause: pause}
		p.caller, p.key = caller{world: w, name: "probe-" + name, timeout: probeTimeout}, "probe-"+name
		probes, w.clients = append(probes, p), append(w.clients, p)
		p.begin()
	}
	for _, place := range w.places {
		add("produce-"+nameOf(place), place, time.Second, (*probe).produce)
		add("fetch-"+nameOf(place), place, time.Second, (*probe).fetch)
	}
	add("commit", w.places[0], time.Second, (*probe).commit)
	add("transaction", w.places[0], 3*time.Second, (*probe).transact)
	add("topic", w.places[0], 5*time.Second, (*probe).createOrDelete)
	return probes
}

func (p *probe) begin() {
	s := p.world.scheduler
	s.after(s.between(p.pause/2, p.pause*3/2), func() {
		if !p.over {
			p.due, p.lastError = s.now, nil
			p.try()
		}
	})
}

func (p *probe) try() {
	p.attempts++
	p.operation(p, func(err error) {
		if err != nil {
			p.leader, p.at, p.lastError = 0, 0, err
			p.again(p.try)
			return
		}
		p.successes++
		p.due = time.Time{}
		p.begin()
	})
}

func (p *probe) stalledFor() time.Duration {
	if p.done() {
		return 0
	}
	return p.world.scheduler.now.Sub(p.due)
}

func (p *probe) done() bool { return p.due.IsZero() }

func (p *probe) waits() string {
	return fmt.Sprintf("%s has made no progress for %v (%v)", p.name, p.stalledFor().Round(time.Second),
		p.lastError)
}

// toLeader is like ask, for the leader of the probe's partition.
func (p *probe) toLeader(build func(replyTo kit.Address) any, answer func(any, error)) {
	if p.leader > 0 {
		p.ask(p.leader, build, answer)
		return
	}
	p.partitions(p.world.nodes[p.anyNode()-1], p.place.Topic, func(all []kmsg.MetadataResponseTopicPartition) {
		if index := int(p.place.Partition); index < len(all) && all[index].Leader > 0 {
			p.leader = all[index].Leader
			p.ask(p.leader, build, answer)
			return
		}
		answer(nil, coded(int16(protocol.LeaderNotAvailable)))
	})
}

// write sends one record. Each attempt has a value of its own, since one that fails may be in the log too.
func (p *probe) write(producer *broker.Producer, done func(*history.Transaction, error)) {
	entry, value := p.world.ledger.transaction(), history.Value{Writer: fmt.Sprint(p.name, ".", p.attempts)}
	entry.Writes = []history.Write{{Place: p.place, Value: value, Offset: history.Unknown}}
	p.toLeader(func(replyTo kit.Address) any {
		return broker.Produce{
			Topic: p.place.Topic, Partition: p.place.Partition, Producer: producer, ReplyTo: replyTo,
			Records: []broker.Record{{Value: []byte(value.String() + "|")}},
		}
	}, func(message any, err error) {
		m, _ := message.(broker.Produced)
		if err = cmp.Or(err, m.Err); err == nil {
			entry.Writes[0].Offset = m.BaseOffset
		}
		done(entry, err)
	})
}

func (p *probe) produce(done func(error)) {
	p.write(nil, func(entry *history.Transaction, err error) {
		if err == nil {
			entry.Outcome = history.Committed
		}
		done(err)
	})
}

// fetch makes progress only if it gets records, which another probe keeps writing.
func (p *probe) fetch(done func(error)) {
	p.toLeader(func(replyTo kit.Address) any {
		return broker.Fetch{
			Topic: p.place.Topic, Partition: p.place.Partition, Offset: p.offset, MinBytes: 1,
			Wait: 2 * time.Second, ReplyTo: replyTo,
		}
	}, func(message any, err error) {
		m, _ := message.(broker.Fetched)
		switch err = cmp.Or(err, m.Err); {
		case err != nil:
			done(err)
		case m.Next > p.offset || p.over:
			p.offset = m.Next
			done(nil)
		default:
			p.again(p.try) // An empty response gives a consumer no reason to look for another leader.
		}
	})
}

func (p *probe) commit(done func(error)) {
	r, partition := kmsg.NewPtrOffsetCommitRequest(), kmsg.NewOffsetCommitRequestTopicPartition()
	r.Version, r.Group, r.Generation, partition.Offset = 8, p.key, -1, int64(p.attempts)
	r.Topics = []kmsg.OffsetCommitRequestTopic{{Topic: p.place.Topic}}
	r.Topics[0].Partitions = append(r.Topics[0].Partitions, partition)
	p.toCoordinator(r, func(body kmsg.Response, err error) {
		if err == nil {
			err = coded(body.(*kmsg.OffsetCommitResponse).Topics[0].Partitions[0].ErrorCode)
		}
		done(err)
	})
}

// transact commits one record. It begins with a new epoch, which aborts what a failed attempt has left open.
func (p *probe) transact(done func(error)) {
	r := kmsg.NewPtrInitProducerIDRequest()
	r.Version, r.TransactionalID, r.TransactionTimeoutMillis, p.kind = 4, &p.key, 20_000, 1
	p.toCoordinator(r, func(body kmsg.Response, err error) {
		m, _ := body.(*kmsg.InitProducerIDResponse)
		if err == nil {
			err = coded(m.ErrorCode)
		}
		if err != nil {
			done(err)
			return
		}
		producer := &broker.Producer{ID: m.ProducerID, Epoch: m.ProducerEpoch, TransactionalID: p.key}
		p.write(producer, func(entry *history.Transaction, err error) {
			if err != nil {
				entry.Outcome = history.Aborted
				done(err)
				return
			}
			p.endTransaction(producer, entry, done)
		})
	})
}

func (p *probe) endTransaction(producer *broker.Producer, entry *history.Transaction, done func(error)) {
	r := kmsg.NewPtrEndTxnRequest()
	r.Version, r.TransactionalID, r.Commit = 5, p.key, true
	r.ProducerID, r.ProducerEpoch = producer.ID, producer.Epoch
	p.toCoordinator(r, func(body kmsg.Response, err error) {
		if err == nil {
			err = coded(body.(*kmsg.EndTxnResponse).ErrorCode)
		}
		if err == nil {
			entry.Outcome = history.Committed
		}
		done(err)
	})
}

// createOrDelete creates a topic, and deletes it the next time. A retry may find that done already.
func (p *probe) createOrDelete(done func(error)) {
	name, millis := fmt.Sprint("probe-", p.successes/2), int32(probeTimeout.Milliseconds())
	var r kmsg.Request = &kmsg.DeleteTopicsRequest{Version: 5, TopicNames: []string{name}, TimeoutMillis: millis}
	if p.successes%2 == 0 {
		r = &kmsg.CreateTopicsRequest{Version: 7, TimeoutMillis: millis, Topics: []kmsg.CreateTopicsRequestTopic{
			{Topic: name, NumPartitions: 1, ReplicationFactor: p.world.options.topics[0].replicas},
		}}
	}
	p.request(p.anyNode(), r, func(body kmsg.Response, err error) {
		switch m := body.(type) {
		case *kmsg.CreateTopicsResponse:
			err = coded(m.Topics[0].ErrorCode)
		case *kmsg.DeleteTopicsResponse:
			err = coded(m.Topics[0].ErrorCode)
		}
		if code := codeOf(err); code == protocol.TopicAlreadyExists || code == protocol.UnknownTopicOrPartition {
			err = nil
		}
		done(err)
	})
}
