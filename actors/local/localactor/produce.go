package localactor

import (
	"strconv"
	"time"

	"github.com/twmb/franz-go/pkg/kmsg"

	"github.com/chronik-go/chronik/actors/kit"
	"github.com/chronik-go/chronik/actors/local"
	"github.com/chronik-go/chronik/actors/local/pull"
	"github.com/chronik-go/chronik/actors/request/produce"
	"github.com/chronik-go/chronik/protocol"
	"github.com/chronik-go/chronik/protocol/batch"
)

// produceVersion is the last version of the Produce API that identifies topics by name.
const produceVersion = 12

// writing is the state of a Produce: the equivalent produce request, and its appends while they wait for
// schema validation or for the transaction coordinator.
type writing struct {
	request   *protocol.Request
	since     time.Time
	proposals []produce.Proposal // nil once they are proposed
	gather    *produce.Gather
}

// onProduce starts a Produce. To keep their order, it queues a Produce while an earlier one with the same
// orderKey is being verified.
func (a *Actor) onProduce(c *kit.Context, m local.Produce) {
	if len(m.Records) == 0 {
		m.Refuse(protocol.Errorf(protocol.InvalidRecord, "no records"))
		return
	}
	now := c.Now()
	r, size := a.produceRequest(m, now)
	if !a.options.Budget.TryAcquire(size) {
		m.Refuse(protocol.Errorf(protocol.NotEnoughReplicas, "no memory for %d bytes of records now", size))
		return
	}
	a.last++
	a.add(&pending{produce: m, cost: size, writing: &writing{request: r, since: now}})
	if key := orderKeyOf(&m); len(a.held[key]) > 0 {
		a.held[key] = append(a.held[key], a.last)
		return
	}
	a.beginProduce(c, a.last)
}

// beginProduce handles a Produce as a connection handles a produce request: it proposes the appends itself,
// in order, with the write actor as the address for the answers. It returns true if they have to be verified
// first.
func (a *Actor) beginProduce(c *kit.Context, number uint64) (verifying bool) {
	one := a.open[number]
	if one == nil {
		return false
	}
	w := one.writing
	gather, proposals := produce.Begin(a.options.Env, a.client, w.request)
	timeout := produce.Timeout(w.request, a.options.Env.Settings.ProduceTimeout) - c.Now().Sub(w.since)
	if timeout <= 0 {
		gather.Expire()
	}
	if gather.Open() == 0 {
		a.written(produce.Done{Slot: number, Response: gather.Response(), Failed: gather.Failed()})
		return false
	}
	unverified := gather.Unverified() // read first: gather belongs to the write actor after Begin
	one.child = a.writers.Begin(number, gather, timeout, func(spec kit.Spec) kit.Address {
		spec.Log = &a.options.Log
		return c.Spawn("write-"+strconv.FormatUint(number, 10), spec)
	})
	a.byChild[one.child.ID()] = number
	if !unverified {
		gather.Propose(proposals, one.child, nil)
		return false
	}
	w.gather, w.proposals = gather, proposals
	if key := orderKeyOf(&one.produce); len(a.held[key]) == 0 {
		a.held[key] = append(a.held[key], number)
	}
	return true
}

// onVerified proposes the appends that have passed schema validation and transaction verification.
func (a *Actor) onVerified(c *kit.Context, m produce.Verified) {
	if one := a.open[m.Slot]; one != nil && one.writing != nil {
		one.writing.gather.Propose(one.writing.proposals, one.child, m.Refused)
		one.writing.proposals = nil
		a.unhold(c, orderKeyOf(&one.produce), m.Slot)
	}
}

// unhold begins the requests that waited for a Produce, up to one that has to be verified itself.
func (a *Actor) unhold(c *kit.Context, key orderKey, number uint64) {
	if len(a.held[key]) == 0 || a.held[key][0] != number {
		return
	}
	for len(a.held[key]) > 1 {
		a.held[key] = a.held[key][1:]
		if a.beginProduce(c, a.held[key][0]) {
			return
		}
	}
	delete(a.held, key)
}

// orderKey identifies the Produce messages that must not overtake each other: those of one transactional id,
// or else those for one partition.
type orderKey struct {
	transactionalID, topic string
	partition              int32
}

func orderKeyOf(m *local.Produce) orderKey {
	if m.Producer != nil && m.Producer.TransactionalID != "" {
		return orderKey{transactionalID: m.Producer.TransactionalID}
	}
	return orderKey{topic: m.Topic, partition: m.Partition}
}

// produceRequest returns the equivalent produce request of a client, and the memory of its records in bytes.
func (a *Actor) produceRequest(m local.Produce, now time.Time) (*protocol.Request, int64) {
	records := make([]batch.Record, len(m.Records))
	for i := range m.Records {
		records[i] = recordOf(&m.Records[i], now)
	}
	timeout := m.Timeout
	if most := a.options.Env.Settings.ProduceTimeout; timeout <= 0 || timeout > most {
		timeout = most
	}
	p := kmsg.NewProduceRequestTopicPartition()
	p.Partition, p.Records = m.Partition, batch.Build(batchOptions(m.Producer), records...)
	topic := kmsg.NewProduceRequestTopic()
	topic.Topic = m.Topic
	topic.Partitions = append(topic.Partitions, p)
	body := kmsg.NewPtrProduceRequest()
	body.Version, body.Acks = produceVersion, -1
	if m.Producer != nil && m.Producer.TransactionalID != "" {
		body.TransactionID = &m.Producer.TransactionalID
	}
	body.TimeoutMillis = int32(min(timeout, time.Hour).Milliseconds())
	body.Topics = append(body.Topics, topic)
	header := protocol.Header{Key: body.Key(), Version: produceVersion, ClientID: a.client.ID}
	return &protocol.Request{Header: header, Body: body}, int64(len(p.Records))
}

func batchOptions(producer *local.Producer) batch.Options {
	if producer == nil {
		return batch.Options{}
	}
	return batch.Options{
		Producer:      &batch.Producer{ID: producer.ID, Epoch: producer.Epoch, Sequence: producer.Sequence},
		Transactional: producer.TransactionalID != "",
	}
}

func recordOf(from *pull.Record, now time.Time) batch.Record {
	at := from.Timestamp
	if at.IsZero() {
		at = now
	}
	one := batch.Record{Timestamp: at.UnixMilli(), Key: from.Key, Value: from.Value}
	for _, h := range from.Headers {
		one.Headers = append(one.Headers, batch.RecordHeader{Key: h.Key, Value: h.Value})
	}
	return one
}

// onWritten handles the result of a write actor. Appends that still awaited verification are never proposed.
func (a *Actor) onWritten(c *kit.Context, m produce.Done) {
	var key orderKey
	if one := a.open[m.Slot]; one != nil {
		key = orderKeyOf(&one.produce)
		a.writers.OnDone(c, m)
	}
	a.written(m)
	a.unhold(c, key, m.Slot)
}

func (a *Actor) written(m produce.Done) {
	one := a.take(m.Slot)
	if one == nil {
		return
	}
	p := &m.Response.Topics[0].Partitions[0]
	answer := local.Produced{Token: one.produce.Token, BaseOffset: p.BaseOffset}
	if code := protocol.Code(p.ErrorCode); code != protocol.None {
		text := ""
		if p.ErrorMessage != nil {
			text = *p.ErrorMessage
		}
		answer.Err = protocol.Errorf(code, "%s", text)
	}
	one.produce.ReplyTo.Tell(answer)
}
