package changes

import (
	"cmp"
	"context"
	"errors"
	"fmt"
	"maps"
	"slices"
	"strings"
	"sync"
	"time"

	"github.com/chronik-go/chronik/actors/metadata/image"
	"github.com/chronik-go/chronik/actors/metadata/image/kafkaconfig"
	"github.com/chronik-go/chronik/actors/metadata/policy"
	"github.com/chronik-go/chronik/actors/ops/admin"
	"github.com/chronik-go/chronik/actors/partition"
	"github.com/chronik-go/chronik/internal/show"
	"github.com/chronik-go/chronik/storage/partitionlog"
)

const (
	countTimeout   = 6 * time.Second // After this time, the remaining partitions are reported as uncounted.
	maxNamedTopics = 5               // in one warning
)

// countLoss adds to result what a plan deletes by a lower default retention.
func (c *Changer) countLoss(ctx context.Context, plan policy.Plan, result *admin.SettingChanged) {
	limit, topics := c.loweredRetention(plan)
	if len(topics) == 0 {
		return
	}
	counts := c.countOnLeaders(ctx, plan.Image, limit)
	records, uncounted := map[string]int64{}, map[string]int64{}
	for _, topic := range topics {
		for index := range topic.Partitions {
			count, answered := counts[partitionKey{topic.Name, int32(index)}]
			if count.Records > 0 {
				result.Records += count.Records
				records[topic.Name] += count.Records
			}
			if !answered || count.AtLeast {
				result.Uncounted++
				uncounted[topic.Name]++
			}
		}
	}
	if result.Records > 0 {
		result.Warnings = append(result.Warnings, fmt.Sprintf("This deletes %s on all replicas (%s).",
			show.RecordsAtMost(result.Records), largest(records)))
	}
	if result.Records == 0 && kafkaconfig.IsShortRetention(limit.Millis, limit.Bytes) &&
		c.haveRecords(ctx, plan.Image, topics) {
		result.Warnings = append(result.Warnings, fmt.Sprintf("A retention of %s soon deletes the stored records "+
			"of the topics that have none of their own.", plan.After.Value))
	}
	if result.Uncounted > 0 {
		result.Warnings = append(result.Warnings, fmt.Sprintf("%s cannot be counted in full, and may lose "+
			"records (%s).", show.Counted(result.Uncounted, "partition", "partitions"), largest(uncounted)))
	}
}

// haveRecords reports whether a leader knows of a record in one of the topics.
func (c *Changer) haveRecords(ctx context.Context, i *image.Image, topics []*image.Topic) bool {
	counts := c.countOnLeaders(ctx, i, admin.Retention{Millis: 0, Bytes: 0})
	return slices.ContainsFunc(topics, func(topic *image.Topic) bool {
		return slices.ContainsFunc(topic.Partitions, func(p image.Partition) bool {
			count := counts[partitionKey{topic.Name, p.Index}]
			return count.Records > 0 || count.AtLeast
		})
	})
}

// loweredRetention returns the topics whose retention a plan lowers, and the new limit. They all inherit that
// limit, so it is the same for each.
func (c *Changer) loweredRetention(plan policy.Plan) (limit admin.Retention, topics []*image.Topic) {
	limit = admin.Retention{Millis: -1, Bytes: -1}
	for topic := range plan.Image.Topics() {
		before := c.logConfig(plan.OldImage, plan.OldState, topic)
		after := c.logConfig(plan.Image, plan.State, topic)
		switch {
		case isLower(after.RetentionMs, before.RetentionMs):
			limit.Millis, topics = after.RetentionMs, append(topics, topic)
		case isLower(after.RetentionBytes, before.RetentionBytes):
			limit.Bytes, topics = after.RetentionBytes, append(topics, topic)
		}
	}
	return limit, topics
}

// logConfig returns the retention that a topic has, or will have when its restore is complete.
func (c *Changer) logConfig(i *image.Image, state *policy.State, topic *image.Topic) partitionlog.Config {
	layers := kafkaconfig.LayersOf(i, c.report.Node, c.report.Static, topic).WithPolicy(state.Static)
	layers.Topic = maps.Clone(layers.Topic)
	delete(layers.Topic, kafkaconfig.RestorePending)
	return kafkaconfig.EffectiveTopic(layers).Log
}

type partitionKey struct {
	topic string
	index int32
}

// countOnLeaders asks all nodes. The result lacks the partitions whose leaders have not answered.
func (c *Changer) countOnLeaders(
	ctx context.Context, i *image.Image, limit admin.Retention,
) map[partitionKey]admin.ExpiringPartition {
	ctx, cancel := context.WithTimeout(ctx, countTimeout)
	defer cancel()
	answers := make([]admin.Expiring, len(i.Brokers()))
	var calls sync.WaitGroup
	for at, broker := range i.Brokers() {
		if broker.ID == c.report.Node || c.report.Peers == nil {
			continue
		}
		calls.Go(func() {
			if answer, err := admin.ExpiringOn(ctx, c.report.Peers.Link, broker.ID, limit); err == nil {
				answers[at] = answer
			}
		})
	}
	own := c.Expiring(ctx, limit)
	calls.Wait()
	counts := map[partitionKey]admin.ExpiringPartition{}
	for _, answer := range append(answers, own) {
		for _, count := range answer.Partitions { // Two nodes may answer for a partition whose leader changes.
			if key := (partitionKey{count.Topic, count.Partition}); count.Records >= counts[key].Records {
				counts[key] = count
			}
		}
	}
	return counts
}

// Expiring counts the records beyond a limit in the partitions that this node leads, whatever the configs of
// their topics are. It leaves out the partitions that it has not reached when ctx ends.
func (c *Changer) Expiring(ctx context.Context, limit admin.Retention) admin.Expiring {
	found, now := admin.Expiring{Partitions: []admin.ExpiringPartition{}}, c.report.Now().UnixMilli()
	fetches, cancel := context.WithTimeout(ctx, countTimeout/2) // A slow bucket must not cost the other counts.
	defer cancel()
	c.report.Table.Each(func(topic *partition.Topic) bool {
		for _, replica := range topic.Replicas {
			if replica == nil || !replica.Leadership().Ready || ctx.Err() != nil {
				continue
			}
			if view := replica.View(); view != nil {
				records, err := recordsBeyond(view, limit, now)
				for awaitRemoteFetch(fetches, err) {
					records, err = recordsBeyond(view, limit, now)
				}
				records = min(records, int64(max(0, replica.FirstUnfinishedJob()-view.Start())))
				// The records of a segment that alone exceeds the size go when more are written, in unknown numbers.
				tooLarge := records == 0 && limit.Bytes >= 0 && view.Size() > limit.Bytes
				found.Partitions = append(found.Partitions, admin.ExpiringPartition{
					Topic: topic.Name, Partition: replica.Partition, Records: records,
					AtLeast: err != nil || tooLarge || replica.Config().RestorePending || replica.Adopting(view),
				})
			}
		}
		return true
	})
	return found
}

// recordsBeyond includes the records whose deletion only waits for an upload, or for the younger records of
// their segment. With an error, the count is that of the whole segments.
func recordsBeyond(view *partitionlog.View, limit admin.Retention, nowMillis int64) (int64, error) {
	retention := partitionlog.Config{RetentionMs: limit.Millis, RetentionBytes: limit.Bytes}
	start, _ := view.Expired(nowMillis, retention)
	if limit.Millis < 0 || start == view.End() {
		return int64(start - view.Start()), nil
	}
	firstKept, _, _, found, err := view.ByTimestamp(max(nowMillis-limit.Millis, 0))
	if err == nil && !found {
		firstKept = view.End()
	}
	return int64(max(start, firstKept) - view.Start()), err
}

// awaitRemoteFetch reports whether a read that has failed with err can be repeated, because the records that
// it needs have come from the bucket.
func awaitRemoteFetch(ctx context.Context, err error) bool {
	fetch, waits := errors.AsType[*partitionlog.NotCachedError](err)
	if !waits {
		return false
	}
	fetched, wake := context.WithCancel(ctx)
	defer wake()
	fetch.Await(fmt.Sprintf("retention count %p", fetched), wake)
	<-fetched.Done()
	return ctx.Err() == nil
}

// largest lists the topics with the highest counts.
func largest(counts map[string]int64) string {
	names := slices.SortedFunc(maps.Keys(counts), func(a, b string) int {
		return cmp.Or(cmp.Compare(counts[b], counts[a]), cmp.Compare(a, b))
	})
	var parts []string
	for _, name := range names[:min(len(names), maxNamedTopics)] {
		parts = append(parts, fmt.Sprintf("%s of %s", show.Count(counts[name]), name))
	}
	if more := len(names) - len(parts); more > 0 {
		parts = append(parts, "the rest of "+show.Counted(more, "further topic", "further topics"))
	}
	return strings.Join(parts, ", ")
}
