package requests

import (
	"iter"

	"github.com/twmb/franz-go/pkg/kmsg"
)

// These timestamps make ListOffsets return the end of a log and its start offset.
const (
	LogEnd   = -1
	LogStart = -2
)

// The isolation levels of ListOffsets and Fetch.
const (
	ReadUncommitted = 0
	ReadCommitted   = 1
)

// ListOffsets returns a request without partitions.
func ListOffsets(isolation int8) *kmsg.ListOffsetsRequest {
	request := kmsg.NewPtrListOffsetsRequest()
	request.IsolationLevel = isolation
	return request
}

// AddListed asks for the first offset at a timestamp. Like the other results of this package, the entry that
// it returns may be changed until the next partition is added.
func AddListed(r *kmsg.ListOffsetsRequest, topic string, partition int32, timestamp int64,
) *kmsg.ListOffsetsRequestTopicPartition {
	if len(r.Topics) == 0 || last(r.Topics).Topic != topic {
		r.Topics = append(r.Topics, kmsg.ListOffsetsRequestTopic{Topic: topic})
	}
	entry := add(&last(r.Topics).Partitions, kmsg.NewListOffsetsRequestTopicPartition())
	entry.Partition, entry.Timestamp = partition, timestamp
	return entry
}

// Listed yields the partitions of a response, each with the name of its topic.
func Listed(r *kmsg.ListOffsetsResponse) iter.Seq2[string, *kmsg.ListOffsetsResponseTopicPartition] {
	return func(yield func(string, *kmsg.ListOffsetsResponseTopicPartition) bool) {
		for _, topic := range r.Topics {
			for i := range topic.Partitions {
				if !yield(topic.Topic, &topic.Partitions[i]) {
					return
				}
			}
		}
	}
}

// Topic is a topic in a request that has its name up to some version, and its id from then on.
type Topic struct {
	Name string
	ID   [16]byte
}

// AddFetched asks for up to maxBytes of the records from an offset on.
func AddFetched(r *kmsg.FetchRequest, topic Topic, partition int32, offset int64, maxBytes int32,
) *kmsg.FetchRequestTopicPartition {
	if len(r.Topics) == 0 || topic != (Topic{last(r.Topics).Topic, last(r.Topics).TopicID}) {
		r.Topics = append(r.Topics, kmsg.FetchRequestTopic{Topic: topic.Name, TopicID: topic.ID})
	}
	entry := add(&last(r.Topics).Partitions, kmsg.NewFetchRequestTopicPartition())
	entry.Partition, entry.FetchOffset, entry.PartitionMaxBytes = partition, offset, maxBytes
	return entry
}

// AddCommit commits an offset of a consumer group, without a leader epoch.
func AddCommit(r *kmsg.OffsetCommitRequest, topic Topic, partition int32, offset int64, metadata *string,
) *kmsg.OffsetCommitRequestTopicPartition {
	if len(r.Topics) == 0 || topic != (Topic{last(r.Topics).Topic, last(r.Topics).TopicID}) {
		r.Topics = append(r.Topics, kmsg.OffsetCommitRequestTopic{Topic: topic.Name, TopicID: topic.ID})
	}
	entry := add(&last(r.Topics).Partitions, kmsg.NewOffsetCommitRequestTopicPartition())
	entry.Partition, entry.Offset, entry.Metadata = partition, offset, metadata
	return entry
}

// addShareStart sets a start offset of a share group.
func addShareStart(r *kmsg.AlterShareGroupOffsetsRequest, topic string, partition int32, offset int64,
) *kmsg.AlterShareGroupOffsetsRequestTopicPartition {
	if len(r.Topics) == 0 || last(r.Topics).Topic != topic {
		r.Topics = append(r.Topics, kmsg.AlterShareGroupOffsetsRequestTopic{Topic: topic})
	}
	return add(&last(r.Topics).Partitions,
		kmsg.AlterShareGroupOffsetsRequestTopicPartition{Partition: partition, StartOffset: offset})
}

// AllACLs returns the request for all ACLs of a cluster.
func AllACLs() *kmsg.DescribeACLsRequest {
	r := kmsg.NewPtrDescribeACLsRequest()
	r.ResourceType, r.ResourcePatternType = kmsg.ACLResourceTypeAny, kmsg.ACLResourcePatternTypeAny
	r.Operation, r.PermissionType = kmsg.ACLOperationAny, kmsg.ACLPermissionTypeAny
	return r
}

func last[T any](list []T) *T { return &list[len(list)-1] }

func add[T any](list *[]T, entry T) *T {
	*list = append(*list, entry)
	return last(*list)
}
