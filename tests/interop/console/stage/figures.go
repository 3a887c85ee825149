package stage

import (
	"context"
	"errors"
	"net"
	"sync/atomic"
	"time"

	"github.com/twmb/franz-go/pkg/kadm"
	"github.com/twmb/franz-go/pkg/kerr"
	"github.com/twmb/franz-go/pkg/kgo"
	"github.com/twmb/franz-go/pkg/kmsg"
)

// Figures are what a Kafka client learns about the cluster, without any code of the console or the CLI.
type Figures struct {
	Topics map[string][]Partition `json:"topics"` // Internal topics are left out.
	// Lag has the lag of each group by partition. Each group of the stage consumes one topic.
	Lag         map[string][]int64 `json:"lag"`
	Connections int32              `json:"connections"` // These are the open connections of the Observer.
}

// Partition is the metadata of a partition, with its log start offset and its high watermark.
type Partition struct {
	Leader   int32   `json:"leader"`
	Replicas []int32 `json:"replicas"`
	ISR      []int32 `json:"isr"`
	Start    int64   `json:"start"`
	End      int64   `json:"end"`
}

// Observer is a Kafka client with the client id "observer" that collects Figures.
type Observer struct {
	client      *kgo.Client
	admin       *kadm.Client
	connections atomic.Int32
}

// NewObserver returns an Observer, which connects when it is first used. The caller closes it.
func (s *Stage) NewObserver() (*Observer, error) {
	o := &Observer{}
	client, err := s.Client(kgo.ClientID("observer"), kgo.WithHooks(o), kgo.ConnIdleTimeout(15*time.Minute))
	o.client, o.admin = client, kadm.NewClient(client)
	return o, err
}

// OnBrokerConnect implements kgo.HookBrokerConnect.
func (o *Observer) OnBrokerConnect(_ kgo.BrokerMetadata, _ time.Duration, _ net.Conn, err error) {
	if err == nil {
		o.connections.Add(1)
	}
}

// OnBrokerDisconnect implements kgo.HookBrokerDisconnect.
func (o *Observer) OnBrokerDisconnect(kgo.BrokerMetadata, net.Conn) { o.connections.Add(-1) }

// Close closes the connections.
func (o *Observer) Close() { o.client.Close() }

const shareGroup = "mailers"

// AddGroups creates the consumer group "partial", which has committed in only one partition of orders, and
// the share group "mailers", which starts at offset 10 in each partition of payments.
func (o *Observer) AddGroups(ctx context.Context) error {
	offsets := kadm.Offsets{}
	offsets.AddOffset("orders", 0, 10, -1)
	if err := o.admin.CommitAllOffsets(ctx, "partial", offsets); err != nil {
		return err
	}
	topic := kmsg.AlterShareGroupOffsetsRequestTopic{Topic: "payments"}
	for partition := range Topics[topic.Topic] {
		topic.Partitions = append(topic.Partitions,
			kmsg.AlterShareGroupOffsetsRequestTopicPartition{Partition: partition, StartOffset: 10})
	}
	request := kmsg.NewPtrAlterShareGroupOffsetsRequest()
	request.GroupID, request.Topics = shareGroup, append(request.Topics, topic)
	for ; ; time.Sleep(100 * time.Millisecond) { // franz-go does not repeat it while the coordinator loads.
		response, err := request.RequestWith(ctx, o.client)
		if err != nil {
			return err
		}
		if err = kerr.ErrorForCode(response.ErrorCode); !kerr.IsRetriable(err) {
			return err
		}
	}
}

// Figures asks the cluster for its current figures.
func (o *Observer) Figures(ctx context.Context) (*Figures, error) {
	topics, topicsErr := o.admin.ListTopics(ctx)
	starts, startsErr := o.admin.ListStartOffsets(ctx)
	ends, endsErr := o.admin.ListEndOffsets(ctx)
	groups, groupsErr := o.admin.ListGroups(ctx)
	if err := errors.Join(topicsErr, startsErr, endsErr, groupsErr, starts.Error(), ends.Error()); err != nil {
		return nil, err
	}
	f := &Figures{Topics: map[string][]Partition{}, Lag: map[string][]int64{}}
	for name, topic := range topics {
		for _, p := range topic.Partitions.Sorted() {
			f.Topics[name] = append(f.Topics[name], Partition{
				p.Leader, p.Replicas, p.ISR, starts[name][p.Partition].Offset, ends[name][p.Partition].Offset,
			})
		}
	}
	for group := range groups {
		var err error
		if f.Lag[group], err = o.lag(ctx, group, f.Topics); err != nil {
			return nil, err
		}
	}
	f.Connections = o.connections.Load()
	return f, nil
}

// lag returns the lag of a group by partition. All records of a partition without a commit are unread.
func (o *Observer) lag(ctx context.Context, group string, topics map[string][]Partition) ([]int64, error) {
	var lag []int64
	if group == shareGroup {
		described, err := o.admin.DescribeShareGroupOffsets(ctx, group)
		for _, offset := range described[group].Offsets.Sorted() {
			lag, err = append(lag, offset.Lag), errors.Join(err, offset.Err)
		}
		return lag, err
	}
	committed, err := o.admin.FetchOffsets(ctx, group)
	for topic, offsets := range committed {
		for i, partition := range topics[topic] {
			lag = append(lag, partition.End-max(partition.Start, offsets[int32(i)].At))
		}
	}
	return lag, err
}
