package requests

import (
	"github.com/twmb/franz-go/pkg/kmsg"

	"github.com/chronik-go/chronik/internal/admintag"
	"github.com/chronik-go/chronik/internal/finished"
)

// SharePartition is a partition of a topic in a share group.
type SharePartition struct {
	Topic     string
	Partition int32
}

// Known has finished ranges that a client has read before, by the names of their share groups. A broker sends
// only what differs from them. It must not change between a request and its response.
type Known map[string]map[SharePartition]finished.Ranges

// Add adds the ranges of a share group in a partition.
func (k Known) Add(group, topic string, partition int32, ranges finished.Ranges) {
	if ranges == "" {
		return
	}
	if k[group] == nil {
		k[group] = map[SharePartition]finished.Ranges{}
	}
	k[group][SharePartition{topic, partition}] = ranges
}

// ask makes the request of a group ask for its finished ranges too, unless k is nil.
func (k Known) ask(group *kmsg.DescribeShareGroupOffsetsRequestGroup) {
	if k == nil {
		return
	}
	digests := admintag.Digests{}
	for at, ranges := range k[group.GroupID] {
		if digests[at.Topic] == nil {
			digests[at.Topic] = map[int32][]byte{}
		}
		digests[at.Topic][at.Partition] = ranges.Digest()
	}
	admintag.AskFinishedTag.Set(&group.UnknownTags, digests)
}

// TakesFinished reports whether the cluster that has answered CommitOffsets stores finished ranges.
func TakesFinished(response kmsg.Response) bool {
	r, is := response.(*kmsg.AlterShareGroupOffsetsResponse)
	return is && admintag.TakesFinishedTag.IsIn(&r.UnknownTags)
}
