package restore

import (
	"errors"
	"fmt"
	"hash/crc32"
	"maps"

	"github.com/twmb/franz-go/pkg/kadm"
	"github.com/twmb/franz-go/pkg/kerr"
	"github.com/twmb/franz-go/pkg/kgo"
	"github.com/twmb/franz-go/pkg/kmsg"
)

// importJournal is the topic in which imports record what they have done.
const importJournal = "__chronik_import"

// mustEqual checks that clients see the topics and the ACLs of the model, and no others.
func (c *cluster) mustEqual(want model) {
	listed, err := c.admin.ListTopics(c.ctx)
	must(err)
	for name := range listed {
		if want.topics[name] == nil && name != importJournal {
			failf("the cluster has the topic %s, and the model does not", name)
		}
	}
	for _, t := range want.sorted() {
		c.mustHaveRecords(t)
		c.mustHaveConfigs(t)
	}
	for _, group := range groupNames {
		c.mustHaveOffsets(group, want)
	}
	if got := c.acls(); !maps.Equal(got, want.acls) {
		failf("got the ACLs %+v, want %+v", got, want.acls)
	}
}

func (c *cluster) mustHaveRecords(t *topic) {
	if got := len(c.describe(t.name).Partitions); got != len(t.partitions) {
		failf("%s: got %d partitions, want %d", t.name, got, len(t.partitions))
	}
	for i, want := range t.partitions {
		got := c.read(t.name, int32(i))
		if got.start != want.start || got.end != want.end {
			failf("%s-%d: got offsets %d to %d, want %d to %d", t.name, i, got.start, got.end, want.start, want.end)
		}
		if err := compareRecords(got.records, want.between(want.start, want.end), t.compacted); err != nil {
			failf("%s-%d: %w", t.name, i, err)
		}
	}
}

// mustHaveConfigs compares the values in force, whatever their source is.
func (c *cluster) mustHaveConfigs(t *topic) {
	want := map[string]string{cleanupPolicy: "delete", messageBytes: "1048588", remoteStorage: "false",
		retention: fmt.Sprint(defaultRetention.Milliseconds())}
	maps.Copy(want, t.configs)
	described, err := c.admin.DescribeTopicConfigs(c.ctx, t.name)
	must(err)
	must(described[0].Err)
	got := map[string]string{}
	for _, one := range described[0].Configs {
		if _, compared := want[one.Key]; compared {
			got[one.Key] = one.MaybeValue()
		}
	}
	if !maps.Equal(got, want) {
		failf("%s: got the configs %v, want %v", t.name, got, want)
	}
}

func (c *cluster) mustHaveOffsets(group string, m model) {
	fetched, err := c.admin.FetchOffsets(c.ctx, group)
	if !errors.Is(err, kerr.GroupIDNotFound) {
		must(err, fetched.Error())
	}
	for _, t := range m.sorted() {
		for i, p := range t.partitions {
			got, found := fetched.Lookup(t.name, int32(i))
			if want, committed := p.groups[group]; found != committed || got.At != want {
				failf("%s-%d: group %s has offset %d (%t), want %d (%t)", t.name, i, group, got.At, found, want,
					committed)
			}
		}
	}
}

func (c *cluster) acls() map[acl]bool {
	request := kmsg.DescribeACLsRequest{
		ResourceType: kmsg.ACLResourceTypeAny, ResourcePatternType: kmsg.ACLResourcePatternTypeAny,
		Operation: kmsg.ACLOperationAny, PermissionType: kmsg.ACLPermissionTypeAny,
	}
	response, err := request.RequestWith(c.ctx, c.client)
	must(err)
	must(kerr.ErrorForCode(response.ErrorCode))
	found := map[acl]bool{}
	for _, resource := range response.Resources {
		for _, one := range resource.ACLs {
			found[acl{
				principal: one.Principal, pattern: resource.ResourceName,
				prefixed: resource.ResourcePatternType == kmsg.ACLResourcePatternTypePrefixed,
				deny:     one.PermissionType == kmsg.ACLPermissionTypeDeny,
			}] = true
		}
	}
	return found
}

func (c *cluster) describe(name string) kadm.TopicDetail {
	listed, err := c.admin.ListTopics(c.ctx, name)
	if err = errors.Join(err, listed.Error()); err != nil {
		failf("describe the topic %s: %w", name, err)
	}
	return listed[name]
}

// bounds returns the start and the end of a partition, as soon as it has a leader and no open transaction.
func (c *cluster) bounds(name string, index int32) (start, end int64) {
	retry(func() error {
		starts, startErr := c.admin.ListStartOffsets(c.ctx, name)
		stable, stableErr := c.admin.ListCommittedOffsets(c.ctx, name)
		ends, endErr := c.admin.ListEndOffsets(c.ctx, name)
		start, end = starts[name][index].Offset, ends[name][index].Offset
		err := errors.Join(startErr, stableErr, endErr, starts.Error(), stable.Error(), ends.Error())
		if err == nil && stable[name][index].Offset != end {
			return fmt.Errorf("%s-%d has an open transaction", name, index)
		}
		return err
	})
	return start, end
}

// read returns what a read_committed consumer gets. It sends its own fetch requests, because a consumer does
// not tell when it has passed the empty offsets at the end of a log.
func (c *cluster) read(name string, index int32) (p partition) {
	p.start, p.end = c.bounds(name, index)
	for next := p.start; next < p.end; {
		var fetched []*kgo.Record
		retry(func() (err error) {
			if fetched, next, err = c.fetch(name, index, next); err != nil {
				return fmt.Errorf("fetch %s-%d at offset %d: %w", name, index, next, err)
			}
			return nil
		})
		for _, r := range fetched {
			p.records = append(p.records, recordOf(r))
		}
	}
	return p
}

// fetch returns records from an offset on, and the offset to go on with.
func (c *cluster) fetch(name string, index int32, offset int64) ([]*kgo.Record, int64, error) {
	described := c.describe(name)
	wanted := kmsg.NewFetchRequestTopicPartition()
	wanted.Partition, wanted.FetchOffset, wanted.PartitionMaxBytes = index, offset, 1<<20
	request := kmsg.NewPtrFetchRequest()
	request.IsolationLevel, request.MinBytes, request.MaxWaitMillis = 1, 1, 500
	request.Topics = []kmsg.FetchRequestTopic{
		{Topic: name, TopicID: described.ID, Partitions: []kmsg.FetchRequestTopicPartition{wanted}},
	}
	response, err := request.RequestWith(c.ctx, c.client.Broker(int(described.Partitions[index].Leader)))
	if err != nil {
		return nil, offset, err
	}
	must(kerr.ErrorForCode(response.ErrorCode))
	options := kgo.ProcessFetchPartitionOpts{Offset: offset, IsolationLevel: kgo.ReadCommitted()}
	fetched, next := kgo.ProcessFetchPartition(options, &response.Topics[0].Partitions[0], decompressor, nil)
	switch {
	case fetched.Err != nil:
		return nil, offset, fetched.Err
	case next == offset:
		return nil, offset, errors.New("the response is empty")
	}
	return fetched.Records, next, nil
}

var decompressor = kgo.DefaultDecompressor()

func recordOf(r *kgo.Record) record {
	converted := record{
		offset: r.Offset, key: string(r.Key), checksum: crc32.ChecksumIEEE(r.Value), tombstone: r.Value == nil,
		millis: r.Timestamp.UnixMilli(),
	}
	for _, header := range r.Headers {
		converted.header += header.Key + "=" + string(header.Value)
	}
	return converted
}
