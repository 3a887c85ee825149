package conn

import (
	"errors"
	"testing"
	"time"

	"github.com/twmb/franz-go/pkg/kmsg"

	"github.com/chronik-go/chronik/actors/frontend/requestfault"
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
