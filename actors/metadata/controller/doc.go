// Package controller validates changes of the cluster metadata, as the controller of Kafka does. It turns a
// request, such as CreateTopic, into a command of the metadata log or into the error that the client gets.
//
// Requests are checked against the tail image, which includes all applied commands and all that have been
// proposed since. So the second of two concurrent requests to create the same topic already sees the topic
// of the first.
//
//	request               command                result (an image.Event)
//	CreateTopic           CreateTopic            image.TopicCreated
//	DeleteTopic           DeleteTopic            image.TopicDeleted
//	CreatePartitions      CreatePartitions       image.PartitionsCreated
//	AlterConfig           AlterConfig            image.TopicConfigured, GroupConfigured,
//	                                             ClientMetricsConfigured or BrokerConfigured
//	RegisterBroker        RegisterBroker         image.BrokerRegistered
//	UnregisterBroker      UnregisterBroker       image.BrokerUnregistered
//	ExpectBroker          ExpectBroker           image.BrokerExpected
//	ReassignPartition     ReassignPartitions     image.PartitionsReassigned
//	ForceReconfigure      ReassignPartitions     image.PartitionsReassigned
//	CompleteReassignment  CompleteReassignment   image.ReassignmentCompleted
//	AssignWitnesses       SeatWitnesses          image.PartitionsReassigned
//	MoveReplicas          ReassignPartitions     image.PartitionsReassigned
//	MoveWitnesses         SeatWitnesses          image.PartitionsReassigned
//	Drain, CancelDrain    AlterPlacement         image.PlacementAltered
//	SetMaintenance        AlterPlacement         image.PlacementAltered
//	SetAutomaticMoves     AlterPlacement         image.PlacementAltered
//	AddReplicas           AlterPlacement         image.PlacementAltered
//	Rebalance             AlterPlacement         image.PlacementAltered
//	RecordFindings        AlterPlacement         image.PlacementAltered
//	AllocateProducerIDs   AllocateProducerIds    image.ProducerIDsAllocated
//	UpdateFeatures        UpdateFeatures         image.FeaturesUpdated
//	AlterMembers          AlterMembers           image.MembersAltered
//	CreateACLs            AlterAcls              image.ACLsAltered
//	DeleteACLs            AlterAcls              image.ACLsAltered
//	AlterCredential       AlterCredential        image.CredentialAltered
//	AlterQuota            AlterQuota             image.QuotaAltered
//	CreateToken           AlterTokens            image.TokensAltered
//	LimitToken            AlterTokens            image.TokensAltered
//	SweepTokens           AlterTokens            image.TokensAltered
//	FormCluster           FormCluster            image.ClusterFormed
//
// Package placement chooses the brokers of replicas. For unclean recovery, quorum_loss.go plans a
// ForceReconfigure and unclean_recovery.go validates it. The controller neither elects partition leaders nor
// shrinks the ISR; each partition's Raft group does both. formats.go says which commands raise the format of
// the metadata, and so have to wait for the end of a rolling upgrade.
//
// tenants.go validates tenants, and holds every topic to the partitions and bounds of its tenant.
//
// The system topics are guarded against deletion, more partitions and harmful configs: see GuardOf.
//
// Errors are *protocol.Error with the code and the message of Kafka's controller.
//
// The package is pure, except for its source of randomness and the callbacks in Cluster. It is imported by
// actors/metadata and by the packages that submit requests.
//
// This package is not part of the supported API.
package controller
