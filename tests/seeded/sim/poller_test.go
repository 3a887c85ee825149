package sim

import (
	"fmt"
	"hash/maphash"
	"time"

	"github.com/twmb/franz-go/pkg/kmsg"

	"github.com/chronik-go/chronik/protocol"
	"github.com/chronik-go/chronik/protocol/batch"
	"github.com/chronik-go/chronik/tests/harness/txn/history"
)

// poller is a consumer with a connection as those of Kafka have. It has several requests under way, some of
// thousands of partitions, waits long for records, and writes some itself. Its replies have to have the right bytes.
type poller struct {
	line
	depth int                     // fetches under way at once
	ends  map[history.Place]int64 // how far partitions go, as far as it knows
}

// firstUnknownPartition is the first index of partitions that do not exist.
const firstUnknownPartition = 1000

func newPoller(w *world, i int) client {
	p := &poller{line: line{caller: caller{world: w, name: fmt.Sprintf("poller-%d", i)}}, ends: map[history.Place]int64{}}
	p.ended = func() { p.again(p.connect) }
	return p
}

func (p *poller) begin() { p.connect() }

func (p *poller) connect() {
	if p.over {
		return
	}
	if !p.dial(p.anyNode()) {
		p.again(p.connect)
		return
	}
	s := p.world.scheduler
	paces := []time.Duration{100 * time.Microsecond, 10 * time.Millisecond, time.Second}
	p.depth, p.pause = 1+s.random.IntN(4), paces[s.random.IntN(len(paces))]
	if p.world.options.logins {
		p.enter()
		return
	}
	p.fetch(p.socket)
}

// enter logs in as any user, who may be changed or deleted while the connection lasts.
func (p *poller) enter() {
	one := p.world.anyAccount()
	if one == nil {
		p.hangUp()
		return
	}
	p.logIn(one, one.password, func(in bool) {
		if in {
			p.fetch(p.socket)
		}
	})
}

// fetch sends a request now and then, as long as the connection lasts.
func (p *poller) fetch(socket *socket) {
	p.world.scheduler.after(p.world.idle(4*time.Second), func() {
		if p.over || p.socket != socket {
			return
		}
		if len(p.polls) < p.depth {
			r := p.request()
			p.send(r, func(response kmsg.Response) { p.check(r, response.(*kmsg.FetchResponse)) })
			if p.world.scheduler.chance(0.3) {
				p.write()
			}
		}
		p.fetch(socket)
	})
}

// write sends a record on the same connection, behind a fetch that may wait.
func (p *poller) write() {
	w := p.world
	place := w.places[w.scheduler.random.IntN(len(w.places))]
	v := history.Value{Writer: fmt.Sprintf("%s.%d", p.name, p.sent)}
	record := w.ledger.transaction()
	record.Writes = []history.Write{{Place: place, Value: v, Offset: history.Unknown}}
	r := kmsg.NewPtrProduceRequest()
	r.Version, r.Acks, r.TimeoutMillis = 9, -1, 10_000
	topic, one := kmsg.NewProduceRequestTopic(), kmsg.NewProduceRequestTopicPartition()
	topic.Topic, one.Partition = place.Topic, place.Partition
	now := w.scheduler.now.UnixMilli() // a record of 1970 would be deleted for its age
	one.Records = batch.Build(batch.Options{}, batch.Record{Timestamp: now, Value: w.pad(v)})
	topic.Partitions = append(topic.Partitions, one)
	r.Topics = append(r.Topics, topic)
	p.send(r, func(response kmsg.Response) {
		got := response.(*kmsg.ProduceResponse).Topics[0].Partitions[0]
		if got.ErrorCode == 0 {
			w.ledger.counts.plain++
			record.Outcome, record.Writes[0].Offset = history.Committed, got.BaseOffset
		}
	})
}

// request makes a fetch: one that waits at the ends of partitions, or one of pieces of them among thousands of
// partitions that are not there, each of which takes as much of the reply as one without records.
func (p *poller) request() *kmsg.FetchRequest {
	random := p.world.scheduler.random
	r := kmsg.NewPtrFetchRequest()
	r.Version, r.SessionEpoch, r.MinBytes, r.MaxBytes = 11, -1, 1, 1<<20
	r.MaxWaitMillis, r.IsolationLevel = random.Int32N(10_000), int8(random.IntN(2))
	wide := random.IntN(4) == 0
	if wide {
		add(r, p.world.places[0].Topic, firstUnknownPartition, 5000+random.IntN(3000), 0, 1)
	}
	for _, place := range p.world.kept() {
		offset := p.ends[place]
		if wide {
			offset = random.Int64N(offset + 1)
		}
		add(r, place.Topic, place.Partition, 1, offset, 1+random.Int32N(64<<10))
	}
	return r
}

// add asks for a number of partitions from one on.
func add(r *kmsg.FetchRequest, topic string, first int32, count int, offset int64, most int32) {
	t := kmsg.NewFetchRequestTopic()
	t.Topic, t.Partitions = topic, make([]kmsg.FetchRequestTopicPartition, count)
	for i := range t.Partitions {
		one := kmsg.NewFetchRequestTopicPartition()
		one.Partition, one.FetchOffset, one.PartitionMaxBytes = first+int32(i), offset, most
		t.Partitions[i] = one
	}
	r.Topics = append(r.Topics, t)
}

// check compares a reply with its request, partition by partition.
func (p *poller) check(r *kmsg.FetchRequest, response *kmsg.FetchResponse) {
	if response.ErrorCode != 0 {
		return
	}
	var got []kmsg.FetchResponseTopicPartition
	var names []string
	for i := range response.Topics {
		for range response.Topics[i].Partitions {
			names = append(names, response.Topics[i].Topic)
		}
		got = append(got, response.Topics[i].Partitions...)
	}
	at := 0
	for i := range r.Topics {
		for j := range r.Topics[i].Partitions {
			asked := &r.Topics[i].Partitions[j]
			if at == len(got) || names[at] != r.Topics[i].Topic || got[at].Partition != asked.Partition {
				p.world.violate("%s asks for %s-%d and gets something else", p.name, r.Topics[i].Topic, asked.Partition)
				return
			}
			p.taken(history.Place{Topic: names[at], Partition: asked.Partition}, asked.FetchOffset, &got[at])
			at++
		}
	}
	if at < len(got) {
		p.world.violate("%s asks for %d partitions and gets %d", p.name, at, len(got))
	}
}

// taken looks at what came of one partition.
func (p *poller) taken(place history.Place, offset int64, got *kmsg.FetchResponseTopicPartition) {
	w := p.world
	if place.Partition >= firstUnknownPartition {
		if protocol.Code(got.ErrorCode) == protocol.None || len(got.RecordBatches) > 0 {
			w.violate("%s gets records of %s, which does not exist", p.name, nameOf(place))
		}
		return
	}
	if got.ErrorCode != 0 {
		return
	}
	next := offset
	for rest := got.RecordBatches; len(rest) > 0; {
		b, more, err := batch.Split(rest)
		if err != nil {
			w.violate("%s gets %s at %d: %v", p.name, nameOf(place), next, err)
			return
		}
		if b == nil {
			break // the rest of a batch that is longer than the client takes
		}
		if first := int64(b.BaseOffset()); first > next || first < next && next != offset || int64(b.NextOffset()) <= next {
			w.violate("%s gets %d to %d of %s, want what begins at %d", p.name, first, b.LastOffset(), nameOf(place), next)
			return
		}
		w.compare(p.name, place, b)
		next, rest = int64(b.NextOffset()), more
	}
	p.ends[place] = max(p.ends[place], next)
}

// batchAt is where a batch stands for good.
type batchAt struct {
	place  history.Place
	offset int64
}

var hashSeed = maphash.MakeSeed()

// compare looks whether a batch is what everybody has got at its offset.
func (w *world) compare(who string, place history.Place, b batch.Batch) {
	at, sum := batchAt{place, int64(b.BaseOffset())}, maphash.Bytes(hashSeed, b)
	before, known := w.batches[at]
	switch {
	case known && before != sum, !known && !b.VerifyCRC():
		w.violate("%s gets wrong bytes of %s at %d", who, nameOf(place), at.offset)
	case !known:
		w.batches[at] = sum
		w.ledger.counts.compared++
	}
}

func (p *poller) done() bool { return len(p.polls) == 0 }

func (p *poller) waits() string { return fmt.Sprintf("%s waits for %d replies", p.name, len(p.polls)) }
