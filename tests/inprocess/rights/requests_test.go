package rights

import (
	"strconv"

	"github.com/twmb/franz-go/pkg/kmsg"

	"github.com/chronik-go/chronik/actors/metadata/image"
	"github.com/chronik-go/chronik/protocol/batch"
)

// change completes a request about the things of a scene.
type change func(s *scene, r kmsg.Request)

// with is a change of one type of request.
func with[R kmsg.Request](f func(s *scene, r R)) change {
	return func(s *scene, r kmsg.Request) { f(s, r.(R)) }
}

// What is produced, fetched and made.
var (
	produce = with(func(_ *scene, r *kmsg.ProduceRequest) {
		r.Acks, r.TimeoutMillis, r.Topics[0].Partitions[0].Records = -1, 5000, records(batch.Options{})
	})
	produceInTransaction = with(func(s *scene, r *kmsg.ProduceRequest) {
		produce(s, r)
		r.TransactionID = &s.transaction
		r.Topics[0].Partitions[0].Records = records(batch.Options{Producer: s.begin(), Transactional: true})
	})
	fetch = with(func(_ *scene, r *kmsg.FetchRequest) {
		r.MaxBytes, r.Topics[0].Partitions[0].PartitionMaxBytes, r.ForgottenTopics = 1<<20, 1<<20, nil
	})
	createFresh  = with(func(s *scene, r *kmsg.CreateTopicsRequest) { createTopic(s.fresh)(s, r) })
	deleteRecord = with(func(_ *scene, r *kmsg.DeleteRecordsRequest) { r.Topics[0].Partitions[0].Offset = 1 })
	addPartition = with(func(_ *scene, r *kmsg.CreatePartitionsRequest) {
		r.Topics[0].Count, r.Topics[0].Assignment = 2, nil
	})
)

func listOffsets(at int64) change {
	return with(func(_ *scene, r *kmsg.ListOffsetsRequest) { r.Topics[0].Partitions[0].Timestamp = at })
}

func createTopic(name string) change {
	return with(func(_ *scene, r *kmsg.CreateTopicsRequest) {
		one := &r.Topics[0]
		one.Topic, one.NumPartitions, one.ReplicationFactor = name, 1, 1
		one.ReplicaAssignment, one.Configs = nil, nil
	})
}

// Requests for metadata and lists.
var (
	ofTopic     = with(func(s *scene, r *kmsg.MetadataRequest) { r.Topics = topicsOf(s.topic) })
	ofAllTopics = with(func(_ *scene, r *kmsg.MetadataRequest) { r.Topics = nil })
	makingTopic = with(func(s *scene, r *kmsg.MetadataRequest) {
		r.Topics, r.AllowAutoTopicCreation = topicsOf(s.fresh), true
	})
	ofAllOffsets  = with(func(_ *scene, r *kmsg.OffsetFetchRequest) { r.Topics, r.Groups[0].Topics = nil, nil })
	ofTransaction = with(func(s *scene, r *kmsg.FindCoordinatorRequest) {
		r.CoordinatorType, r.CoordinatorKey, r.CoordinatorKeys = 1, s.transaction, []string{s.transaction}
	})
	ofAllGroups = with(func(_ *scene, r *kmsg.ListGroupsRequest) { r.StatesFilter, r.TypesFilter = nil, nil })
	ofMetadata  = with(func(_ *scene, r *kmsg.DescribeQuorumRequest) {
		r.Topics[0].Topic = image.MetadataTopic
	})
	software = with(func(_ *scene, r *kmsg.ApiVersionsRequest) {
		r.ClientSoftwareName, r.ClientSoftwareVersion = "rights", "1"
	})
)

// Requests of administrators.
var (
	toItsDirectory = with(func(s *scene, r *kmsg.AlterReplicaLogDirsRequest) {
		dirs := s.administer(s.request(kmsg.DescribeLogDirs, 4)).(*kmsg.DescribeLogDirsResponse)
		r.Dirs[0].Dir = dirs.Dirs[0].Dir
	})
	raiseFeature = with(func(s *scene, r *kmsg.UpdateFeaturesRequest) {
		s.does(kmsg.UpdateFeatures, 2, lowerFeature)
		one := &r.FeatureUpdates[0]
		one.Feature, one.MaxVersionLevel, one.UpgradeType = "transaction.version", 2, 1
	})
	lowerFeature = with(func(_ *scene, r *kmsg.UpdateFeaturesRequest) {
		one := &r.FeatureUpdates[0]
		one.Feature, one.MaxVersionLevel, one.UpgradeType = "transaction.version", 1, 2
	})
	unknownBroker = with(func(_ *scene, r *kmsg.UnregisterBrokerRequest) { r.BrokerID = 99 })
	describeACLs  = with(func(s *scene, r *kmsg.DescribeACLsRequest) {
		r.ResourceType, r.ResourcePatternType = kmsg.ACLResourceTypeAny, kmsg.ACLResourcePatternTypeAny
		r.Operation, r.PermissionType = kmsg.ACLOperationAny, kmsg.ACLPermissionTypeAny
		r.Principal = new("User:" + s.user)
	})
	createACL = with(func(s *scene, r *kmsg.CreateACLsRequest) {
		r.Creations[0] = right{kmsg.ACLOperationRead, kmsg.ACLResourceTypeTopic, false}.binding(s.prefix,
			kmsg.ACLPermissionTypeAllow)
		r.Creations[0].Principal = "User:" + s.user
	})
	deleteACL = with(func(s *scene, r *kmsg.DeleteACLsRequest) {
		s.does(kmsg.CreateACLs, 3, createACL)
		one := &r.Filters[0]
		one.ResourceType, one.ResourcePatternType = kmsg.ACLResourceTypeAny, kmsg.ACLResourcePatternTypeAny
		one.Operation, one.PermissionType = kmsg.ACLOperationAny, kmsg.ACLPermissionTypeAny
		one.Principal = new("User:" + s.user)
	})
)

// Requests about users.
var (
	describeQuota = with(func(s *scene, r *kmsg.DescribeClientQuotasRequest) {
		r.Components[0].EntityType, r.Components[0].Match = "user", &s.user
	})
	alterQuota = with(func(s *scene, r *kmsg.AlterClientQuotasRequest) {
		one := &r.Entries[0]
		one.Entity[0].Type, one.Entity[0].Name = "user", &s.user
		one.Ops[0].Key, one.Ops[0].Value = "producer_byte_rate", 1<<20
	})
	describeUser = with(func(s *scene, r *kmsg.DescribeUserSCRAMCredentialsRequest) {
		r.Users[0].Name = s.user
	})
	ofUser = with(func(s *scene, r *kmsg.DescribeUserSCRAMCredentialsRequest) {
		s.does(kmsg.AlterUserSCRAMCredentials, 0, alterUser)
		describeUser(s, r)
	})
	reportUnasked = with(func(_ *scene, r *kmsg.PushTelemetryRequest) {
		r.ClientInstanceID, r.SubscriptionID, r.Metrics = [16]byte{1}, 7, nil
	})
	alterUser = with(func(s *scene, r *kmsg.AlterUserSCRAMCredentialsRequest) {
		one := &r.Upsertions[0]
		one.Name, one.Mechanism, one.Iterations = s.user, 1, 4096 // SCRAM-SHA-256
		one.Salt, one.SaltedPassword, r.Deletions = make([]byte, 16), make([]byte, 32), nil
	})
)

// What configs can be of.
const (
	topicConfig  = kmsg.ConfigResourceTypeTopic
	groupConfig  = kmsg.ConfigResourceTypeGroupConfig
	brokerConfig = kmsg.ConfigResourceTypeBroker

	metricsConfig = kmsg.ConfigResourceTypeClientMetrics
)

// configured returns the name of a resource, and one of its configs with a value that it did not have yet.
func (s *scene) configured(kind kmsg.ConfigResourceType) (resource, config string, value *string) {
	value = new(strconv.Itoa(50_000 + s.scenes))
	switch kind {
	case topicConfig:
		return s.topic, "segment.ms", value
	case groupConfig:
		return s.group, "consumer.session.timeout.ms", value
	case metricsConfig:
		return s.group, "interval.ms", value // any name will do
	}
	return "", "log.cleaner.delete.retention.ms", value // of all brokers
}

func describeConfigs(kind kmsg.ConfigResourceType) change {
	return with(func(s *scene, r *kmsg.DescribeConfigsRequest) {
		one := &r.Resources[0]
		one.ResourceType, one.ConfigNames = kind, nil
		one.ResourceName, _, _ = s.configured(kind)
	})
}

func alterConfigs(kind kmsg.ConfigResourceType) change {
	return with(func(s *scene, r *kmsg.AlterConfigsRequest) {
		one := &r.Resources[0]
		one.ResourceType = kind
		one.ResourceName, one.Configs[0].Name, one.Configs[0].Value = s.configured(kind)
	})
}

func changeConfigs(kind kmsg.ConfigResourceType) change {
	return with(func(s *scene, r *kmsg.IncrementalAlterConfigsRequest) {
		one := &r.Resources[0]
		one.ResourceType = kind
		one.ResourceName, one.Configs[0].Name, one.Configs[0].Value = s.configured(kind)
	})
}
