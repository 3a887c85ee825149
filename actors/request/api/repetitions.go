package api

import (
	"github.com/twmb/franz-go/pkg/kmsg"
)

// mostRepeated is how often a request may name a thing and get the complete answer each time. Kafka answers
// as often as it is asked, except for Metadata. No normal client asks twice.
const mostRepeated = 4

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

// boundRepetitions removes excessive repetitions from requests whose answer describes everything about a
// thing. So the answer is not much larger than the data, however often a few bytes ask for it.
func boundRepetitions(body kmsg.Request) {
	switch r := body.(type) {
	case *kmsg.MetadataRequest:
		keep(&r.Topics, 1, func(t *kmsg.MetadataRequestTopic) topicKey {
			key := topicKey{id: t.TopicID}
			if t.Topic != nil {
				key.name, key.named = *t.Topic, true
			}
			return key
		})
	case *kmsg.DescribeConfigsRequest:
		keep(&r.Resources, mostRepeated, func(one *kmsg.DescribeConfigsRequestResource) resourceKey {
			return resourceKey{one.ResourceType, one.ResourceName}
		})
	case *kmsg.DescribeGroupsRequest:
		keep(&r.Groups, mostRepeated, itself[string])
	case *kmsg.ConsumerGroupDescribeRequest:
		keep(&r.Groups, mostRepeated, itself[string])
	case *kmsg.DescribeTransactionsRequest:
		keep(&r.TransactionalIDs, mostRepeated, itself[string])
	case *kmsg.OffsetFetchRequest:
		keep(&r.Groups, mostRepeated, func(one *kmsg.OffsetFetchRequestGroup) string { return one.Group })
	case *kmsg.DescribeProducersRequest:
		times := make(map[topicPartition]int)
		for i := range r.Topics {
			keepCounted(&r.Topics[i].Partitions, mostRepeated, times, partitionOf(r.Topics[i].Topic))
		}
	case *kmsg.ElectLeadersRequest:
		times := make(map[topicPartition]int)
		for i := range r.Topics {
			keepCounted(&r.Topics[i].Partitions, mostRepeated, times, partitionOf(r.Topics[i].Topic))
		}
	case *kmsg.ListPartitionReassignmentsRequest:
		times := make(map[topicPartition]int)
		for i := range r.Topics {
			keepCounted(&r.Topics[i].Partitions, mostRepeated, times, partitionOf(r.Topics[i].Topic))
		}
	}
}

func itself[T any](value *T) T { return *value }

func partitionOf(topic string) func(*int32) topicPartition {
	return func(index *int32) topicPartition { return topicPartition{topic, *index} }
}

// keep leaves out the items whose key has come so many times before.
func keep[T any, K comparable](items *[]T, most int, key func(*T) K) {
	if len(*items) > most {
		keepCounted(items, most, make(map[K]int, len(*items)), key)
	}
}

// keepCounted is keep for keys that were counted elsewhere, too. It changes the items only if it removes
// some: a request on behalf of another broker is still used by its asker.
func keepCounted[T any, K comparable](items *[]T, most int, times map[K]int, key func(*T) K) {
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
