package mirrors

import (
	"cmp"
	"context"
	"fmt"
	"slices"
	"testing"

	"github.com/twmb/franz-go/pkg/kadm"
	"github.com/twmb/franz-go/pkg/kgo"

	"github.com/chronik-go/chronik/tests/harness/kafka"
)

type place struct {
	topic     string
	partition int32
}

type position struct {
	place
	offset int64
}

// record is what a consumer sees of one.
type record struct {
	key, value, headers string
	tombstone           bool
	timestamp           int64
	codec               uint8
	producer            int64
}

// side is one of the two clusters.
type side struct {
	t       *testing.T
	address string
	admin   *kadm.Client
}

func newSide(t *testing.T, address string) side {
	return side{t, address, kadm.NewClient(kafka.Connect(t, address, kgo.AlwaysRetryEOF()))}
}

func (s side) starts(topics ...string) map[place]int64 {
	return s.offsets(s.admin.ListStartOffsets, topics)
}
func (s side) ends(topics ...string) map[place]int64 {
	return s.offsets(s.admin.ListEndOffsets, topics)
}

// stable returns the last stable offsets.
func (s side) stable(topics ...string) map[place]int64 {
	return s.offsets(s.admin.ListCommittedOffsets, topics)
}

func (s side) offsets(list func(context.Context, ...string) (kadm.ListedOffsets, error), topics []string) map[place]int64 {
	s.t.Helper()
	found := map[place]int64{}
	until(s.t, "the offsets of "+s.address, func(ctx context.Context) error {
		listed, err := list(ctx, topics...)
		listed.Each(func(one kadm.ListedOffset) {
			if one.Err == nil {
				found[place{one.Topic, one.Partition}] = one.Offset
			}
		})
		return cmp.Or(err, listed.Error())
	})
	return found
}

// read returns the committed records of topics that have no open transaction.
func (s side) read(topics ...string) map[position]record {
	s.t.Helper()
	left := s.ends(topics...)
	for at, start := range s.starts(topics...) {
		if left[at] == start {
			delete(left, at)
		}
	}
	reader := kafka.Connect(s.t, s.address, kgo.ConsumeTopics(topics...), kgo.KeepControlRecords(),
		kgo.FetchIsolationLevel(kgo.ReadCommitted()))
	defer reader.Close()
	log := map[position]record{}
	for ctx := bounded(s.t); len(left) > 0; {
		fetches := reader.PollFetches(ctx)
		if err := fetches.Err(); err != nil {
			s.t.Fatalf("%s is not read up to %v: %v", s.address, left, err)
		}
		fetches.EachRecord(func(r *kgo.Record) {
			at := position{place{r.Topic, r.Partition}, r.Offset}
			if !r.Attrs.IsControl() {
				log[at] = record{
					string(r.Key), string(r.Value), fmt.Sprint(r.Headers), r.Value == nil, r.Timestamp.UnixMilli(),
					r.Attrs.CompressionType(), r.ProducerID,
				}
			}
			if r.Offset+1 >= left[at.place] {
				delete(left, at.place)
			}
		})
	}
	return log
}

// latest returns the position of the last record of each key that is not deleted.
func latest(log map[position]record) map[string]position {
	last := map[string]position{}
	for at, r := range log {
		if at.offset >= last[r.key].offset {
			last[r.key] = at
		}
	}
	for key, at := range last {
		if log[at].tombstone {
			delete(last, key)
		}
	}
	return last
}

// comparedConfigs are those that the test sets for some topic. Their effective values are compared, because the standby
// sets a config for the topic where the source's broker has another default.
var comparedConfigs = []string{
	"cleanup.policy", "segment.ms", "min.cleanable.dirty.ratio", "retention.ms", "message.timestamp.type", "max.message.bytes",
}

// describe returns all that a mirror copies besides records and offsets of groups, as a set of sentences.
func (s side) describe(ctx context.Context) (map[string]bool, error) {
	topics, err := s.admin.ListTopics(ctx)
	if err != nil {
		return nil, err
	}
	names := slices.DeleteFunc(topics.Names(), func(name string) bool { return name[0] == '_' })
	starts, err := s.admin.ListStartOffsets(ctx, names...)
	configs, err2 := s.admin.DescribeTopicConfigs(ctx, names...)
	acls, err3 := s.admin.DescribeACLs(ctx, kadm.NewACLs().AnyResource().ResourcePatternType(kadm.ACLPatternAny).
		Allow().AllowHosts().Deny().DenyHosts().Operations())
	facts := map[string]bool{}
	starts.Each(func(one kadm.ListedOffset) {
		facts[fmt.Sprintf("%s-%d starts at %d", one.Topic, one.Partition, one.Offset)] = true
	})
	for _, topic := range configs {
		for _, one := range topic.Configs {
			if slices.Contains(comparedConfigs, one.Key) {
				facts[fmt.Sprintf("%s has %s=%s", topic.Name, one.Key, one.MaybeValue())] = true
			}
		}
	}
	for _, result := range acls {
		err3 = cmp.Or(err3, result.Err)
		for _, acl := range result.Described {
			facts[fmt.Sprintf("ACL %+v", acl)] = true
		}
	}
	return facts, cmp.Or(err, starts.Error(), err2, err3)
}

// commits returns the committed offsets of groups.
func (s side) commits(ctx context.Context, groups ...string) (map[string]int64, error) {
	found := map[string]int64{}
	for _, group := range groups {
		offsets, err := s.admin.FetchOffsets(ctx, group)
		if err := cmp.Or(err, offsets.Error()); err != nil {
			return nil, err
		}
		offsets.Each(func(one kadm.OffsetResponse) {
			found[fmt.Sprintf("%s %s-%d", group, one.Topic, one.Partition)] = one.At
		})
	}
	return found, nil
}

// contains returns an error that names one of the entries of part which whole lacks.
func contains[K, V comparable](whole, part map[K]V) (err error) {
	missing := 0
	for key, want := range part {
		if got, has := whole[key]; !has || got != want {
			if missing++; missing == 1 {
				err = fmt.Errorf("at %v: got %+v (present: %t), want %+v", key, got, has, want)
			}
		}
	}
	if err != nil {
		return fmt.Errorf("%d of %d are missing or differ, such as %w", missing, len(part), err)
	}
	return nil
}

func equal[K, V comparable](got, want map[K]V) error {
	if err := contains(got, want); err != nil {
		return err
	}
	if err := contains(want, got); err != nil {
		return fmt.Errorf("there are too many, and in the other direction %w", err)
	}
	return nil
}
