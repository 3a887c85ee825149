package api

import (
	"github.com/twmb/franz-go/pkg/kmsg"

	"github.com/chronik-go/chronik/actors/metadata/image"
	"github.com/chronik-go/chronik/actors/request"
	"github.com/chronik-go/chronik/protocol"
)

// Bytes of memory that a part of an answer takes while it is built and encoded, estimated generously.
const (
	answerFactor      = 10 // times what its counterpart in the request takes
	partitionRoom     = 250
	configsRoom       = 20 << 10 // of a resource
	groupRoom         = 64 << 10 // with its members
	producersRoom     = 16 << 10 // of a partition
	listRoom          = 1 << 20  // whose length is not known before others are asked
	maxMeasuredTopics = 1000     // more are taken for all there are
)

// Room returns roughly how much memory the answer to a request takes, in bytes, so that it can be reserved
// before the answer is built: a request of a few bytes can ask for everything. decoded is the memory of the
// request beside its frame. A Fetch limits its answer itself; a JoinGroup waits for long and gets little.
func Room(env *request.Env, r *protocol.Request, decoded int) int64 {
	room := int64(decoded) * answerFactor
	switch body := r.Body.(type) {
	case *kmsg.FetchRequest, *kmsg.JoinGroupRequest, *kmsg.SyncGroupRequest, *kmsg.ShareFetchRequest:
		return 0
	case *kmsg.MetadataRequest:
		room += metadataRoom(env.Image(), body)
	case *kmsg.DescribeLogDirsRequest, *kmsg.ListPartitionReassignmentsRequest, *kmsg.ElectLeadersRequest:
		room += int64(env.Image().PartitionCount()) * partitionRoom
	case *kmsg.DescribeConfigsRequest:
		room += int64(len(body.Resources)) * configsRoom
	case *kmsg.DescribeGroupsRequest:
		room += int64(len(body.Groups)) * groupRoom
	case *kmsg.ConsumerGroupDescribeRequest:
		room += int64(len(body.Groups)) * groupRoom
	case *kmsg.StreamsGroupDescribeRequest:
		room += int64(len(body.Groups)) * groupRoom
	case *kmsg.DescribeTransactionsRequest:
		room += int64(len(body.TransactionalIDs)) * partitionRoom
	case *kmsg.DescribeProducersRequest:
		for i := range body.Topics {
			room += int64(len(body.Topics[i].Partitions)) * producersRoom
		}
	case *kmsg.OffsetFetchRequest:
		for i := range body.Groups {
			if body.Groups[i].Topics == nil {
				room += groupRoom
			}
		}
	case *kmsg.ListGroupsRequest, *kmsg.ListTransactionsRequest, *kmsg.DescribeACLsRequest,
		*kmsg.ListConfigResourcesRequest, *kmsg.DescribeUserSCRAMCredentialsRequest,
		*kmsg.DescribeClientQuotasRequest, *kmsg.DescribeDelegationTokenRequest:
		room += listRoom
	}
	return room
}

// metadataRoom counts the partitions that are asked for.
func metadataRoom(i *image.Image, body *kmsg.MetadataRequest) int64 {
	all := int64(i.PartitionCount()+i.TopicCount()) * partitionRoom
	if len(body.Topics) == 0 || len(body.Topics) > maxMeasuredTopics {
		return all
	}
	partitions := 0
	for _, wanted := range body.Topics {
		topic := i.TopicByID(wanted.TopicID)
		if wanted.Topic != nil {
			topic = i.Topic(*wanted.Topic)
		}
		if topic != nil {
			partitions += 1 + len(topic.Partitions)
		}
	}
	return min(all, int64(partitions)*partitionRoom)
}
