package smallnode

import (
	"fmt"
	"strings"

	"github.com/twmb/franz-go/pkg/kmsg"

	"github.com/chronik-go/chronik/internal/capacity"
	"github.com/chronik-go/chronik/protocol"
	"github.com/chronik-go/chronik/protocol/batch"
	"github.com/chronik-go/chronik/tests/process/hostile/clients"
)

const (
	floodTopic      = "flooded"
	floodPartitions = 50
)

// flood is a program that asks for more and more of one resource.
type flood struct {
	user        string // as the node names it
	never       int64  // so many cannot fit
	isStored    bool   // It costs the same after a restart, unlike groups, which are idle then.
	reconnects  bool   // Each request has a new connection, which stays open if the request is accepted.
	concurrency int
	ask         func(s *clients.Socket, number int) (accepted, refused int, err error)
}

var floods = map[capacity.Resource]flood{
	capacity.Replicas: {
		user: "flood", never: smallMachine / capacity.ReplicaBytes, isStored: true, concurrency: 1, ask: askForReplicas,
	},
	capacity.Groups: {
		user: "report-*", never: smallMachine / capacity.IdleGroupBytes, concurrency: 64,
		ask: func(s *clients.Socket, number int) (int, int, error) { return commit(s, number, 1, "") },
	},
	capacity.Offsets: {
		user: "report-*", never: smallMachine / offsetMetadataBytes, concurrency: 8,
		ask: func(s *clients.Socket, number int) (int, int, error) {
			return commit(s, number, floodPartitions, strings.Repeat("x", offsetMetadataBytes))
		},
	},
	capacity.Producers: {
		user: floodTopic, never: smallMachine / capacity.ProducerBytes, isStored: true, concurrency: 8, ask: askForProducers,
	},
	capacity.TransactionalIDs: {
		user: "payment-*", never: smallMachine / capacity.TransactionalIDBytes, isStored: true, concurrency: 64,
		ask: func(s *clients.Socket, number int) (int, int, error) {
			r := kmsg.NewPtrInitProducerIDRequest()
			r.TransactionalID, r.TransactionTimeoutMillis = new(longID("payment", number)), 10_000
			return ask(s, r, func(response *kmsg.InitProducerIDResponse) (int, int, error) {
				return tally(protocol.CoordinatorNotAvailable, response.ErrorCode)
			})
		},
	},
	capacity.Connections: {
		user: floodAddress, never: smallMachine / capacity.ConnectionBytes, reconnects: true, concurrency: 4,
		ask: func(s *clients.Socket, _ int) (int, int, error) {
			_, _, err := ask(s, kmsg.NewPtrApiVersionsRequest(), func(kmsg.Response) (int, int, error) { return 1, 0, nil })
			if err != nil {
				return 0, 1, nil
			}
			return 1, 0, nil
		},
	},
	capacity.FetchSessions: {user: floodAddress, never: 1000, reconnects: true, concurrency: 4, ask: askForSession},
}

const offsetMetadataBytes = 2000

// longID returns an id of 2 KB. With short ones, a flood would need millions of requests.
func longID(prefix string, number int) string { return fmt.Sprintf("%s-%02000d", prefix, number) }

func askForReplicas(s *clients.Socket, number int) (int, int, error) {
	partitions := 25
	if *fullCapacity {
		partitions = 500
	}
	topic := kmsg.NewCreateTopicsRequestTopic()
	topic.Topic, topic.NumPartitions, topic.ReplicationFactor = fmt.Sprint("flood-", number), int32(partitions), 1
	r := kmsg.NewPtrCreateTopicsRequest()
	r.Version, r.Topics = 5, append(r.Topics, topic)
	return ask(s, r, func(response *kmsg.CreateTopicsResponse) (int, int, error) {
		answer := response.Topics[0]
		accepted, refused, err := tally(protocol.PolicyViolation, answer.ErrorCode)
		return accepted * partitions, refused * partitions, checkMessage(refused, answer.ErrorMessage, err)
	})
}

func checkMessage(refused int, message *string, err error) error {
	if refused > 0 && !strings.Contains(text(message), capacity.MemorySetting) {
		return fmt.Errorf("got the message %q, want the name of the setting", text(message))
	}
	return err
}

// commit commits offsets for a new group. Each has metadata of its own, unless that is empty.
func commit(s *clients.Socket, number int, partitions int32, metadata string) (int, int, error) {
	topic := kmsg.OffsetCommitRequestTopic{Topic: floodTopic}
	for partition := range partitions {
		p := kmsg.NewOffsetCommitRequestTopicPartition()
		if p.Partition = partition; metadata != "" {
			p.Metadata = new(fmt.Sprint(metadata, partition))
		}
		topic.Partitions = append(topic.Partitions, p)
	}
	r := kmsg.NewPtrOffsetCommitRequest()
	r.Version, r.Group, r.Topics = 7, longID("report", number), append(r.Topics, topic)
	return ask(s, r, func(response *kmsg.OffsetCommitResponse) (int, int, error) {
		var codes []int16
		for _, p := range response.Topics[0].Partitions {
			codes = append(codes, p.ErrorCode)
		}
		return tally(protocol.InvalidCommitOffsetSize, codes...)
	})
}

func askForProducers(s *clients.Socket, number int) (int, int, error) {
	r := clients.ProduceOf(floodTopic, nil)
	r.Topics[0].Partitions = nil
	for partition := range int32(floodPartitions) {
		producer := &batch.Producer{ID: int64(1e6 + number)}
		r.Topics[0].Partitions = append(r.Topics[0].Partitions, kmsg.ProduceRequestTopicPartition{
			Partition: partition, Records: batch.Build(batch.Options{Producer: producer}, batch.Record{Timestamp: 1}),
		})
	}
	return ask(s, r, func(response *kmsg.ProduceResponse) (accepted, refused int, _ error) {
		for _, p := range response.Topics[0].Partitions {
			more, fewer, err := tally(protocol.ThrottlingQuotaExceeded, p.ErrorCode)
			if err = checkMessage(fewer, p.ErrorMessage, err); err != nil {
				return 0, 0, err
			}
			accepted, refused = accepted+more, refused+fewer
		}
		return accepted, refused, nil
	})
}

// askForSession counts a response without a session as a refusal.
func askForSession(s *clients.Socket, _ int) (int, int, error) {
	topic := kmsg.FetchRequestTopic{Topic: floodTopic}
	for partition := range int32(floodPartitions) {
		p := kmsg.NewFetchRequestTopicPartition()
		p.Partition = partition
		topic.Partitions = append(topic.Partitions, p)
	}
	r := kmsg.NewPtrFetchRequest()
	r.Version, r.SessionEpoch, r.Topics = 11, 0, append(r.Topics, topic)
	return ask(s, r, func(response *kmsg.FetchResponse) (int, int, error) {
		if response.SessionID == 0 && response.ErrorCode == 0 {
			return 0, 1, nil
		}
		return tally(protocol.None, response.ErrorCode)
	})
}
