package api

import (
	"fmt"
	"reflect"

	"github.com/twmb/franz-go/pkg/kmsg"

	"github.com/chronik-go/chronik/actors/metadata/image/acl"
	"github.com/chronik-go/chronik/actors/request"
	"github.com/chronik-go/chronik/actors/request/api/internal/cluster"
	"github.com/chronik-go/chronik/actors/request/api/internal/common"
	"github.com/chronik-go/chronik/actors/request/api/internal/groups"
	"github.com/chronik-go/chronik/actors/request/api/internal/security"
	"github.com/chronik-go/chronik/actors/request/api/internal/share"
	"github.com/chronik-go/chronik/actors/request/api/internal/topics"
	"github.com/chronik-go/chronik/actors/request/api/internal/txn"
	"github.com/chronik-go/chronik/actors/request/call"
	"github.com/chronik-go/chronik/protocol"
)

// Immediate is a handler that builds its response in the actor of the connection, without blocking. It
// returns nil to pass the request on to the Waiting handler of the same API.
type Immediate func(env *request.Env, client request.Client, r *protocol.Request) kmsg.Response

// Waiting is a handler that returns a task, which then builds the response in an actor of its own.
type Waiting func(env *request.Env, client request.Client, r *protocol.Request) call.Task

// handler is the entry of one API key in the table. Handle rejects clients that lack the permission on the
// cluster that the API needs; each handler checks all other permissions itself.
type handler struct {
	key       kmsg.Key
	cluster   acl.Operation // 0: none
	immediate Immediate
	waiting   Waiting
}

// handlers is the table of all supported APIs.
var handlers = []handler{
	{key: kmsg.ListOffsets, immediate: topics.TryListOffsets, waiting: topics.ListOffsets},
	{key: kmsg.Metadata, immediate: topics.TryMetadata, waiting: topics.Metadata},
	{key: kmsg.OffsetCommit, waiting: groups.OffsetCommit},
	{key: kmsg.OffsetFetch, waiting: groups.OffsetFetch},
	{key: kmsg.FindCoordinator, immediate: groups.TryFindCoordinator, waiting: groups.FindCoordinator},
	{key: kmsg.JoinGroup, waiting: groups.JoinGroup},
	{key: kmsg.Heartbeat, waiting: groups.Heartbeat},
	{key: kmsg.LeaveGroup, waiting: groups.LeaveGroup},
	{key: kmsg.SyncGroup, waiting: groups.SyncGroup},
	{key: kmsg.DescribeGroups, waiting: groups.DescribeGroups},
	{key: kmsg.ListGroups, waiting: groups.ListGroups},
	{key: kmsg.SASLHandshake, immediate: security.SASLHandshake},
	{key: kmsg.ApiVersions, immediate: cluster.APIVersions},
	{key: kmsg.CreateTopics, waiting: topics.CreateTopics},
	{key: kmsg.DeleteTopics, waiting: topics.DeleteTopics},
	{key: kmsg.DeleteRecords, waiting: topics.DeleteRecords},
	{key: kmsg.InitProducerID, immediate: txn.TryInitProducerID, waiting: txn.InitProducerID},
	{key: kmsg.OffsetForLeaderEpoch, immediate: topics.OffsetForLeaderEpoch},
	{key: kmsg.AddPartitionsToTxn, waiting: txn.AddPartitionsToTxn},
	{key: kmsg.AddOffsetsToTxn, waiting: txn.AddOffsetsToTxn},
	{key: kmsg.EndTxn, waiting: txn.EndTxn},
	{key: kmsg.WriteTxnMarkers, waiting: txn.WriteTxnMarkers},
	{key: kmsg.TxnOffsetCommit, waiting: txn.TxnOffsetCommit},
	{key: kmsg.DescribeACLs, cluster: acl.Describe, immediate: security.DescribeACLs},
	{key: kmsg.CreateACLs, waiting: security.CreateACLs},
	{key: kmsg.DeleteACLs, waiting: security.DeleteACLs},
	{key: kmsg.DescribeConfigs, immediate: topics.DescribeConfigs},
	{key: kmsg.AlterConfigs, waiting: topics.AlterConfigs},
	{key: kmsg.AlterReplicaLogDirs, waiting: cluster.AlterReplicaLogDirs},
	{key: kmsg.DescribeLogDirs, cluster: acl.Describe, waiting: cluster.DescribeLogDirs},
	{key: kmsg.SASLAuthenticate, immediate: security.SASLAuthenticate},
	{key: kmsg.CreatePartitions, waiting: topics.CreatePartitions},
	{key: kmsg.CreateDelegationToken, waiting: security.CreateDelegationToken},
	{key: kmsg.RenewDelegationToken, waiting: security.RenewDelegationToken},
	{key: kmsg.ExpireDelegationToken, waiting: security.ExpireDelegationToken},
	{key: kmsg.DescribeDelegationToken, immediate: security.DescribeDelegationToken},
	{key: kmsg.DeleteGroups, waiting: groups.DeleteGroups},
	{key: kmsg.ElectLeaders, waiting: cluster.ElectLeaders},
	{key: kmsg.IncrementalAlterConfigs, waiting: topics.IncrementalAlterConfigs},
	{key: kmsg.AlterPartitionAssignments, cluster: acl.Alter, waiting: cluster.AlterPartitionReassignments},
	{key: kmsg.ListPartitionReassignments, cluster: acl.Describe, immediate: cluster.ListPartitionReassignments},
	{key: kmsg.OffsetDelete, waiting: groups.OffsetDelete},
	{key: kmsg.DescribeClientQuotas, cluster: acl.DescribeConfigs, immediate: security.DescribeClientQuotas},
	{key: kmsg.AlterClientQuotas, waiting: security.AlterClientQuotas},
	{
		key: kmsg.DescribeUserSCRAMCredentials, cluster: acl.Describe,
		immediate: security.DescribeUserSCRAMCredentials,
	},
	{key: kmsg.AlterUserSCRAMCredentials, waiting: security.AlterUserSCRAMCredentials},
	{key: kmsg.DescribeQuorum, cluster: acl.Describe, waiting: cluster.DescribeQuorum},
	{key: kmsg.UpdateFeatures, cluster: acl.Alter, waiting: cluster.UpdateFeatures},
	{key: kmsg.DescribeCluster, immediate: cluster.DescribeCluster, waiting: cluster.TakeCut},
	{key: kmsg.DescribeProducers, waiting: txn.DescribeProducers},
	{key: kmsg.UnregisterBroker, cluster: acl.Alter, waiting: cluster.UnregisterBroker},
	{key: kmsg.DescribeTransactions, waiting: txn.DescribeTransactions},
	{key: kmsg.ListTransactions, immediate: txn.TryListTransactions, waiting: txn.ListTransactions},
	{key: kmsg.ConsumerGroupHeartbeat, waiting: groups.ConsumerGroupHeartbeat},
	{key: kmsg.ConsumerGroupDescribe, waiting: groups.ConsumerGroupDescribe},
	{key: kmsg.GetTelemetrySubscriptions, waiting: cluster.GetTelemetrySubscriptions},
	{key: kmsg.PushTelemetry, waiting: cluster.PushTelemetry},
	{key: kmsg.ListConfigResources, cluster: acl.DescribeConfigs, immediate: topics.ListConfigResources},
	{key: kmsg.DescribeTopicPartitions, immediate: topics.DescribeTopicPartitions},
	{key: kmsg.ShareGroupHeartbeat, waiting: share.ShareGroupHeartbeat},
	{key: kmsg.ShareGroupDescribe, waiting: share.ShareGroupDescribe},
	{key: kmsg.AddRaftVoter, cluster: acl.Alter, immediate: cluster.AddRaftVoter},
	{key: kmsg.RemoveRaftVoter, cluster: acl.Alter, immediate: cluster.RemoveRaftVoter},
	{key: kmsg.InitializeShareGroupState, waiting: share.InitializeShareGroupState},
	{key: kmsg.ReadShareGroupState, waiting: share.ReadShareGroupState},
	{key: kmsg.WriteShareGroupState, waiting: share.WriteShareGroupState},
	{key: kmsg.DeleteShareGroupState, waiting: share.DeleteShareGroupState},
	{key: kmsg.ReadShareGroupStateSummary, waiting: share.ReadShareGroupStateSummary},
	{key: kmsg.StreamsGroupHeartbeat, waiting: groups.StreamsGroupHeartbeat},
	{key: kmsg.StreamsGroupDescribe, waiting: groups.StreamsGroupDescribe},
	{key: kmsg.DescribeShareGroupOffsets, waiting: share.DescribeShareGroupOffsets},
	{key: kmsg.AlterShareGroupOffsets, waiting: share.AlterShareGroupOffsets},
	{key: kmsg.DeleteShareGroupOffsets, waiting: share.DeleteShareGroupOffsets},
	{key: kmsg.UnregisterController, cluster: acl.Alter, immediate: cluster.UnregisterController},
}

// byKey finds a handler by its key.
var byKey = index(handlers)

func index(handlers []handler) map[int16]handler {
	found := make(map[int16]handler, len(handlers))
	for _, h := range handlers {
		if _, twice := found[h.key.Int16()]; twice {
			panic(fmt.Sprintf("BUG: got two handlers for %s, want one", h.key.Name()))
		}
		found[h.key.Int16()] = h
	}
	return found
}

// Serves reports whether Handle has a handler for an API key. It has none for Produce, Fetch, ShareFetch and
// ShareAcknowledge, for which connections spawn dedicated actors.
func Serves(key int16) bool {
	_, known := byKey[key]
	return known
}

// Handle dispatches a parsed request. It returns either the response or a task for an actor of package call,
// never both. It panics if the API key is not in the table; the parser rejects unknown keys.
func Handle(env *request.Env, client request.Client, r *protocol.Request) (kmsg.Response, call.Task) {
	h, found := byKey[r.Key]
	if !found {
		panic(fmt.Sprintf("BUG: got a request of key %d, want one that is served here", r.Key))
	}
	if h.cluster != 0 {
		if code := env.Refusal(client, h.cluster, acl.Cluster); code != protocol.None {
			return errorResponse(r, code), nil
		}
	}
	boundRepetitions(r.Body)
	if h.immediate != nil {
		if response := h.immediate(env, client, r); response != nil {
			return response, nil
		}
	}
	return nil, common.Audited(env, client, r, h.waiting(env, client, r))
}

// errorResponse returns a response with only the top-level error code set. The API must have such a field.
func errorResponse(r *protocol.Request, code protocol.Code) kmsg.Response {
	response := r.Body.ResponseKind()
	reflect.ValueOf(response).Elem().FieldByName("ErrorCode").SetInt(int64(code))
	return response
}
