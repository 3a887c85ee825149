// Package controller decides about changes of the cluster. It turns a request, such as "create this topic",
// into a command of the metadata log, or into the error that the client gets.
//
// It checks requests against the tail image, which includes everything applied and everything proposed since.
// Of two simultaneous requests for one topic name, the second already finds the topic of the first.
//
//	request               command                what it answers (an image.Event)
//	CreateTopic           CreateTopic            image.TopicCreated
//	DeleteTopic           DeleteTopic            image.TopicDeleted
//	CreatePartitions      CreatePartitions       image.PartitionsCreated
//	AlterConfig           AlterConfig            image.TopicConfigured, GroupConfigured,
//	                                             ClientMetricsConfigured or BrokerConfigured
//	RegisterBroker        RegisterBroker         image.BrokerRegistered
//	UnregisterBroker      UnregisterBroker       image.BrokerUnregistered
//	ExpectBroker          ExpectBroker           image.BrokerExpected
//	ReassignPartition     ReassignPartitions     image.PartitionsReassigned
//	ReassignPartitions    ReassignPartitions     image.PartitionsReassigned
//	Succeed               ReassignPartitions     image.PartitionsReassigned
//	CompleteReassignment  CompleteReassignment   image.ReassignmentCompleted
//	SeatWitnesses         SeatWitnesses          image.PartitionsReassigned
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
// Drain, Rebalance and RaiseCopies become ReassignPartitions of many topics: see Planner.Moves.
//
// Errors are *protocol.Error with the code and the text of Kafka's controller.
//
// The package is pure except for the random source of topic ids and the questions that it asks about the
// running cluster. Imported by actors/metadata and by the packages that send it requests.
package controller
