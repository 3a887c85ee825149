package share

import (
	"bytes"
	"testing"
	"time"

	"github.com/twmb/franz-go/pkg/kmsg"

	"github.com/chronik-go/chronik/actors/coordinator/shares/sharepartition"
	"github.com/chronik-go/chronik/actors/coordinator/shares/window"
	"github.com/chronik-go/chronik/actors/partition"
	"github.com/chronik-go/chronik/actors/request"
	"github.com/chronik-go/chronik/protocol"
)

// TestFrameIsWhatKmsgMakes: an answer without records has the bytes that kmsg gives it, in every version.
func TestFrameIsWhatKmsgMakes(t *testing.T) {
	rack := "r1"
	for version := int16(1); version <= 2; version++ {
		w := &pendingRequest{
			header: protocol.Header{Key: int16(kmsg.ShareFetch), Version: version, CorrelationID: 7},
			code:   protocol.InvalidRequest, lock: 1500 * time.Millisecond,
			results: []*result{
				{Key: sharepartition.Key{Topic: [16]byte{1}, Partition: 3}, code: protocol.NotLeaderOrFollower,
					leader: &partition.Leadership{Node: 2, Epoch: 9}},
				{Key: sharepartition.Key{Topic: [16]byte{2}}, acknowledged: protocol.InvalidRecordState},
				{Key: sharepartition.Key{Topic: [16]byte{1}, Partition: 4}, ranges: []window.Range{{First: 5, Last: 9, Deliveries: 2}}},
			},
		}
		want := kmsg.NewPtrShareFetchResponse()
		want.ErrorCode, want.AcquisitionLockTimeoutMillis = int16(protocol.InvalidRequest), 1500
		sessionPartition := func(index int32, code, acknowledged protocol.Code) kmsg.ShareFetchResponseTopicPartition {
			p := kmsg.NewShareFetchResponseTopicPartition()
			p.Partition, p.ErrorCode, p.AcknowledgeErrorCode = index, int16(code), int16(acknowledged)
			p.CurrentLeader.LeaderID, p.CurrentLeader.LeaderEpoch, p.Records = -1, -1, []byte{}
			return p
		}
		first, second := sessionPartition(3, protocol.NotLeaderOrFollower, 0), sessionPartition(4, 0, 0)
		first.CurrentLeader.LeaderID, first.CurrentLeader.LeaderEpoch = 2, 9
		second.AcquiredRecords = []kmsg.ShareFetchResponseTopicPartitionAcquiredRecord{
			{FirstOffset: 5, LastOffset: 9, DeliveryCount: 2},
		}
		want.Topics = []kmsg.ShareFetchResponseTopic{
			{TopicID: [16]byte{1}, Partitions: []kmsg.ShareFetchResponseTopicPartition{first, second}},
			{TopicID: [16]byte{2}, Partitions: []kmsg.ShareFetchResponseTopicPartition{sessionPartition(0, 0, protocol.InvalidRecordState)}},
		}
		want.NodeEndpoints = []kmsg.ShareFetchResponseNodeEndpoint{{NodeID: 2, Host: "b", Port: 9092, Rack: &rack}}
		got := w.frame(request.LeaderHints{{Node: 2, Host: "b", Port: 9092, Rack: &rack}})
		if expected := protocol.AppendResponse(nil, w.header, want); !bytes.Equal(got.Bytes, expected) {
			t.Errorf("version %d: got\n%x\nwant\n%x", version, got.Bytes, expected)
		}
	}
}
