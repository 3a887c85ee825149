package controller

import (
	"fmt"
	"maps"
	"slices"
	"time"

	"github.com/chronik-go/chronik/actors/metadata/image"
	"github.com/chronik-go/chronik/actors/metadata/image/acl"
	"github.com/chronik-go/chronik/actors/metadata/metadatapb"
)

// EncodeRequest encodes a request for forwarding to the controller, the leader of the metadata log. It
// returns false for requests that are never forwarded, such as FormCluster.
func EncodeRequest(request any) (*metadatapb.Question, bool) {
	switch r := request.(type) {
	case CreateTopic:
		return &metadatapb.Question{Kind: &metadatapb.Question_CreateTopic{
			CreateTopic: encodeCreateTopic(r)}}, true
	case DeleteTopic:
		return &metadatapb.Question{Kind: &metadatapb.Question_DeleteTopic{
			DeleteTopic: encodeDeleteTopic(r)}}, true
	case CreatePartitions:
		return &metadatapb.Question{Kind: &metadatapb.Question_CreatePartitions{
			CreatePartitions: encodeCreatePartitions(r)}}, !r.Mirrored
	case AlterConfig:
		return &metadatapb.Question{Kind: &metadatapb.Question_AlterConfig{
			AlterConfig: encodeAlterConfig(r)}}, true
	case RegisterBroker:
		return &metadatapb.Question{Kind: &metadatapb.Question_RegisterBroker{
			RegisterBroker: registration(r)}}, true
	case UnregisterBroker:
		return &metadatapb.Question{Kind: &metadatapb.Question_UnregisterBroker{
			UnregisterBroker: &metadatapb.UnregisterBroker{Id: r.ID}}}, !r.IfDraining
	case ExpectBroker:
		return &metadatapb.Question{Kind: &metadatapb.Question_ExpectBroker{
			ExpectBroker: &metadatapb.ExpectBroker{Broker: &metadatapb.Expected{
				Id: r.ID, Raft: r.Raft, Kafka: r.Kafka}}}}, true
	case AllocateProducerIDs:
		return &metadatapb.Question{Kind: &metadatapb.Question_AllocateProducerIds{
			AllocateProducerIds: &metadatapb.AllocateProducerIds{Broker: r.Broker, Count: r.Count}}}, true
	case UpdateFeatures:
		return &metadatapb.Question{Kind: &metadatapb.Question_UpdateFeatures{
			UpdateFeatures: encodeUpdateFeatures(r)}}, true
	case CreateACLs:
		return &metadatapb.Question{Kind: &metadatapb.Question_CreateAcls{
			CreateAcls: &metadatapb.CreateAclsRequest{Acls: image.ACLProto(r.ACLs)}}}, true
	case DeleteACLs:
		return &metadatapb.Question{Kind: &metadatapb.Question_DeleteAcls{
			DeleteAcls: encodeDeleteACLs(r)}}, true
	case AlterMembers:
		return &metadatapb.Question{Kind: &metadatapb.Question_AlterMembers{
			AlterMembers: image.MemberChangeProto(acl.MemberChange(r))}}, true
	case AlterQuota:
		return &metadatapb.Question{Kind: &metadatapb.Question_AlterQuota{AlterQuota: encodeAlterQuota(r)}}, true
	case CreateToken:
		return &metadatapb.Question{Kind: &metadatapb.Question_CreateToken{
			CreateToken: image.TokenProto(r.Token)}}, true
	case LimitToken:
		return &metadatapb.Question{Kind: &metadatapb.Question_LimitToken{LimitToken: &metadatapb.LimitTokenRequest{
			Digest: r.Digest, By: r.By, NowMs: r.Now, UntilMs: r.Until, Remove: r.Remove}}}, true
	case AlterCredential:
		return &metadatapb.Question{Kind: &metadatapb.Question_AlterCredential{
			AlterCredential: credentialChange(r)}}, true
	}
	return encodeReassignment(request)
}

func encodeReassignment(request any) (*metadatapb.Question, bool) {
	switch r := request.(type) {
	case ReassignPartition:
		return &metadatapb.Question{Kind: &metadatapb.Question_ReassignPartition{
			ReassignPartition: &metadatapb.ReassignPartitionRequest{Topic: r.Topic, Partition: r.Partition,
				Brokers: r.Brokers, Cancel: r.Brokers == nil, AllowRfChange: r.AllowRFChange}}}, true
	case ForceReconfigure:
		return &metadatapb.Question{Kind: &metadatapb.Question_Succeed{Succeed: encodeForceReconfigure(r)}}, true
	case AssignWitnesses:
		return &metadatapb.Question{Kind: &metadatapb.Question_SeatWitnesses{
			SeatWitnesses: encodeAssignWitnesses(r)}}, true
	case CompleteReassignment:
		return &metadatapb.Question{Kind: &metadatapb.Question_CompleteReassignment{
			CompleteReassignment: completion(r)}}, true
	case Drain:
		return &metadatapb.Question{Kind: &metadatapb.Question_Drain{
			Drain: &metadatapb.DrainRequest{Broker: r.Broker,
				Fewer: r.FewerReplicas, ForceAfterMs: r.ForceAfter.Milliseconds()}}}, true
	case CancelDrain:
		return &metadatapb.Question{Kind: &metadatapb.Question_CancelDrain{CancelDrain: r.Broker}}, true
	case SetMaintenance:
		return &metadatapb.Question{Kind: &metadatapb.Question_SetMaintenance{
			SetMaintenance: &metadatapb.MaintenanceRequest{Broker: r.Broker, On: r.On, ForRestart: r.ForRestart},
		}}, true
	case SetAutomaticMoves:
		return &metadatapb.Question{Kind: &metadatapb.Question_SetAutomaticMoves{SetAutomaticMoves: r.On}}, true
	case AddReplicas:
		return &metadatapb.Question{Kind: &metadatapb.Question_AddReplicas{
			AddReplicas: &metadatapb.AddReplicasRequest{Topics: r.Topics}}}, true
	case Rebalance:
		return &metadatapb.Question{Kind: &metadatapb.Question_Rebalance{
			Rebalance: &metadatapb.RebalanceRequest{KeepManual: r.KeepManual}}}, true
	}
	return nil, false
}

// DecodeRequest is the inverse of EncodeRequest. Errors wrap metadatapb.ErrUnknown or metadatapb.ErrCorrupt.
func DecodeRequest(q *metadatapb.Question) (any, error) {
	switch k := q.GetKind().(type) {
	case *metadatapb.Question_CreateTopic:
		return decodeCreateTopic(k.CreateTopic)
	case *metadatapb.Question_DeleteTopic:
		return decodeDeleteTopic(k.DeleteTopic)
	case *metadatapb.Question_CreatePartitions:
		return decodeCreatePartitions(k.CreatePartitions), nil
	case *metadatapb.Question_AlterConfig:
		return decodeAlterConfig(k.AlterConfig), nil
	case *metadatapb.Question_RegisterBroker:
		return decodeRegistration(k.RegisterBroker)
	case *metadatapb.Question_UnregisterBroker:
		return UnregisterBroker{ID: k.UnregisterBroker.GetId()}, nil
	case *metadatapb.Question_ExpectBroker:
		b := k.ExpectBroker.GetBroker()
		return ExpectBroker{ID: b.GetId(), Raft: b.GetRaft(), Kafka: b.GetKafka()}, nil
	case *metadatapb.Question_AllocateProducerIds:
		return AllocateProducerIDs{
			Broker: k.AllocateProducerIds.GetBroker(), Count: k.AllocateProducerIds.GetCount(),
		}, nil
	case *metadatapb.Question_UpdateFeatures:
		return decodeUpdateFeatures(k.UpdateFeatures), nil
	case *metadatapb.Question_CreateAcls:
		return CreateACLs{ACLs: image.ACLs(k.CreateAcls.GetAcls())}, nil
	case *metadatapb.Question_DeleteAcls:
		return decodeDeleteACLs(k.DeleteAcls), nil
	case *metadatapb.Question_AlterMembers:
		return AlterMembers(image.MemberChangeFrom(k.AlterMembers)), nil
	case *metadatapb.Question_AlterQuota:
		return decodeAlterQuota(k.AlterQuota), nil
	case *metadatapb.Question_CreateToken:
		return CreateToken{Token: image.TokenFrom(k.CreateToken)}, nil
	case *metadatapb.Question_LimitToken:
		r := k.LimitToken
		return LimitToken{Digest: r.GetDigest(), By: r.GetBy(), Now: r.GetNowMs(), Until: r.GetUntilMs(),
			Remove: r.GetRemove()}, nil
	case *metadatapb.Question_AlterCredential:
		return decodeAlterCredential(k.AlterCredential), nil
	}
	return decodeReassignment(q)
}

func decodeReassignment(q *metadatapb.Question) (any, error) {
	switch k := q.GetKind().(type) {
	case *metadatapb.Question_ReassignPartition:
		r := k.ReassignPartition
		brokers := r.GetBrokers()
		if brokers == nil && !r.GetCancel() {
			brokers = []int32{}
		}
		return ReassignPartition{Topic: r.GetTopic(), Partition: r.GetPartition(), Brokers: brokers,
			AllowRFChange: r.GetAllowRfChange()}, nil
	case *metadatapb.Question_Succeed:
		return decodeForceReconfigure(k.Succeed)
	case *metadatapb.Question_SeatWitnesses:
		return decodeAssignWitnesses(k.SeatWitnesses)
	case *metadatapb.Question_CompleteReassignment:
		id, err := decodeID(k.CompleteReassignment.GetId())
		r := CompleteReassignment{
			ID: id, Partition: k.CompleteReassignment.GetPartition(), Epoch: k.CompleteReassignment.GetEpoch(),
		}
		for _, replica := range k.CompleteReassignment.GetTarget() {
			r.Target = append(r.Target, image.ReplicaID(replica))
		}
		return r, err
	case *metadatapb.Question_Drain:
		return Drain{
			Broker: k.Drain.GetBroker(), FewerReplicas: k.Drain.GetFewer(),
			ForceAfter: time.Duration(k.Drain.GetForceAfterMs()) * time.Millisecond,
		}, nil
	case *metadatapb.Question_CancelDrain:
		return CancelDrain{Broker: k.CancelDrain}, nil
	case *metadatapb.Question_SetMaintenance:
		r := k.SetMaintenance
		return SetMaintenance{Broker: r.GetBroker(), On: r.GetOn(), ForRestart: r.GetForRestart()}, nil
	case *metadatapb.Question_SetAutomaticMoves:
		return SetAutomaticMoves{On: k.SetAutomaticMoves}, nil
	case *metadatapb.Question_AddReplicas:
		return AddReplicas{Topics: k.AddReplicas.GetTopics()}, nil
	case *metadatapb.Question_Rebalance:
		return Rebalance{KeepManual: k.Rebalance.GetKeepManual()}, nil
	}
	return nil, fmt.Errorf("%w: question %T", metadatapb.ErrUnknown, q.GetKind())
}

func decodeID(data []byte) (image.TopicID, error) {
	if len(data) != len(image.TopicID{}) {
		return image.TopicID{}, fmt.Errorf("%w: topic id of %d bytes", metadatapb.ErrCorrupt, len(data))
	}
	return image.TopicID(data), nil
}

func encodeAssignments(assignments []Assignment) []*metadatapb.Reassignment {
	var encoded []*metadatapb.Reassignment
	for _, one := range assignments {
		encoded = append(encoded, &metadatapb.Reassignment{Partition: one.Partition, Brokers: one.Brokers})
	}
	return encoded
}

func decodeAssignments(encoded []*metadatapb.Reassignment) []Assignment {
	var assignments []Assignment
	for _, one := range encoded {
		assignments = append(assignments, Assignment{Partition: one.GetPartition(), Brokers: one.GetBrokers()})
	}
	return assignments
}

func encodeCreateTopic(r CreateTopic) *metadatapb.CreateTopicRequest {
	encoded := &metadatapb.CreateTopicRequest{
		Name:              r.Name,
		Partitions:        r.Partitions,
		ReplicationFactor: int32(r.ReplicationFactor),
		Assignments:       encodeAssignments(r.Assignments),
		ValidateOnly:      r.ValidateOnly,
	}
	if !r.ID.IsZero() {
		encoded.Id = r.ID[:]
	}
	for _, name := range slices.Sorted(maps.Keys(r.Configs)) {
		encoded.Configs = append(encoded.Configs, &metadatapb.OptionalConfig{Name: name, Value: r.Configs[name]})
	}
	return encoded
}

func decodeCreateTopic(encoded *metadatapb.CreateTopicRequest) (any, error) {
	r := CreateTopic{
		Name:              encoded.GetName(),
		Partitions:        encoded.GetPartitions(),
		ReplicationFactor: int16(encoded.GetReplicationFactor()),
		Assignments:       decodeAssignments(encoded.GetAssignments()),
		ValidateOnly:      encoded.GetValidateOnly(),
	}
	if len(encoded.GetConfigs()) > 0 {
		r.Configs = make(map[string]*string, len(encoded.GetConfigs()))
	}
	for _, one := range encoded.GetConfigs() {
		r.Configs[one.GetName()] = one.Value
	}
	var err error
	if len(encoded.GetId()) > 0 {
		r.ID, err = decodeID(encoded.GetId())
	}
	return r, err
}

func encodeDeleteTopic(r DeleteTopic) *metadatapb.DeleteTopicRequest {
	if r.Name != "" {
		return &metadatapb.DeleteTopicRequest{Name: r.Name}
	}
	return &metadatapb.DeleteTopicRequest{Id: r.ID[:]}
}

func decodeDeleteTopic(encoded *metadatapb.DeleteTopicRequest) (any, error) {
	if encoded.GetName() != "" {
		return DeleteTopic{Name: encoded.GetName()}, nil
	}
	id, err := decodeID(encoded.GetId())
	return DeleteTopic{ID: id}, err
}

func encodeCreatePartitions(r CreatePartitions) *metadatapb.CreatePartitionsRequest {
	encoded := &metadatapb.CreatePartitionsRequest{
		Topic: r.Topic, Count: r.Count, Assigned: r.Assigned, ValidateOnly: r.ValidateOnly,
	}
	for _, brokers := range r.Assignments {
		encoded.Assignments = append(encoded.Assignments, &metadatapb.Assignment{Brokers: brokers})
	}
	return encoded
}

func decodeCreatePartitions(encoded *metadatapb.CreatePartitionsRequest) CreatePartitions {
	r := CreatePartitions{
		Topic: encoded.GetTopic(), Count: encoded.GetCount(), Assigned: encoded.GetAssigned(),
		ValidateOnly: encoded.GetValidateOnly(),
	}
	for _, one := range encoded.GetAssignments() {
		r.Assignments = append(r.Assignments, one.GetBrokers())
	}
	return r
}

func encodeAlterConfig(r AlterConfig) *metadatapb.AlterConfigRequest {
	encoded := &metadatapb.AlterConfigRequest{
		Topic: r.Topic, Broker: r.Broker, AllBrokers: r.AllBrokers, Replace: r.Replace,
		ValidateOnly: r.ValidateOnly, Group: r.Group, ClientMetrics: r.ClientMetrics,
	}
	for _, one := range r.Changes {
		encoded.Changes = append(encoded.Changes, &metadatapb.ConfigChange{
			Name: one.Name, Operation: int32(one.Operation), Value: one.Value,
		})
	}
	return encoded
}

func decodeAlterConfig(encoded *metadatapb.AlterConfigRequest) AlterConfig {
	r := AlterConfig{
		Topic: encoded.GetTopic(), Broker: encoded.GetBroker(), AllBrokers: encoded.GetAllBrokers(),
		Replace: encoded.GetReplace(), ValidateOnly: encoded.GetValidateOnly(), Group: encoded.GetGroup(),
		ClientMetrics: encoded.GetClientMetrics(),
	}
	for _, one := range encoded.GetChanges() {
		r.Changes = append(r.Changes, Change{
			Name: one.GetName(), Operation: Operation(one.GetOperation()), Value: one.GetValue(),
		})
	}
	return r
}

func decodeRegistration(encoded *metadatapb.RegisterBroker) (any, error) {
	if len(encoded.GetDirectory()) != 16 {
		return nil, fmt.Errorf("%w: directory id of %d bytes", metadatapb.ErrCorrupt, len(encoded.GetDirectory()))
	}
	return RegisterBroker{
		ID:        encoded.GetId(),
		Directory: [16]byte(encoded.GetDirectory()),
		Endpoints: image.Endpoints(encoded.GetEndpoints()),
		Rack:      encoded.GetRack(),
		Raft:      encoded.GetRaft(),
		Empty:     encoded.GetEmpty(),
		Features:  image.Ranges(encoded.GetFeatures()),
	}, nil
}
