package controller_test

import (
	"errors"
	"reflect"
	"testing"

	"github.com/chronik-go/chronik/actors/metadata/controller"
	"github.com/chronik-go/chronik/actors/metadata/image"
	"github.com/chronik-go/chronik/actors/metadata/image/acl"
	"github.com/chronik-go/chronik/actors/metadata/image/features"
	"github.com/chronik-go/chronik/actors/metadata/image/quotas"
	"github.com/chronik-go/chronik/actors/metadata/metadatapb"
)

func requests() []any {
	id := image.TopicID{1, 2, 3}
	return []any{
		controller.CreateTopic{Name: "a", Partitions: 3, ReplicationFactor: -1, ValidateOnly: true,
			Assignments: []controller.Assignment{{Partition: 1, Brokers: []int32{1, 2}}},
			Configs:     map[string]*string{"x": text("1"), "y": nil, "z": text("")}},
		controller.CreateTopic{Name: "a", ID: id},
		controller.DeleteTopic{ID: id},
		controller.DeleteTopic{Name: "a"},
		controller.CreatePartitions{Topic: "a", Count: 3, Assigned: true, Assignments: [][]int32{{1}, {2, 3}}},
		controller.AlterConfig{Topic: "a", Group: "g", Broker: 3, AllBrokers: true, Replace: true, ValidateOnly: true,
			Changes: []controller.Change{{Name: "x", Operation: controller.Subtract, Value: "v"}}},
		controller.RegisterBroker{ID: 3, Directory: [16]byte{9}, Rack: "r", Raft: "h:1", Empty: true,
			Features:  features.Ranges{"f": {Min: 1, Max: 2}},
			Endpoints: []image.Endpoint{{Listener: "L", Host: "h", Port: 1, SecurityProtocol: "PLAINTEXT"}}},
		controller.UnregisterBroker{ID: 3},
		controller.ExpectBroker{ID: 3, Raft: "h:1", Kafka: "h:2"},
		controller.AllocateProducerIDs{Broker: 3, Count: 1000},
		controller.ReassignPartition{Topic: "a", Partition: 2, Brokers: []int32{1}, AllowRFChange: true},
		controller.ReassignPartition{Topic: "a", Partition: 2},
		controller.ReassignPartition{Topic: "a", Partition: 2, Brokers: []int32{}},
		controller.ForceReconfigure{ID: id, Version: 8, Partitions: []controller.Reconfiguration{
			{Partition: 1, Group: 7, Lost: []image.ReplicaID{2 << 32}},
			{Partition: 2, Group: 8, NewGroup: true, Unclean: true, Seeds: []image.ReplicaID{1 << 32}, Unreachable: []int32{2}}}},
		controller.CompleteReassignment{ID: id, Partition: 3, Target: []image.ReplicaID{1 << 32, 2 << 32}},
		controller.AssignWitnesses{ID: id},
		controller.AssignWitnesses{ID: id, Left: []controller.LeftWitnesses{
			{Partition: 2, Replicas: []image.ReplicaID{1<<63 | 3<<32}},
			{Partition: 3, Replicas: []image.ReplicaID{1<<63 | 3<<32}, Failed: true}}},
		controller.CancelDrain{Broker: 0},
		controller.SetMaintenance{Broker: 2, On: true},
		controller.SetAutomaticMoves{},
		controller.Rebalance{KeepManual: true},
		controller.Drain{Broker: 3, FewerReplicas: true},
		controller.Rebalance{},
		controller.AddReplicas{Topics: []string{"orders"}},
		controller.UpdateFeatures{ValidateOnly: true, Updates: []features.Update{
			{Name: "f", Level: 2, Upgrade: features.UpgradeOnly}, {Name: "g", Upgrade: features.SafeDowngrade}}},
		controller.AlterMembers{Add: aliceInOps, Remove: aliceInOps},
		controller.CreateACLs{ACLs: []acl.Binding{readOrders}},
		controller.DeleteACLs{Filters: []acl.Filter{{Type: 1, Kind: 1, Operation: 1, Permission: 1, Name: text("a"),
			Host: text("")}, {Type: 2, Kind: 3, Principal: text("User:a"), Operation: 4, Permission: 2}}},
		controller.AlterCredential{Key: alice, Credential: &aPassword},
		controller.AlterCredential{Key: alice},
		controller.CreateToken{Token: aToken("t")},
		controller.LimitToken{Digest: []byte("d"), By: "User:a", Now: 1, Until: 2, Remove: true},
		controller.AlterQuota{Parts: []quotas.Part{{Type: quotas.User, Name: text("ann")}, {Type: quotas.ClientID}},
			Limits: []controller.Limit{{Key: "a", Value: 1.5}, {Key: "b", Remove: true}}, ValidateOnly: true},
	}
}

func TestRequestsTravel(t *testing.T) {
	kinds := map[string]bool{}
	for _, request := range requests() {
		question, can := controller.EncodeRequest(request)
		if !can {
			t.Fatalf("%T does not travel", request)
		}
		data, err := metadatapb.EncodePeer(question)
		if err != nil {
			t.Fatal(err)
		}
		arrived := &metadatapb.Question{}
		if err := metadatapb.DecodePeer(data, arrived); err != nil {
			t.Fatal(err)
		}
		decoded, err := controller.DecodeRequest(arrived)
		if err != nil || !reflect.DeepEqual(decoded, request) {
			t.Errorf("%+v became %+v, %v", request, decoded, err)
		}
		kinds[string(question.ProtoReflect().WhichOneof(
			question.ProtoReflect().Descriptor().Oneofs().ByName("kind")).Name())] = true
	}
	fields := (&metadatapb.Question{}).ProtoReflect().Descriptor().Oneofs().ByName("kind").Fields()
	for n := range fields.Len() {
		if name := string(fields.Get(n).Name()); !kinds[name] && name != "describe_quorum" {
			t.Errorf("no example of %s", name)
		}
	}
	if _, can := controller.EncodeRequest(controller.FormCluster{}); can {
		t.Error("another broker may form the cluster")
	}
	if _, err := controller.DecodeRequest(&metadatapb.Question{}); !errors.Is(err, metadatapb.ErrUnknown) {
		t.Errorf("got %v", err)
	}
}

// TestTextThatIsNoneIsAnError is a name that a client sends: it must not end an actor.
func TestTextThatIsNoneIsAnError(t *testing.T) {
	question, _ := controller.EncodeRequest(controller.CreateTopic{Name: "\xff"})
	if _, err := metadatapb.EncodePeer(question); err == nil {
		t.Error("the name \\xff was encoded")
	}
}

// TestEventsTravel makes a change of every kind and sends what it came to.
func TestEventsTravel(t *testing.T) {
	w := newWorld(t, 4, nil)
	var events []image.Event
	for _, request := range []any{
		sized("a", 2, 2), controller.CreatePartitions{Topic: "a", Count: 3},
		controller.AlterConfig{Topic: "a", Changes: []controller.Change{{Name: "retention.ms", Value: "1"}}},
		controller.AlterConfig{Broker: 2, Changes: []controller.Change{{Name: "num.partitions", Value: "2"}}},
		controller.AlterConfig{AllBrokers: true, Changes: []controller.Change{{Name: "num.partitions", Value: "2"}}},
		controller.AlterConfig{Group: "g", Changes: []controller.Change{{Name: "consumer.session.timeout.ms", Value: "50000"}}},
		controller.CreateACLs{ACLs: []acl.Binding{readOrders}},
		controller.AllocateProducerIDs{Broker: 1, Count: 5}, onBrokers("b", 1, 2), reassign("b", 0, 3, 4),
		controller.RegisterBroker{ID: 3, Features: features.Registered(), Directory: [16]byte{44}, Raft: "x:1", Empty: true}, // with topics
		controller.ExpectBroker{ID: 9, Raft: "h:1"}, controller.UnregisterBroker{ID: 9},
	} {
		events = append(events, w.do(request))
	}
	events = append(events, w.complete("b", 0), w.do(controller.DeleteTopic{ID: w.tail.Topic("a").ID}),
		image.PlacementAltered{},
		image.FeaturesUpdated{Levels: map[string]int32{"f": 2, "g": 0}},
		image.MembersAltered{Add: aliceInOps}, image.ClusterFormed{ClusterID: "c"}, nil)
	events = append(events, w.do(controller.AlterCredential{Key: alice, Credential: &aPassword}),
		w.do(controller.AlterCredential{Key: alice}),
		w.do(controller.AlterQuota{Parts: []quotas.Part{{Type: quotas.User}},
			Limits: []controller.Limit{{Key: "producer_byte_rate", Value: 1}}}),
		w.do(controller.AlterConfig{ClientMetrics: "m", Changes: []controller.Change{{Name: "metrics", Value: "*"}}}),
		w.do(controller.CreateToken{Token: aToken("t")}), w.do(controller.SweepTokens{Now: 30}))
	seen := map[reflect.Type]bool{}
	for _, event := range events {
		data, err := metadatapb.EncodePeer(&metadatapb.Outcome{Event: image.EncodeEvent(event)})
		if err != nil {
			t.Fatal(err)
		}
		arrived := &metadatapb.Outcome{}
		if err := metadatapb.DecodePeer(data, arrived); err != nil {
			t.Fatal(err)
		}
		decoded, err := image.DecodeEvent(arrived.GetEvent())
		if err != nil || !reflect.DeepEqual(decoded, event) {
			t.Errorf("%T %+v\nbecame %+v, %v", event, event, decoded, err)
		}
		seen[reflect.TypeOf(event)] = true
	}
	fields := (&metadatapb.Event{}).ProtoReflect().Descriptor().Oneofs().ByName("kind").Fields()
	if len(seen)-1 != fields.Len() {
		t.Errorf("%d kinds of events, examples of %d", fields.Len(), len(seen)-1)
	}
}

// FuzzQuestion feeds bytes to what reads questions of other brokers and carries them out.
func FuzzQuestion(f *testing.F) {
	for _, request := range requests() {
		question, _ := controller.EncodeRequest(request)
		data, err := metadatapb.EncodePeer(question)
		if err != nil {
			f.Fatal(err)
		}
		f.Add(data)
	}
	w := newWorld(f, 3, nil)
	w.do(sized("a", 2, 2))
	f.Fuzz(func(t *testing.T, data []byte) {
		question := &metadatapb.Question{}
		if metadatapb.DecodePeer(data, question) != nil {
			return
		}
		request, err := controller.DecodeRequest(question)
		if err != nil {
			return
		}
		if _, again := controller.EncodeRequest(request); !again {
			t.Fatalf("%+v came and cannot be passed on", request)
		}
		_, _ = w.planner.Plan(w.tail, request) // a refusal is fine
	})
}

// FuzzOutcome feeds bytes to what reads the answers of other brokers.
func FuzzOutcome(f *testing.F) {
	w := newWorld(f, 2, nil)
	data, err := metadatapb.EncodePeer(&metadatapb.Outcome{Version: 3, Event: image.EncodeEvent(w.do(sized("a", 1, 1)))})
	if err != nil {
		f.Fatal(err)
	}
	f.Add(data)
	f.Fuzz(func(t *testing.T, data []byte) {
		outcome := &metadatapb.Outcome{}
		if metadatapb.DecodePeer(data, outcome) != nil {
			return
		}
		if event, err := image.DecodeEvent(outcome.GetEvent()); err == nil && event != nil {
			if _, err := image.DecodeEvent(image.EncodeEvent(event)); err != nil {
				t.Fatalf("%+v came and cannot be passed on: %v", event, err)
			}
		}
	})
}
