package fetch

import (
	"slices"

	"github.com/twmb/franz-go/pkg/kmsg"

	"github.com/chronik-go/chronik/actors/request"
	"github.com/chronik-go/chronik/protocol"
)

// PartitionsOf returns the partitions that a request of principal would read, including those that only its
// session has. It returns none if the session would refuse the request. It changes no session.
func (s *Sessions) PartitionsOf(r *kmsg.FetchRequest, principal string) (all []request.Partition) {
	keys := map[key]bool{}
	if r.Version >= 7 && r.SessionEpoch != finalEpoch && r.SessionEpoch != initialEpoch {
		s.mutex.Lock()
		found := s.all[r.SessionID]
		s.mutex.Unlock()
		if found == nil || found.principal != principal || !found.addKeys(r, keys) {
			return nil
		}
	}
	for _, e := range entriesOf(r) {
		keys[e.key] = true
	}
	for _, topic := range r.ForgottenTopics {
		for _, partition := range topic.Partitions {
			delete(keys, keyOf(r.Version, topic.Topic, topic.TopicID, partition))
		}
	}
	for k := range keys {
		all = append(all, k.asPartition())
	}
	return all
}

// addKeys adds the partitions of the session to keys, and reports whether r may continue the session.
func (s *session) addKeys(r *kmsg.FetchRequest, keys map[key]bool) bool {
	s.mutex.Lock()
	defer s.mutex.Unlock()
	for k := range s.byKey {
		keys[k] = true
	}
	return s.epoch == r.SessionEpoch && s.topicIDs == (r.Version >= firstTopicIDs)
}

func (k key) asPartition() request.Partition {
	return request.Partition{Topic: k.topic, TopicID: k.id, Index: k.partition}
}

// inject fails the items that an injected error covers. If isEmpty is set, it returns only those.
func inject(items []item, injected *request.InjectedError, isEmpty bool) []item {
	for i := range items {
		if code := injected.For(items[i].entry.asPartition()); code != protocol.None {
			items[i].replica, items[i].elsewhere, items[i].result = nil, nil, failed(code)
		}
	}
	if isEmpty {
		return slices.DeleteFunc(items, func(i item) bool { return !injected.Covers(i.entry.asPartition()) })
	}
	return items
}
