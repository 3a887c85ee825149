package coordinator

import (
	"maps"
	"slices"
	"time"

	"github.com/twmb/franz-go/pkg/kmsg"

	"github.com/chronik-go/chronik/actors/coordinator/transactions/transaction"
	"github.com/chronik-go/chronik/actors/kit"
	"github.com/chronik-go/chronik/actors/metadata"
	"github.com/chronik-go/chronik/actors/metadata/controller"
	"github.com/chronik-go/chronik/actors/metadata/interbroker"
	"github.com/chronik-go/chronik/protocol"
)

// markersVersion is the version of WriteTxnMarkers that is sent. markersTimeout bounds one request.
const (
	markersVersion = 2
	markersTimeout = 10 * time.Second
)

// route queues markers for their partition leaders, and checks whether unknown partitions exist.
func (a *Actor) route(c *kit.Context, items []*pendingMarker) {
	for _, one := range a.markers.route(c.Now(), items, a.options.Leader) {
		a.checkExists(c, one.tp)
	}
}

// checkExists asks the controller whether a partition that is missing from the local image exists. It uses a
// validate-only CreatePartitions without assignments, so that the answer does not depend on the capacity of
// the brokers. At most one check per topic is pending.
func (a *Actor) checkExists(c *kit.Context, tp transaction.TopicPartition) {
	if a.markers.checking[tp.Topic] {
		return
	}
	a.markers.last++
	a.markers.checking[tp.Topic] = true
	a.markers.checks[a.markers.last] = tp
	metadata.Call(a.options.Metadata, replyTimeout, metadata.Submit{
		Request: controller.CreatePartitions{
			Topic: tp.Topic, Count: tp.Partition + 1, Assigned: true, ValidateOnly: true,
		},
		Timeout: markersTimeout, ReplyTo: c.Self(), Token: a.markers.last,
	})
}

// onSubmitted handles the result of checkExists. The partition does not exist if the topic is unknown, or if
// the request fails only because it lacks assignments or the topic is internal. INVALID_PARTITIONS means that
// the partition exists and the local image is stale.
func (a *Actor) onSubmitted(c *kit.Context, m metadata.Submitted) {
	tp, open := a.markers.checks[m.Token]
	if !open {
		return
	}
	delete(a.markers.checks, m.Token)
	delete(a.markers.checking, tp.Topic)
	code := protocol.CodeOf(m.Err)
	topicGone := code == protocol.UnknownTopicOrPartition
	if code != protocol.InvalidReplicaAssignment && code != protocol.InvalidTopicException && !topicGone {
		return // The check is repeated when the markers are retried.
	}
	gone := a.markers.gone(tp, topicGone)
	if len(gone) > 0 {
		c.Log().Info().Str("topic", tp.Topic).Int("markers", len(gone)).
			Msg("skipped transaction markers for deleted partitions")
	}
	a.markersDone(c, gone)
}

// markersDone reports finished markers to the core.
func (a *Actor) markersDone(c *kit.Context, items []*pendingMarker) {
	for _, one := range items {
		a.core.markerWritten(c.Now(), one.id, one.tp)
	}
}

// send sends the queued markers.
func (a *Actor) send(c *kit.Context) {
	for _, node := range slices.Sorted(maps.Keys(a.markers.queues)) {
		for token, items, ok := a.markers.take(node); ok; token, items, ok = a.markers.take(node) {
			a.tell(c, token, node, items)
		}
	}
	for token, node, items, ok := a.markers.takeSlow(); ok; token, node, items, ok = a.markers.takeSlow() {
		a.tell(c, token, node, items)
	}
}

func (a *Actor) tell(c *kit.Context, token uint64, node int32, items []*pendingMarker) {
	interbroker.Call(a.options.Brokers, interbroker.Ask{
		Node: node, Request: a.request(items), Timeout: markersTimeout, ReplyTo: c.Self(), Token: token,
	})
}

// request builds a WriteTxnMarkers request. Adjacent markers of one transaction share an entry.
func (a *Actor) request(items []*pendingMarker) *kmsg.WriteTxnMarkersRequest {
	r := kmsg.NewPtrWriteTxnMarkersRequest()
	r.Version = markersVersion
	for i, one := range items {
		if i == 0 || items[i-1].id != one.id {
			marker := kmsg.NewWriteTxnMarkersRequestMarker()
			marker.ProducerID, marker.ProducerEpoch = one.producer.ID, one.producer.Epoch
			marker.Committed, marker.CoordinatorEpoch = one.commit, int32(a.options.Epoch)
			marker.TransactionVersion = int8(one.txnVersion)
			r.Markers = append(r.Markers, marker)
		}
		marker := &r.Markers[len(r.Markers)-1]
		if n := len(marker.Topics); n == 0 || marker.Topics[n-1].Topic != one.tp.Topic {
			topic := kmsg.NewWriteTxnMarkersRequestMarkerTopic()
			topic.Topic = one.tp.Topic
			marker.Topics = append(marker.Topics, topic)
		}
		topic := &marker.Topics[len(marker.Topics)-1]
		topic.Partitions = append(topic.Partitions, one.tp.Partition)
	}
	return r
}

// resultKey identifies the result of one marker in a WriteTxnMarkers response.
type resultKey struct {
	producer int64
	tp       transaction.TopicPartition
}

// onAnswered handles a WriteTxnMarkers response. A marker without a result counts as timed out.
func (a *Actor) onAnswered(c *kit.Context, m interbroker.Answered) {
	codes := map[resultKey]protocol.Code{}
	if response, is := m.Response.(*kmsg.WriteTxnMarkersResponse); is {
		for _, marker := range response.Markers {
			for _, topic := range marker.Topics {
				for _, p := range topic.Partitions {
					tp := transaction.TopicPartition{Topic: topic.Topic, Partition: p.Partition}
					codes[resultKey{marker.ProducerID, tp}] = protocol.Code(p.ErrorCode)
				}
			}
		}
	}
	done, fenced := a.markers.onResponse(c.Now(), m.Token, func(one *pendingMarker) protocol.Code {
		if code, known := codes[resultKey{one.producer.ID, one.tp}]; known {
			return code
		}
		return protocol.RequestTimedOut
	})
	for _, one := range fenced {
		c.Log().Warn().Str("id", one.id).Str("topic", one.tp.Topic).Int32("partition", one.tp.Partition).
			Msg("partition refused a transaction marker: it knows a later coordinator")
	}
	a.markersDone(c, done)
}

// arm sets the timer for the earliest retry or timeout.
func (a *Actor) arm(c *kit.Context) {
	next := earlier(a.markers.next(), earlier(a.core.parked.waiting.Next(), a.core.delayed.waiting.Next()))
	if a.hold != nil {
		next = earlier(next, a.hold.until)
	}
	if next = earlier(next, a.core.completions.due); next.IsZero() {
		return
	}
	if a.timer.IsSet() && !next.Before(a.timerFor) {
		return
	}
	a.timerFor = next
	a.timer.Set(c, max(next.Sub(c.Now()), markerBackoff.Min/2), again{})
}

// earlier returns the earlier of two times, ignoring a zero time.
func earlier(a, b time.Time) time.Time {
	if a.IsZero() || !b.IsZero() && b.Before(a) {
		return b
	}
	return a
}
