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
	"github.com/chronik-go/chronik/internal/admintag"
	"github.com/chronik-go/chronik/protocol"
	"github.com/chronik-go/chronik/storage/partitionlog"
)

// ListOffsets, versions 1-11
//
//	1    one offset and its timestamp for each partition
//	2    isolation level, throttle time
//	4    leader epochs, to be checked and in responses
//	5    OFFSET_NOT_AVAILABLE; before that LEADER_NOT_AVAILABLE
//	6    flexible
//	7    -3, the record with the largest timestamp (KIP-734)
//	8    -4, the earliest offset on local disks (KIP-405)
//	9    -5, the latest offset in tiered storage (KIP-1005)
//	10   a timeout for reading tiered storage
//	11   -6, the earliest offset that is yet to go to tiered storage (KIP-1023)
//
// A timestamp of 0 or more asks for the first record that is at least that recent. Such a lookup and -3 read
// the disk; all others are served from memory. If a lookup needs records from tiered storage, the request
// waits for the remote fetch and repeats the lookup. As in Kafka, -5 and -6 find nothing in a topic without
// tiered storage. With admintag.CopyTag, the latest offset comes with a partition.CopyDescription.
// With admintag.SizesTag, the earliest one comes with the sizes of a tiered partition. With admintag.JobsTag,
// the latest one comes with the jobs of a work queue, and with admintag.RecordsTag, which may read the disk,
// with the number of records.

// The timestamps with a special meaning.
const (
	timeLatest          int64 = -1
	timeEarliest        int64 = -2
	timeMaximum         int64 = -3
	timeEarliestLocal   int64 = -4
	timeLatestTiered    int64 = -5
	timeEarliestPending int64 = -6
)

// The special replica ids of a request. A consumer sees committed records and must ask the leader. The
// debugging replica may ask any replica.
const (
	consumerReplica  = -1
	debuggingReplica = -2
)

// searchAttempts limits how often a search starts over because retention removed the segment that it was
// reading.
const searchAttempts = 3

// TryListOffsets serves a ListOffsets request from memory. It returns nil if a log has to be searched on
// disk.
func TryListOffsets(env *request.Env, client request.Client, r *protocol.Request) kmsg.Response {
	o := newOffsetListing(env, client, r)
	if o.needsDisk() {
		return nil
	}
	return o.list()
}

// ListOffsets returns the task for a ListOffsets request that searches logs on disk.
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

// Answer implements call.Task. It repeats the lookup in a partition whose remote fetch has ended.
func (o *offsetSearch) Answer(q *call.Questions, reply any) {
	s := reply.(*remoteSearch)
	found := &o.response.Topics[s.topic].Partitions[s.partition]
	o.listing.at = *s
	found.ErrorCode = int16(o.listing.partition(o.response.Topics[s.topic].Topic, s.asked, found))
	o.await(q)
}

// await registers for the end of each remote fetch that a lookup is waiting for.
func (o *offsetSearch) await(q *call.Questions) {
	for _, s := range o.listing.remote {
		replyTo := q.Expect()
		s.remoteFetch.Await(fmt.Sprint(replyTo.ID(), " ", s.topic, " ", s.partition), func() { replyTo.Tell(s) })
	}
	o.listing.remote = nil
}

// remoteSearch is a lookup that waits for a remote fetch. topic and partition are indexes into the response.
type remoteSearch struct {
	topic, partition int
	asked            *kmsg.ListOffsetsRequestTopicPartition
	remoteFetch      *partitionlog.NotCachedError
}

// Response implements call.Task.
func (o *offsetSearch) Response() kmsg.Response { return o.response }

// Deadline implements call.Task. It limits the wait for remote fetches. Searches on the local disk check
// offsetListing.deadline instead.
func (o *offsetSearch) Deadline() time.Duration {
	most := o.listing.Env.Settings.RequestTimeout
	if asked := o.listing.request; asked.Version >= 10 && asked.TimeoutMillis > 0 {
		return min(most, time.Duration(asked.TimeoutMillis)*time.Millisecond)
	}
	return most
}

// offsetListing builds the response to one ListOffsets request.
type offsetListing struct {
	common.ClusterView
	client     request.Client
	request    *kmsg.ListOffsetsRequest
	deadline   time.Time // of reading the disk
	duplicates map[topicPartition]bool
	at         remoteSearch    // the current lookup
	remote     []*remoteSearch // the lookups to repeat after a remote fetch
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
	o.duplicates = repeated(named)
	return o
}

// needsDisk reports whether a partition has to be searched on disk.
func (o *offsetListing) needsDisk() bool {
	for _, topic := range o.request.Topics {
		for _, p := range topic.Partitions {
			if p.Timestamp >= 0 || p.Timestamp == timeMaximum || admintag.RecordsTag.IsIn(&p.UnknownTags) {
				return true
			}
		}
	}
	return false
}

// list builds the response with one result for each partition. As in Kafka, a partition that the request
// names twice gets INVALID_REQUEST.
func (o *offsetListing) list() *kmsg.ListOffsetsResponse {
	response := kmsg.NewPtrListOffsetsResponse()
	response.Topics = make([]kmsg.ListOffsetsResponseTopic, 0, len(o.request.Topics))
	refused := make(map[topicPartition]bool, len(o.duplicates))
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
			if o.duplicates[key] {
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

// partition looks up the offset in one partition, stores it in found and returns the error code. If no record
// matches, the offset stays -1 and there is no error.
func (o *offsetListing) partition(topic string, p *kmsg.ListOffsetsRequestTopicPartition,
	found *kmsg.ListOffsetsResponseTopicPartition,
) protocol.Code {
	if !validTimestamp(p.Timestamp, o.request.Version) {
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
		if code := o.checkCaughtUp(s); code != protocol.None {
			return code
		}
		found.Offset, found.LeaderEpoch = int64(o.end(s)), int32(s.Leadership.Epoch)
		if admintag.CopyTag.IsIn(&o.request.UnknownTags) {
			admintag.CopyTag.Set(&found.UnknownTags, replica.DescribeCopy())
		}
		if group := ""; admintag.JobsTag.Read(&p.UnknownTags, &group) {
			return o.countJobs(replica, group, found)
		}
		if admintag.RecordsTag.IsIn(&p.UnknownTags) {
			return o.countRecords(replica, found)
		}
	case timeEarliest, timeEarliestLocal, timeLatestTiered, timeEarliestPending:
		if at := specialOffset(s.View, replica.Config().Tiered, p.Timestamp); at != protocol.NoOffset {
			found.Offset, found.LeaderEpoch = int64(at), int32(s.View.EpochAt(at))
		}
		if replica.Config().Tiered && admintag.SizesTag.IsIn(&p.UnknownTags) {
			sizes := admintag.Sizes{Remote: s.View.Remote().Bytes, Total: s.View.TotalSize()}
			admintag.SizesTag.Set(&found.UnknownTags, sizes)
		}
	default:
		return o.search(replica, s, p.Timestamp, found)
	}
	return protocol.None
}

// countJobs adds the counts that the share-partition of a queue has last published.
func (o *offsetListing) countJobs(
	replica *partition.Replica, group string, found *kmsg.ListOffsetsResponseTopicPartition,
) protocol.Code {
	code := o.Env.Refusal(o.client, acl.Describe, acl.Group(group))
	if jobs, known := replica.Jobs(group); known && code == protocol.None {
		admintag.JobsTag.Set(&found.UnknownTags, jobs)
	}
	return code
}

// countRecords adds the number of records in a partition.
func (o *offsetListing) countRecords(
	replica *partition.Replica, found *kmsg.ListOffsetsResponseTopicPartition,
) protocol.Code {
	if o.Env.Now().After(o.deadline) {
		return protocol.RequestTimedOut
	}
	count, err := partition.CountRecords(replica.View())
	for i := 1; i < searchAttempts && errors.Is(err, partitionlog.ErrOffsetOutOfRange); i++ {
		count, err = partition.CountRecords(replica.View())
	}
	if err != nil {
		return o.searchFailed(replica, err)
	}
	admintag.RecordsTag.Set(&found.UnknownTags, count)
	return protocol.None
}

// specialOffset returns the offset that a special timestamp denotes: the log start offset, the local log
// start offset, or a boundary of the uploaded part of the log. It returns NoOffset if there is no such
// offset.
func specialOffset(view *partitionlog.View, tiered bool, timestamp int64) protocol.Offset {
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

// validTimestamp reports whether timestamp is valid in the given version of ListOffsets.
func validTimestamp(timestamp int64, version int16) bool {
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

// end returns the last stable offset for a read_committed consumer, and the high watermark otherwise.
func (o *offsetListing) end(s common.ReplicaState) protocol.Offset {
	if o.request.ReplicaID == consumerReplica && o.request.IsolationLevel == 1 {
		return s.View.LastStable()
	}
	return s.View.End()
}

// checkCaughtUp returns the error for a consumer that asks a leader that has not yet applied everything that
// its predecessor committed: an end that goes back would look like lost records (KIP-207).
func (o *offsetListing) checkCaughtUp(s common.ReplicaState) protocol.Code {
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
	if err != nil {
		return o.searchFailed(replica, err)
	}
	if !ok || at.offset >= o.end(s) {
		return o.checkCaughtUp(s)
	}
	found.Offset, found.Timestamp, found.LeaderEpoch = int64(at.offset), at.timestamp, int32(at.epoch)
	return protocol.None
}

// searchFailed returns the code for an error of the log. If records have yet to come from tiered storage,
// it has the lookup repeated.
func (o *offsetListing) searchFailed(replica *partition.Replica, err error) protocol.Code {
	if remoteFetch, is := errors.AsType[*partitionlog.NotCachedError](err); is {
		again := o.at
		again.remoteFetch, o.remote = remoteFetch, append(o.remote, &again)
		return protocol.RequestTimedOut // final only if the remote fetch misses the deadline
	}
	o.Env.Log.Warn().Err(err).Str("partition", replica.Name()).Msg("cannot search partition")
	return codeOfRead(err)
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
