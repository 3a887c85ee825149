package protocol

import "github.com/twmb/franz-go/pkg/kmsg"

// APIVersion is the version range that ApiVersions advertises for one API key. Min and Max are inclusive.
type APIVersion struct {
	Key, Min, Max int16
}

// served is the table of the supported APIs and versions. Only these are advertised, parsed and handled. The
// ranges are those of Kafka 4.4.
var served = []APIVersion{
	{int16(kmsg.Produce), 0, 13}, // below produceServedMin only advertised
	{int16(kmsg.Fetch), 4, 18},
	{int16(kmsg.ListOffsets), 1, 11},
	{int16(kmsg.Metadata), 0, 13},
	{int16(kmsg.OffsetCommit), 2, 10},
	{int16(kmsg.OffsetFetch), 1, 10},
	{int16(kmsg.FindCoordinator), 0, 6},
	{int16(kmsg.JoinGroup), 0, 9},
	{int16(kmsg.Heartbeat), 0, 4},
	{int16(kmsg.LeaveGroup), 0, 5},
	{int16(kmsg.SyncGroup), 0, 5},
	{int16(kmsg.DescribeGroups), 0, 6},
	{int16(kmsg.ListGroups), 0, 5},
	{int16(kmsg.SASLHandshake), 0, 1},
	{int16(kmsg.ApiVersions), 0, 5},
	{int16(kmsg.CreateTopics), 2, 7},
	{int16(kmsg.DeleteTopics), 1, 6},
	{int16(kmsg.DeleteRecords), 0, 2},
	{int16(kmsg.InitProducerID), 0, 5},
	{int16(kmsg.OffsetForLeaderEpoch), 2, 4},
	{int16(kmsg.AddPartitionsToTxn), 0, 5},
	{int16(kmsg.AddOffsetsToTxn), 0, 4},
	{int16(kmsg.EndTxn), 0, 5},
	{int16(kmsg.WriteTxnMarkers), 1, 2},
	{int16(kmsg.TxnOffsetCommit), 0, 6},
	{int16(kmsg.DescribeACLs), 1, 3},
	{int16(kmsg.CreateACLs), 1, 3},
	{int16(kmsg.DeleteACLs), 1, 3},
	{int16(kmsg.DescribeConfigs), 1, 4},
	{int16(kmsg.AlterConfigs), 0, 2},
	{int16(kmsg.AlterReplicaLogDirs), 1, 2},
	{int16(kmsg.DescribeLogDirs), 1, 5},
	{int16(kmsg.SASLAuthenticate), 0, 2},
	{int16(kmsg.CreatePartitions), 0, 3},
	{int16(kmsg.CreateDelegationToken), 1, 3},
	{int16(kmsg.RenewDelegationToken), 1, 2},
	{int16(kmsg.ExpireDelegationToken), 1, 2},
	{int16(kmsg.DescribeDelegationToken), 1, 3},
	{int16(kmsg.DeleteGroups), 0, 3},
	{int16(kmsg.ElectLeaders), 0, 2},
	{int16(kmsg.IncrementalAlterConfigs), 0, 1},
	{int16(kmsg.AlterPartitionAssignments), 0, 1},
	{int16(kmsg.ListPartitionReassignments), 0, 0},
	{int16(kmsg.OffsetDelete), 0, 0},
	{int16(kmsg.DescribeClientQuotas), 0, 1},
	{int16(kmsg.AlterClientQuotas), 0, 1},
	{int16(kmsg.DescribeUserSCRAMCredentials), 0, 0},
	{int16(kmsg.AlterUserSCRAMCredentials), 0, 0},
	{int16(kmsg.DescribeQuorum), 0, 2},
	{int16(kmsg.UpdateFeatures), 0, 2},
	{int16(kmsg.DescribeCluster), 0, 2},
	{int16(kmsg.DescribeProducers), 0, 0},
	{int16(kmsg.UnregisterBroker), 0, 0},
	{int16(kmsg.DescribeTransactions), 0, 0},
	{int16(kmsg.ListTransactions), 0, 2},
	{int16(kmsg.ConsumerGroupHeartbeat), 0, 1},
	{int16(kmsg.ConsumerGroupDescribe), 0, 1},
	{int16(kmsg.GetTelemetrySubscriptions), 0, 0},
	{int16(kmsg.PushTelemetry), 0, 0},
	{int16(kmsg.ListConfigResources), 0, 1},
	{int16(kmsg.DescribeTopicPartitions), 0, 0},
	{int16(kmsg.ShareGroupHeartbeat), 1, 1},
	{int16(kmsg.ShareGroupDescribe), 1, 1},
	{int16(kmsg.ShareFetch), 1, 2},
	{int16(kmsg.ShareAcknowledge), 1, 2},
	{int16(kmsg.AddRaftVoter), 0, 1},
	{int16(kmsg.RemoveRaftVoter), 0, 0},
	{int16(kmsg.InitializeShareGroupState), 0, 0},
	{int16(kmsg.ReadShareGroupState), 0, 0},
	{int16(kmsg.WriteShareGroupState), 0, 1},
	{int16(kmsg.DeleteShareGroupState), 0, 0},
	{int16(kmsg.ReadShareGroupStateSummary), 0, 1},
	{int16(kmsg.StreamsGroupHeartbeat), 0, 1},
	{int16(kmsg.StreamsGroupDescribe), 0, 1},
	{int16(kmsg.DescribeShareGroupOffsets), 0, 1},
	{int16(kmsg.AlterShareGroupOffsets), 0, 0},
	{int16(kmsg.DeleteShareGroupOffsets), 0, 0},
	{int16(kmsg.UnregisterController), 0, 0},
}

// produceServedMin is the first Produce version that is really served. librdkafka up to 2.10 compresses
// only when the advertised range reaches down to 0, so 0-2 are advertised; they carried message formats
// before v2 and are refused like any other unknown version (KAFKA-18659 does the same).
const produceServedMin = 3

// rows finds a key's row of the table by key; nil where there is none.
var rows = indexVersions(served)

func indexVersions(table []APIVersion) []*APIVersion {
	var last int16
	for _, row := range table {
		last = max(last, row.Key)
	}
	index := make([]*APIVersion, last+1)
	for i := range table {
		index[table[i].Key] = &table[i]
	}
	return index
}

// Versions returns the advertised versions, ascending by key. The slice belongs to the caller.
func Versions() []APIVersion {
	return append([]APIVersion(nil), served...)
}

// Supports reports whether the broker parses and serves requests of this API key and version. It agrees with
// Versions, except that Produce versions 0-2 are advertised but not supported.
func Supports(key, version int16) bool {
	row := rowOf(key)
	if row == nil || version < row.Min || version > row.Max {
		return false
	}
	return key != int16(kmsg.Produce) || version >= produceServedMin
}

func rowOf(key int16) *APIVersion {
	if key < 0 || int(key) >= len(rows) {
		return nil
	}
	return rows[key]
}
