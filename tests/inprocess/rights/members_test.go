package rights

import (
	"github.com/twmb/franz-go/pkg/kmsg"

	"github.com/chronik-go/chronik/protocol/batch"
)

// join makes a member of the scene's group, which then waits for its assignment.
func (s *scene) join() *kmsg.JoinGroupResponse {
	return s.does(kmsg.JoinGroup, 3, joinAs("")).(*kmsg.JoinGroupResponse)
}

// joinSynced makes a member that has its assignment.
func (s *scene) joinSynced() *kmsg.JoinGroupResponse {
	joined := s.join()
	s.does(kmsg.SyncGroup, 3, with(func(_ *scene, r *kmsg.SyncGroupRequest) { syncAs(joined, r) }))
	return joined
}

func joinAs(member string) change {
	return with(func(_ *scene, r *kmsg.JoinGroupRequest) {
		r.MemberID, r.ProtocolType, r.Protocols[0].Name = member, "consumer", "range"
		r.SessionTimeoutMillis, r.RebalanceTimeoutMillis = 1_000_000, 1_000_000
	})
}

func syncAs(joined *kmsg.JoinGroupResponse, r *kmsg.SyncGroupRequest) {
	r.MemberID, r.Generation, r.GroupAssignment[0].MemberID = joined.MemberID, joined.Generation, joined.MemberID
	r.ProtocolType, r.Protocol = new("consumer"), new("range")
}

// Requests of members.
var (
	commit    = with(func(_ *scene, r *kmsg.OffsetCommitRequest) { r.Topics[0].Partitions[0].Offset = 1 })
	rejoin    = with(func(s *scene, r *kmsg.JoinGroupRequest) { joinAs(s.joinSynced().MemberID)(s, r) })
	heartbeat = with(func(s *scene, r *kmsg.HeartbeatRequest) {
		joined := s.joinSynced()
		r.MemberID, r.Generation = joined.MemberID, joined.Generation
	})
	leave = with(func(s *scene, r *kmsg.LeaveGroupRequest) {
		r.MemberID = s.joinSynced().MemberID
		r.Members[0].MemberID = r.MemberID
	})
	synchronize = with(func(s *scene, r *kmsg.SyncGroupRequest) { syncAs(s.join(), r) })

	subscribe = with(func(s *scene, r *kmsg.ConsumerGroupHeartbeatRequest) {
		r.Group, r.MemberID, r.RebalanceTimeoutMillis, r.Topics = s.group, "bWVtYmVyLW9mLXNjZW5lcw", 60_000,
			[]kmsg.ConsumerGroupHeartbeatRequestTopic{}
	})
	ofSubscriber = with(func(s *scene, _ *kmsg.ConsumerGroupDescribeRequest) {
		s.does(kmsg.ConsumerGroupHeartbeat, 1, subscribe)
	})
)

// begin opens a transaction of the scene's id and topic.
func (s *scene) begin() *batch.Producer {
	producer := s.producer()
	s.does(kmsg.AddPartitionsToTxn, 3, with(func(_ *scene, r *kmsg.AddPartitionsToTxnRequest) {
		r.ProducerID, r.ProducerEpoch = producer.ID, producer.Epoch
	}))
	return producer
}

// producer returns one with the scene's id.
func (s *scene) producer() *batch.Producer {
	got := s.does(kmsg.InitProducerID, 4, initTransactions).(*kmsg.InitProducerIDResponse)
	return &batch.Producer{ID: got.ProducerID, Epoch: got.ProducerEpoch}
}

// Requests of transactions.
var (
	initTransactions = with(func(s *scene, r *kmsg.InitProducerIDRequest) {
		r.TransactionalID, r.TransactionTimeoutMillis = &s.transaction, 60_000
	})
	addPartitions = with(func(s *scene, r *kmsg.AddPartitionsToTxnRequest) {
		p := s.producer()
		r.ProducerID, r.ProducerEpoch = p.ID, p.Epoch
		r.Transactions[0].ProducerID, r.Transactions[0].ProducerEpoch = p.ID, p.Epoch
	})
	addOffsets = with(func(s *scene, r *kmsg.AddOffsetsToTxnRequest) {
		p := s.producer()
		r.ProducerID, r.ProducerEpoch = p.ID, p.Epoch
	})
	endTransaction = with(func(s *scene, r *kmsg.EndTxnRequest) {
		p := s.begin()
		r.ProducerID, r.ProducerEpoch = p.ID, p.Epoch
	})
	commitInTransaction = with(func(s *scene, r *kmsg.TxnOffsetCommitRequest) {
		p := s.producer()
		r.ProducerID, r.ProducerEpoch = p.ID, p.Epoch
		s.does(kmsg.AddOffsetsToTxn, 3, with(func(_ *scene, r *kmsg.AddOffsetsToTxnRequest) {
			r.ProducerID, r.ProducerEpoch = p.ID, p.Epoch
		}))
	})
	writeMarker = with(func(s *scene, r *kmsg.WriteTxnMarkersRequest) {
		p := s.begin()
		r.Markers[0].ProducerID, r.Markers[0].ProducerEpoch = p.ID, p.Epoch
	})
	ofOpenOne         = with(func(s *scene, _ *kmsg.DescribeTransactionsRequest) { s.begin() })
	ofAllTransactions = with(func(_ *scene, r *kmsg.ListTransactionsRequest) {
		r.StateFilters, r.ProducerIDFilters = nil, nil
	})
)
