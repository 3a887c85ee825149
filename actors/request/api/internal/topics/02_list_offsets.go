package topics

import (
	"errors"
	"fmt"
	"time"

	"github.com/twmb/franz-go/pkg/kmsg"

	"github.com/chronik-go/chronik/actors/metadata/image/acl"
	"github.com/chronik-go/chronik/actors/partition"
	"github.com/chronik-go/chronik/actors/request"
	"github.com/chronik-go/chronik/actors/request/api/internal/common"
	"github.com/chronik-go/chronik/actors/request/call"
	"github.com/chronik-go/chronik/protocol"
	"github.com/chronik-go/chronik/storage/partitionlog"
)

// ListOffsets, versions 1-11
//
//	1    one offset and its timestamp for each partition
//	2    isolation level, throttle time
//	4    leader epochs, to be checked and in answers
//	5    OFFSET_NOT_AVAILABLE; before that LEADER_NOT_AVAILABLE
//	6    flexible
//	7    -3, the record with the largest timestamp (KIP-734)
//	8    -4, the earliest offset on local disks (KIP-405)
//	9    -5, the latest offset in tiered storage (KIP-1005)
//	10   a timeout for reading tiered storage
//	11   -6, the earliest offset that is yet to go to tiered storage (KIP-1023)
//
// A time from 0 on asks for the first record that is not older. That and -3 read the disk; all else is
// answered at once. Where they need records from the bucket the request waits for those, and is answered anew
// when they have come. -5 and -6 find nothing in a topic without tiered storage, as in Kafka.

// The times that stand for something else.
const (
	timeLatest          int64 = -1
	timeEarliest        int64 = -2
	timeMaximum         int64 = -3
	timeEarliestLocal   int64 = -4
	timeLatestTiered    int64 = -5
	timeEarliestPending int64 = -6
)

// The kind of asker, by the replica id of a request. Consumers see committed records and go to the leader;
// the debugging replica can use any replica.
const (
	consumerReplica  = -1
	debuggingReplica = -2
)

// searchAttempts limits how often a search starts over because retention removed the segment that it was
// reading.
const searchAttempts = 3

// TryListOffsets answers from memory, or returns nil when the disk has to be read.
func TryListOffsets(env *request.Env, client request.Client, r *protocol.Request) kmsg.Response {
	o := newOffsetListing(env, client, r)
	if o.searches() {
		return nil
	}
	return o.list()
}

// ListOffsets handles ListOffsets requests.
func ListOffsets(env *request.Env, client request.Client, r *protocol.Request) call.Task {
	return &offsetSearch{listing: newOffsetListing(env, client, r)}
}

// offsetSearch is the task of a ListOffsets request that reads the disk.
type offsetSearch struct {
	listing  *offsetListing
	response *kmsg.ListOffsetsResponse
}

// Start implements call.Task. It blocks on disk.
func (o *offsetSearch) Start(q *call.Questions) {
	o.response = o.listing.list()
	o.await(q)
}

// Answer implements call.Task: the records of one partition may have come.
func (o *offsetSearch) Answer(q *call.Questions, reply any) {
	s := reply.(*remoteSearch)
	found := &o.response.Topics[s.topic].Partitions[s.partition]
	o.listing.at = *s
	found.ErrorCode = int16(o.listing.partition(o.response.Topics[s.topic].Topic, s.asked, found))
	o.await(q)
}

// await waits for the partitions whose records are on their way.
func (o *offsetSearch) await(q *call.Questions) {
	for _, s := range o.listing.remote {
		replyTo := q.Expect()
		s.coming.Await(fmt.Sprint(replyTo.ID(), " ", s.topic, " ", s.partition), func() { replyTo.Tell(s) })
	}
	o.listing.remote = nil
}

// remoteSearch is a partition of a request, by its place in the response, that waits for the bucket.
type remoteSearch struct {
	topic, partition int
	asked            *kmsg.ListOffsetsRequestTopicPartition
	coming           *partitionlog.NotHere
}

// Response implements call.Task.
func (o *offsetSearch) Response() kmsg.Response { return o.response }

// Deadline implements call.Task. It is for the bucket; for the disk the listing keeps the time itself.
func (o *offsetSearch) Deadline() time.Duration {
	most := o.listing.Env.Settings.RequestTimeout
	if asked := o.listing.request; asked.Version >= 10 && asked.TimeoutMillis > 0 {
		return min(most, time.Duration(asked.TimeoutMillis)*time.Millisecond)
	}
	return most
}

// offsetListing answers one request.
type offsetListing struct {
	common.ClusterView
	client   request.Client
	request  *kmsg.ListOffsetsRequest
	deadline time.Time // of reading the disk
	twice    map[topicPartition]bool
	at       remoteSearch    // the partition that is being answered
	remote   []*remoteSearch // those that have to be again
}

// topicPartition names a partition.
type topicPartition struct {
	topic string
	index int32
}

func newOffsetListing(env *request.Env, client request.Client, r *protocol.Request) *offsetListing {
	o := &offsetListing{
		ClusterView: common.NewClusterView(env), client: client, request: r.Body.(*kmsg.ListOffsetsRequest),
		deadline: env.Now().Add(env.Settings.RequestTimeout),
	}
	var named []topicPartition
	for _, topic := range o.request.Topics {
		for _, p := range topic.Partitions {
			named = append(named, topicPartition{topic.Topic, p.Partition})
		}
	}
	o.twice = repeated(named)
	return o
}

// searches tells whether a partition has to be searched on disk.
func (o *offsetListing) searches() bool {
	for _, topic := range o.request.Topics {
		for _, p := range topic.Partitions {
			if p.Timestamp >= 0 || p.Timestamp == timeMaximum {
				return true
			}
		}
	}
	return false
}

// list answers all partitions, each once: one that is named twice gets INVALID_REQUEST, as in Kafka.
func (o *offsetListing) list() *kmsg.ListOffsetsResponse {
	response := kmsg.NewPtrListOffsetsResponse()
	response.Topics = make([]kmsg.ListOffsetsResponseTopic, 0, len(o.request.Topics))
	refused := make(map[topicPartition]bool, len(o.twice))
	for _, topic := range o.request.Topics {
		answer := kmsg.NewListOffsetsResponseTopic()
		answer.Topic = topic.Topic
		answer.Partitions = make([]kmsg.ListOffsetsResponseTopicPartition, 0, len(topic.Partitions))
		for i := range topic.Partitions {
			key := topicPartition{topic.Topic, topic.Partitions[i].Partition}
			if refused[key] {
				continue
			}
			one := kmsg.NewListOffsetsResponseTopicPartition()
			one.Partition = key.index
			if o.twice[key] {
				refused[key], one.ErrorCode = true, int16(protocol.InvalidRequest)
			} else {
				o.at = remoteSearch{topic: len(response.Topics), partition: len(answer.Partitions)}
				o.at.asked = &topic.Partitions[i]
				one.ErrorCode = int16(o.partition(topic.Topic, &topic.Partitions[i], &one))
			}
			answer.Partitions = append(answer.Partitions, one)
		}
		response.Topics = append(response.Topics, answer)
	}
	return response
}

// partition fills in the offset found in one partition, or returns the error. If there is none the offset is
// -1, without an error.
func (o *offsetListing) partition(topic string, p *kmsg.ListOffsetsRequestTopicPartition,
	found *kmsg.ListOffsetsResponseTopicPartition,
) protocol.Code {
	if !timeIsKnown(p.Timestamp, o.request.Version) {
		return protocol.UnsupportedVersion
	}
	if code := o.Env.Refusal(o.client, acl.Describe, acl.Topic(topic)); code != protocol.None {
		return code
	}
	replica, code := o.Replica(topic, p.Partition)
	if code != protocol.None {
		return code
	}
	anyReplica := o.request.ReplicaID == debuggingReplica
	s, code := o.CheckLeader(replica, protocol.LeaderEpoch(p.CurrentLeaderEpoch), anyReplica)
	if code != protocol.None {
		return code
	}
	switch p.Timestamp {
	case timeLatest:
		if code := o.lagging(s); code != protocol.None {
			return code
		}
		found.Offset, found.LeaderEpoch = int64(o.end(s)), int32(s.Leadership.Epoch)
	case timeEarliest, timeEarliestLocal, timeLatestTiered, timeEarliestPending:
		if at := landmark(s.View, replica.Config().Tiered, p.Timestamp); at != protocol.NoOffset {
			found.Offset, found.LeaderEpoch = int64(at), int32(s.View.EpochAt(at))
		}
	default:
		return o.search(replica, s, p.Timestamp, found)
	}
	return protocol.None
}

// landmark returns where a log starts, or its local part, or how far it is uploaded; else NoOffset.
func landmark(view *partitionlog.View, tiered bool, timestamp int64) protocol.Offset {
	remote := view.Remote()
	switch {
	case timestamp == timeEarliest:
		return view.Start()
	case timestamp == timeEarliestLocal:
		return view.LocalStart()
	case timestamp == timeEarliestPending && tiered:
		return remote.End
	case timestamp == timeLatestTiered && len(remote.Segments) > 0:
		return remote.End - 1
	}
	return protocol.NoOffset
}

// timeIsKnown tells whether a version knows a time that stands for something else.
func timeIsKnown(timestamp int64, version int16) bool {
	switch timestamp {
	case timeLatest, timeEarliest:
		return true
	case timeMaximum:
		return version >= 7
	case timeEarliestLocal:
		return version >= 8
	case timeLatestTiered:
		return version >= 9
	case timeEarliestPending:
		return version >= 11
	}
	return timestamp >= 0
}

// end returns the offset that the client sees as the end of the log.
func (o *offsetListing) end(s common.ReplicaState) protocol.Offset {
	if o.request.ReplicaID == consumerReplica && o.request.IsolationLevel == 1 {
		return s.View.LastStable()
	}
	return s.View.End()
}

// lagging returns the error for a consumer that asks a leader that has not yet applied everything that its
// predecessor committed: an end that goes back would look like lost records (KIP-207).
func (o *offsetListing) lagging(s common.ReplicaState) protocol.Code {
	if o.request.ReplicaID != consumerReplica || s.Leadership.Node != o.Env.NodeID || s.Leadership.Ready {
		return protocol.None
	}
	if o.request.Version < 5 {
		return protocol.LeaderNotAvailable
	}
	return protocol.OffsetNotAvailable
}

// search looks for a record on disk. Records that the client does not see yet do not count.
func (o *offsetListing) search(replica *partition.Replica, s common.ReplicaState, timestamp int64,
	found *kmsg.ListOffsetsResponseTopicPartition,
) protocol.Code {
	if o.Env.Now().After(o.deadline) {
		return protocol.RequestTimedOut
	}
	at, ok, err := searchLog(s.View, timestamp)
	for i := 1; i < searchAttempts && errors.Is(err, partitionlog.ErrOffsetOutOfRange); i++ {
		s.View = replica.View()
		at, ok, err = searchLog(s.View, timestamp)
	}
	if coming, is := errors.AsType[*partitionlog.NotHere](err); is {
		again := o.at
		again.coming, o.remote = coming, append(o.remote, &again)
		return protocol.RequestTimedOut // which stands if they do not come in time
	}
	if err != nil {
		o.Env.Log.Warn().Err(err).Str("partition", replica.Name()).Msg("cannot search partition by timestamp")
		return codeOfRead(err)
	}
	if !ok || at.offset >= o.end(s) {
		return o.lagging(s)
	}
	found.Offset, found.Timestamp, found.LeaderEpoch = int64(at.offset), at.timestamp, int32(at.epoch)
	return protocol.None
}

// foundRecord is a record that a search found.
type foundRecord struct {
	offset    protocol.Offset
	timestamp int64
	epoch     protocol.LeaderEpoch
}

func searchLog(view *partitionlog.View, timestamp int64) (at foundRecord, ok bool, err error) {
	if timestamp == timeMaximum {
		at.offset, at.timestamp, at.epoch, ok, err = view.MaxTimestamp()
	} else {
		at.offset, at.timestamp, at.epoch, ok, err = view.ByTimestamp(timestamp)
	}
	return at, ok, err
}

// codeOfRead maps an error of the log to the code that a client gets. Damage to our own data is a storage
// error.
func codeOfRead(err error) protocol.Code {
	if code := protocol.CodeOf(err); code != protocol.UnknownServerError {
		return code
	}
	return protocol.KafkaStorageError
}
