package topics

import (
	"context"
	"errors"
	"time"

	"github.com/twmb/franz-go/pkg/kadm"
	"github.com/twmb/franz-go/pkg/kerr"
	"github.com/twmb/franz-go/pkg/kgo"

	"github.com/chronik-go/chronik/actors/metadata/image/acl"
	"github.com/chronik-go/chronik/internal/adminclient/ops"
	"github.com/chronik-go/chronik/internal/admintag"
	"github.com/chronik-go/chronik/internal/backoff"
)

const (
	// rateInterval is the time between the two samples from which a rate is computed.
	rateInterval = 2 * time.Second
	// logDirsTimeout limits the wait for DescribeLogDirs, since the rest of the result does not need the sizes.
	logDirsTimeout = 10 * time.Second
)

// sample holds the offsets and log sizes of some topics at one time.
type sample struct {
	at           time.Time
	starts, ends kadm.ListedOffsets
	sizes        kadm.DescribedAllLogDirs // by node
	tiered       map[partitionID]*admintag.Sizes
	hidden       error             // why there are no sizes
	shardErrors  []kadm.ShardError // of nodes that have not answered
	restoring    map[string]bool   // topics that are closed until their restore is complete
}

// takeSample requests offsets and log sizes. A leaderless partition has neither, which is not an error.
func takeSample(s *ops.Session, client *kadm.Client, topics []kadm.TopicDetail) (*sample, error) {
	ctx, now := s.Context, &sample{at: time.Now()}
	if len(topics) == 0 {
		return now, nil // no names would mean all topics
	}
	err := now.listOffsets(ctx, client, namesOf(topics))
	if err != nil {
		return nil, err
	}
	if s.Lacks(acl.Describe, acl.Cluster) {
		now.hidden = kerr.ClusterAuthorizationFailed
		return now, ctx.Err()
	}
	wanted := kadm.TopicsSet{}
	for _, one := range topics {
		for index := range one.Partitions {
			wanted.Add(one.Topic, index)
		}
	}
	within, cancel := context.WithTimeout(ctx, logDirsTimeout)
	defer cancel()
	if now.sizes, err = client.DescribeAllLogDirs(within, wanted); !now.usable(err) {
		now.sizes, now.hidden = nil, err
	}
	return now, ctx.Err()
}

// partial reports whether err is nil or concerns individual brokers, so that the other brokers' responses can
// be used.
func partial(err error) bool {
	_, some := errors.AsType[*kadm.ShardErrors](err)
	return err == nil || some
}

// offset returns a listed offset, nil if it is unknown.
func offset(listed kadm.ListedOffsets, topic string, partition int32) *int64 {
	one, found := listed.Lookup(topic, partition)
	if !found || one.Err != nil || one.Offset < 0 {
		return nil
	}
	return &one.Offset
}

// size returns how many bytes a node has of a partition, nil if it does not say.
func (l *sample) size(node int32, topic string, partition int32) *int64 {
	for _, folder := range l.sizes[node] {
		one, found := folder.Topics[topic][partition]
		if found && folder.Err == nil && !one.IsFuture { // a future replica is being moved to another disk
			return &one.Size
		}
	}
	return nil
}

// totals returns the sum of the end offsets of a topic, and the sum of the sizes of its leaders.
func (l *sample) totals(topic *kadm.TopicDetail) (records, bytes *int64) {
	var ends, sizes []*int64
	for index, one := range topic.Partitions {
		ends = append(ends, offset(l.ends, topic.Topic, index))
		sizes = append(sizes, l.size(one.Leader, topic.Topic, index))
	}
	return sum(ends), sum(sizes)
}

// rate is how fast a topic grows. What is unknown is nil.
type rate struct {
	Records *float64 `json:"records_per_second"`
	Bytes   *float64 `json:"bytes_per_second"`
}

// rateOf computes the growth of a topic between two samples.
func rateOf(topic *kadm.TopicDetail, before, after *sample) *rate {
	records1, bytes1 := before.totals(topic)
	records2, bytes2 := after.totals(topic)
	passed := after.at.Sub(before.at).Seconds()
	return &rate{Records: perSecond(records1, records2, passed), Bytes: perSecond(bytes1, bytes2, passed)}
}

// perSecond returns the growth, nil if it is unknown: a topic that got smaller has lost old segments, and
// the size of the new ones is unknown.
func perSecond(before, after *int64, seconds float64) *float64 {
	if before == nil || after == nil || *after < *before || seconds <= 0 {
		return nil
	}
	return new(float64(*after-*before) / seconds)
}

// sum adds numbers. One that is unknown makes the sum unknown.
func sum(numbers []*int64) *int64 {
	total := int64(0)
	for _, number := range numbers {
		if number == nil {
			return nil
		}
		total += *number
	}
	return &total
}

// takeSamples takes two samples if rates is set. Otherwise it takes one, and before is nil. The last
// one has the sizes in the bucket.
func takeSamples(s *ops.Session, client *kgo.Client, topics []kadm.TopicDetail, rates bool,
) (before, after *sample, err error) {
	if rates {
		if before, err = takeSample(s, kadm.NewClient(client), topics); err != nil {
			return nil, nil, err
		}
		if err := backoff.Sleep(s.Context, rateInterval); err != nil {
			return nil, nil, err
		}
	}
	if after, err = takeSample(s, kadm.NewClient(client), topics); err == nil {
		after.measureTiers(s.Context, client)
	}
	return before, after, err
}
