package logreader

import (
	"cmp"
	"context"
	"errors"
	"sync"

	"github.com/twmb/franz-go/pkg/kerr"
	"github.com/twmb/franz-go/pkg/kgo"
	"github.com/twmb/franz-go/pkg/kmsg"
)

// ErrRecreated says that a topic no longer has the id that Leaders saw first. Its old offsets mean nothing.
var ErrRecreated = errors.New("the topic was deleted and created again")

// Client is what Leaders needs of a *kgo.Client.
type Client interface {
	kmsg.Requestor
	Broker(id int) *kgo.Broker
}

// Leaders finds and caches the leaders of partitions. It is safe for concurrent use.
type Leaders struct {
	client  Client
	ids     sync.Map // It maps the name of a topic to the id that was seen first.
	readers sync.Map // It maps a topicPartition to its Reader, while the leader is known.
}

type topicPartition struct {
	topic     string
	partition int32
}

// NewLeaders returns an empty cache.
func NewLeaders(client Client) *Leaders { return &Leaders{client: client} }

// Do calls request with the Reader of a partition. After an error, the next call looks the leader up again.
func (l *Leaders) Do(ctx context.Context, topic string, partition int32, request func(Reader) error) error {
	reader, err := l.Find(ctx, topic, partition)
	if err != nil {
		return err
	}
	if err = request(reader); err != nil {
		l.readers.Delete(topicPartition{topic, partition})
	}
	return err
}

// Find returns the Reader of a partition, from the cache if possible.
func (l *Leaders) Find(ctx context.Context, topic string, partition int32) (Reader, error) {
	if reader, known := l.readers.Load(topicPartition{topic, partition}); known {
		return reader.(Reader), nil
	}
	metadata, err := l.Refresh(ctx, topic)
	if err != nil {
		return Reader{}, err
	}
	for _, p := range metadata.Partitions {
		switch {
		case p.Partition != partition:
		case p.Leader < 0:
			return Reader{}, cmp.Or[error](kerr.ErrorForCode(p.ErrorCode), kerr.LeaderNotAvailable)
		default:
			return Reader{l.client.Broker(int(p.Leader)), topic, metadata.TopicID, partition}, nil
		}
	}
	return Reader{}, kerr.UnknownTopicOrPartition // Not all nodes have heard of a new partition.
}

// Refresh asks the cluster for the metadata of a topic, and caches its leaders. It never creates the topic.
func (l *Leaders) Refresh(ctx context.Context, topic string) (*kmsg.MetadataResponseTopic, error) {
	request := kmsg.NewPtrMetadataRequest()
	request.Topics, request.AllowAutoTopicCreation = []kmsg.MetadataRequestTopic{{Topic: &topic}}, false
	response, err := request.RequestWith(ctx, l.client)
	if err != nil {
		return nil, err
	}
	if len(response.Topics) != 1 {
		return nil, errors.New("the metadata lacks the topic")
	}
	metadata := &response.Topics[0]
	if err := kerr.ErrorForCode(metadata.ErrorCode); err != nil {
		return nil, err
	}
	if l.Recreated(topic, metadata.TopicID) {
		return nil, ErrRecreated
	}
	for _, p := range metadata.Partitions {
		if p.Leader >= 0 {
			reader := Reader{l.client.Broker(int(p.Leader)), topic, metadata.TopicID, p.Partition}
			l.readers.Store(topicPartition{topic, p.Partition}, reader)
		}
	}
	return metadata, nil
}

// Recreated reports whether a topic was first seen with another id. It detects nothing without topic ids.
func (l *Leaders) Recreated(topic string, id [16]byte) bool {
	first, _ := l.ids.LoadOrStore(topic, id)
	return first != id
}
