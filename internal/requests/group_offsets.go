package requests

import (
	"cmp"

	"github.com/twmb/franz-go/pkg/kmsg"

	"github.com/chronik-go/chronik/internal/admintag"
	"github.com/chronik-go/chronik/internal/finished"
	"github.com/chronik-go/chronik/protocol"
)

// These versions name topics and not their ids. OffsetFetchVersion can ask for several groups.
const (
	OffsetFetchVersion  = 9
	offsetCommitVersion = 8
)

// GroupOffset is a committed offset of a consumer group, or a start offset of a share group.
type GroupOffset struct {
	Topic       Topic // Only the response for a share group has its id.
	Partition   int32
	Offset      int64   // below 0 if there is none
	LeaderEpoch int32   // -1 if there is none
	Metadata    *string // nil if there is none
	ErrorCode   int16   // in a response
	// Finished are the ranges after the start offset of a share group whose records are not delivered again.
	Finished finished.Ranges
	// Replaces are the ranges that the broker has, if the sender of a commit knows them. Only what differs
	// from them is sent.
	Replaces finished.Ranges
}

// GroupOffsets is the part of a response that concerns one group.
type GroupOffsets struct {
	Group     string
	ErrorCode int16
	Offsets   []GroupOffset
}

// FetchOffsets returns the request for all offsets of consumer groups or of share groups. With stable, a
// committed offset that a transaction is about to change is answered with UNSTABLE_OFFSET_COMMIT.
func FetchOffsets(share, stable bool, groups ...string) kmsg.Request {
	return Known(nil).FetchOffsets(share, stable, groups...)
}

// FetchOffsets is the function of that name, and asks for the finished ranges too, unless k is nil.
func (k Known) FetchOffsets(share, stable bool, groups ...string) kmsg.Request {
	if share {
		r := new(kmsg.DescribeShareGroupOffsetsRequest)
		for _, group := range groups {
			k.ask(add(&r.Groups, kmsg.DescribeShareGroupOffsetsRequestGroup{GroupID: group}))
		}
		return r
	}
	r := &kmsg.OffsetFetchRequest{Version: OffsetFetchVersion, RequireStable: stable}
	for _, group := range groups {
		add(&r.Groups, kmsg.NewOffsetFetchRequestGroup()).Group = group
	}
	return r
}

// FetchedOffsets returns the groups in the response to FetchOffsets, or none if it is nil. Before version 8
// of OffsetFetch, a response has one group and omits its name, which is then taken from asked.
func FetchedOffsets(response kmsg.Response, asked string) []GroupOffsets {
	return Known(nil).FetchedOffsets(response, asked)
}

// FetchedOffsets is the function of that name for the response to k.FetchOffsets. A partition whose ranges
// cannot be read has CORRUPT_MESSAGE.
func (k Known) FetchedOffsets(response kmsg.Response, asked string) (groups []GroupOffsets) {
	switch r := response.(type) {
	case *kmsg.OffsetFetchResponse:
		for _, answer := range r.Groups {
			group := add(&groups, GroupOffsets{Group: answer.Group, ErrorCode: answer.ErrorCode})
			for _, topic := range answer.Topics {
				for _, p := range topic.Partitions {
					group.addCommitted(Topic{Name: topic.Topic}, kmsg.OffsetFetchResponseTopicPartition(p))
				}
			}
		}
		if r.Version < 8 {
			group := add(&groups, GroupOffsets{Group: asked, ErrorCode: r.ErrorCode})
			for _, topic := range r.Topics {
				for _, p := range topic.Partitions {
					group.addCommitted(Topic{Name: topic.Topic}, p)
				}
			}
		}
	case *kmsg.DescribeShareGroupOffsetsResponse:
		for _, answer := range r.Groups {
			group := add(&groups, GroupOffsets{Group: answer.GroupID, ErrorCode: answer.ErrorCode})
			for _, t := range answer.Topics {
				for _, p := range t.Partitions {
					group.addStart(Topic{t.Topic, t.TopicID}, &p, k[group.Group][SharePartition{t.Topic, p.Partition}])
				}
			}
		}
	}
	return groups
}

func (g *GroupOffsets) addCommitted(topic Topic, p kmsg.OffsetFetchResponseTopicPartition) {
	add(&g.Offsets, GroupOffset{
		Topic: topic, Partition: p.Partition, Offset: p.Offset, LeaderEpoch: p.LeaderEpoch, Metadata: p.Metadata,
		ErrorCode: p.ErrorCode,
	})
}

func (g *GroupOffsets) addStart(topic Topic, p *kmsg.DescribeShareGroupOffsetsResponseGroupTopicPartition,
	known finished.Ranges,
) {
	code := p.ErrorCode
	ranges, err := known.Apply(admintag.FinishedTag.Read(&p.UnknownTags))
	if err != nil {
		code = int16(protocol.CorruptMessage)
	}
	add(&g.Offsets, GroupOffset{
		Topic: topic, Partition: p.Partition, Offset: p.StartOffset, LeaderEpoch: -1, ErrorCode: code,
		Finished: ranges,
	})
}

// CommitOffsets returns the request that sets offsets of a consumer group or a share group without members.
func CommitOffsets(group string, share bool, offsets []GroupOffset) kmsg.Request {
	if share {
		r := &kmsg.AlterShareGroupOffsetsRequest{GroupID: group}
		for _, at := range offsets {
			p := addShareStart(r, at.Topic.Name, at.Partition, at.Offset)
			admintag.FinishedTag.Set(&p.UnknownTags, at.Finished.Delta(at.Replaces.Digest()))
		}
		return r
	}
	r := kmsg.NewPtrOffsetCommitRequest()
	r.Version, r.Group = offsetCommitVersion, group
	for _, at := range offsets {
		AddCommit(r, at.Topic, at.Partition, at.Offset, at.Metadata).LeaderEpoch = at.LeaderEpoch
	}
	return r
}

// CommitErrorCode returns the first error code in the response to CommitOffsets, or 0 if it is nil.
func CommitErrorCode(response kmsg.Response) (code int16) {
	switch r := response.(type) {
	case *kmsg.OffsetCommitResponse:
		for _, topic := range r.Topics {
			for _, p := range topic.Partitions {
				code = cmp.Or(code, p.ErrorCode)
			}
		}
	case *kmsg.AlterShareGroupOffsetsResponse:
		code = r.ErrorCode
		for _, topic := range r.Topics {
			for _, p := range topic.Partitions {
				code = cmp.Or(code, p.ErrorCode)
			}
		}
	}
	return code
}
