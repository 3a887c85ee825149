package embedding

import (
	"fmt"
	"slices"
	"testing"
	"testing/synctest"
	"time"

	"github.com/asynkron/protoactor-go/actor"
	"github.com/twmb/franz-go/pkg/kgo"

	"github.com/chronik-go/chronik/actors/broker"
)

// recreateOrders deletes the topic, and creates it again with the numbers from 100 up to 400.
func recreateOrders(p *program) {
	_, err := p.admin().DeleteTopic(p.t.Context(), "orders")
	must(p.t, err)
	p.createTopic("orders", 1)
	var records []*kgo.Record
	for n := 100; n < 400; n++ {
		records = append(records, &kgo.Record{Topic: "orders", Value: fmt.Append(nil, n)})
	}
	must(p.t, p.client().ProduceSync(p.t.Context(), records...).FirstErr())
}

// The child responds to a batch of the old topic when the new one exists, so its commit names the new topic.
func TestRecreatedTopicIsConsumedFromItsStart(t *testing.T) {
	for _, exactlyOnce := range []bool{false, true} {
		for _, restart := range []bool{false, true} {
			t.Run(fmt.Sprintf("exactly once %v, restart %v", exactlyOnce, restart), func(t *testing.T) {
				synctest.Test(t, func(t *testing.T) { recreateDuringBatch(t, exactlyOnce, restart) })
			})
		}
	}
}

func recreateDuringBatch(t *testing.T, exactlyOnce, restart bool) {
	p, events := startOrders(t, 100)
	var got collector
	resume, options := make(chan struct{}), billing
	options.ExactlyOnce = exactlyOnce
	handle := func(c actor.Context, batch broker.Batch) {
		<-resume
		got.handle(c, batch)
	}
	group := p.group(options, handle)
	time.Sleep(20 * time.Second)
	if !restart {
		recreateOrders(p)
		close(resume)
	} else {
		stopped := p.system.Root.RequestFuture(group, broker.Stop{Within: time.Minute}, time.Hour)
		recreateOrders(p)
		close(resume)
		must(t, stopped.Wait())
		group = p.group(options, handle)
	}
	got.expectNumbers(t, 0, 400)
	expectCaughtUp(p, group)
	if sum := committedByBilling(p); sum != 300 {
		t.Errorf("committed offset %d, want 300", sum)
	}
	if (!restart || exactlyOnce) && len(events.of(broker.RecordsLost)) == 0 {
		t.Error("the new topic was not reported")
	}
}

func TestLatestSkipsNothingOfARecreatedTopic(t *testing.T) {
	synctest.Test(t, func(t *testing.T) {
		server, _ := startOrders(t, 100)
		p, _ := connectRemote(server, broker.RemoteOptions{})
		var got collector
		options, events := billing, p.groupEvents()
		options.From = broker.Latest
		expectCaughtUp(p, p.group(options, got.handle))
		recreateOrders(server)
		got.expectNumbers(t, 100, 400)
		if !slices.ContainsFunc(events.of(broker.RecordsLost), func(e broker.MemberEvent) bool {
			return e.Partition.Topic == "orders"
		}) {
			t.Error("the new topic was not reported")
		}
	})
}
