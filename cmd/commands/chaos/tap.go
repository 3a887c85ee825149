package chaos

import (
	"slices"
	"sync"
	"time"

	"github.com/twmb/franz-go/pkg/kbin"
	"github.com/twmb/franz-go/pkg/kmsg"
)

// tap reads the frames of one connection of an instance. It passes on what it cannot decode.
type tap struct {
	*instance
	pending sync.Map // has the kmsg.Request of each correlation id whose response matters
}

// clientIDAt is the position of the client id in a request, after the API, its version and the correlation
// id.
const clientIDAt = 2 + 2 + 4

// Request implements relay.Tap.
func (t *tap) Request(frame []byte) []byte {
	header := kbin.Reader{Src: frame}
	key, version, correlation := header.Int16(), header.Int16(), header.Int32()
	clientID := header.NullableString()
	request := kmsg.RequestForKey(key)
	if !header.Ok() || request == nil {
		return frame
	}
	if clientID == nil || *clientID == "" { // A fault on requests finds the program by its client id.
		clientID = new("program")
		frame = slices.Concat(frame[:clientIDAt], kbin.AppendString(nil, *clientID), header.Src)
	}
	t.connected.Store(true)
	t.run.clientIDs.Store(kmsg.Key(key), *clientID)
	t.run.schedule.Traffic.Note(kmsg.Key(key))
	if request.SetVersion(version); request.IsFlexible() {
		kmsg.SkipTags(&header)
	}
	if version > request.MaxVersion() || request.ReadFrom(header.Src) != nil {
		return frame
	}
	t.run.warnOf(request)
	before, awaitsResponse := t.learn(request)
	if awaitsResponse {
		t.pending.Store(correlation, request)
	}
	return t.reach(before, frame)
}

// learn notes what a request says about the program, and returns the moment that it stands for.
func (t *tap) learn(request kmsg.Request) (before moment, awaitsResponse bool) {
	switch request := request.(type) {
	case *kmsg.FetchRequest, *kmsg.ShareFetchRequest:
		t.works.Store(true)
		return none, true
	case *kmsg.ProduceRequest:
		t.works.CompareAndSwap(false, t.run.Feed == "")
		t.endWork()
		return beforeWrite, request.Acks != 0
	case *kmsg.OffsetCommitRequest:
		t.addMember(kmsg.Heartbeat, request.Group, "")
		t.endWork()
		return beforeCommit, true
	case *kmsg.EndTxnRequest, *kmsg.ShareAcknowledgeRequest:
		t.endWork()
		return beforeCommit, true
	case *kmsg.TxnOffsetCommitRequest:
		t.addMember(kmsg.Heartbeat, request.Group, "")
	case *kmsg.JoinGroupRequest:
		t.addMember(kmsg.Heartbeat, request.Group, request.MemberID)
		return none, true
	case *kmsg.HeartbeatRequest:
		t.addMember(kmsg.Heartbeat, request.Group, request.MemberID)
	case *kmsg.ConsumerGroupHeartbeatRequest:
		t.addMember(kmsg.ConsumerGroupHeartbeat, request.Group, request.MemberID)
	case *kmsg.ShareGroupHeartbeatRequest:
		t.addMember(kmsg.ShareGroupHeartbeat, request.GroupID, request.MemberID)
	case *kmsg.StreamsGroupHeartbeatRequest:
		t.addMember(kmsg.StreamsGroupHeartbeat, request.Group, request.MemberID)
	}
	return none, false
}

// endWork measures how long the program works on what it has fetched.
func (t *tap) endWork() {
	if since := t.fetchedAt.Swap(0); since != 0 {
		t.run.workTime.Store(time.Now().UnixNano() - since)
	}
}

// Response implements relay.Tap.
func (t *tap) Response(frame []byte) []byte {
	header := kbin.Reader{Src: frame}
	request, found := t.pending.LoadAndDelete(header.Int32())
	if !found {
		return frame
	}
	response := request.(kmsg.Request).ResponseKind()
	if response.IsFlexible() {
		kmsg.SkipTags(&header)
	}
	if response.ReadFrom(header.Src) != nil {
		return frame
	}
	switch response := response.(type) {
	case *kmsg.JoinGroupResponse:
		t.addMember(kmsg.Heartbeat, request.(*kmsg.JoinGroupRequest).Group, response.MemberID)
		return frame
	case *kmsg.FetchResponse, *kmsg.ShareFetchResponse:
		if !hasRecords(response) {
			return frame
		}
		t.fetchedAt.CompareAndSwap(0, time.Now().UnixNano())
		return t.reach(afterFetch, frame)
	case *kmsg.ProduceResponse:
		return t.reach(afterWrite, frame)
	}
	return t.reach(afterCommit, frame)
}

func hasRecords(response kmsg.Response) bool {
	switch response := response.(type) {
	case *kmsg.FetchResponse:
		for _, topic := range response.Topics {
			for _, partition := range topic.Partitions {
				if len(partition.RecordBatches) > 0 {
					return true
				}
			}
		}
	case *kmsg.ShareFetchResponse:
		for _, topic := range response.Topics {
			for _, partition := range topic.Partitions {
				if len(partition.AcquiredRecords) > 0 {
					return true
				}
			}
		}
	}
	return false
}

// NotKafka implements relay.Tap.
func (t *tap) NotKafka() {
	t.run.timeline.Add("%s has sent something other than a Kafka request, such as a TLS handshake", t.name)
}
