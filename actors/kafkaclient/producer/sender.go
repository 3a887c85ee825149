package producer

import (
	"cmp"
	"math"
	"slices"
	"time"

	"github.com/twmb/franz-go/pkg/kmsg"

	"github.com/chronik-go/chronik/actors/kafkaclient"
	"github.com/chronik-go/chronik/actors/kit"
	"github.com/chronik-go/chronik/protocol"
	"github.com/chronik-go/chronik/protocol/batch"
)

const (
	// eagerRequests is the number of requests in flight to a leader from which only full batches are sent.
	eagerRequests = 2
	// maxRequestBytes is the size at which a request takes no further batch.
	maxRequestBytes = 4 << 20
	// produceTimeout is how long a leader may wait for its replicas.
	produceTimeout = 10 * time.Second
)

// route is a connection to a leader.
type route struct {
	leader string
	// apart selects a second connection, for batches that may hold up or break the first one.
	apart bool
}

// request is a Produce request with the batches in it.
type request struct {
	route route
	parts []part
	bytes int
}

type part struct {
	queue *queue
	batch *pendingBatch
}

// flush sends what may be sent now, and fails what has waited too long.
func (w *writer) flush(c *kit.Context) {
	now := c.Now()
	for _, q := range w.active {
		if q.inFlight == 0 && len(q.batches) > 0 {
			w.expire(q, now)
		}
		q.active = len(q.batches) > 0
	}
	w.active = slices.DeleteFunc(w.active, func(q *queue) bool { return !q.active })
	if w.unresolved {
		w.metadata.Refresh(c)
	}
	if len(w.active) == 0 {
		return
	}
	if w.identity == nil {
		w.initProducerID(c)
		return
	}
	for requests := w.collect(c, now); len(requests) > 0; requests = w.collect(c, now) {
		for _, r := range requests {
			w.send(c, r)
		}
	}
}

// collect returns at most one request for each route, with at most one batch of each partition.
func (w *writer) collect(c *kit.Context, now time.Time) (requests []*request) {
	for i := range w.active {
		q := w.active[(w.rounds+i)%len(w.active)]
		if q.inFlight == len(q.batches) || q.topic.id != q.topic.ID {
			continue
		}
		to := q.nextRoute()
		if to.leader == "" {
			w.metadata.Refresh(c)
			continue
		}
		limit := eagerRequests
		if len(q.batches) > q.inFlight+1 {
			limit = maxInFlight
		}
		if w.requests[to] >= limit || !q.maySend(to, now) {
			continue
		}
		at := slices.IndexFunc(requests, func(r *request) bool { return r.route == to })
		if at < 0 {
			at, requests = len(requests), append(requests, &request{route: to})
		}
		if r := requests[at]; r.bytes < maxRequestBytes {
			b := w.seal(q)
			q.inFlight, q.route = q.inFlight+1, to
			r.parts, r.bytes = append(r.parts, part{q, b}), r.bytes+len(b.encoded)
		}
	}
	return requests
}

// nextRoute returns the route of the next batch. A partition whose replicas do not respond would delay each
// response on its connection, and a broker closes a connection at a request that exceeds its limit.
func (q *queue) nextRoute() route {
	stalled := q.lastErr != nil && protocol.CodeOf(q.lastErr) == protocol.RequestTimedOut
	return route{
		leader: q.topic.Leader(q.partition).Address,
		apart:  stalled || len(q.batches[q.inFlight].builder.Buffer) > maxRequestBytes,
	}
}

// seal returns the next batch to send, and gives it a sequence number unless it has one.
func (w *writer) seal(q *queue) *pendingBatch {
	b := q.batches[q.inFlight]
	if b.encoded != nil {
		return b
	}
	if q.next == nil {
		q.next = new(*w.identity)
	}
	options := batch.Options{Codec: w.codec, Producer: q.next, Transactional: w.transactionalID != nil}
	b.encoded, b.sequence = b.builder.Batch(options), q.next.Sequence
	q.next.Sequence = batch.AddSequence(q.next.Sequence, int32(len(b.entries)))
	q.lastBytes, q.lastCount = min(len(b.builder.Buffer), maxBatchBytes), len(b.entries)
	return b
}

func (w *writer) send(c *kit.Context, r *request) {
	slices.SortFunc(r.parts, func(a, b part) int { return a.compare(b.queue.topic.Name, b.queue.partition) })
	body := kmsg.NewPtrProduceRequest()
	body.TransactionID, body.Acks = w.transactionalID, -1
	// The records that wait behind a stalled partition need time for an attempt of their own.
	body.TimeoutMillis = int32(max(min(produceTimeout, w.options.Timeout/3).Milliseconds(), 1))
	for i, p := range r.parts {
		if i == 0 || p.queue.topic != r.parts[i-1].queue.topic {
			body.Topics = append(body.Topics,
				kmsg.ProduceRequestTopic{Topic: p.queue.topic.Name, TopicID: p.queue.topic.id})
		}
		last := &body.Topics[len(body.Topics)-1]
		last.Partitions = append(last.Partitions,
			kmsg.ProduceRequestTopicPartition{Partition: p.queue.partition, Records: p.batch.encoded})
	}
	w.requests[r.route]++
	w.rounds = (w.rounds + len(r.parts)) % len(w.active)
	call := kafkaclient.Call{
		Address: r.route.leader, Lane: w.lane, Request: body,
		Timeout: min(produceTimeout, w.options.Timeout) + 2*time.Second,
	}
	if r.route.apart {
		call.Lane += "-apart"
	}
	kafkaclient.Send(c, w.transport, call, func(c *kit.Context, response *kmsg.ProduceResponse, err error) {
		w.onResponse(c, r, body, response, err)
	})
}

func (p part) compare(topic string, partition int32) int {
	return cmp.Or(cmp.Compare(p.queue.topic.Name, topic), cmp.Compare(p.queue.partition, partition))
}

// initProducerID obtains the id of an idempotent producer.
func (w *writer) initProducerID(c *kit.Context) {
	if w.initializing {
		return
	}
	w.initializing = true
	requestProducerID(c, &kafkaclient.Coordinator{Transport: w.transport},
		func(_ *kit.Context, identity *batch.Producer, err error) {
			w.initializing, w.identity = false, identity
			for _, q := range w.active {
				if q.lastErr = err; err != nil && !kafkaclient.Retriable(err) && q.inFlight == 0 {
					w.failBatches(q, len(q.batches), err)
				}
			}
		})
}

func requestProducerID(c *kit.Context, from *kafkaclient.Coordinator,
	then func(*kit.Context, *batch.Producer, error),
) {
	kafkaclient.CoordinatorRequest[*kmsg.InitProducerIDResponse]{
		Build: func() kmsg.Request {
			r := kmsg.NewPtrInitProducerIDRequest()
			if from.Transactional {
				r.TransactionalID, r.TransactionTimeoutMillis = &from.Key, int32(transactionTimeout.Milliseconds())
			}
			return r
		},
		Check: func(r *kmsg.InitProducerIDResponse) error { return kafkaclient.ErrorOf(r.ErrorCode, nil) },
		Then: func(c *kit.Context, r *kmsg.InitProducerIDResponse, err error) {
			if err != nil {
				then(c, nil, err)
				return
			}
			then(c, &batch.Producer{ID: r.ProducerID, Epoch: r.ProducerEpoch}, nil)
		},
	}.Send(c, from)
}

// bumpEpoch raises the epoch with which queues start new sequences. After the last epoch the producer gets a
// new id. The epoch of a transaction belongs to its coordinator.
func (w *writer) bumpEpoch() {
	switch {
	case w.identity == nil || w.transactionalID != nil:
	case w.identity.Epoch < math.MaxInt16-1:
		w.identity.Epoch++
	default:
		w.identity = nil
	}
}
