package sim

import (
	"fmt"
	"maps"
	"strings"
	"time"

	"github.com/twmb/franz-go/pkg/kmsg"

	"github.com/chronik-go/chronik/actors/broker"
	"github.com/chronik-go/chronik/actors/kit"
	"github.com/chronik-go/chronik/protocol"
	"github.com/chronik-go/chronik/tests/harness/txn/history"
)

// clientTimeout is short, since a node that crashes answers nothing.
const clientTimeout = 3 * time.Second

// startClients gives each site producers that stay there, also while it is the standby and has to refuse
// them. One more producer moves to the source of the moment, and keeps its id.
func (p *sitePair) startClients() {
	for i, s := range []*mirrorSite{p.source, p.standby} {
		producer := newTransactional(s.world, i).(*transactional)
		producer.places, producer.linger, producer.acked = s.places[:2], 700*time.Millisecond, s.noteAck
		s.consumer = &positionKeeper{site: s, acked: map[history.Place]int64{}}
		s.consumer.coordinated = coordinated{caller: caller{world: s.world, name: "consumer"}, key: "consumers"}
		producer.timeout, s.consumer.timeout = clientTimeout, clientTimeout
		p.clients = append(p.clients, producer, s.consumer,
			newKeyedProducer("producer-"+s.name, func() *mirrorSite { return s }))
	}
	p.clients = append(p.clients, newKeyedProducer("roaming", func() *mirrorSite { return p.source }))
	for _, c := range p.clients {
		c.begin()
	}
	p.trimLogs()
}

// keyedProducer is an idempotent producer that writes to all partitions, one batch at a time.
type keyedProducer struct {
	caller
	target    func() *mirrorSite
	id        int64 // -1: it needs one
	sequences map[history.Place]int32
	number    int64
	busy      bool
}

func newKeyedProducer(name string, target func() *mirrorSite) client {
	c := caller{world: target().world, name: name, timeout: clientTimeout}
	return &keyedProducer{caller: c, target: target, id: -1}
}

func (p *keyedProducer) begin() {
	p.busy = false
	p.world.scheduler.after(p.world.scheduler.about(800*time.Millisecond), func() {
		if p.over {
			return
		}
		if p.busy, p.world = true, p.target().world; p.id < 0 {
			p.initialize()
			return
		}
		var values []history.Value
		for range 1 + p.world.scheduler.random.IntN(3) {
			p.number++
			values = append(values, history.Value{Writer: p.name, Number: p.number})
		}
		p.send(pick(p.world, p.world.places...), values)
	})
}

func (p *keyedProducer) initialize() {
	p.request(p.anyNode(), &kmsg.InitProducerIDRequest{Version: 4, ProducerID: -1, ProducerEpoch: -1},
		func(body kmsg.Response, err error) {
			if m, is := body.(*kmsg.InitProducerIDResponse); is && err == nil && m.ErrorCode == 0 {
				p.id, p.sequences = m.ProducerID, map[history.Place]int32{}
			}
			p.begin()
		})
}

// send repeats a batch until it is acknowledged or its producer is not known any more.
func (p *keyedProducer) send(place history.Place, values []history.Value) {
	site, records := p.target(), make([]broker.Record, len(values))
	if p.world = site.world; p.over || p.id < 0 {
		p.begin()
		return
	}
	for i, v := range values {
		records[i].Key = fmt.Append(nil, v.Number%5)
		records[i].Value = []byte(v.String() + "|" + strings.Repeat("x", 500))
	}
	producer := &broker.Producer{ID: p.id, Sequence: p.sequences[place]}
	p.ask(p.node(place), func(replyTo kit.Address) any {
		return broker.Produce{
			Topic: place.Topic, Partition: place.Partition, Records: records, Producer: producer, ReplyTo: replyTo,
		}
	}, func(message any, err error) {
		m, _ := message.(broker.Produced)
		switch code := codeOf(m.Err); {
		case err == nil && m.Err == nil:
			for i, v := range values {
				site.noteAck(history.Write{Place: place, Value: v, Offset: m.BaseOffset + int64(i)})
			}
			site.ledger.counts.idempotent += len(values)
			p.sequences[place] += int32(len(values))
			p.begin()
		case code == protocol.OutOfOrderSequenceNumber, code == protocol.UnknownProducerID,
			code == protocol.DuplicateSequenceNumber:
			p.id = -1
			p.begin()
		default:
			site.scheduler.after(site.scheduler.about(500*time.Millisecond), func() { p.send(place, values) })
		}
	})
}

func (p *keyedProducer) done() bool { return !p.busy }

func (p *keyedProducer) waits() string { return p.name + " waits for an answer" }

// positionKeeper stands for a consumer group. At the source it commits the ends of the logs, and at both
// sites it checks the committed offsets.
type positionKeeper struct {
	coordinated
	site  *mirrorSite
	acked map[history.Place]int64 // its last commits since the site has become the source
	busy  bool
}

func (k *positionKeeper) begin() {
	k.busy = false
	k.site.scheduler.after(k.site.scheduler.about(1200*time.Millisecond), func() {
		switch k.busy = !k.over; {
		case k.over:
		case k.site == k.site.pair.source:
			k.commit()
		default:
			k.fetch(func(map[history.Place]int64) { k.begin() })
		}
	})
}

func (k *positionKeeper) commit() {
	k.site.readLogs()
	r, ends := kmsg.NewPtrOffsetCommitRequest(), map[history.Place]int64{}
	r.Version, r.Group = 8, k.key
	for _, place := range k.site.places {
		one := kmsg.NewOffsetCommitRequestTopicPartition()
		one.Partition, one.Offset = place.Partition, k.site.logOf(place).end
		ends[place] = one.Offset
		r.Topics = append(r.Topics, kmsg.OffsetCommitRequestTopic{
			Topic: place.Topic, Partitions: []kmsg.OffsetCommitRequestTopicPartition{one},
		})
	}
	k.toCoordinator(r, func(body kmsg.Response, err error) {
		defer k.begin()
		if err != nil || k.site != k.site.pair.source {
			k.at = 0
			return
		}
		for _, topic := range body.(*kmsg.OffsetCommitResponse).Topics {
			for _, one := range topic.Partitions {
				if place := (history.Place{Topic: topic.Topic, Partition: one.Partition}); one.ErrorCode == 0 {
					k.acked[place] = ends[place]
					k.site.ledger.counts.commits++
				} else {
					k.at = 0
				}
			}
		}
	})
}

func (k *positionKeeper) positions() map[history.Place]int64 { return maps.Clone(k.acked) }

// fetch gives the committed offsets to then, or nil after an error. None may be beyond the end of its log.
func (k *positionKeeper) fetch(then func(map[history.Place]int64)) {
	k.site.readLogs()
	before := maps.Clone(k.site.logs)
	k.toCoordinator(&kmsg.OffsetFetchRequest{Version: 7, Group: k.key}, func(body kmsg.Response, err error) {
		m, _ := body.(*kmsg.OffsetFetchResponse)
		if err != nil || m.ErrorCode != 0 {
			k.at = 0
			then(nil)
			return
		}
		k.site.readLogs()
		offsets := map[history.Place]int64{}
		for _, topic := range m.Topics {
			for _, one := range topic.Partitions {
				place := history.Place{Topic: topic.Topic, Partition: one.Partition}
				offsets[place] = one.Offset
				k.site.ledger.counts.offsets++
				if log := k.site.logOf(place); log == before[place] && !log.topic.IsZero() && one.Offset > log.end {
					k.site.violate("the group is at offset %d of %s, beyond the end %d", one.Offset, nameOf(place), log.end)
				}
			}
		}
		then(offsets)
	})
}

func (k *positionKeeper) done() bool { return !k.busy }

func (k *positionKeeper) waits() string {
	return "the consumer of " + k.site.name + " waits for an answer"
}

// trimLogs moves a log start of the source now and then: anywhere, so also into a batch, or past the end of
// the copy.
func (p *sitePair) trimLogs() {
	s := p.world.scheduler
	s.after(s.about(15*time.Second), func() {
		defer p.trimLogs()
		source, place := p.source, p.source.places[s.random.IntN(2)]
		offset := source.logOf(place).end - s.random.Int64N(1+40>>s.random.IntN(6))
		if p.rewinding || p.calm || offset <= 0 {
			return
		}
		source.log("%s is to start at %d", nameOf(place), offset)
		p.trimmed[place] = max(p.trimmed[place], offset)
		source.operator.request(source.operator.node(place), &kmsg.DeleteRecordsRequest{
			Version: 2, TimeoutMillis: 10_000, Topics: []kmsg.DeleteRecordsRequestTopic{{
				Topic:      place.Topic,
				Partitions: []kmsg.DeleteRecordsRequestTopicPartition{{Partition: place.Partition, Offset: offset}},
			}},
		}, func(kmsg.Response, error) {})
	})
}

// awaitProducers waits until the source has acknowledged a record in each partition.
func (p *sitePair) awaitProducers() {
	began := p.world.scheduler.now
	p.insist("the source takes records", func() string {
		for _, place := range p.source.places {
			if acks := p.source.logOf(place).acks; len(acks) == 0 || acks[len(acks)-1].at.Before(began) {
				return nameOf(place) + " has taken none"
			}
		}
		return ""
	})
}
