package api

import (
	"reflect"
	"slices"
	"testing"

	"github.com/twmb/franz-go/pkg/kmsg"

	"github.com/chronik-go/chronik/actors/coordinator/coordinatorkit"
	"github.com/chronik-go/chronik/actors/coordinator/groups/groupactor"
	"github.com/chronik-go/chronik/actors/coordinator/transactions/coordinator"
	"github.com/chronik-go/chronik/actors/kit"
	"github.com/chronik-go/chronik/actors/metadata/controller"
	"github.com/chronik-go/chronik/actors/metadata/image"
	"github.com/chronik-go/chronik/actors/metadata/image/acl"
	"github.com/chronik-go/chronik/actors/metadata/image/features"
	"github.com/chronik-go/chronik/actors/metadata/metadatapb"
	"github.com/chronik-go/chronik/actors/request"
	"github.com/chronik-go/chronik/actors/request/api/internal/common"
	"github.com/chronik-go/chronik/protocol"
)

// permission is what a client needs for a request.
type permission struct {
	operation acl.Operation
	on        acl.Resource
}

// What a request is about in these tests.
var (
	aTopic = acl.Topic("orders")
	aGroup = acl.Group("billing")
	anID   = acl.TransactionalID("payments")
)

// guarded are the APIs of which a client may be refused something, each with a request and the permissions
// that it needs, as KafkaApis and ControllerApis ask for them.
var guarded = map[kmsg.Key]struct {
	request kmsg.Request
	needs   []permission
}{
	kmsg.ListOffsets: {&kmsg.ListOffsetsRequest{Version: 8, Topics: []kmsg.ListOffsetsRequestTopic{
		{Topic: aTopic.Name, Partitions: []kmsg.ListOffsetsRequestTopicPartition{{Timestamp: -1}}}}},
		[]permission{{acl.Describe, aTopic}}},
	kmsg.Metadata: {&kmsg.MetadataRequest{Version: 12, Topics: []kmsg.MetadataRequestTopic{{Topic: &aTopic.Name}}},
		[]permission{{acl.Describe, aTopic}}},
	kmsg.OffsetCommit: {&kmsg.OffsetCommitRequest{Version: 9, Group: aGroup.Name, Topics: []kmsg.OffsetCommitRequestTopic{
		{Topic: aTopic.Name, Partitions: make([]kmsg.OffsetCommitRequestTopicPartition, 1)}}},
		[]permission{{acl.Read, aGroup}, {acl.Read, aTopic}}},
	kmsg.OffsetFetch: {&kmsg.OffsetFetchRequest{Version: 9, Groups: []kmsg.OffsetFetchRequestGroup{
		{Group: aGroup.Name, Topics: []kmsg.OffsetFetchRequestGroupTopic{{Topic: aTopic.Name, Partitions: []int32{0}}}}}},
		[]permission{{acl.Describe, aGroup}, {acl.Describe, aTopic}}},
	kmsg.FindCoordinator: {&kmsg.FindCoordinatorRequest{Version: 4, CoordinatorKeys: []string{aGroup.Name}},
		[]permission{{acl.Describe, aGroup}}},
	kmsg.JoinGroup:  {&kmsg.JoinGroupRequest{Version: 9, Group: aGroup.Name}, []permission{{acl.Read, aGroup}}},
	kmsg.Heartbeat:  {&kmsg.HeartbeatRequest{Version: 4, Group: aGroup.Name}, []permission{{acl.Read, aGroup}}},
	kmsg.LeaveGroup: {&kmsg.LeaveGroupRequest{Version: 5, Group: aGroup.Name}, []permission{{acl.Read, aGroup}}},
	kmsg.SyncGroup:  {&kmsg.SyncGroupRequest{Version: 4, Group: aGroup.Name}, []permission{{acl.Read, aGroup}}},
	kmsg.DescribeGroups: {&kmsg.DescribeGroupsRequest{Version: 6, Groups: []string{aGroup.Name}},
		[]permission{{acl.Describe, aGroup}}},
	kmsg.CreateTopics: {&kmsg.CreateTopicsRequest{Version: 7, Topics: []kmsg.CreateTopicsRequestTopic{
		{Topic: aTopic.Name, NumPartitions: -1, ReplicationFactor: -1}}}, []permission{{acl.Create, aTopic}}},
	kmsg.DeleteTopics: {&kmsg.DeleteTopicsRequest{Version: 5, TopicNames: []string{aTopic.Name}},
		[]permission{{acl.Delete, aTopic}}},
	kmsg.DeleteRecords: {&kmsg.DeleteRecordsRequest{Version: 2, Topics: []kmsg.DeleteRecordsRequestTopic{
		{Topic: aTopic.Name, Partitions: make([]kmsg.DeleteRecordsRequestTopicPartition, 1)}}},
		[]permission{{acl.Delete, aTopic}}},
	kmsg.InitProducerID: {&kmsg.InitProducerIDRequest{Version: 5, TransactionalID: &anID.Name, ProducerID: -1,
		ProducerEpoch: -1}, []permission{{acl.Write, anID}}},
	kmsg.OffsetForLeaderEpoch: {&kmsg.OffsetForLeaderEpochRequest{Version: 4,
		Topics: []kmsg.OffsetForLeaderEpochRequestTopic{{Topic: aTopic.Name,
			Partitions: make([]kmsg.OffsetForLeaderEpochRequestTopicPartition, 1)}}},
		[]permission{{acl.Describe, aTopic}}},
	kmsg.AddPartitionsToTxn: {&kmsg.AddPartitionsToTxnRequest{Version: 3, TransactionalID: anID.Name,
		Topics: []kmsg.AddPartitionsToTxnRequestTopic{{Topic: aTopic.Name, Partitions: []int32{0}}}},
		[]permission{{acl.Write, anID}, {acl.Write, aTopic}}},
	kmsg.AddOffsetsToTxn: {&kmsg.AddOffsetsToTxnRequest{Version: 4, TransactionalID: anID.Name, Group: aGroup.Name},
		[]permission{{acl.Write, anID}, {acl.Read, aGroup}}},
	kmsg.EndTxn: {&kmsg.EndTxnRequest{Version: 5, TransactionalID: anID.Name}, []permission{{acl.Write, anID}}},
	kmsg.WriteTxnMarkers: {&kmsg.WriteTxnMarkersRequest{Version: 1, Markers: []kmsg.WriteTxnMarkersRequestMarker{
		{Topics: []kmsg.WriteTxnMarkersRequestMarkerTopic{{Topic: aTopic.Name, Partitions: []int32{0}}}}}},
		[]permission{{acl.ClusterAction, acl.Cluster}}},
	kmsg.TxnOffsetCommit: {&kmsg.TxnOffsetCommitRequest{Version: 4, TransactionalID: anID.Name, Group: aGroup.Name,
		Topics: []kmsg.TxnOffsetCommitRequestTopic{{Topic: aTopic.Name,
			Partitions: make([]kmsg.TxnOffsetCommitRequestTopicPartition, 1)}}},
		[]permission{{acl.Write, anID}, {acl.Read, aGroup}, {acl.Read, aTopic}}},
	kmsg.DescribeACLs: {&kmsg.DescribeACLsRequest{Version: 3, ResourceType: 1, ResourcePatternType: 1, Operation: 1,
		PermissionType: 1}, []permission{{acl.Describe, acl.Cluster}}},
	kmsg.CreateACLs: {&kmsg.CreateACLsRequest{Version: 3, Creations: make([]kmsg.CreateACLsRequestCreation, 1)},
		[]permission{{acl.Alter, acl.Cluster}}},
	kmsg.DeleteACLs: {&kmsg.DeleteACLsRequest{Version: 3, Filters: make([]kmsg.DeleteACLsRequestFilter, 1)},
		[]permission{{acl.Alter, acl.Cluster}}},
	kmsg.DescribeConfigs: {&kmsg.DescribeConfigsRequest{Version: 4, Resources: []kmsg.DescribeConfigsRequestResource{
		{ResourceType: kmsg.ConfigResourceTypeTopic, ResourceName: aTopic.Name},
		{ResourceType: kmsg.ConfigResourceTypeGroupConfig, ResourceName: aGroup.Name},
		{ResourceType: kmsg.ConfigResourceTypeBroker}}},
		[]permission{{acl.DescribeConfigs, aTopic}, {acl.DescribeConfigs, aGroup}, {acl.DescribeConfigs, acl.Cluster}}},
	kmsg.AlterConfigs: {&kmsg.AlterConfigsRequest{Version: 2, Resources: []kmsg.AlterConfigsRequestResource{
		{ResourceType: kmsg.ConfigResourceTypeTopic, ResourceName: aTopic.Name},
		{ResourceType: kmsg.ConfigResourceTypeClientMetrics, ResourceName: "watch"},
		{ResourceType: kmsg.ConfigResourceTypeBroker}}},
		[]permission{{acl.AlterConfigs, aTopic}, {acl.AlterConfigs, acl.Cluster}}},
	kmsg.IncrementalAlterConfigs: {&kmsg.IncrementalAlterConfigsRequest{Version: 1,
		Resources: []kmsg.IncrementalAlterConfigsRequestResource{
			{ResourceType: kmsg.ConfigResourceTypeGroupConfig, ResourceName: aGroup.Name}}},
		[]permission{{acl.AlterConfigs, aGroup}}},
	kmsg.AlterReplicaLogDirs: {&kmsg.AlterReplicaLogDirsRequest{Version: 2, Dirs: []kmsg.AlterReplicaLogDirsRequestDir{
		{Topics: []kmsg.AlterReplicaLogDirsRequestDirTopic{{Topic: aTopic.Name, Partitions: []int32{0}}}}}},
		[]permission{{acl.Alter, acl.Cluster}}},
	kmsg.DescribeLogDirs: {&kmsg.DescribeLogDirsRequest{Version: 4}, []permission{{acl.Describe, acl.Cluster}}},
	kmsg.CreatePartitions: {&kmsg.CreatePartitionsRequest{Version: 3, Topics: []kmsg.CreatePartitionsRequestTopic{
		{Topic: aTopic.Name, Count: 3}}}, []permission{{acl.Alter, aTopic}}},
	kmsg.DeleteGroups: {&kmsg.DeleteGroupsRequest{Version: 2, Groups: []string{aGroup.Name}},
		[]permission{{acl.Delete, aGroup}}},
	kmsg.ElectLeaders: {&kmsg.ElectLeadersRequest{Version: 2, Topics: []kmsg.ElectLeadersRequestTopic{}},
		[]permission{{acl.Alter, acl.Cluster}}},
	kmsg.AlterPartitionAssignments: {&kmsg.AlterPartitionAssignmentsRequest{},
		[]permission{{acl.Alter, acl.Cluster}}},
	kmsg.ListPartitionReassignments: {&kmsg.ListPartitionReassignmentsRequest{},
		[]permission{{acl.Describe, acl.Cluster}}},
	kmsg.OffsetDelete: {&kmsg.OffsetDeleteRequest{Group: aGroup.Name, Topics: []kmsg.OffsetDeleteRequestTopic{
		{Topic: aTopic.Name, Partitions: make([]kmsg.OffsetDeleteRequestTopicPartition, 1)}}},
		[]permission{{acl.Delete, aGroup}, {acl.Read, aTopic}}},
	kmsg.CreateDelegationToken: {&kmsg.CreateDelegationTokenRequest{Version: 3, OwnerPrincipalType: new("User"),
		OwnerPrincipalName: new("bob")}, []permission{{acl.CreateTokens, acl.User("User:bob")}}},
	kmsg.DescribeClientQuotas: {&kmsg.DescribeClientQuotasRequest{Version: 1},
		[]permission{{acl.DescribeConfigs, acl.Cluster}}},
	kmsg.AlterClientQuotas: {&kmsg.AlterClientQuotasRequest{Version: 1,
		Entries: []kmsg.AlterClientQuotasRequestEntry{{}}}, []permission{{acl.AlterConfigs, acl.Cluster}}},
	kmsg.DescribeUserSCRAMCredentials: {&kmsg.DescribeUserSCRAMCredentialsRequest{},
		[]permission{{acl.Describe, acl.Cluster}}},
	kmsg.AlterUserSCRAMCredentials: {&kmsg.AlterUserSCRAMCredentialsRequest{
		Deletions: []kmsg.AlterUserSCRAMCredentialsRequestDeletion{{Name: "ann", Mechanism: 1}}},
		[]permission{{acl.Alter, acl.Cluster}}},
	kmsg.DescribeQuorum: {&kmsg.DescribeQuorumRequest{Version: 2}, []permission{{acl.Describe, acl.Cluster}}},
	kmsg.UpdateFeatures: {&kmsg.UpdateFeaturesRequest{Version: 2}, []permission{{acl.Alter, acl.Cluster}}},
	kmsg.DescribeProducers: {&kmsg.DescribeProducersRequest{Topics: []kmsg.DescribeProducersRequestTopic{
		{Topic: aTopic.Name, Partitions: []int32{0}}}}, []permission{{acl.Read, aTopic}}},
	kmsg.UnregisterBroker: {&kmsg.UnregisterBrokerRequest{BrokerID: 7}, []permission{{acl.Alter, acl.Cluster}}},
	kmsg.DescribeTransactions: {&kmsg.DescribeTransactionsRequest{TransactionalIDs: []string{anID.Name}},
		[]permission{{acl.Describe, anID}}},
	kmsg.ConsumerGroupHeartbeat: {&kmsg.ConsumerGroupHeartbeatRequest{Version: 1, Group: aGroup.Name,
		SubscribedTopicNames: []string{aTopic.Name}}, []permission{{acl.Read, aGroup}, {acl.Describe, aTopic}}},
	kmsg.ConsumerGroupDescribe: {&kmsg.ConsumerGroupDescribeRequest{Version: 1, Groups: []string{aGroup.Name}},
		[]permission{{acl.Describe, aGroup}}},
	kmsg.ShareGroupHeartbeat: {&kmsg.ShareGroupHeartbeatRequest{Version: 1, GroupID: aGroup.Name,
		SubscribedTopicNames: []string{aTopic.Name}}, []permission{{acl.Read, aGroup}, {acl.Describe, aTopic}}},
	kmsg.ShareGroupDescribe: {&kmsg.ShareGroupDescribeRequest{Version: 1, GroupIDs: []string{aGroup.Name}},
		[]permission{{acl.Describe, aGroup}}},
	kmsg.DescribeShareGroupOffsets: {&kmsg.DescribeShareGroupOffsetsRequest{Version: 1,
		Groups: []kmsg.DescribeShareGroupOffsetsRequestGroup{{GroupID: aGroup.Name,
			Topics: []kmsg.DescribeShareGroupOffsetsRequestGroupTopic{{Topic: aTopic.Name, Partitions: []int32{0}}}}}},
		[]permission{{acl.Describe, aGroup}, {acl.Describe, aTopic}}},
	kmsg.AlterShareGroupOffsets: {&kmsg.AlterShareGroupOffsetsRequest{GroupID: aGroup.Name,
		Topics: []kmsg.AlterShareGroupOffsetsRequestTopic{{Topic: aTopic.Name,
			Partitions: make([]kmsg.AlterShareGroupOffsetsRequestTopicPartition, 1)}}},
		[]permission{{acl.Read, aGroup}, {acl.Read, aTopic}}},
	kmsg.DeleteShareGroupOffsets: {&kmsg.DeleteShareGroupOffsetsRequest{GroupID: aGroup.Name,
		Topics: []kmsg.DeleteShareGroupOffsetsRequestTopic{{Topic: aTopic.Name}}},
		[]permission{{acl.Delete, aGroup}, {acl.Read, aTopic}}},
	kmsg.StreamsGroupHeartbeat: {&kmsg.StreamsGroupHeartbeatRequest{Version: 1, Group: aGroup.Name,
		Topology: &kmsg.StreamsGroupHeartbeatRequestTopology{
			Subtopologies: []kmsg.StreamsGroupHeartbeatRequestTopologySubtopology{{SourceTopics: []string{aTopic.Name}}},
		}}, []permission{{acl.Read, aGroup}, {acl.Describe, aTopic}}},
	kmsg.StreamsGroupDescribe: {&kmsg.StreamsGroupDescribeRequest{Version: 1, Groups: []string{aGroup.Name}},
		[]permission{{acl.Describe, aGroup}}},
	kmsg.AddRaftVoter:         {&kmsg.AddRaftVoterRequest{Version: 1}, []permission{{acl.Alter, acl.Cluster}}},
	kmsg.UnregisterController: {&kmsg.UnregisterControllerRequest{}, []permission{{acl.Alter, acl.Cluster}}},
	kmsg.RemoveRaftVoter:      {&kmsg.RemoveRaftVoterRequest{}, []permission{{acl.Alter, acl.Cluster}}},
	kmsg.ListConfigResources: {&kmsg.ListConfigResourcesRequest{Version: 1},
		[]permission{{acl.DescribeConfigs, acl.Cluster}}},
	kmsg.DescribeTopicPartitions: {&kmsg.DescribeTopicPartitionsRequest{ResponsePartitionLimit: 9,
		Topics: []kmsg.DescribeTopicPartitionsRequestTopic{{Topic: aTopic.Name}}},
		[]permission{{acl.Describe, aTopic}}},
	kmsg.InitializeShareGroupState: {&kmsg.InitializeShareGroupStateRequest{GroupID: aGroup.Name,
		Topics: []kmsg.InitializeShareGroupStateRequestTopic{
			{Partitions: make([]kmsg.InitializeShareGroupStateRequestTopicPartition, 1)}}},
		[]permission{{acl.ClusterAction, acl.Cluster}}},
	kmsg.ReadShareGroupState: {&kmsg.ReadShareGroupStateRequest{GroupID: aGroup.Name,
		Topics: []kmsg.ReadShareGroupStateRequestTopic{
			{Partitions: make([]kmsg.ReadShareGroupStateRequestTopicPartition, 1)}}},
		[]permission{{acl.ClusterAction, acl.Cluster}}},
	kmsg.WriteShareGroupState: {&kmsg.WriteShareGroupStateRequest{GroupID: aGroup.Name,
		Topics: []kmsg.WriteShareGroupStateRequestTopic{
			{Partitions: make([]kmsg.WriteShareGroupStateRequestTopicPartition, 1)}}},
		[]permission{{acl.ClusterAction, acl.Cluster}}},
	kmsg.DeleteShareGroupState: {&kmsg.DeleteShareGroupStateRequest{GroupID: aGroup.Name,
		Topics: []kmsg.DeleteShareGroupStateRequestTopic{
			{Partitions: make([]kmsg.DeleteShareGroupStateRequestTopicPartition, 1)}}},
		[]permission{{acl.ClusterAction, acl.Cluster}}},
	kmsg.ReadShareGroupStateSummary: {&kmsg.ReadShareGroupStateSummaryRequest{GroupID: aGroup.Name,
		Topics: []kmsg.ReadShareGroupStateSummaryRequestTopic{
			{Partitions: make([]kmsg.ReadShareGroupStateSummaryRequestTopicPartition, 1)}}},
		[]permission{{acl.ClusterAction, acl.Cluster}}},
}

// unguarded are the APIs that answer everybody: some leave out of their lists what a client may not know of.
var unguarded = []kmsg.Key{
	kmsg.Produce, kmsg.Fetch, kmsg.ShareFetch, kmsg.ShareAcknowledge, // which are answered elsewhere
	kmsg.RenewDelegationToken, kmsg.ExpireDelegationToken, kmsg.DescribeDelegationToken,
	kmsg.GetTelemetrySubscriptions, kmsg.PushTelemetry,
	kmsg.ApiVersions, kmsg.SASLHandshake, kmsg.SASLAuthenticate, kmsg.DescribeCluster, kmsg.ListGroups, kmsg.ListTransactions,
}

// grant lets alice do something.
func (c *testCluster) grant(granted ...permission) {
	c.Helper()
	c.rule(kmsg.ACLPermissionTypeAllow, granted...)
}

// rule makes ACLs for alice.
func (c *testCluster) rule(kind kmsg.ACLPermissionType, about ...permission) {
	c.Helper()
	var acls []acl.Binding
	for _, one := range about {
		acls = append(acls, acl.Binding{
			Pattern: acl.Pattern{Resource: one.on, Kind: kmsg.ACLResourcePatternTypeLiteral},
			Entry: acl.Entry{
				Principal: "User:alice", Host: "*", Operation: one.operation, Permission: kind,
			},
		})
	}
	plan, err := c.planner.Plan(c.image, controller.CreateACLs{ACLs: acls})
	if err != nil {
		c.Fatal(err)
	}
	c.image = plan.Next
}

// newGuarded returns a cluster that goes by its ACLs, and which alice asks.
func newGuarded(t *testing.T) *testCluster {
	c := newCluster(t, nil)
	c.topic(aTopic.Name, 1, nil)
	c.apply(&metadatapb.Command{Kind: &metadatapb.Command_UpdateFeatures{
		UpdateFeatures: image.LevelsProto(map[string]int32{
			features.GroupVersion: 1, features.ShareVersion: 1, features.StreamsVersion: 1,
		}),
	}})
	willing := c.system.Spawn("willing", kit.Spec{New: func() kit.Actor { return willing{} }})
	c.env.Groups, c.env.Transactions, c.env.Settings.Access.Enforced = willing, willing, true
	c.client = request.Client{Principal: "User:alice", Host: "10.0.0.1"}
	return c
}

// willing stands for coordinators that have nothing against anything.
type willing struct{}

func (willing) Receive(c *kit.Context) {
	switch m := c.Message().(type) {
	case groupactor.Ask:
		answer := coordinatorkit.Answered{Token: m.Token}
		switch body := m.Body.(type) {
		case groupactor.Commit:
			answer.Result = make([]protocol.Code, len(body.Items))
		case groupactor.DeleteOffsets:
			answer.Result = make([]protocol.Code, len(body.Partitions))
		}
		m.ReplyTo.Tell(answer)
	case coordinator.Ask:
		m.ReplyTo.Tell(coordinatorkit.Answered{Token: m.Token})
	}
}

// Each API is refused as long as one of the permissions is missing, and with all of them it is not.
func TestEveryAPIAsksForItsPermissions(t *testing.T) {
	for _, row := range protocol.Versions() {
		key := kmsg.Key(row.Key)
		one, is := guarded[key]
		if is == slices.Contains(unguarded, key) {
			t.Errorf("%s: say in this test what a client needs for it", key.Name())
		}
		if !is {
			continue
		}
		t.Run(key.Name(), func(t *testing.T) {
			for n := range one.needs {
				c := newGuarded(t)
				c.grant(slices.Delete(slices.Clone(one.needs), n, n+1)...)
				if codes := refusalsIn(ask[kmsg.Response](c.host, one.request)); len(codes) == 0 {
					t.Errorf("not refused without %v", one.needs[n])
				}
			}
			c := newGuarded(t)
			c.grant(one.needs...)
			if codes := refusalsIn(ask[kmsg.Response](c.host, one.request)); len(codes) > 0 {
				t.Errorf("refused with %v: %v", one.needs, codes)
			}
		})
	}
}

// refusalsIn returns the codes of a response that say that a client may not do something.
func refusalsIn(response any) (codes []protocol.Code) {
	var walk func(v reflect.Value)
	walk = func(v reflect.Value) {
		switch v.Kind() {
		case reflect.Pointer:
			if !v.IsNil() {
				walk(v.Elem())
			}
		case reflect.Slice:
			for i := range v.Len() {
				walk(v.Index(i))
			}
		case reflect.Struct:
			for i := range v.NumField() {
				if v.Type().Field(i).Name == "ErrorCode" {
					code := protocol.Code(v.Field(i).Int())
					if slices.Contains(authorizationCodes, code) {
						codes = append(codes, code)
					}
				} else if v.Type().Field(i).IsExported() {
					walk(v.Field(i))
				}
			}
		}
	}
	walk(reflect.ValueOf(response))
	return codes
}

var authorizationCodes = []protocol.Code{
	protocol.TopicAuthorizationFailed, protocol.GroupAuthorizationFailed, protocol.ClusterAuthorizationFailed,
	protocol.TransactionalIDAuthorizationFailed, protocol.DelegationTokenAuthorizationFailed,
}

// rule returns an ACL about a topic, for requests that create it.
func rule(topic, principal string, operation acl.Operation) kmsg.CreateACLsRequestCreation {
	return kmsg.CreateACLsRequestCreation{
		ResourceType: kmsg.ACLResourceTypeTopic, ResourceName: topic,
		ResourcePatternType: kmsg.ACLResourcePatternTypeLiteral, Principal: principal, Host: "*",
		Operation: operation, PermissionType: kmsg.ACLPermissionTypeAllow,
	}
}

func TestACLsAreCreatedFoundAndDeleted(t *testing.T) {
	c := newGuarded(t)
	c.env.Settings.Access.SuperUsers = []string{"User:alice"}
	created := ask[*kmsg.CreateACLsResponse](c.host, &kmsg.CreateACLsRequest{Version: 3,
		Creations: []kmsg.CreateACLsRequestCreation{
			rule("a", "User:bob", acl.Read), rule("a", "bob", acl.Read), rule("a", "User:bob", acl.Write),
			rule("b", "User:eve", acl.Read),
		}})
	for i, want := range []protocol.Code{0, protocol.InvalidRequest, 0, 0} {
		wantCode(t, "create", created.Results[i].ErrorCode, want)
	}
	bobs := kmsg.DeleteACLsRequestFilter{ResourceType: 1, ResourcePatternType: 1, Operation: 1, PermissionType: 1,
		Principal: new("User:bob")}
	find := func() []kmsg.DescribeACLsResponseResource {
		return ask[*kmsg.DescribeACLsResponse](c.host, &kmsg.DescribeACLsRequest{Version: 3, ResourceType: 1,
			ResourcePatternType: 1, Operation: 1, PermissionType: 1, Principal: bobs.Principal}).Resources
	}
	if found := find(); len(found) != 1 || found[0].ResourceName != "a" || len(found[0].ACLs) != 2 {
		t.Errorf("found %+v", found)
	}
	deleted := ask[*kmsg.DeleteACLsResponse](c.host, &kmsg.DeleteACLsRequest{Version: 3,
		Filters: []kmsg.DeleteACLsRequestFilter{bobs, {}, bobs}}).Results
	wantCode(t, "no filter", deleted[1].ErrorCode, protocol.InvalidRequest)
	if len(deleted[0].MatchingACLs) != 2 || len(deleted[2].MatchingACLs) != 2 || len(find()) != 0 {
		t.Errorf("deleted %+v", deleted)
	}
}

func TestTooManyACLsAtOnceAreRefused(t *testing.T) {
	c := newGuarded(t)
	c.env.Settings.Access.SuperUsers = []string{"User:alice"}
	created := ask[*kmsg.CreateACLsResponse](c.host, &kmsg.CreateACLsRequest{Version: 3,
		Creations: slices.Repeat([]kmsg.CreateACLsRequestCreation{rule("a", "User:bob", acl.Read)}, common.MaxChanges+1)})
	wantCode(t, "create", created.Results[common.MaxChanges].ErrorCode, protocol.PolicyViolation)
	deleted := ask[*kmsg.DeleteACLsResponse](c.host, &kmsg.DeleteACLsRequest{Version: 3,
		Filters: make([]kmsg.DeleteACLsRequestFilter, common.MaxChanges+1)})
	wantCode(t, "delete", deleted.Results[0].ErrorCode, protocol.PolicyViolation)
	if c.submissions != 0 {
		t.Errorf("%d changes were asked for", c.submissions)
	}
}

// An ACL that protects nothing would be worse than none.
func TestACLsAreRefusedWhereTheyAreNotEnforced(t *testing.T) {
	c := newCluster(t, nil)
	created := ask[*kmsg.CreateACLsResponse](c.host, &kmsg.CreateACLsRequest{Version: 3,
		Creations: []kmsg.CreateACLsRequestCreation{rule("a", "User:bob", acl.Read)}})
	wantCode(t, "create", created.Results[0].ErrorCode, protocol.SecurityDisabled)
	described := ask[*kmsg.DescribeACLsResponse](c.host, &kmsg.DescribeACLsRequest{Version: 3, ResourceType: 1,
		ResourcePatternType: 1, Operation: 1, PermissionType: 1})
	wantCode(t, "describe", described.ErrorCode, protocol.SecurityDisabled)
}

func TestOtherBrokersAndSuperUsersMayDoEverything(t *testing.T) {
	c := newGuarded(t)
	r := guarded[kmsg.Metadata].request
	if len(refusalsIn(ask[kmsg.Response](c.host, r))) == 0 {
		t.Error("alice was not refused")
	}
	c.client.Principal = ""
	if codes := refusalsIn(ask[kmsg.Response](c.host, r)); len(codes) > 0 {
		t.Errorf("another broker was refused: %v", codes)
	}
	c.client.Principal, c.env.Settings.Access.SuperUsers = "User:root", []string{"User:root"}
	if codes := refusalsIn(ask[kmsg.Response](c.host, r)); len(codes) > 0 {
		t.Errorf("a super user was refused: %v", codes)
	}
}

// What a client may not know of is not in its lists, nor are operations that it may not do (KIP-430).
func TestListsHoldWhatTheClientMayKnow(t *testing.T) {
	c := newGuarded(t)
	c.topic("secret", 1, nil)
	c.grant(permission{acl.Read, aTopic})
	all := &kmsg.MetadataRequest{Version: 10, IncludeTopicAuthorizedOperations: true,
		IncludeClusterAuthorizedOperations: true}
	got := ask[*kmsg.MetadataResponse](c.host, all)
	if len(got.Topics) != 1 || *got.Topics[0].Topic != aTopic.Name {
		t.Fatalf("got %+v", got.Topics)
	}
	if got.Topics[0].AuthorizedOperations != 1<<acl.Read|1<<acl.Describe || got.AuthorizedOperations != 0 {
		t.Errorf("operations %b with the topic, %b with the cluster", got.Topics[0].AuthorizedOperations,
			got.AuthorizedOperations)
	}
	pages := ask[*kmsg.DescribeTopicPartitionsResponse](c.host,
		&kmsg.DescribeTopicPartitionsRequest{ResponsePartitionLimit: 9})
	if len(pages.Topics) != 1 {
		t.Errorf("got %+v", pages.Topics)
	}
}

// A topic is made by asking for it only if the client may make it.
func TestTopicsAreNotMadeWithoutPermission(t *testing.T) {
	c := newGuarded(t)
	fresh := acl.Topic("fresh")
	r := &kmsg.MetadataRequest{Version: 12, AllowAutoTopicCreation: true,
		Topics: []kmsg.MetadataRequestTopic{{Topic: &fresh.Name}}}
	c.grant(permission{acl.Describe, fresh})
	got := ask[*kmsg.MetadataResponse](c.host, r)
	wantCode(t, "describe only", got.Topics[0].ErrorCode, protocol.TopicAuthorizationFailed)
	if c.image.Topic(fresh.Name) != nil {
		t.Fatal("the topic was made")
	}
	c.grant(permission{acl.Create, acl.Cluster})
	got = ask[*kmsg.MetadataResponse](c.host, r)
	wantCode(t, "may create", got.Topics[0].ErrorCode, protocol.None)
}

// KIP-679: a producer id is for those who may write somewhere.
func TestProducerIDsAreForThoseWhoWrite(t *testing.T) {
	c := newGuarded(t)
	r := &kmsg.InitProducerIDRequest{Version: 4, ProducerID: -1, ProducerEpoch: -1}
	wantCode(t, "nobody", ask[*kmsg.InitProducerIDResponse](c.host, r).ErrorCode, protocol.ClusterAuthorizationFailed)
	c.grant(permission{acl.Write, aTopic})
	wantCode(t, "a writer", ask[*kmsg.InitProducerIDResponse](c.host, r).ErrorCode, protocol.None)
}

// An id is no secret, a name is (KIP-516).
func TestNamesOfTopicsStayHiddenBehindTheirIDs(t *testing.T) {
	c := newGuarded(t)
	r := &kmsg.DeleteTopicsRequest{Version: 6, Topics: []kmsg.DeleteTopicsRequestTopic{
		{TopicID: c.image.Topic(aTopic.Name).ID}, {TopicID: [16]byte{9}}}}
	got := ask[*kmsg.DeleteTopicsResponse](c.host, r).Topics
	wantCode(t, "known", got[0].ErrorCode, protocol.TopicAuthorizationFailed)
	wantCode(t, "unknown", got[1].ErrorCode, protocol.UnknownTopicID)
	if got[0].Topic != nil {
		t.Errorf("the name %s was told", *got[0].Topic)
	}
	c.grant(permission{acl.Describe, aTopic})
	if got := ask[*kmsg.DeleteTopicsResponse](c.host, r).Topics; got[0].Topic == nil {
		t.Error("the name is kept from somebody who may know it")
	}
}

// TestDeletingByNameTakesDescribing: an ACL that denies the latter hides names, but not ids. Who may only describe
// learns which topics do not exist. All as ControllerApis has it.
func TestDeletingByNameTakesDescribing(t *testing.T) {
	c := newGuarded(t)
	gone := "gone"
	byName := &kmsg.DeleteTopicsRequest{Version: 6, TimeoutMillis: 5000, Topics: []kmsg.DeleteTopicsRequestTopic{
		{Topic: &aTopic.Name}, {Topic: &gone}}}
	byID := &kmsg.DeleteTopicsRequest{Version: 6, TimeoutMillis: 5000, Topics: []kmsg.DeleteTopicsRequestTopic{
		{TopicID: c.image.Topic(aTopic.Name).ID}}}
	want := func(what string, codes ...protocol.Code) {
		t.Helper()
		for i, topic := range ask[*kmsg.DeleteTopicsResponse](c.host, byName).Topics {
			wantCode(t, what+": "+*topic.Topic, topic.ErrorCode, codes[i])
		}
	}
	want("nothing allowed", protocol.TopicAuthorizationFailed, protocol.TopicAuthorizationFailed)
	c.grant(permission{acl.Describe, acl.Topic("*")})
	want("may describe", protocol.TopicAuthorizationFailed, protocol.UnknownTopicOrPartition)
	c.grant(permission{acl.Delete, aTopic})
	c.rule(kmsg.ACLPermissionTypeDeny, permission{acl.Describe, aTopic})
	want("may delete, but not describe", protocol.TopicAuthorizationFailed, protocol.UnknownTopicOrPartition)
	got := ask[*kmsg.DeleteTopicsResponse](c.host, byID)
	wantCode(t, "the same by id", got.Topics[0].ErrorCode, protocol.None)
}

// Who may delete what the cluster has needs no permission for each topic.
func TestTopicsAreDeletedByThoseWhoMayDeleteInTheCluster(t *testing.T) {
	c := newGuarded(t)
	r := &kmsg.DeleteTopicsRequest{Version: 5, TopicNames: []string{aTopic.Name}, TimeoutMillis: 5000}
	wantCode(t, "nobody", ask[*kmsg.DeleteTopicsResponse](c.host, r).Topics[0].ErrorCode, protocol.TopicAuthorizationFailed)
	c.grant(permission{acl.Delete, acl.Cluster})
	wantCode(t, "with the cluster", ask[*kmsg.DeleteTopicsResponse](c.host, r).Topics[0].ErrorCode, protocol.None)
	if c.image.Topic(aTopic.Name) != nil {
		t.Error("it is there still")
	}
}
