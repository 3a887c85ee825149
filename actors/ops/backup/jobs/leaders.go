package jobs

import (
	"context"
	"errors"
	"fmt"
	"time"

	"github.com/chronik-go/chronik/actors/metadata/image"
	"github.com/chronik-go/chronik/actors/ops/backup/chunks"
	"github.com/chronik-go/chronik/actors/ops/backup/manifest"
	"github.com/chronik-go/chronik/raftactor/link"
)

// errDeleted ends the work on a partition whose topic is gone.
var errDeleted = errors.New("the topic was deleted meanwhile")

// bucketFailure says that the leader of a partition cannot use the bucket.
type bucketFailure struct {
	node  int32
	cause string
}

func (e bucketFailure) Error() string { return fmt.Sprintf("node %d: %s", e.node, e.cause) }

// ChunksMethod has the leader of a partition carry out a step of a job.
var ChunksMethod = link.Method[chunks.Request, chunks.Response]{
	Service: link.ServiceBackup, Request: link.JSON[chunks.Request](), Response: link.JSON[chunks.Response](),
}

// callNode sends a request to a partition leader, which may be this node, and waits for the response.
func (n *Node) callNode(ctx context.Context, node int32, r chunks.Request, timeout time.Duration,
) (response chunks.Response, err error) {
	ctx, cancel := context.WithTimeout(ctx, timeout)
	defer cancel()
	switch {
	case node < 0:
		return response, errNoLeader
	case node == n.Env.NodeID:
		return n.Chunks.Serve(ctx, r)
	case n.standby != nil:
		response, err = n.standby.Call(ctx, node, r, timeout)
	default:
		response, err = ChunksMethod.Within(timeout).Call(ctx, link.LinksFunc(n.Link), node, r)
	}
	if err != nil {
		err = fmt.Errorf("node %d: %w", node, err)
	}
	return response, err
}

// callLeader sends a request to a partition's leader, and retries across leader changes for up to limit.
func (n *Node) callLeader(ctx context.Context, p chunks.Partition, r chunks.Request, limit time.Duration,
) (chunks.Response, error) {
	for wait := (retrier{limit: limit}); ; {
		topic := n.Env.Image().TopicByID(image.TopicID(p.Topic))
		if topic == nil {
			return chunks.Response{}, errDeleted
		}
		leader := n.leader(topic, p.Index)
		response, err := n.callNode(ctx, leader, r, transferTimeout)
		if response.BucketError != "" {
			return response, bucketFailure{leader, response.BucketError}
		}
		if err == nil || !wait.pause(ctx) {
			return response, err
		}
	}
}

func (e *extent) partition() chunks.Partition {
	return chunks.Partition{Topic: manifest.TopicID(e.topic.ID), Index: e.index}
}

// describeAt asks a node for the state of the logs of partitions that it leads.
func (n *Node) describeAt(ctx context.Context, leader int32, batch []*extent) {
	response, err := n.callNode(ctx, leader, chunks.Request{Describe: partitionsIn(batch)}, requestTimeout)
	for i, e := range batch {
		switch e.err = failureOf(leader, response, err); {
		case e.err != nil:
		case len(response.Logs) != len(batch):
			e.err = errNotAnswered
		case response.Logs[i].Error != "":
			e.err = errors.New(response.Logs[i].Error)
		default:
			e.log = &response.Logs[i]
		}
	}
}

// sampleAt asks a node for the ends of partitions that it leads.
func (n *Node) sampleAt(ctx context.Context, leader int32, batch []*extent) {
	response, err := n.callNode(ctx, leader, chunks.Request{Sample: partitionsIn(batch)}, queryTimeout)
	for i, e := range batch {
		switch e.sample, e.err = nil, failureOf(leader, response, err); {
		case e.err != nil:
		case len(response.Samples) != len(batch):
			e.err = errNotAnswered
		case response.Samples[i].Error != "":
			e.err = errors.New(response.Samples[i].Error)
		default:
			e.sample = &response.Samples[i]
		}
	}
}

func partitionsIn(batch []*extent) []chunks.Partition {
	partitions := make([]chunks.Partition, len(batch))
	for i, e := range batch {
		partitions[i] = e.partition()
	}
	return partitions
}

// failureOf returns the error of callNode, or that of a node which cannot use the bucket.
func failureOf(node int32, response chunks.Response, err error) error {
	if err == nil && response.BucketError != "" {
		return bucketFailure{node, response.BucketError}
	}
	return err
}
