package conn

import (
	"errors"
	"slices"
	"testing"
	"time"

	"github.com/twmb/franz-go/pkg/kmsg"

	"github.com/chronik-go/chronik/actors/frontend/requestfault"
	"github.com/chronik-go/chronik/actors/kit"
	"github.com/chronik-go/chronik/actors/kit/kittest"
	"github.com/chronik-go/chronik/actors/metadata/interbroker"
	"github.com/chronik-go/chronik/actors/request/fetch"
	"github.com/chronik-go/chronik/protocol"
)

// The tests of this file run the parts without an Actor.

func requestWithKey(key kmsg.Key) *protocol.Request {
	return &protocol.Request{Header: protocol.Header{Key: int16(key)}}
}

func TestAParkedRequestWaitsForAnotherKindAndForUnsentReplies(t *testing.T) {
	limits := Settings{MaxQueuedBytes: 4}.withDefaults()
	p := pipeline{parked: []received{{request: requestWithKey(kmsg.ListOffsets)}}}
	number := p.open(&pending{request: requestWithKey(kmsg.Produce)}, false)
	if p.mayUnpark(&limits) || !p.mayBegin(&received{request: requestWithKey(kmsg.Produce)}) {
		t.Error("only another Produce may begin beside a Produce")
	}
	p.fill(number, kmsg.Produce, &reply{Frame: fetch.Frame{Bytes: []byte("12345")}})
	if p.collect(); len(p.ready) != 1 || !p.mayBegin(&p.parked[0]) || p.mayUnpark(&limits) || p.idle() {
		t.Errorf("got %+v, want a ready reply that fills the queue", p)
	}
	if limits.MaxQueuedBytes = 5; !p.mayUnpark(&limits) {
		t.Error("the request stays parked although the reply fits")
	}
}

func TestTheProduceQueueKeepsItsOrderAndNoMemory(t *testing.T) {
	q := produceQueue{{number: 3}, {number: 4}}
	if q.pop(); q.isFirst(3) || !q.isFirst(4) {
		t.Errorf("got %v", q)
	}
	q.pop()
	if q.pop(); q != nil {
		t.Errorf("got %v, want nil", q)
	}
}

func TestNoDelayOutlastsTheBeginningOfAShutdown(t *testing.T) {
	var f injection
	first, second := f.newDelay(&requestfault.Hit{}), f.newDelay(&requestfault.Hit{})
	if f.onDelayOver(delayOver{first}); first.holds() || !second.holds() {
		t.Error("a timer ends exactly its own delay")
	}
	if f.stop(); second.holds() || f.newDelay(&requestfault.Hit{}).holds() || len(f.delays) > 0 {
		t.Error("a delay holds during the shutdown")
	}
}

func TestAwaitedOffsetsAreOverdueAfterTwoMisses(t *testing.T) {
	w := awaitedOffsets{announcement: &kmsg.AddOffsetsToTxnRequest{}, token: 1}
	miss := interbroker.Answered{Token: 1, Response: &kmsg.DescribeProducersResponse{
		Topics: []kmsg.DescribeProducersResponseTopic{{Partitions: make([]kmsg.DescribeProducersResponseTopicPartition, 1)}},
	}}
	failure := interbroker.Answered{Token: 1}
	for step, m := range []interbroker.Answered{miss, failure, miss, miss, miss} {
		if got := w.areOverdue(m); got != (step == 3) {
			t.Errorf("step %d: got %t", step, got)
		}
	}
}

func TestACredentialFailsItsCheckOnlyIfItIsRevoked(t *testing.T) {
	for _, revoked := range []error{nil, errors.New("revoked")} {
		r := credential{validity: func() (time.Time, error) { return time.Time{}, revoked }}
		if got := r.check(nil); got != revoked {
			t.Errorf("got %v, want %v", got, revoked)
		}
	}
}

func TestAPooledConnectionHasNoOrder(t *testing.T) {
	o := connectionOrder{oldHandshake: true}
	if o.of(&kmsg.TxnOffsetCommitRequest{Version: 3}) != nil || o.of(&kmsg.TxnOffsetCommitRequest{}) == nil {
		t.Error("only a flexible request after the old handshake is unordered")
	}
}

// spawnOwner starts an actor that stands in for the Actor of a part. It runs each func(*kit.Context) that it
// is told, and passes other messages to receive.
func spawnOwner(t *testing.T, receive func(message any)) (kit.Address, *kittest.Clock) {
	system, clock := kittest.NewInline(t)
	return system.Spawn("owner", kit.Spec{New: func() kit.Actor {
		return kit.Func(func(c *kit.Context) {
			if run, is := c.Message().(func(*kit.Context)); is {
				run(c)
			} else {
				receive(c.Message())
			}
		})
	}}), clock
}

// noting returns the spec of a child that adds its name to names for each message of type M.
func noting[M any](names *[]string) kit.Spec {
	return kit.Spec{New: func() kit.Actor {
		return kit.Func(func(c *kit.Context) {
			if _, is := c.Message().(M); is {
				*names = append(*names, c.Self().Name())
			}
		})
	}}
}

func TestChildrenOfAReusedCorrelationIDHaveDistinctNames(t *testing.T) {
	owner, _ := spawnOwner(t, func(any) {})
	s := children{throttle: new(throttle)}
	var started []string
	for _, correlation := range []int32{7, 7, -1} {
		owner.Tell(func(c *kit.Context) { s.spawn(c, "call", correlation, noting[kit.Started](&started)) })
	}
	if want := []string{"call-7.1", "call-7.2", "call-4294967295.3"}; !slices.Equal(started, want) {
		t.Errorf("got %q, want %q", started, want)
	}
}

func TestOnlyTheFetchersAmongTheChildrenAreTold(t *testing.T) {
	owner, _ := spawnOwner(t, func(any) {})
	s := children{throttle: new(throttle)}
	var told []string
	var call kit.Address
	owner.Tell(func(c *kit.Context) {
		call = s.spawn(c, "call", 1, noting[fetch.Hurry](&told))
		s.fetcher = s.spawn(c, "fetch", 1, noting[fetch.Hurry](&told))
	})
	s.tellFetchers(fetch.Hurry{})
	owner.Tell(func(c *kit.Context) { s.shareFetcher = s.spawn(c, "share", 1, noting[fetch.Hurry](&told)) })
	s.tellFetchers(fetch.Hurry{})
	if want := []string{"fetch-1.2", "fetch-1.2", "share-1.3"}; !slices.Equal(told, want) {
		t.Errorf("got %q, want %q", told, want)
	}
	if s.isFetcher(call) || !s.isFetcher(s.fetcher) || !s.isFetcher(s.shareFetcher) {
		t.Error("the fetchers are exactly the fetch actor and the share actor")
	}
}
