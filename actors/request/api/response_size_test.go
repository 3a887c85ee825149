package api

import (
	"fmt"
	"runtime"
	"slices"
	"strings"
	"testing"

	"github.com/twmb/franz-go/pkg/kmsg"

	"github.com/chronik-go/chronik/actors/request"
	"github.com/chronik-go/chronik/protocol"
)

// answerSize returns the bytes of the answer to a request.
func answerSize(h *host, r kmsg.Request) int {
	return len(ask[kmsg.Response](h, r).AppendTo(nil))
}

// versioned sets the version of a request.
func versioned[R kmsg.Request](r R, version int16) R {
	r.SetVersion(version)
	return r
}

// describing returns requests that ask for all there is of things, each so many times.
func describing(times int) []kmsg.Request {
	name := "orders"
	names := slices.Repeat([]string{name}, times)
	topics := versioned(kmsg.NewPtrMetadataRequest(), 12)
	topics.Topics = slices.Repeat([]kmsg.MetadataRequestTopic{{Topic: &name}}, times)
	configs := versioned(kmsg.NewPtrDescribeConfigsRequest(), 4)
	configs.Resources = slices.Repeat([]kmsg.DescribeConfigsRequestResource{
		{ResourceType: kmsg.ConfigResourceTypeTopic, ResourceName: name},
	}, times)
	groups := versioned(kmsg.NewPtrDescribeGroupsRequest(), 5)
	groups.Groups = names
	consumers := kmsg.NewPtrConsumerGroupDescribeRequest()
	consumers.Groups = names
	ids := kmsg.NewPtrDescribeTransactionsRequest()
	ids.TransactionalIDs = names
	offsets := versioned(kmsg.NewPtrOffsetFetchRequest(), 9)
	offsets.Groups = slices.Repeat([]kmsg.OffsetFetchRequestGroup{{Group: name}}, times)
	producers := kmsg.NewPtrDescribeProducersRequest()
	producers.Topics = []kmsg.DescribeProducersRequestTopic{{Topic: name, Partitions: make([]int32, times)}}
	elections := versioned(kmsg.NewPtrElectLeadersRequest(), 2)
	elections.Topics = []kmsg.ElectLeadersRequestTopic{{Topic: name, Partitions: make([]int32, times)}}
	moves := kmsg.NewPtrListPartitionReassignmentsRequest()
	moves.Topics = []kmsg.ListPartitionReassignmentsRequestTopic{{Topic: name, Partitions: make([]int32, times)}}
	return []kmsg.Request{topics, configs, groups, consumers, ids, offsets, producers, elections, moves}
}

// TestNamedAgainAndAgainIsAnsweredAFewTimes: or a few bytes, repeated, would ask for gigabytes.
func TestNamedAgainAndAgainIsAnsweredAFewTimes(t *testing.T) {
	h := newHost(t)
	h.topic("orders", 10, nil)
	once, often := describing(1), describing(1000)
	for i := range once {
		one, all := answerSize(h, once[i]), answerSize(h, often[i])
		if _, metadata := once[i].(*kmsg.MetadataRequest); all > maxRepetitions*one || metadata && all != one {
			t.Errorf("%s: the answer has %d bytes, and %d to a request that names the same 1000 times",
				kmsg.NameForKey(once[i].Key()), one, all)
		}
	}
}

// TestMessagesDoNotRepeatALongName: each partition has a message, and the request has the name once.
func TestMessagesDoNotRepeatALongName(t *testing.T) {
	const partitions = 1000
	h, name, indexes := newHost(t), strings.Repeat("x", 32_000), make([]int32, partitions)
	for i := range indexes {
		indexes[i] = int32(i)
	}
	elections := versioned(kmsg.NewPtrElectLeadersRequest(), 2)
	elections.Topics = []kmsg.ElectLeadersRequestTopic{{Topic: name, Partitions: indexes}}
	producers := kmsg.NewPtrDescribeProducersRequest()
	producers.Topics = []kmsg.DescribeProducersRequestTopic{{Topic: name, Partitions: indexes}}
	for _, r := range []kmsg.Request{elections, producers} {
		if got := answerSize(h, r); got > len(name)+partitions*2*maxQuotedBytes {
			t.Errorf("%s: got %d bytes for %d partitions of a topic that does not exist", kmsg.NameForKey(r.Key()),
				got, partitions)
		}
	}
}

// The memory that is reserved for a response is about what building and encoding the response takes.
func TestResponseSizeEstimateIsEnough(t *testing.T) {
	h := newHost(t)
	for i := range 20 {
		h.topic(fmt.Sprint("topic-", i), 50, nil)
	}
	const many = 2000
	var names []string
	for i := range many {
		names = append(names, fmt.Sprint("n", i))
	}
	all := versioned(kmsg.NewPtrMetadataRequest(), 12)
	named := versioned(kmsg.NewPtrMetadataRequest(), 12)
	configs := versioned(kmsg.NewPtrDescribeConfigsRequest(), 4)
	configs.IncludeDocumentation, configs.IncludeSynonyms = true, true
	offsets := versioned(kmsg.NewPtrListOffsetsRequest(), 7)
	listed := kmsg.NewListOffsetsRequestTopic()
	coordinators := versioned(kmsg.NewPtrFindCoordinatorRequest(), 4)
	coordinators.CoordinatorKeys, coordinators.CoordinatorType = names, shareKey
	for i := range names {
		named.Topics = append(named.Topics, kmsg.MetadataRequestTopic{Topic: &names[i]})
		configs.Resources = append(configs.Resources, kmsg.DescribeConfigsRequestResource{
			ResourceType: kmsg.ConfigResourceTypeGroupConfig, ResourceName: names[i],
		})
		listed.Partitions = append(listed.Partitions, kmsg.ListOffsetsRequestTopicPartition{Partition: int32(i), Timestamp: -1})
	}
	offsets.Topics = append(offsets.Topics, listed)
	for _, r := range []kmsg.Request{
		all, named, configs, offsets, coordinators, versioned(kmsg.NewPtrDescribeLogDirsRequest(), 4),
	} {
		frame := kmsg.NewRequestFormatter().AppendRequest(nil, r, 1)[4:]
		parsed, err := protocol.ParseRequest(frame)
		if err != nil {
			t.Fatal(err)
		}
		estimate := EstimateResponseSize(h.env, parsed, parsed.Size-len(frame))
		var before, after runtime.MemStats
		runtime.ReadMemStats(&before)
		response, task := Handle(h.env, request.Client{}, parsed)
		if task != nil {
			task.Start(nil)
			response = task.Response()
		}
		response.SetVersion(r.GetVersion())
		size := len(response.AppendTo(nil))
		runtime.ReadMemStats(&after)
		taken := int64(after.TotalAlloc - before.TotalAlloc) // garbage of lists that grew included
		t.Logf("%s: %d bytes for a response of %d, estimated %d", kmsg.NameForKey(r.Key()), taken, size, estimate)
		if taken > 2*estimate || int64(size) > estimate {
			t.Errorf("%s: the estimate is too low", kmsg.NameForKey(r.Key()))
		}
	}
}
