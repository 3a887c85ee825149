package share

import (
	"encoding/binary"
	"time"

	"github.com/twmb/franz-go/pkg/kmsg"

	"github.com/chronik-go/chronik/actors/coordinator/shares/window"
	"github.com/chronik-go/chronik/actors/kit"
	"github.com/chronik-go/chronik/actors/metadata/image"
	"github.com/chronik-go/chronik/actors/request"
	"github.com/chronik-go/chronik/actors/request/fetch"
	"github.com/chronik-go/chronik/protocol"
	"github.com/chronik-go/chronik/storage/partitionlog"
)

// respond sends the response to the connection.
func (a *Actor) respond(c *kit.Context, w *pendingRequest) {
	endpoints := a.resolveHints(w)
	if !w.isFetch() {
		c.Parent().Tell(request.Done{Slot: w.slot, Body: w.acknowledgeResponse(endpoints)})
		return
	}
	conn := c.Parent()
	for _, one := range w.results {
		if one.holding != nil && !one.holding.Take() {
			return // The actor has been replaced, and the region released.
		}
		switch replica := a.env.Replicas.LookupID(one.Topic, one.Partition); {
		case replica == nil:
		case one.region.Length > 0:
			replica.Sent(one.region, one.ranges[0].First)
			a.client.Tenants.Fetched(replica.Topic, one.region.Length)
		case one.jobs != nil:
			replica.SentJobs(len(one.jobs), window.Count(one.ranges))
			a.client.Tenants.Fetched(replica.Topic, int64(len(one.jobs)))
		}
	}
	conn.Tell(fetch.NewDone(w.slot, w.frame(endpoints)))
}

// resolveHints returns the endpoints of the results' leaders, and clears the leaders that have none.
func (a *Actor) resolveHints(w *pendingRequest) (hints request.LeaderHints) {
	for _, one := range w.results {
		if !hints.Add(a.env, a.client.Listener, one.leader) {
			one.leader = nil
		}
	}
	return hints
}

// acknowledgeResponse returns the response to a ShareAcknowledge.
func (w *pendingRequest) acknowledgeResponse(endpoints request.LeaderHints) *kmsg.ShareAcknowledgeResponse {
	response := kmsg.NewPtrShareAcknowledgeResponse()
	response.ErrorCode = int16(w.code)
	response.AcquisitionLockTimeoutMillis = int32(w.lock / time.Millisecond)
	for _, one := range w.results {
		if n := len(response.Topics); n == 0 || response.Topics[n-1].TopicID != one.Topic {
			topic := kmsg.NewShareAcknowledgeResponseTopic()
			topic.TopicID = one.Topic
			response.Topics = append(response.Topics, topic)
		}
		partition := kmsg.NewShareAcknowledgeResponseTopicPartition()
		partition.Partition, partition.ErrorCode = one.Partition, int16(one.acknowledged)
		partition.CurrentLeader.LeaderID, partition.CurrentLeader.LeaderEpoch = one.leaderHint()
		topic := &response.Topics[len(response.Topics)-1]
		topic.Partitions = append(topic.Partitions, partition)
	}
	for _, one := range endpoints {
		endpoint := kmsg.NewShareAcknowledgeResponseNodeEndpoint()
		endpoint.NodeID, endpoint.Host, endpoint.Port, endpoint.Rack = one.Node, one.Host, one.Port, one.Rack
		response.NodeEndpoints = append(response.NodeEndpoints, endpoint)
	}
	return response
}

// leaderHint returns the field CurrentLeader, which is not optional in the responses of share groups.
func (a *result) leaderHint() (node, epoch int32) {
	if a.leader == nil {
		return -1, -1
	}
	return a.leader.Node, int32(a.leader.Epoch)
}

// Failure returns the response to a request whose actor has failed. The session has ended with the actor, and
// the code makes clients open a new one.
func Failure(r *protocol.Request) kmsg.Response {
	if _, acknowledges := r.Body.(*kmsg.ShareAcknowledgeRequest); acknowledges {
		response := kmsg.NewPtrShareAcknowledgeResponse()
		response.ErrorCode = int16(protocol.ShareSessionNotFound)
		return response
	}
	response := kmsg.NewPtrShareFetchResponse()
	response.ErrorCode = int16(protocol.ShareSessionNotFound)
	return response
}

// frame returns the response to a ShareFetch as it goes to the socket. kmsg could encode it too, but only
// with the records in memory; here they are file regions. A test compares the two byte by byte.
//
//	| throttle int32 | error int16 | message | lock timeout int32 | topics | node endpoints | tags |
//	topic      | id | partitions | tags |
//	partition  | index int32 | error int16 | message | acknowledge error int16 | message |
//	           | leader int32, epoch int32, tags | records |
//	           | acquired: first int64, last int64, count int16, tags | tags |
func (w *pendingRequest) frame(endpoints request.LeaderHints) fetch.Frame {
	e := encoder{buf: make([]byte, 4, 64+96*len(w.results))}
	e.buf = protocol.AppendResponseHeader(e.buf, w.header, true)
	e.int32(0) // throttle time
	e.int16(int16(w.code))
	e.null()
	e.int32(int32(w.lock / time.Millisecond))
	topics := w.byTopic()
	e.length(len(topics))
	for _, results := range topics {
		e.buf = append(e.buf, results[0].Topic[:]...)
		e.length(len(results))
		for _, one := range results {
			e.partition(one)
		}
		e.noTags()
	}
	e.length(len(endpoints))
	for _, one := range endpoints {
		e.int32(one.Node)
		e.text(one.Host)
		e.int32(one.Port)
		if one.Rack == nil {
			e.null()
		} else {
			e.text(*one.Rack)
		}
		e.noTags()
	}
	e.noTags()
	frame := fetch.NewFrame(e.buf, e.splices)
	binary.BigEndian.PutUint32(frame.Bytes, uint32(frame.Size()-4))
	return frame
}

// byTopic groups the results by topic, in the order of first occurrence. If a topic occurred twice in a
// response, clients would keep the partitions of only one entry.
func (w *pendingRequest) byTopic() [][]*result {
	var topics [][]*result
	indexes := make(map[image.TopicID]int, 1)
	for _, one := range w.results {
		index, known := indexes[one.Topic]
		if !known {
			index = len(topics)
			indexes[one.Topic] = index
			topics = append(topics, nil)
		}
		topics[index] = append(topics[index], one)
	}
	return topics
}

// encoder appends wire primitives in the flexible form.
type encoder struct {
	buf     []byte
	splices []fetch.Splice
}

func (e *encoder) int16(v int16) { e.buf = binary.BigEndian.AppendUint16(e.buf, uint16(v)) }
func (e *encoder) int32(v int32) { e.buf = binary.BigEndian.AppendUint32(e.buf, uint32(v)) }
func (e *encoder) int64(v int64) { e.buf = binary.BigEndian.AppendUint64(e.buf, uint64(v)) }
func (e *encoder) length(n int)  { e.buf = binary.AppendUvarint(e.buf, uint64(n)+1) }
func (e *encoder) null()         { e.buf = append(e.buf, 0) }
func (e *encoder) noTags()       { e.buf = append(e.buf, 0) }

func (e *encoder) text(s string) {
	e.length(len(s))
	e.buf = append(e.buf, s...)
}

func (e *encoder) partition(one *result) {
	e.int32(one.Partition)
	e.int16(int16(one.code))
	e.null()
	e.int16(int16(one.acknowledged))
	e.null()
	node, epoch := one.leaderHint()
	e.int32(node)
	e.int32(epoch)
	e.noTags()
	e.length(int(one.region.Length) + len(one.jobs))
	e.buf = append(e.buf, one.jobs...)
	if one.region.Length > 0 {
		e.splices = append(e.splices, fetch.Splice{At: len(e.buf), Region: one.region})
		one.region = partitionlog.Region{}
	}
	e.length(len(one.ranges))
	for _, r := range one.ranges {
		e.int64(int64(r.First))
		e.int64(int64(r.Last))
		e.int16(r.Deliveries)
		e.noTags()
	}
	e.noTags()
}
