package imports

import (
	"cmp"
	"context"
	"errors"
	"fmt"
	"maps"
	"slices"

	"github.com/twmb/franz-go/pkg/kadm"
	"github.com/twmb/franz-go/pkg/kerr"

	"github.com/chronik-go/chronik/actors/metadata/image"
	"github.com/chronik-go/chronik/actors/metadata/image/kafkaconfig"
	"github.com/chronik-go/chronik/actors/ops/mirror/rules"
	"github.com/chronik-go/chronik/internal/adminclient/ops"
	"github.com/chronik-go/chronik/internal/show"
	"github.com/chronik-go/chronik/protocol"
)

// span holds the log start offset, the last stable offset and the high watermark of a partition.
type span struct{ start, stable, end protocol.Offset }

// log describes a topic in one cluster.
type log struct {
	name     string
	copies   int
	spans    []span // by partition
	id       string
	original kafkaconfig.Original // what its clients remember
	guarded  bool                 // See image.HasGuardMark.
	err      error                // why the spans are unknown
}

var errDeleted = errors.New("the source has deleted the topic, or hides it from this user: " +
	"delete its copy, or leave it out with --except")

// check returns why a topic of the source, which is nil if it is gone, cannot be copied any further.
func (l *log) check(partitions int) error {
	switch {
	case l == nil:
		return errDeleted
	case l.err == nil && len(l.spans) < partitions:
		return errRecreated
	}
	return l.err
}

// selection returns the topics that the command is for.
func (c *Command) selection() rules.Selection { return rules.Select(c.Topics, c.Except) }

// choose returns the selected topics among those of the source and of earlier imports. It fails for a name
// or pattern that matches none.
func (r *run) choose(ctx context.Context) ([]string, error) {
	all, err := r.from.admin.ListTopicsWithInternal(uncached(ctx))
	if err != nil {
		return nil, fmt.Errorf("%s: %w", r.from.role, err)
	}
	var names []string
	for _, one := range all.Sorted() {
		if !one.IsInternal && one.Topic != StateTopic {
			names = append(names, one.Topic)
		} else if slices.Contains(r.command.Topics, one.Topic) {
			return nil, ops.Misuse("%s is a topic of the cluster itself, and not copied as such", one.Topic)
		}
	}
	for key := range r.state {
		if _, listed := all[key.Topic]; !listed && key == r.topicKey(key.Topic) {
			names = append(names, key.Topic)
		}
	}
	slices.Sort(names)
	_, unmatched := ops.MatchNames(names, slices.Concat(r.command.Topics, r.command.Except))
	if len(unmatched) > 0 {
		return nil, fmt.Errorf("%s has no topic %q", r.from.role, show.Cut(show.Text(unmatched[0]), longestName))
	}
	return rules.Filter(names, r.command.selection().Selects), nil
}

// longestName is how much of a name an error shows.
const longestName = 249

// describeTopics returns the metadata and offsets of the named topics that exist. A topic whose requests
// still fail after retryTimeout has its err field set.
func (c *cluster) describeTopics(ctx context.Context, names []string) (found map[string]*log, err error) {
	_ = retry(ctx, func() error { // The last error is in err or in found.
		found, err = c.describeOnce(uncached(ctx), names)
		for _, topic := range found {
			if err == nil && topic.err != nil && !isFinal(topic.err) {
				return topic.err
			}
		}
		return err
	})
	return found, cmp.Or(ctx.Err(), err)
}

func (c *cluster) describeOnce(ctx context.Context, names []string) (map[string]*log, error) {
	found := make(map[string]*log, len(names))
	if len(names) == 0 {
		return found, nil
	}
	topics, err := c.admin.ListTopics(ctx) // A request with names fails for all if one of them is forbidden.
	if err != nil {
		return nil, fmt.Errorf("%s: %w", c.role, err)
	}
	for _, name := range names {
		one, there := topics[name]
		if !there || errors.Is(one.Err, kerr.UnknownTopicOrPartition) {
			continue
		}
		topic := &log{name: name, id: idText(one.ID), spans: make([]span, len(one.Partitions))}
		topic.original.ID = image.TopicID(one.ID)
		topic.guarded = image.HasGuardMark(topic.original.ID)
		if one.Err != nil {
			topic.err = fmt.Errorf("%s: %w", c.role, one.Err)
		} else if c.leaders.Recreated(name, one.ID) {
			topic.err = fmt.Errorf("%s, topic %s: %w", c.role, name, errRecreated)
		}
		for _, part := range one.Partitions {
			topic.copies = max(topic.copies, len(part.Replicas))
			topic.original.Epoch = max(topic.original.Epoch, uint64(max(part.LeaderEpoch, 0)))
		}
		found[name] = topic
	}
	return found, c.measure(ctx, found)
}

// describeStable describes a topic whose first partition has to be read whole. It returns nil if there is no
// such topic, and fails if an open transaction hides a part of it.
func (c *cluster) describeStable(ctx context.Context, topic string) (*log, error) {
	logs, err := c.describeTopics(ctx, []string{topic})
	switch found := logs[topic]; {
	case err != nil || found == nil:
		return nil, err
	case found.err != nil:
		return nil, found.err
	case found.spans[0].stable < found.spans[0].end:
		return nil, fmt.Errorf("%s, topic %s: an open transaction holds back its records from offset %d on; "+
			"chronik-server transaction list names it", c.role, topic, found.spans[0].stable)
	}
	return logs[topic], nil
}

// measure fills in where the partitions begin and end.
func (c *cluster) measure(ctx context.Context, topics map[string]*log) error {
	if len(topics) == 0 {
		return nil
	}
	names := slices.AppendSeq(make([]string, 0, len(topics)), maps.Keys(topics))
	list := func(
		offsets func(context.Context, ...string) (kadm.ListedOffsets, error), set func(*span, protocol.Offset),
	) error {
		listed, err := offsets(ctx, names...)
		if _, someAnswered := errors.AsType[*kadm.ShardErrors](err); err != nil && !someAnswered {
			return fmt.Errorf("%s: %w", c.role, err)
		}
		for name, topic := range topics {
			for i := range topic.spans {
				one, there := listed.Lookup(name, int32(i))
				switch {
				case topic.err != nil:
				case !there:
					topic.err = fmt.Errorf("%s does not say what is in partition %s; does it have a leader?",
						c.role, topicPartition{name, int32(i)})
				case one.Err != nil:
					topic.err = fmt.Errorf("%s, partition %s: %w", c.role, topicPartition{name, int32(i)}, one.Err)
				}
				set(&topic.spans[i], protocol.Offset(one.Offset))
			}
		}
		return nil
	}
	return errors.Join(
		list(c.admin.ListStartOffsets, func(s *span, at protocol.Offset) { s.start = at }),
		list(c.admin.ListCommittedOffsets, func(s *span, at protocol.Offset) { s.stable = at }),
		list(c.admin.ListEndOffsets, func(s *span, at protocol.Offset) { s.end = at }),
	)
}

// sizes returns how many bytes the leaders have of each partition, nothing for those that are unknown.
func (c *cluster) sizes(ctx context.Context, topics map[string]*log) map[topicPartition]int64 {
	sizes := map[topicPartition]int64{}
	if len(topics) == 0 {
		return sizes
	}
	wanted := kadm.TopicsSet{}
	for name, topic := range topics {
		for i := range topic.spans {
			wanted.Add(name, int32(i))
		}
	}
	folders, err := c.admin.DescribeAllLogDirs(ctx, wanted)
	if err != nil {
		return sizes // Sizes are optional, and need permission to describe the cluster.
	}
	folders.Each(func(folder kadm.DescribedLogDir) {
		folder.Topics.Each(func(one kadm.DescribedLogDirPartition) {
			at := topicPartition{one.Topic, one.Partition}
			sizes[at] = max(sizes[at], one.Size)
		})
	})
	return sizes
}
