package share

import (
	"maps"
	"slices"
	"time"

	"github.com/twmb/franz-go/pkg/kmsg"

	"github.com/chronik-go/chronik/actors/coordinator/coordinatorkit"
	"github.com/chronik-go/chronik/actors/coordinator/groups/groupactor"
	"github.com/chronik-go/chronik/actors/coordinator/groups/records"
	"github.com/chronik-go/chronik/actors/coordinator/groups/share"
	"github.com/chronik-go/chronik/actors/kit"
	"github.com/chronik-go/chronik/actors/metadata/image"
	"github.com/chronik-go/chronik/actors/metadata/image/acl"
	"github.com/chronik-go/chronik/actors/metadata/interbroker"
	"github.com/chronik-go/chronik/actors/request"
	"github.com/chronik-go/chronik/actors/request/api/internal/common"
	"github.com/chronik-go/chronik/actors/request/call"
	"github.com/chronik-go/chronik/internal/admintag"
	"github.com/chronik-go/chronik/internal/requests"
	"github.com/chronik-go/chronik/protocol"
)

// DescribeShareGroupOffsets, versions 0-1 (KIP-932)
//
//	1    the lag (KIP-1226)
//
// The group coordinator knows which partitions have state for the group. The leaders of those partitions know
// the share-partition start offsets and the end offsets. With admintag.AskFinishedTag on a group, they send
// its finished ranges too.
func DescribeShareGroupOffsets(env *request.Env, client request.Client, r *protocol.Request) call.Task {
	s := &shareOffsets{
		env: env, client: client, request: r.Body.(*kmsg.DescribeShareGroupOffsetsRequest), image: env.Image(),
		asked: map[uint64]int{}, digests: map[int]admintag.Digests{},
	}
	for i := range s.request.Groups {
		var digests admintag.Digests
		if admintag.AskFinishedTag.Read(&s.request.Groups[i].UnknownTags, &digests) {
			s.digests[i] = digests
		}
	}
	return s
}

// shareOffsets is the task of a DescribeShareGroupOffsets request.
//
//	asking the groups   which partitions keep state
//	asking the leaders  about those that the client wants to know of
//	done
type shareOffsets struct {
	env     *request.Env
	client  request.Client
	request *kmsg.DescribeShareGroupOffsetsRequest
	image   *image.Image
	groups  []sharePositions
	asked   map[uint64]int           // index into groups, by token
	digests map[int]admintag.Digests // by index into groups, for those whose finished ranges are asked for
}

// sharePositions collects the replies about one share group.
type sharePositions struct {
	common.CoordinatorCall
	initialized records.Partitions
	states      map[share.TopicPartition]kmsg.ReadShareGroupStateSummaryResponseTopicPartition
	ends        map[share.TopicPartition]int64
}

// Start implements call.Task.
func (s *shareOffsets) Start(q *call.Questions) {
	for i := range s.request.Groups {
		one := sharePositions{
			CoordinatorCall: newGroupCall(s.env, s.client, s.request.Groups[i].GroupID,
				acl.Describe, share.Partitions{}),
			states: map[share.TopicPartition]kmsg.ReadShareGroupStateSummaryResponseTopicPartition{},
			ends:   map[share.TopicPartition]int64{},
		}
		if one.Body != nil {
			one.Code = protocol.CoordinatorNotAvailable
			token := q.Ask(s.env.Groups, func(replyTo kit.Address, token uint64) kit.Request {
				return groupactor.Ask{Group: one.Key, Body: one.Body, ReplyTo: replyTo, Token: token}
			})
			s.asked[token] = i
		}
		s.groups = append(s.groups, one)
	}
}

// Answer implements call.Task.
func (s *shareOffsets) Answer(q *call.Questions, reply any) {
	switch m := reply.(type) {
	case coordinatorkit.Answered:
		group := s.asked[m.Token]
		one := &s.groups[group]
		if one.Code = m.Code; one.Code == protocol.GroupIDNotFound {
			one.Code = protocol.None // As in Kafka, an unknown group is one without offsets.
		}
		one.initialized, _ = m.Result.(records.Partitions)
		s.askLeaders(q, group)
	case interbroker.Answered:
		s.groups[s.asked[m.Token]].store(s.image, m.Response)
	}
}

// store stores the start offsets or end offsets from a leader's response.
func (g *sharePositions) store(i *image.Image, response kmsg.Response) {
	switch r := response.(type) {
	case *kmsg.ReadShareGroupStateSummaryResponse:
		for _, topic := range r.Topics {
			for _, p := range topic.Partitions {
				g.states[share.At(topic.TopicID, p.Partition)] = p
			}
		}
	case *kmsg.ListOffsetsResponse:
		for _, answer := range r.Topics {
			topic := i.Topic(answer.Topic)
			for _, p := range answer.Partitions {
				if topic != nil && p.ErrorCode == 0 {
					g.ends[share.At(topic.ID, p.Partition)] = p.Offset
				}
			}
		}
	}
}

// wanted returns the requested topics and partitions. If the request names none, it returns all for which the
// group has state and that the client may describe.
func (s *shareOffsets) wanted(group int) []kmsg.DescribeShareGroupOffsetsRequestGroupTopic {
	if asked := s.request.Groups[group].Topics; asked != nil {
		return asked
	}
	var topics []kmsg.DescribeShareGroupOffsetsRequestGroupTopic
	initialized := s.groups[group].initialized
	for _, id := range initialized.Topics() {
		topic := s.image.TopicByID(id)
		if topic != nil && s.env.May(s.client, acl.Describe, acl.Topic(topic.Name)) {
			one := kmsg.NewDescribeShareGroupOffsetsRequestGroupTopic()
			one.Topic, one.Partitions = topic.Name, initialized[id]
			topics = append(topics, one)
		}
	}
	return topics
}

// askLeaders sends each leader one pair of requests for all wanted partitions that it leads.
func (s *shareOffsets) askLeaders(q *call.Questions, group int) {
	one, byNode := &s.groups[group], map[int32]*leaderRequests{}
	digests, asksFinished := s.digests[group]
	for _, asked := range s.wanted(group) {
		topic := s.image.Topic(asked.Topic)
		if topic == nil || !s.env.May(s.client, acl.Describe, acl.Topic(asked.Topic)) {
			continue
		}
		for _, index := range asked.Partitions {
			p, _ := topic.Partition(index)
			node := s.env.Leadership(p.Group, s.env.Replicas.LookupID(topic.ID, index)).Node
			if !one.initialized.Has(topic.ID, index) || node < 0 {
				continue
			}
			if byNode[node] == nil {
				byNode[node] = newLeaderRequests(one.Key, asksFinished)
			}
			byNode[node].add(topic, index, digests[topic.Name][index])
		}
	}
	for _, node := range slices.Sorted(maps.Keys(byNode)) {
		for _, r := range []kmsg.Request{byNode[node].state, byNode[node].ends} {
			token := q.Ask(s.env.Brokers, func(replyTo kit.Address, token uint64) kit.Request {
				return interbroker.Ask{
					Node: node, Request: r, Timeout: s.env.Settings.RequestTimeout, ReplyTo: replyTo, Token: token,
				}
			})
			s.asked[token] = group
		}
	}
}

// leaderRequests are the two requests to a leader: for the state of its share-partitions, and for the end
// offsets of their logs.
type leaderRequests struct {
	state *kmsg.ReadShareGroupStateSummaryRequest
	ends  *kmsg.ListOffsetsRequest
}

// listOffsetsVersion is the version of ListOffsets that is sent to leaders.
const listOffsetsVersion = 8

func newLeaderRequests(group string, asksFinished bool) *leaderRequests {
	ends := requests.ListOffsets(requests.ReadUncommitted)
	ends.Version = listOffsetsVersion
	state := &kmsg.ReadShareGroupStateSummaryRequest{Version: 1, GroupID: group}
	if asksFinished {
		admintag.AskFinishedTag.Set(&state.UnknownTags, nil)
	}
	return &leaderRequests{state, ends}
}

func (l *leaderRequests) add(topic *image.Topic, index int32, digest []byte) {
	if requests.AddListed(l.ends, topic.Name, index, requests.LogEnd); len(l.state.Topics) < len(l.ends.Topics) {
		l.state.Topics = append(l.state.Topics, kmsg.ReadShareGroupStateSummaryRequestTopic{TopicID: topic.ID})
	}
	last := &l.state.Topics[len(l.state.Topics)-1]
	p := kmsg.ReadShareGroupStateSummaryRequestTopicPartition{Partition: index, LeaderEpoch: -1}
	admintag.DigestTag.Set(&p.UnknownTags, digest)
	last.Partitions = append(last.Partitions, p)
}

// Response implements call.Task.
func (s *shareOffsets) Response() kmsg.Response {
	response := kmsg.NewPtrDescribeShareGroupOffsetsResponse()
	for i := range s.groups {
		one, answer := &s.groups[i], kmsg.NewDescribeShareGroupOffsetsResponseGroup()
		answer.GroupID, answer.ErrorCode = one.Key, int16(one.Code)
		answer.ErrorMessage = errorMessage(&one.CoordinatorCall)
		if one.Code == protocol.None {
			for _, asked := range s.wanted(i) {
				answer.Topics = append(answer.Topics, s.topic(one, &asked))
			}
		}
		response.Groups = append(response.Groups, answer)
	}
	return response
}

func (s *shareOffsets) topic(one *sharePositions, asked *kmsg.DescribeShareGroupOffsetsRequestGroupTopic,
) kmsg.DescribeShareGroupOffsetsResponseGroupTopic {
	answer, topic := kmsg.NewDescribeShareGroupOffsetsResponseGroupTopic(), s.image.Topic(asked.Topic)
	answer.Topic = asked.Topic
	refused := s.env.Refusal(s.client, acl.Describe, acl.Topic(asked.Topic))
	if topic != nil && refused == protocol.None {
		answer.TopicID = topic.ID
	}
	for _, index := range asked.Partitions {
		part := kmsg.NewDescribeShareGroupOffsetsResponseGroupTopicPartition()
		part.Partition, part.StartOffset, part.Lag = index, -1, -1
		_, exists := topic.Partition(index)
		switch {
		case refused != protocol.None:
			part.ErrorCode = int16(refused)
		case !exists:
			part.ErrorCode = int16(protocol.UnknownTopicOrPartition)
		case one.initialized.Has(topic.ID, index):
			one.position(share.At(topic.ID, index), &part)
		}
		answer.Partitions = append(answer.Partitions, part)
	}
	return answer
}

// position fills in the start offset and the lag of a share-partition. The lag is the number of records
// between the start offset and the end of the log, minus those whose delivery is already complete.
func (g *sharePositions) position(at share.TopicPartition,
	to *kmsg.DescribeShareGroupOffsetsResponseGroupTopicPartition,
) {
	state, known := g.states[at]
	if !known {
		to.ErrorCode = int16(protocol.CoordinatorNotAvailable)
		return
	}
	to.ErrorCode, to.ErrorMessage = state.ErrorCode, state.ErrorMessage
	if state.ErrorCode != 0 {
		return
	}
	to.StartOffset, to.LeaderEpoch = state.StartOffset, state.LeaderEpoch
	admintag.FinishedTag.Set(&to.UnknownTags, admintag.FinishedTag.Read(&state.UnknownTags))
	end, known := g.ends[at]
	if known && state.StartOffset >= 0 && state.DeliveryCompleteCount >= 0 {
		to.Lag = max(0, end-state.StartOffset-int64(state.DeliveryCompleteCount))
	}
}

// Deadline implements call.Task.
func (s *shareOffsets) Deadline() time.Duration { return s.env.Settings.RequestTimeout }
