package jobs

import (
	"context"
	"errors"
	"fmt"
	"slices"
	"time"

	"github.com/twmb/franz-go/pkg/kmsg"

	"github.com/chronik-go/chronik/actors/kafkaclient"
	"github.com/chronik-go/chronik/actors/metadata/image"
	"github.com/chronik-go/chronik/actors/ops/backup/chunks"
	"github.com/chronik-go/chronik/internal/requests"
)

const listOffsetsVersion = 8

// extent is a partition with the offsets and the log state that its leader has reported.
type extent struct {
	topic      *image.Topic
	index      int32
	start, end int64
	log        *chunks.Log    // nil until describeAt has an answer
	sample     *chunks.Sample // nil until sampleAt has an answer
	err        error          // the error of the last request
}

var errNotAnswered = errors.New("its leader has not answered")

// extentsOf returns the partitions of topics, in order, with nothing known.
func extentsOf(topics []*image.Topic) []*extent {
	var all []*extent
	for _, topic := range topics {
		for index := range topic.Partitions {
			all = append(all, &extent{topic: topic, index: int32(index), err: errNotAnswered})
		}
	}
	return all
}

// askLeaders queries partition leaders until all have responded whose topics still exist, or until limit
// passes without progress. It returns the partitions without a response.
func (n *Node) askLeaders(ctx context.Context, all []*extent, limit time.Duration,
	ask func(ctx context.Context, leader int32, batch []*extent), progress func(done int),
) (left []*extent, err error) {
	left, wait := slices.Clone(all), retrier{limit: limit}
	for {
		leaders, batches := n.byLeader(left)
		err := each(ctx, len(batches), func(ctx context.Context, i int) error {
			ask(ctx, leaders[i], batches[i])
			return nil
		})
		before := len(left)
		if left = slices.DeleteFunc(left, func(one *extent) bool { return one.err == nil }); len(left) < before {
			wait.reset()
		}
		progress(len(all) - len(left))
		exists := func(e *extent) bool { return n.Env.Image().TopicByID(e.topic.ID) != nil }
		if err != nil || !slices.ContainsFunc(left, exists) {
			return left, err
		}
		if !wait.pause(ctx) {
			return left, ctx.Err()
		}
	}
}

// byLeader groups partitions into request batches, and returns the leader for each batch.
func (n *Node) byLeader(all []*extent) (leaders []int32, batches [][]*extent) {
	led := map[int32][]*extent{}
	for _, one := range all {
		leader := n.leader(one.topic, one.index)
		led[leader] = append(led[leader], one)
	}
	for leader, some := range led {
		for batch := range slices.Chunk(some, perRequest) {
			leaders, batches = append(leaders, leader), append(batches, batch)
		}
	}
	return leaders, batches
}

// measureAt fetches start offsets before end offsets, so that no start is beyond its end.
func (n *Node) measureAt(ctx context.Context, leader int32, batch []*extent) {
	starts, err := n.listOffsets(ctx, leader, batch, requests.LogStart)
	var ends []kmsg.ListOffsetsResponseTopicPartition
	if err == nil {
		ends, err = n.listOffsets(ctx, leader, batch, requests.LogEnd)
	}
	for i, one := range batch {
		switch {
		case err != nil:
			one.err = err
		case starts[i].ErrorCode != 0:
			one.err = kafkaclient.ErrorOf(starts[i].ErrorCode, nil)
		case ends[i].ErrorCode != 0:
			one.err = kafkaclient.ErrorOf(ends[i].ErrorCode, nil)
		case starts[i].Offset < 0 || ends[i].Offset < starts[i].Offset: // another topic has taken the name
			one.err = errNotAnswered
		default:
			one.start, one.end, one.err = starts[i].Offset, ends[i].Offset, nil
		}
	}
}

// listOffsets returns one answer for each partition, in their order.
func (n *Node) listOffsets(ctx context.Context, leader int32, batch []*extent, which int64,
) ([]kmsg.ListOffsetsResponseTopicPartition, error) {
	r := requests.ListOffsets(requests.ReadUncommitted)
	r.Version = listOffsetsVersion
	for _, asked := range batch {
		requests.AddListed(r, asked.topic.Name, asked.index, which)
	}
	response, err := ask[*kmsg.ListOffsetsResponse](ctx, n, leader, r)
	if err != nil {
		return nil, err
	}
	answers := make([]kmsg.ListOffsetsResponseTopicPartition, 0, len(batch))
	for _, topic := range response.Topics {
		answers = append(answers, topic.Partitions...)
	}
	if len(answers) != len(batch) {
		return nil, fmt.Errorf("node %d answers for %d partitions of %d", leader, len(answers), len(batch))
	}
	return answers, nil
}
