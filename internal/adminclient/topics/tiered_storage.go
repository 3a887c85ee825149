package topics

import (
	"context"
	"errors"
	"slices"
	"strings"

	"github.com/twmb/franz-go/pkg/kadm"
	"github.com/twmb/franz-go/pkg/kgo"
	"github.com/twmb/franz-go/pkg/kmsg"

	"github.com/chronik-go/chronik/internal/admintag"
)

// tiers says where the records of a partition with tiered storage are. What is unknown is nil.
type tiers struct {
	LocalStart  *int64 `json:"local_start"`  // older records are only in the bucket
	UploadedEnd *int64 `json:"uploaded_end"` // the first record that is not in the bucket
}

// isTiered reports whether the configs of a topic give it tiered storage.
func isTiered(settings []Config) bool {
	return slices.ContainsFunc(settings, func(one Config) bool {
		return one.Key == "remote.storage.enable" && strings.EqualFold(strings.TrimSpace(one.Value), "true")
	})
}

// addTiers fills in the tiers of the topics that have some. The error says why some are unknown: Kafka tells
// the local start since 3.5, and how far uploads are since 3.9 (KIP-405, KIP-1005).
func addTiers(ctx context.Context, client *kadm.Client, topics []Summary, configs map[string][]Config) error {
	var names []string
	for i := range topics {
		if isTiered(configs[topics[i].Name]) {
			names = append(names, topics[i].Name)
		}
	}
	if len(names) == 0 {
		return nil // no names would mean all topics
	}
	local, noLocal := client.ListLocalLogStartOffsets(ctx, names...)
	uploaded, noUploaded := client.ListLatestRemoteOffsets(ctx, names...)
	for i := range topics {
		one := &topics[i]
		if !isTiered(configs[one.Name]) {
			continue
		}
		for at := range one.details {
			p := &one.details[at]
			p.Tiers = &tiers{offset(local, one.Name, p.Partition), uploadedEnd(uploaded, one.Name, p)}
		}
	}
	return errors.Join(noLocal, noUploaded)
}

// uploadedEnd turns the last uploaded offset, which is -1 if there is none, into an end like that of the
// partition.
func uploadedEnd(listed kadm.ListedOffsets, topic string, p *Partition) *int64 {
	last, found := listed.Lookup(topic, p.Partition)
	if !found || last.Err != nil || p.Start == nil {
		return nil
	}
	return new(max(last.Offset+1, *p.Start))
}

// partitionID names a partition.
type partitionID struct {
	topic string
	index int32
}

// measureTiers asks the leaders that have answered for the sizes of their tiered partitions. Kafka and
// earlier releases ignore the question. A partition whose request fails gets nil, which means unknown.
func (l *sample) measureTiers(ctx context.Context, client *kgo.Client) {
	const earliest = -2
	request := kmsg.NewPtrListOffsetsRequest()
	l.tiered = map[partitionID]*admintag.Sizes{}
	for name, partitions := range l.starts {
		topic := kmsg.ListOffsetsRequestTopic{Topic: name}
		for index, start := range partitions {
			if start.Err == nil {
				p := kmsg.NewListOffsetsRequestTopicPartition()
				p.Partition, p.Timestamp, l.tiered[partitionID{name, index}] = index, earliest, nil
				admintag.SizesTag.Set(&p.UnknownTags, nil)
				topic.Partitions = append(topic.Partitions, p)
			}
		}
		request.Topics = append(request.Topics, topic)
	}
	if len(l.tiered) == 0 || l.hidden != nil {
		return
	}
	ctx, cancel := context.WithTimeout(ctx, logDirsTimeout)
	defer cancel()
	for _, shard := range client.RequestSharded(ctx, request) {
		if response, is := shard.Resp.(*kmsg.ListOffsetsResponse); is && shard.Err == nil {
			l.noteTiers(response)
		}
	}
}

func (l *sample) noteTiers(response *kmsg.ListOffsetsResponse) {
	for _, topic := range response.Topics {
		for _, p := range topic.Partitions {
			id, sizes := partitionID{topic.Topic, p.Partition}, new(admintag.Sizes)
			if admintag.SizesTag.Read(&p.UnknownTags, sizes) {
				l.tiered[id] = sizes
			} else if p.ErrorCode == 0 {
				delete(l.tiered, id)
			}
		}
	}
}

// addRemoteSizes completes the sizes of a partition, whose local one is set.
func (l *sample) addRemoteSizes(topic string, p *Partition) {
	if sizes, isTiered := l.tiered[partitionID{topic, p.Partition}]; !isTiered {
		p.TotalBytes = p.Bytes
	} else if sizes != nil {
		p.TotalBytes, p.RemoteBytes = &sizes.Total, &sizes.Remote
	}
}
