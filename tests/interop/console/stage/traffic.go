package stage

import (
	"context"
	"errors"
	"fmt"
	"math"
	"math/rand/v2"
	"sync"
	"time"

	"github.com/twmb/franz-go/pkg/kadm"
	"github.com/twmb/franz-go/pkg/kgo"
)

// trafficTick is the interval at which the programs of Traffic produce or poll.
const trafficTick = 500 * time.Millisecond

// program is a producer or a consumer of a small shop.
type program struct {
	id, topic string
	group     kgo.Opt // It is nil for a producer.
	perSecond float64 // A producer averages this many records, and a consumer handles at most this many.
	hotKey    float64 // This fraction of the produced records has one and the same key.
}

// Traffic runs producers with varying rates until ctx ends, and consumers that keep up, catch up and fall
// behind. The topic shipments is skewed. It needs the topics of Furnish.
func (s *Stage) Traffic(ctx context.Context) error {
	programs := []program{
		{id: "checkout", topic: "orders", perSecond: 400},
		{id: "payment-gateway", topic: "payments", perSecond: 150},
		{id: "warehouse", topic: "shipments", perSecond: 120, hotKey: 0.5},
		{id: "auth-service", topic: "audit.events", perSecond: 20},
		{id: "billing-service", topic: "orders", group: kgo.ConsumerGroup("billing"), perSecond: 5000},
		{id: "indexer", topic: "orders", group: kgo.ConsumerGroup("search-index"), perSecond: 340},
		{id: "fraud-model", topic: "payments", group: kgo.ConsumerGroup("fraud-check"), perSecond: 190},
		{id: "label-printer", topic: "shipments", group: kgo.ShareGroup("labels"), perSecond: 5000},
	}
	if err := s.prepareTraffic(ctx); err != nil {
		return err
	}
	var all sync.WaitGroup
	errs := make([]error, len(programs))
	for i, one := range programs {
		all.Go(func() { errs[i] = s.runProgram(ctx, one) })
	}
	all.Wait()
	return errors.Join(errs...)
}

// prepareTraffic writes a backlog of payments, and deletes the hostile group, which would spoil pictures.
func (s *Stage) prepareTraffic(ctx context.Context) error {
	client, err := s.Client()
	if err != nil {
		return err
	}
	defer client.Close()
	if _, err := kadm.NewClient(client).DeleteGroup(ctx, Hostile); err != nil {
		return err
	}
	return client.ProduceSync(ctx, program{topic: "payments"}.records(12_000)...).FirstErr()
}

func (s *Stage) runProgram(ctx context.Context, p program) error {
	options := []kgo.Opt{kgo.ClientID(p.id), kgo.ProducerLinger(trafficTick / 10)}
	if p.group != nil {
		// With small fetches, a consumer that is behind reads evenly instead of in bursts.
		options = append(options, p.group, kgo.ConsumeTopics(p.topic), kgo.FetchMaxWait(trafficTick),
			kgo.FetchMaxPartitionBytes(8<<10))
	}
	client, err := s.Client(options...)
	if err != nil {
		return err
	}
	defer client.Close()
	tick := time.NewTicker(trafficTick)
	defer tick.Stop()
	perTick := p.perSecond * trafficTick.Seconds()
	for phase := p.perSecond; ; phase += trafficTick.Seconds() {
		select {
		case <-ctx.Done():
			return nil
		case <-tick.C:
		}
		if p.group != nil {
			client.PollRecords(ctx, int(perTick))
			continue
		}
		load := 1 + 0.35*math.Sin(phase/17) + 0.2*math.Sin(phase/6)
		for _, record := range p.records(int(perTick * load)) {
			client.Produce(ctx, record, nil)
		}
	}
}

func (p program) records(count int) []*kgo.Record {
	records := make([]*kgo.Record, count)
	for i := range records {
		customer := rand.IntN(5000)
		if rand.Float64() < p.hotKey {
			customer = 1
		}
		records[i] = &kgo.Record{
			Topic: p.topic, Key: fmt.Appendf(nil, "customer-%d", customer),
			Value: fmt.Appendf(nil, `{"id":"%016x","items":[{"sku":"lamp-%d","quantity":%d}],"total":%d.95}`,
				rand.Uint64(), rand.IntN(40), 1+rand.IntN(3), rand.IntN(200)),
			Headers: []kgo.RecordHeader{{Key: "source", Value: []byte("shop")}},
		}
	}
	return records
}
