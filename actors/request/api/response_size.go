package api

import (
	"github.com/twmb/franz-go/pkg/kmsg"

	"github.com/chronik-go/chronik/actors/metadata/image"
	"github.com/chronik-go/chronik/actors/request"
	"github.com/chronik-go/chronik/internal/admintag"
	"github.com/chronik-go/chronik/protocol"
)

// Generous estimates of the memory, in bytes, that the parts of a response take while it is built and
// encoded.
const (
	responseFactor    = 10 // times what its counterpart in the request takes
	partitionBytes    = 250
	configsBytes      = 20 << 10 // of a resource
	groupBytes        = 64 << 10 // with its members
	producersBytes    = 16 << 10 // of a partition
	listBytes         = 1 << 20  // of a list whose length is not known in advance
	maxMeasuredTopics = 1000     // a request for more topics counts as one for all
)

// EstimateResponseSize returns roughly how many bytes of memory the response to r will take. The connection
// reserves them before the response is built, since a request of a few bytes can ask for everything. decoded
// is the memory of the decoded request, excluding its frame. The estimate is 0 for fetches, which limit their
// responses themselves, and for JoinGroup and SyncGroup, which wait long for a small response.
func EstimateResponseSize(env *request.Env, r *protocol.Request, decoded int) int64 {
	estimate := int64(decoded) * responseFactor
	switch body := r.Body.(type) {
	case *kmsg.FetchRequest, *kmsg.JoinGroupRequest, *kmsg.SyncGroupRequest, *kmsg.ShareFetchRequest:
		return 0
	case *kmsg.MetadataRequest:
		estimate += estimateMetadataSize(env.Image(), body)
	case *kmsg.DescribeLogDirsRequest, *kmsg.ListPartitionReassignmentsRequest, *kmsg.ElectLeadersRequest:
		estimate += int64(env.Image().PartitionCount()) * partitionBytes
	case *kmsg.DescribeConfigsRequest:
		estimate += int64(len(body.Resources)) * configsBytes
		for _, resource := range body.Resources {
			if resource.ResourceType == admintag.TenantResource {
				estimate += env.Image().Footprint()["tenant"].Bytes
				break // Repetitions of a resource are bounded, and a client without permissions sees one tenant.
			}
		}
	case *kmsg.DescribeGroupsRequest:
		estimate += int64(len(body.Groups)) * groupBytes
	case *kmsg.ConsumerGroupDescribeRequest:
		estimate += int64(len(body.Groups)) * groupBytes
	case *kmsg.StreamsGroupDescribeRequest:
		estimate += int64(len(body.Groups)) * groupBytes
	case *kmsg.DescribeTransactionsRequest:
		estimate += int64(len(body.TransactionalIDs)) * partitionBytes
	case *kmsg.DescribeProducersRequest:
		for i := range body.Topics {
			estimate += int64(len(body.Topics[i].Partitions)) * producersBytes
		}
	case *kmsg.OffsetFetchRequest:
		for i := range body.Groups {
			if body.Groups[i].Topics == nil {
				estimate += groupBytes
			}
		}
	case *kmsg.ListGroupsRequest, *kmsg.ListTransactionsRequest, *kmsg.DescribeACLsRequest,
		*kmsg.ListConfigResourcesRequest, *kmsg.DescribeUserSCRAMCredentialsRequest,
		*kmsg.DescribeClientQuotasRequest, *kmsg.DescribeDelegationTokenRequest:
		estimate += listBytes
	}
	return estimate
}

// estimateMetadataSize estimates the size of a Metadata response from the number of requested partitions.
func estimateMetadataSize(i *image.Image, body *kmsg.MetadataRequest) int64 {
	all := int64(i.PartitionCount()+i.TopicCount()) * partitionBytes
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
	return min(all, int64(partitions)*partitionBytes)
}
