package shares

import (
	"context"
	"errors"
	"math/rand/v2"
	"net"
	"sync"
	"sync/atomic"
	"testing"
	"time"

	"github.com/twmb/franz-go/pkg/kerr"
	"github.com/twmb/franz-go/pkg/kgo"

	"github.com/chronik-go/chronik/tests/harness/lab"
	"github.com/chronik-go/chronik/tests/harness/shares/history"
)

// shareFetch is the key of the request that delivers records.
const shareFetch = 78

// connections tracks a consumer's sockets, so that all can close at once as in a crash. It also records
// when each node was last asked for records.
type connections struct {
	recorder *recorder
	dial     func(ctx context.Context, network, address string) (net.Conn, error)

	mu    sync.Mutex
	dead  bool
	open  []net.Conn
	asked map[int32][]history.Span
}

func (l *connections) Dial(ctx context.Context, network, address string) (net.Conn, error) {
	conn, err := l.dial(ctx, network, address)
	l.mu.Lock()
	defer l.mu.Unlock()
	if err == nil && l.dead {
		_ = conn.Close()
		return nil, net.ErrClosed
	}
	if err == nil {
		l.open = append(l.open, conn)
	}
	return conn, err
}

func (l *connections) cut() {
	l.mu.Lock()
	defer l.mu.Unlock()
	l.dead = true
	for _, conn := range l.open {
		_ = conn.Close() // the node sees what a dead process leaves
	}
}

// OnBrokerE2E hears of each answer.
func (l *connections) OnBrokerE2E(node kgo.BrokerMetadata, key int16, e2e kgo.BrokerE2E) {
	if key != shareFetch || e2e.Err() != nil {
		return
	}
	now := l.recorder.now()
	l.mu.Lock()
	defer l.mu.Unlock()
	l.asked[node.NodeID] = append(l.asked[node.NodeID], history.Span{From: now - e2e.DurationE2E(), To: now})
}

// spanOf returns when a record was delivered that was decoded at some time: it is in the last answer of
// some node.
func (l *connections) spanOf(decoded time.Duration) history.Span {
	l.mu.Lock()
	defer l.mu.Unlock()
	span := history.Span{From: decoded, To: decoded}
	for _, answers := range l.asked {
		for i := len(answers) - 1; i >= 0; i-- {
			if answers[i].To <= decoded {
				span.From = min(span.From, answers[i].From)
				break
			}
		}
	}
	return span
}

// consumer is a member of the share group.
type consumer struct {
	t        *testing.T
	c        *lab.Cluster
	recorder *recorder
	name     string
	random   *rand.Rand
	calm     *atomic.Bool // accept everything and die no more
	done     *atomic.Bool

	connections *connections
	client      *kgo.Client
	mu          sync.Mutex
	acked       map[int32]bool // by partition: whether all acknowledgements since the last look were taken
}

func (w *consumer) join() error {
	w.connections = &connections{recorder: w.recorder, dial: w.c.Dial, asked: map[int32][]history.Span{}}
	w.acked = map[int32]bool{}
	var err error
	w.client, err = kgo.NewClient(append(w.c.Impatient(w.c.Seeds()[w.random.IntN(3)]),
		kgo.SeedBrokers(w.c.Seeds()...), kgo.Dialer(w.connections.Dial), kgo.WithHooks(w.connections),
		kgo.ShareGroup(group), kgo.ConsumeTopics(topic), kgo.FetchMaxWait(200*time.Millisecond),
		kgo.ShareMaxRecords(20), kgo.ShareMaxRecordsStrict(), kgo.ShareAckCallback(w.onAckResults))...)
	return err
}

func (w *consumer) onAckResults(_ *kgo.Client, results kgo.ShareAckResults) {
	w.mu.Lock()
	defer w.mu.Unlock()
	for _, one := range results {
		before, known := w.acked[one.Partition]
		w.acked[one.Partition] = one.Err == nil && (before || !known)
	}
}

// work takes records until it is told to end, or dies. It reports whether it is alive.
func (w *consumer) work() bool {
	if err := w.join(); err != nil {
		w.t.Error(err)
		return true
	}
	defer w.client.Close()
	for !w.done.Load() {
		ctx, cancel := context.WithTimeout(w.t.Context(), time.Second)
		fetches := w.client.PollFetches(ctx)
		cancel()
		fetches.EachError(w.pollFailed)
		records := fetches.Records()
		if len(records) == 0 {
			continue
		}
		w.note(records)
		switch chance := w.random.IntN(1000); {
		case w.calm.Load():
		case chance < 20:
			w.die()
			return false
		case chance < 23:
			lab.Pass(w.t.Context(), lock+time.Second)
		case chance < 100:
			w.acknowledge(records, func() history.AckType { return history.Renew })
		}
		w.acknowledge(records, w.ackType)
	}
	return true
}

// pollFailed classifies an error of a poll. A poll that found nothing ends with its context, and the client
// recovers by itself from a retriable error and from the loss of its membership.
func (w *consumer) pollFailed(topic string, partition int32, err error) {
	var session *kgo.ErrGroupSession
	switch {
	case errors.Is(err, context.DeadlineExceeded), w.t.Context().Err() != nil:
	case kerr.IsRetriable(err), errors.As(err, &session):
		w.t.Logf("consumer %s: poll %s-%d: %v", w.name, topic, partition, err)
	default:
		w.t.Errorf("consumer %s: poll %s-%d: %v", w.name, topic, partition, err)
	}
}

// die closes the consumer's connections. The fault lasts until every node has had CPU time since, which a
// round trip shows, and a second more.
func (w *consumer) die() {
	begun := w.recorder.now()
	w.connections.cut()
	for _, n := range w.c.Nodes {
		_ = n.Ready(w.t.Context()) // A node that is down has no connection to notice.
	}
	w.recorder.fault(w.name, history.Span{From: begun, To: w.recorder.now() + time.Second})
}

func (w *consumer) ackType() history.AckType {
	switch chance := w.random.IntN(100); {
	case w.calm.Load() || chance < 80:
		return history.Accept
	case chance < 95:
		return history.Release
	default:
		return history.Reject
	}
}

func recordOf(r *kgo.Record) history.Record {
	return history.Record{Topic: r.Topic, Partition: r.Partition, Offset: r.Offset}
}

func (w *consumer) note(records []*kgo.Record) {
	all := make([]history.Delivery, len(records))
	for i, r := range records {
		decoded := r.AcquisitionDeadline().Add(-lock).Sub(w.recorder.begun)
		all[i] = history.Delivery{
			Record: recordOf(r), Consumer: w.name, Count: int16(r.DeliveryCount()), When: w.connections.spanOf(decoded),
		}
	}
	w.recorder.deliver(all)
}

// acknowledge acknowledges each record, and waits for the answers.
func (w *consumer) acknowledge(records []*kgo.Record, ackType func() history.AckType) {
	w.mu.Lock()
	clear(w.acked)
	w.mu.Unlock()
	all := make([]history.Acknowledgement, len(records))
	begun := w.recorder.now()
	for i, r := range records {
		all[i] = history.Acknowledgement{Record: recordOf(r), Consumer: w.name, Type: ackType()}
		r.Ack(kgo.AckStatus(all[i].Type))
	}
	ctx, cancel := context.WithTimeout(w.t.Context(), lab.Patience)
	defer cancel()
	err := w.client.FlushAcks(ctx)
	w.mu.Lock()
	defer w.mu.Unlock()
	for i := range all {
		all[i].When = history.Span{From: begun, To: w.recorder.now()}
		if err == nil && w.acked[all[i].Partition] {
			all[i].Outcome = history.Done
		}
	}
	w.recorder.acknowledge(all)
}
