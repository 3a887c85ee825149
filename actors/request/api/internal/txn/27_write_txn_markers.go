package txn

import (
	"github.com/twmb/franz-go/pkg/kmsg"

	"github.com/chronik-go/chronik/actors/metadata/image/acl"
	"github.com/chronik-go/chronik/actors/partition"
	"github.com/chronik-go/chronik/actors/request"
	"github.com/chronik-go/chronik/actors/request/api/internal/common"
	"github.com/chronik-go/chronik/actors/request/call"
	"github.com/chronik-go/chronik/internal/admintag"
	"github.com/chronik-go/chronik/protocol"
	"github.com/chronik-go/chronik/storage/partitionlog"
)

// WriteTxnMarkers, versions 1-2
//
//	1    flexible
//	2    the version of the transaction protocol with each marker (KIP-1228)
//
// The coordinator of a transaction sends it to the leaders of all partitions that take part. An administrator
// may send it too, to end a transaction that its coordinator has forgotten (KIP-664). The response is sent
// when the markers are committed. Each partition has its own outcome. An administrator's request may have an
// admintag.MarkerCondition.
func WriteTxnMarkers(env *request.Env, client request.Client, r *protocol.Request) call.Task {
	body := r.Body.(*kmsg.WriteTxnMarkersRequest)
	task := &markerWriting{request: body}
	task.Env, task.Timeout = env, env.Settings.RequestTimeout
	view, now := common.NewClusterView(env), env.Now().UnixMilli()
	refused := protocol.None
	if !env.May(client, acl.Alter, acl.Cluster) {
		refused = env.Refusal(client, acl.ClusterAction, acl.Cluster)
	}
	condition, conditional := admintag.FindMarkerCondition(&body.UnknownTags)
	for i := range body.Markers {
		ending := endTransactionOf(&body.Markers[i], now)
		if conditional {
			ending.Expected = &partition.ProducerState{
				LastSequence: condition.LastSequence, LastTimestamp: condition.LastTimestamp,
				TransactionStart: protocol.Offset(condition.FirstOffset),
			}
		}
		for _, topic := range body.Markers[i].Topics {
			for _, index := range topic.Partitions {
				if refused != protocol.None {
					task.Items = append(task.Items, common.RejectedProposal(refused))
					continue
				}
				task.Items = append(task.Items, marker(view, topic.Topic, index, ending))
			}
		}
	}
	return task
}

// endTransactionOf returns the request that a marker sends to each of its partitions.
func endTransactionOf(m *kmsg.WriteTxnMarkersRequestMarker, now int64) partition.EndTransaction {
	return partition.EndTransaction{
		TransactionMarker: partitionlog.TransactionMarker{
			ProducerID: m.ProducerID, ProducerEpoch: m.ProducerEpoch, CoordinatorEpoch: m.CoordinatorEpoch,
			Version: m.TransactionVersion,
		},
		Commit: m.Committed, Time: now,
	}
}

func marker(view common.ClusterView, topic string, index int32, ending partition.EndTransaction,
) common.Proposal {
	replica, code := view.Replica(topic, index)
	if code != protocol.None {
		return common.RejectedProposal(code)
	}
	return common.Proposal{Replica: replica, Request: ending}
}

// markerWriting is the task of a WriteTxnMarkers request. Its items are the partitions of the request in
// order.
type markerWriting struct {
	common.ProposalTask
	request *kmsg.WriteTxnMarkersRequest
}

// Response implements call.Task.
func (w *markerWriting) Response() kmsg.Response {
	response := kmsg.NewPtrWriteTxnMarkersResponse()
	next := 0
	for i := range w.request.Markers {
		marker := kmsg.NewWriteTxnMarkersResponseMarker()
		marker.ProducerID = w.request.Markers[i].ProducerID
		for _, topic := range w.request.Markers[i].Topics {
			answer := kmsg.NewWriteTxnMarkersResponseMarkerTopic()
			answer.Topic = topic.Topic
			for _, index := range topic.Partitions {
				one := kmsg.NewWriteTxnMarkersResponseMarkerTopicPartition()
				one.Partition, one.ErrorCode = index, int16(w.Items[next].Code)
				answer.Partitions = append(answer.Partitions, one)
				next++
			}
			marker.Topics = append(marker.Topics, answer)
		}
		response.Markers = append(response.Markers, marker)
	}
	return response
}
