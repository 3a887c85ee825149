package share

import (
	"slices"

	"github.com/twmb/franz-go/pkg/kmsg"

	"github.com/chronik-go/chronik/actors/coordinator/shares/sharepartition"
	"github.com/chronik-go/chronik/actors/kit"
	"github.com/chronik-go/chronik/actors/request"
	"github.com/chronik-go/chronik/protocol"
	"github.com/chronik-go/chronik/storage/partitionlog"
)

// PartitionsOf returns the partitions that a ShareFetch or ShareAcknowledge request concerns. session returns
// the partitions of the latest SessionChanged of a member.
func PartitionsOf(body kmsg.Request, session func(group, member string) []request.Partition,
) (all []request.Partition) {
	var acknowledged []batches
	switch r := body.(type) {
	case *kmsg.ShareAcknowledgeRequest:
		acknowledged = batchesOfAcknowledge(r)
	case *kmsg.ShareFetchRequest:
		if r.ShareSessionEpoch != openingEpoch && r.GroupID != nil && r.MemberID != nil {
			all = slices.Clone(session(*r.GroupID, *r.MemberID))
		}
		all, acknowledged = updated(all, r), batchesOf(r)
	}
	for _, one := range acknowledged {
		all = append(all, request.Partition{TopicID: one.topic, Index: one.partition})
	}
	return all
}

// updated adds the partitions that a request names, and removes those that it forgets.
func updated(all []request.Partition, r *kmsg.ShareFetchRequest) []request.Partition {
	for _, topic := range r.Topics {
		for _, p := range topic.Partitions {
			all = append(all, request.Partition{TopicID: topic.TopicID, Index: p.Partition})
		}
	}
	forgotten := map[request.Partition]bool{}
	for _, topic := range r.ForgottenTopicsData {
		for _, index := range topic.Partitions {
			forgotten[request.Partition{TopicID: topic.TopicID, Index: index}] = true
		}
	}
	return slices.DeleteFunc(all, func(p request.Partition) bool { return forgotten[p] })
}

func partitionOf(key sharepartition.Key) request.Partition {
	return request.Partition{TopicID: key.Topic, Index: key.Partition}
}

// injectedBefore returns the injected code of a partition that must not be served, or None.
func (w *pendingRequest) injectedBefore(key sharepartition.Key) protocol.Code {
	if w.injected == nil || w.injected.After {
		return protocol.None
	}
	return w.injected.For(partitionOf(key))
}

// failUnserved fails the partitions of a ShareFetch that must not be served. That includes the drained ones,
// which the request would not look at.
func (a *Actor) failUnserved() {
	for _, one := range a.pending.session.parts {
		if code := a.pending.injectedBefore(one.Key); code != protocol.None {
			a.fail(one, code)
		}
	}
}

// failServed puts the injected error into the results, in place of their records. Those stay acquired.
func (w *pendingRequest) failServed() {
	if w.code != protocol.None {
		w.code = w.injected.Code // The next request gets the error of the session.
		return
	}
	for _, one := range w.results[:w.acknowledging] {
		if code := w.injected.For(partitionOf(one.Key)); code != protocol.None {
			one.acknowledged = code
		}
	}
	for _, part := range w.session.parts {
		code := w.injected.For(partitionOf(part.Key))
		if code == protocol.None || !w.isFetch() {
			continue
		}
		one := w.resultOf(part.Key)
		if one.holding != nil {
			one.holding.Release()
		}
		one.code, one.region, one.ranges, one.holding = code, partitionlog.Region{}, nil, nil
	}
}

// reportSession tells the connection which partitions a session fetches, if they have changed.
func (a *Actor) reportSession(c *kit.Context, s *session) {
	if !a.reports || !s.unreported {
		return
	}
	s.unreported = false
	changed := SessionChanged{Group: s.group, Member: s.member}
	for _, one := range s.parts {
		changed.Partitions = append(changed.Partitions, partitionOf(one.Key))
	}
	c.Parent().Tell(changed)
}
