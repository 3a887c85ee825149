package haul

import (
	"context"
	"errors"
	"fmt"
	"maps"
	"slices"
	"time"

	"github.com/twmb/franz-go/pkg/kadm"
	"github.com/twmb/franz-go/pkg/kerr"
	"github.com/twmb/franz-go/pkg/kgo"

	"github.com/chronik-go/chronik/internal/chaos/ledger"
	"github.com/chronik-go/chronik/tests/harness/lab"
)

// checkRecords reads the feed and its copies from both clusters. Each partition of the source begins in the
// bucket.
func (h *haul) checkRecords() {
	client := kadm.NewClient(h.client(h.source))
	h.awaitOffsets("records that are only in the bucket", client.ListLocalLogStartOffsets)
	ends := h.awaitOffsets("the ends of the partitions", client.ListEndOffsets)
	before := h.bytesFromBucket()
	for _, w := range append([]worker{{name: feedTopic, rules: exactlyOnce}}, workers...) {
		original, mirrored := h.read(h.source, ends[w.name]), h.read(h.standby, ends[w.name])
		if err := ledger.Check(h.feed.sent, original, w.rules...); err != nil {
			h.Errorf("%s: %v", w.name, err)
		}
		if !slices.Equal(original, mirrored) {
			h.Errorf("%s: the %d records of the standby differ from the %d of the source", w.name, len(mirrored), len(original))
		}
		h.report("%s has %d records for the %d of the feed", w.name, len(original), len(h.feed.sent))
	}
	fetched := h.bytesFromBucket() - before
	if h.report("%.0f bytes of them came from the bucket", fetched); fetched == 0 {
		h.Error("no record was read from the bucket")
	}
}

// awaitOffsets returns the offsets of all partitions once none of them is 0.
func (h *haul) awaitOffsets(
	what string, list func(context.Context, ...string) (kadm.ListedOffsets, error),
) (offsets kadm.ListedOffsets) {
	h.source.Until(patience, what, func(ctx context.Context) (err error) {
		if offsets, err = list(ctx, topicNames()...); err != nil {
			return err
		}
		for _, topic := range topicNames() {
			for partition := range int32(partitions) {
				if listed := offsets[topic][partition]; listed.Err != nil || listed.Offset <= 0 {
					return errors.Join(fmt.Errorf("%s-%d has the offset %d", topic, partition, listed.Offset), listed.Err)
				}
			}
		}
		return nil
	})
	return offsets
}

func (h *haul) bytesFromBucket() (sum float64) {
	for _, n := range h.source.Members() {
		sum += h.metric(n, "chronik_remote_fetch_bytes_total")
	}
	return sum
}

// read returns the committed records of a topic that lie before the ends, one partition after the other.
func (h *haul) read(c *lab.Cluster, ends map[int32]kadm.ListedOffset) []ledger.Entry {
	topic := ends[0].Topic
	client := h.client(c, kgo.ConsumeTopics(topic), kgo.FetchIsolationLevel(kgo.ReadCommitted()), kgo.KeepControlRecords())
	defer client.Close()
	ctx, cancel := context.WithTimeout(h.Context(), patience)
	defer cancel()
	entries := make([][]ledger.Entry, partitions)
	for open := maps.Clone(ends); len(open) > 0; {
		fetches := client.PollFetches(ctx)
		if ctx.Err() != nil {
			h.Fatalf("%s does not reach the ends %v at %s", topic, open, c.Seeds())
		}
		fetches.EachError(func(_ string, partition int32, err error) { h.report("read %s-%d: %v", topic, partition, err) })
		for record := range fetches.RecordsAll() {
			end := ends[record.Partition].Offset
			if record.Offset < end && !record.Attrs.IsControl() {
				entry := ledger.Entry{Key: string(record.Key), Value: string(record.Value)}
				entries[record.Partition] = append(entries[record.Partition], entry)
			}
			if record.Offset >= end-1 {
				delete(open, record.Partition)
			}
		}
	}
	return slices.Concat(entries...)
}

// checkPlacement requires a replica of each partition in each rack, and replicas on all disks.
func (h *haul) checkPlacement() {
	client := kadm.NewClient(h.client(h.source))
	h.source.Until(patience, "a replica in each rack", func(ctx context.Context) error {
		metadata, err := client.Metadata(ctx, topicNames()...)
		if err != nil {
			return err
		}
		rackOf := map[int32]string{}
		for _, broker := range metadata.Brokers {
			if broker.Rack != nil {
				rackOf[broker.NodeID] = *broker.Rack
			}
		}
		for _, topic := range topicNames() {
			for partition := range int32(partitions) {
				var used []string
				for _, id := range metadata.Topics[topic].Partitions[partition].ISR {
					used = append(used, rackOf[id])
				}
				if slices.Sort(used); !slices.Equal(used, racks) {
					return fmt.Errorf("%s-%d is in sync in the racks %q", topic, partition, used)
				}
			}
		}
		return nil
	})
	for _, n := range h.source.Members() {
		h.awaitReplicasOnAllDisks(n)
	}
}

func (h *haul) awaitReplicasOnAllDisks(n *lab.Node) {
	h.Helper()
	type disk struct {
		Node             int32 `json:"node_id"`
		State            string
		Shards, Replicas int
	}
	h.source.Until(patience, "replicas on both disks", func(ctx context.Context) error {
		var disks []disk
		if err := h.query(ctx, n, "disk list", &disks); err != nil {
			return err
		}
		disks = slices.DeleteFunc(disks, func(d disk) bool { return d.Node != n.ID })
		isUnused := func(d disk) bool { return d.State != "online" || d.Shards != shards || d.Replicas == 0 }
		if len(disks) != 2 || slices.ContainsFunc(disks, isUnused) {
			lab.Pass(ctx, retryPause)
			return fmt.Errorf("got %+v", disks)
		}
		return nil
	})
}

// checkAccess shows that the ACLs were in force.
func (h *haul) checkAccess() {
	client := kadm.NewClient(h.client(h.source))
	h.source.Until(patience, "the refusal of a topic that no ACL allows", func(ctx context.Context) error {
		_, err := client.CreateTopic(ctx, 1, 1, nil, "forbidden")
		switch {
		case err == nil:
			return lab.Permanent(errors.New("it was created"))
		case errors.Is(err, kerr.TopicAuthorizationFailed):
			return nil
		}
		return err
	})
}

func (h *haul) checkScrubs() {
	for _, n := range h.members() {
		h.source.Until(patience, "a scrub", func(context.Context) error {
			if h.metric(n, "chronik_scrub_passes_total") == 0 || h.metric(n, "chronik_scrub_bytes_total") == 0 {
				return fmt.Errorf("%s has not completed one", h.name(n))
			}
			return nil
		})
		h.report("%s has completed %.0f scrubs", h.name(n), h.metric(n, "chronik_scrub_passes_total"))
	}
}

// checkBackup verifies a backup that the cluster has written by itself after the last disturbance.
func (h *haul) checkBackup(after time.Time) {
	h.source.Until(patience, "a new backup", func(context.Context) error {
		for _, n := range h.source.Members() {
			if h.metric(n, "chronik_backup_last_success_timestamp_seconds") > float64(after.Unix()) {
				return nil
			}
		}
		return errors.New("none was written")
	})
	ctx, cancel := context.WithTimeout(h.Context(), patience)
	defer cancel()
	output, err := h.command(ctx, h.source.Node(1), "backup", "verify")
	if err != nil {
		h.Fatal(err)
	}
	h.report("%s", output)
}
