package rights

import (
	"github.com/twmb/franz-go/pkg/kmsg"

	"github.com/chronik-go/chronik/protocol"
)

// table has a line for each use of an API: whether it changes something, what a client needs for it ("or"
// joins what is enough, a comma what is needed as well), and what its request says beside names.
var table = []row{
	changes(kmsg.Produce, "Write Topic", produce),
	changes(kmsg.Produce, "Write TransactionalId, Write Topic", produceInTransaction),
	reads(kmsg.Fetch, "Read Topic", fetch),
	reads(kmsg.ListOffsets, "Describe Topic", nil),
	reads(kmsg.Metadata, "Describe Topic", ofTopic),
	reads(kmsg.Metadata, "Describe Topic", nil).from(12), // by id
	reads(kmsg.Metadata, "Describe Topic", ofAllTopics).hides("Topic"),
	changes(kmsg.Metadata, "Describe Topic, Create Cluster or Create Topic", makingTopic),
	changes(kmsg.OffsetCommit, "Read Group, Read Topic", commit),
	reads(kmsg.OffsetFetch, "Describe Group, Describe Topic", nil),
	reads(kmsg.OffsetFetch, "Describe Group, Describe Topic", ofAllOffsets).from(2).hides("Topic"),
	reads(kmsg.FindCoordinator, "Describe Group", nil),
	reads(kmsg.FindCoordinator, "Describe TransactionalId", ofTransaction).from(1),
	reads(kmsg.FindCoordinator, "ClusterAction Cluster", ofSharePartition).from(6), // not in the documentation
	changes(kmsg.JoinGroup, "Read Group", rejoin),
	reads(kmsg.Heartbeat, "Read Group", heartbeat),
	changes(kmsg.LeaveGroup, "Read Group", leave),
	changes(kmsg.SyncGroup, "Read Group", synchronize),
	reads(kmsg.DescribeGroups, "Describe Group", nil),
	reads(kmsg.ListGroups, "Describe Cluster or Describe Group", ofAllGroups).hides("Group"),
	reads(kmsg.SASLHandshake, "", nil).answers(protocol.IllegalSaslState), // the listener has no login
	reads(kmsg.SASLAuthenticate, "", nil).answers(protocol.IllegalSaslState),
	reads(kmsg.ApiVersions, "", software),
	changes(kmsg.CreateTopics, "Create Cluster or Create Topic", createFresh),
	changes(kmsg.DeleteTopics, "Delete Cluster or Delete Topic", nil), // the cluster is not in the documentation
	changes(kmsg.DeleteRecords, "Delete Topic", deleteRecord),
	reads(kmsg.InitProducerID, "Write some Topic or IdempotentWrite Cluster", nil), // KIP-679
	changes(kmsg.InitProducerID, "Write TransactionalId", initTransactions),
	reads(kmsg.OffsetForLeaderEpoch, "ClusterAction Cluster or Describe Topic", nil),
	changes(kmsg.AddPartitionsToTxn, "Write TransactionalId, Write Topic", addPartitions).until(3),
	changes(kmsg.AddPartitionsToTxn, "ClusterAction Cluster", addPartitions).from(4), // for brokers
	changes(kmsg.AddOffsetsToTxn, "Write TransactionalId, Read Group", addOffsets),
	changes(kmsg.EndTxn, "Write TransactionalId", endTransaction),
	changes(kmsg.WriteTxnMarkers, "Alter Cluster or ClusterAction Cluster", writeMarker),
	changes(kmsg.TxnOffsetCommit, "Write TransactionalId, Read Group, Read Topic", commitInTransaction),
	reads(kmsg.DescribeACLs, "Describe Cluster", describeACLs),
	changes(kmsg.CreateACLs, "Alter Cluster", createACL),
	changes(kmsg.DeleteACLs, "Alter Cluster", deleteACL),
	reads(kmsg.DescribeConfigs, "DescribeConfigs Topic", describeConfigs(topicConfig)),
	reads(kmsg.DescribeConfigs, "DescribeConfigs Group", describeConfigs(groupConfig)),
	reads(kmsg.DescribeConfigs, "DescribeConfigs Cluster", describeConfigs(brokerConfig)),
	reads(kmsg.DescribeConfigs, "DescribeConfigs Cluster", describeConfigs(metricsConfig)),
	changes(kmsg.AlterConfigs, "AlterConfigs Topic", alterConfigs(topicConfig)),
	changes(kmsg.AlterConfigs, "AlterConfigs Group", alterConfigs(groupConfig)),
	changes(kmsg.AlterConfigs, "AlterConfigs Cluster", alterConfigs(brokerConfig)),
	changes(kmsg.AlterConfigs, "AlterConfigs Cluster", alterConfigs(metricsConfig)),
	changes(kmsg.IncrementalAlterConfigs, "AlterConfigs Topic", changeConfigs(topicConfig)),
	changes(kmsg.IncrementalAlterConfigs, "AlterConfigs Group", changeConfigs(groupConfig)),
	changes(kmsg.IncrementalAlterConfigs, "AlterConfigs Cluster", changeConfigs(brokerConfig)),
	changes(kmsg.IncrementalAlterConfigs, "AlterConfigs Cluster", changeConfigs(metricsConfig)),
	reads(kmsg.AlterReplicaLogDirs, "Alter Cluster", toItsDirectory), // there is only one
	reads(kmsg.DescribeLogDirs, "Describe Cluster", nil).until(2).hides("Cluster"),
	reads(kmsg.DescribeLogDirs, "Describe Cluster", nil).from(3),
	changes(kmsg.CreatePartitions, "Alter Topic", addPartition),
	changes(kmsg.DeleteGroups, "Delete Group", nil),
	// Here the documentation has ClusterAction.
	reads(kmsg.ElectLeaders, "Alter Cluster", nil).answers(protocol.ElectionNotNeeded),
	reads(kmsg.AlterPartitionAssignments, "Alter Cluster", nil), // to where it is
	reads(kmsg.ListPartitionReassignments, "Describe Cluster", nil),
	changes(kmsg.OffsetDelete, "Delete Group, Read Topic", nil),
	// Tokens are for clients that have logged in; see tokens_test.go.
	reads(kmsg.CreateDelegationToken, "", nil).answers(protocol.DelegationTokenRequestNotAllowed),
	reads(kmsg.RenewDelegationToken, "", nil).answers(protocol.DelegationTokenRequestNotAllowed),
	reads(kmsg.ExpireDelegationToken, "", nil).answers(protocol.DelegationTokenRequestNotAllowed),
	reads(kmsg.DescribeDelegationToken, "", nil).answers(protocol.DelegationTokenRequestNotAllowed),
	reads(kmsg.DescribeClientQuotas, "DescribeConfigs Cluster", describeQuota),
	changes(kmsg.AlterClientQuotas, "AlterConfigs Cluster", alterQuota),
	reads(kmsg.DescribeUserSCRAMCredentials, "Describe Cluster", ofUser),
	changes(kmsg.AlterUserSCRAMCredentials, "Alter Cluster", alterUser),
	reads(kmsg.DescribeQuorum, "Describe Cluster", ofMetadata),
	changes(kmsg.UpdateFeatures, "Alter Cluster", raiseFeature),
	reads(kmsg.DescribeCluster, "", nil),
	reads(kmsg.DescribeProducers, "Read Topic", nil),
	reads(kmsg.UnregisterBroker, "Alter Cluster", unknownBroker).answers(protocol.BrokerIDNotRegistered),
	reads(kmsg.DescribeTransactions, "Describe TransactionalId, Describe Topic", ofOpenOne).hides("Topic"),
	reads(kmsg.ListTransactions, "Describe TransactionalId", ofAllTransactions).hides("TransactionalId"),
	changes(kmsg.ConsumerGroupHeartbeat, "Read Group, Describe Topic", subscribe),
	reads(kmsg.ConsumerGroupDescribe, "Describe Group, Describe Topic", ofSubscriber), // not Read
	changes(kmsg.ShareGroupHeartbeat, "Read Group, Describe Topic", joinShareGroup),
	reads(kmsg.ShareGroupDescribe, "Describe Group, Describe Topic", ofShareMember),
	reads(kmsg.DescribeShareGroupOffsets, "Describe Group, Describe Topic", ofShares),
	changes(kmsg.AlterShareGroupOffsets, "Read Group, Read Topic", alterShares),
	changes(kmsg.DeleteShareGroupOffsets, "Delete Group, Read Topic", deleteShares),
	changes(kmsg.StreamsGroupHeartbeat, "Read Group, Describe Topic", joinApplication),
	reads(kmsg.StreamsGroupDescribe, "Describe Group, Describe Topic", ofApplication),
	reads(kmsg.GetTelemetrySubscriptions, "", nil),
	reads(kmsg.PushTelemetry, "", reportUnasked).answers(protocol.UnknownSubscriptionID),
	reads(kmsg.ListConfigResources, "DescribeConfigs Cluster", nil),
	reads(kmsg.DescribeTopicPartitions, "Describe Topic", nil),
	reads(kmsg.ShareFetch, "Read Group, Read Topic", workFor),
	reads(kmsg.ShareAcknowledge, "Read Group", acknowledgeUnasked).answers(protocol.ShareSessionNotFound),
	changes(kmsg.InitializeShareGroupState, "ClusterAction Cluster", nil),
	reads(kmsg.ReadShareGroupState, "ClusterAction Cluster", ofShareState),
	changes(kmsg.WriteShareGroupState, "ClusterAction Cluster", acceptRecord),
	changes(kmsg.DeleteShareGroupState, "ClusterAction Cluster", begun),
	reads(kmsg.ReadShareGroupStateSummary, "ClusterAction Cluster", ofShareSummary),
	// Commands of chronik-server do that; the answer names them.
	reads(kmsg.AddRaftVoter, "Alter Cluster", nil).answers(protocol.UnsupportedVersion),
	reads(kmsg.RemoveRaftVoter, "Alter Cluster", nil).answers(protocol.UnsupportedVersion),
	reads(kmsg.UnregisterController, "Alter Cluster", nil).answers(protocol.UnsupportedVersion),
}
