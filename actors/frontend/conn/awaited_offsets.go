package conn

import (
	"time"

	"github.com/twmb/franz-go/pkg/kmsg"

	"github.com/chronik-go/chronik/actors/coordinator/coordinatorkit"
	"github.com/chronik-go/chronik/actors/kit"
	"github.com/chronik-go/chronik/actors/metadata/image"
	"github.com/chronik-go/chronik/actors/metadata/interbroker"
	"github.com/chronik-go/chronik/actors/partition"
	"github.com/chronik-go/chronik/actors/request"
)

// After AddOffsetsToTxn, librdkafka looks for the group's coordinator to send TxnOffsetCommit. That search
// has no timer, and stops in two cases:
//
//   - FindCoordinator fails three times, which takes less time than an election.
//   - The coordinator in its cache is a broker that Metadata no longer lists.
//
// It goes on when any connection of the client opens or closes. So the connection that has served
// AddOffsetsToTxn closes if the group has a coordinator, and yet the offsets do not arrive there. Delaying
// FindCoordinator instead would hold up the records on its connection, and miss the second case.
const (
	offsetsInterval = time.Second
	// maxOffsetsMisses leaves time for the client's own retry, and for all nodes to learn the coordinator.
	maxOffsetsMisses = 2
	// offsetsClockSkew is how far the clock of the coordinator may lag. More costs a needless reconnection.
	offsetsClockSkew = 250 * time.Millisecond
)

// awaitedOffsets are the offsets that the client has announced.
type awaitedOffsets struct {
	announcement *kmsg.AddOffsetsToTxnRequest // nil if none are awaited
	since        time.Time
	token        uint64 // counts the announcements
	misses       int
	timer        kit.Timer // runs until it finds nothing awaited, so that transactions share it
}

// checkOffsets is the message of that timer.
type checkOffsets struct{}

// note begins or ends the wait according to a response.
func (w *awaitedOffsets) note(c *kit.Context, client *request.Client, body kmsg.Request, got kmsg.Response) {
	switch r := got.(type) {
	case *kmsg.EndTxnResponse, *kmsg.InitProducerIDResponse:
		w.announcement = nil
	case *kmsg.AddOffsetsToTxnResponse:
		if r.ErrorCode != 0 || !(*client).UsesLibrdkafka() {
			return
		}
		w.announcement, w.since, w.misses = body.(*kmsg.AddOffsetsToTxnRequest), c.Now(), 0
		w.token++
		if w.timer == nil {
			w.timer = c.Every(offsetsInterval, checkOffsets{})
		}
	}
}

// check asks the group's partition of __consumer_offsets for its producers.
func (w *awaitedOffsets) check(c *kit.Context, env *request.Env) {
	if w.announcement == nil && w.timer != nil {
		w.timer.Stop()
		w.timer = nil
	}
	if w.announcement == nil || c.Now().Sub(w.since) < offsetsInterval {
		return
	}
	topic := env.Image().Topic(image.OffsetsTopic)
	node := env.Coordinator(image.OffsetsTopic, w.announcement.Group)
	if topic == nil || node == partition.NoLeader {
		w.misses = 0
		return
	}
	index := coordinatorkit.PartitionOf(w.announcement.Group, int32(len(topic.Partitions)))
	describe := &kmsg.DescribeProducersRequest{
		Topics: []kmsg.DescribeProducersRequestTopic{{Topic: topic.Name, Partitions: []int32{index}}},
	}
	interbroker.Call(env.Brokers, interbroker.Ask{
		Node: node, Request: describe, Timeout: offsetsInterval, ReplyTo: c.Self(), Token: w.token,
	})
}

// areOverdue ends the wait if the offsets have arrived or are overdue, and reports whether they are overdue.
func (w *awaitedOffsets) areOverdue(m interbroker.Answered) bool {
	if w.announcement == nil || m.Token != w.token {
		return false
	}
	r, is := m.Response.(*kmsg.DescribeProducersResponse)
	if !is || len(r.Topics) != 1 || len(r.Topics[0].Partitions) != 1 ||
		r.Topics[0].Partitions[0].ErrorCode != 0 {
		w.misses = 0
		return false
	}
	earliest := w.since.Add(-offsetsClockSkew).UnixMilli()
	for _, p := range r.Topics[0].Partitions[0].ActiveProducers {
		hasWritten := p.CurrentTxnStartOffset >= 0 && p.LastTimestamp >= earliest
		if p.ProducerID == w.announcement.ProducerID && hasWritten {
			w.announcement = nil
			return false
		}
	}
	if w.misses++; w.misses >= maxOffsetsMisses {
		w.announcement = nil
	}
	return w.announcement == nil
}
