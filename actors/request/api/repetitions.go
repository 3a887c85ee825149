package api

import (
	"github.com/twmb/franz-go/pkg/kmsg"
)

// maxRepetitions is how often a request may name the same resource and get a complete result each time. Kafka
// has no such limit, except for Metadata. No normal client names a resource twice.
const maxRepetitions = 4

// The keys by which repetitions are counted.
type (
	topicKey struct {
		name  string
		named bool
		id    [16]byte
	}
	topicPartition struct {
		topic string
		index int32
	}
	resourceKey struct {
		kind kmsg.ConfigResourceType
		name string
	}
)

// boundRepetitions removes excessive duplicates from requests that describe resources in full. This keeps a
// small request from causing a response that is much larger than the described data.
func boundRepetitions(body kmsg.Request) {
	switch r := body.(type) {
	case *kmsg.MetadataRequest:
		capDuplicates(&r.Topics, 1, func(t *kmsg.MetadataRequestTopic) topicKey {
			key := topicKey{id: t.TopicID}
			if t.Topic != nil {
				key.name, key.named = *t.Topic, true
			}
			return key
		})
	case *kmsg.DescribeConfigsRequest:
		capDuplicates(&r.Resources, maxRepetitions, func(one *kmsg.DescribeConfigsRequestResource) resourceKey {
			return resourceKey{one.ResourceType, one.ResourceName}
		})
	case *kmsg.DescribeGroupsRequest:
		capDuplicates(&r.Groups, maxRepetitions, itself[string])
	case *kmsg.ConsumerGroupDescribeRequest:
		capDuplicates(&r.Groups, maxRepetitions, itself[string])
	case *kmsg.DescribeTransactionsRequest:
		capDuplicates(&r.TransactionalIDs, maxRepetitions, itself[string])
	case *kmsg.OffsetFetchRequest:
		capDuplicates(&r.Groups, maxRepetitions, func(one *kmsg.OffsetFetchRequestGroup) string {
			return one.Group
		})
	case *kmsg.DescribeProducersRequest:
		times := make(map[topicPartition]int)
		for i := range r.Topics {
			capCountedDuplicates(&r.Topics[i].Partitions, maxRepetitions, times, partitionOf(r.Topics[i].Topic))
		}
	case *kmsg.ElectLeadersRequest:
		times := make(map[topicPartition]int)
		for i := range r.Topics {
			capCountedDuplicates(&r.Topics[i].Partitions, maxRepetitions, times, partitionOf(r.Topics[i].Topic))
		}
	case *kmsg.ListPartitionReassignmentsRequest:
		times := make(map[topicPartition]int)
		for i := range r.Topics {
			capCountedDuplicates(&r.Topics[i].Partitions, maxRepetitions, times, partitionOf(r.Topics[i].Topic))
		}
	}
}

func itself[T any](value *T) T { return *value }

func partitionOf(topic string) func(*int32) topicPartition {
	return func(index *int32) topicPartition { return topicPartition{topic, *index} }
}

// capDuplicates drops every item whose key has already occurred most times.
func capDuplicates[T any, K comparable](items *[]T, most int, key func(*T) K) {
	if len(*items) > most {
		capCountedDuplicates(items, most, make(map[K]int, len(*items)), key)
	}
}

// capCountedDuplicates is like capDuplicates, but shares the counts in times with other calls. It writes to
// items only if it drops some, because the caller of an inter-broker request may still be reading the
// request.
func capCountedDuplicates[T any, K comparable](items *[]T, most int, times map[K]int, key func(*T) K) {
	kept := 0
	for i := range *items {
		one := key(&(*items)[i])
		if times[one]++; times[one] > most {
			continue
		}
		if kept != i {
			(*items)[kept] = (*items)[i]
		}
		kept++
	}
	if kept < len(*items) {
		*items = (*items)[:kept]
	}
}
