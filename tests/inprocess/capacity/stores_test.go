package capacity

import (
	"bytes"
	"cmp"
	"crypto/sha256"
	"encoding/json"
	"fmt"
	"net/http"
	"strings"

	"github.com/twmb/franz-go/pkg/kmsg"

	"github.com/chronik-go/chronik/actors/registry/catalog"
	"github.com/chronik-go/chronik/internal/capacity"
	"github.com/chronik-go/chronik/protocol"
	"github.com/chronik-go/chronik/protocol/batch"
	"github.com/chronik-go/chronik/tests/process/hostile/clients"
)

// store is one way to make a node keep state.
type store struct {
	name     string // It begins with the kind, for metadata.
	resource capacity.Resource
	count    int  // So many objects take about filledBytes.
	isWide   bool // It needs the topic "wide".
	// add adds the object with a number. A refusal is a *protocol.Error.
	add func(n *node, i int) error
	// remove deletes that object, if it exists. It is nil for some stores.
	remove func(n *node, i int)
}

var stores = []store{
	{name: "replicas", resource: capacity.Replicas, count: 8, add: func(n *node, i int) error {
		return n.createTopic(i, 50)
	}},
	{name: "classic metadata and assignments", resource: capacity.Groups, count: 30, add: addClassicGroup},
	{name: "subscriptions", resource: capacity.Groups, count: 30, add: func(n *node, i int) error {
		return n.joinConsumer(id(i), texts(1000, 200), nil)
	}},
	{name: "long group ids", resource: capacity.Groups, count: 40, add: func(n *node, i int) error {
		return n.joinConsumer(long(i, 30_000), []string{"narrow"}, nil)
	}},
	{name: "regular expressions", resource: capacity.Groups, count: 20, add: func(n *node, i int) error {
		return n.joinConsumer(id(i), nil, new(id(i)+strings.Repeat("[a-z]{1000}", 5)))
	}},
	{name: "wide consumer groups", resource: capacity.Groups, count: 300, isWide: true,
		add: func(n *node, i int) error { return n.joinConsumer(id(i), []string{"wide"}, nil) }},
	{name: "streams topologies", resource: capacity.Groups, count: 10, isWide: true, add: addStreamsGroup},
	{name: "wide share groups", resource: capacity.ShareStates, count: 40, isWide: true,
		add: func(n *node, i int) error { return n.joinShare(long(i, 1000)) }},
	{name: "share sessions", resource: capacity.ShareSessions, count: 16, isWide: true, add: addShareSession},
	{name: "offset metadata", resource: capacity.Offsets, count: 15, isWide: true,
		add:    func(n *node, i int) error { return n.commit(id(i), "wide", widePartitions, long(i, 4000)) },
		remove: func(n *node, i int) { ask[kmsg.Response](n, &kmsg.DeleteGroupsRequest{Groups: []string{id(i)}}) }},
	{name: "producers", resource: capacity.Producers, count: 90, isWide: true, add: addProducer},
	{name: "transactional ids", resource: capacity.TransactionalIDs, count: 200, add: func(n *node, i int) error {
		return errorOf(n.initProducer(long(i, 30_000)).ErrorCode, nil)
	}},
	{name: "wide transactions", resource: capacity.TransactionalIDs, count: 1000, isWide: true, add: addTransaction},
	{name: "connections", resource: capacity.Connections, count: 500, add: func(n *node, i int) error {
		r := &kmsg.ApiVersionsRequest{Version: 3, ClientSoftwareName: long(i, 30_000), ClientSoftwareVersion: "1"}
		if _, err := n.dial().Ask(r); err != nil {
			return &protocol.Error{Code: protocol.PolicyViolation}
		}
		return nil
	}},
	{name: "fetch sessions", resource: capacity.FetchSessions, count: 12, add: addFetchSession},
	{name: "telemetry clients", resource: capacity.TelemetryClients, count: 200, add: addTelemetryClient},
	{name: "schemas", resource: capacity.Schemas, count: 30,
		add: func(n *node, i int) error {
			text := fmt.Sprintf(`{"type":"fixed","name":"a","size":1,"doc":%q}`, long(i, 200_000))
			return n.registry(http.MethodPost, "/subjects/"+id(i)+"/versions", map[string]any{"schema": text})
		},
		remove: func(n *node, i int) {
			_ = n.registry(http.MethodDelete, "/subjects/"+id(i), nil) // The subject need not exist.
			_ = n.registry(http.MethodDelete, "/subjects/"+id(i)+"?permanent=true", nil)
		}},
	{name: "schema configs", resource: capacity.Schemas, count: 60,
		add: func(n *node, i int) error {
			metadata := map[string]any{"properties": map[string]string{"owner": long(i, 100_000)}}
			return n.registry(http.MethodPut, "/config/"+id(i), map[string]any{"defaultMetadata": metadata})
		},
		remove: func(n *node, i int) { _ = n.registry(http.MethodDelete, "/config/"+id(i), nil) }},
	{name: "ACL names", resource: capacity.Metadata, count: 70,
		add: func(n *node, i int) error { return n.createACLs(long(i, 30_000), 1) }, remove: deleteACLs},
	{name: "ACLs", resource: capacity.Metadata, count: 9,
		add: func(n *node, i int) error { return n.createACLs(id(i), 1000) }},
	{name: "credentials", resource: capacity.Metadata, count: 30, add: addCredentials},
	{name: "quotas", resource: capacity.Metadata, count: 35,
		add:    func(n *node, i int) error { return n.alterQuota(i, false) },
		remove: func(n *node, i int) { n.must(n.alterQuota(i, true)) }},
	{name: "topic configs", resource: capacity.Metadata, count: 80,
		add: func(n *node, i int) error {
			replicas := new(strings.Repeat("0:1,", 7500) + "0:1")
			return n.createTopic(i, 1,
				kmsg.CreateTopicsRequestTopicConfig{Name: "leader.replication.throttled.replicas", Value: replicas},
				kmsg.CreateTopicsRequestTopicConfig{Name: "follower.replication.throttled.replicas", Value: replicas})
		},
		remove: func(n *node, i int) {
			ask[kmsg.Response](n, &kmsg.DeleteTopicsRequest{Version: 4, TopicNames: []string{id(i)}, TimeoutMillis: 10_000})
		}},
	{name: "group configs", resource: capacity.Metadata, count: 200,
		add: func(n *node, i int) error {
			return n.setConfig(kmsg.ConfigResourceTypeGroupConfig, long(i, 30_000), "share.isolation.level",
				new("read_committed"))
		},
		remove: func(n *node, i int) {
			n.must(n.setConfig(kmsg.ConfigResourceTypeGroupConfig, long(i, 30_000), "share.isolation.level", nil))
		}},
	{name: "client metrics", resource: capacity.Metadata, count: 200,
		add: func(n *node, i int) error {
			return n.setConfig(kmsg.ConfigResourceTypeClientMetrics, id(i), "metrics", new(long(i, 30_000)))
		},
		remove: func(n *node, i int) {
			n.must(n.setConfig(kmsg.ConfigResourceTypeClientMetrics, id(i), "metrics", nil))
		}},
}

func id(i int) string { return fmt.Sprint("report-", i) }

// long returns a name of about so many bytes. Names that differ at their start share no prefix in memory.
func long(i, bytes int) string { return id(i) + strings.Repeat("x", bytes) }

func texts(count, bytes int) (list []string) {
	for i := range count {
		list = append(list, long(i, bytes))
	}
	return list
}

func indexes(count int32) (list []int32) {
	for i := range count {
		list = append(list, i)
	}
	return list
}

func errorOf(code int16, message *string) error {
	if code == 0 {
		return nil
	}
	return &protocol.Error{Code: protocol.Code(code), Message: *cmp.Or(message, new(""))}
}

func (n *node) createTopic(i int, partitions int32, configs ...kmsg.CreateTopicsRequestTopicConfig) error {
	topic := ask[*kmsg.CreateTopicsResponse](n, &kmsg.CreateTopicsRequest{
		Version: 4, TimeoutMillis: 10_000, Topics: []kmsg.CreateTopicsRequestTopic{
			{Topic: id(i), NumPartitions: partitions, ReplicationFactor: 1, Configs: configs},
		},
	}).Topics[0]
	return errorOf(topic.ErrorCode, topic.ErrorMessage)
}

func addClassicGroup(n *node, i int) error {
	joined := ask[*kmsg.JoinGroupResponse](n, &kmsg.JoinGroupRequest{
		Version: 3, Group: id(i), SessionTimeoutMillis: 300_000, RebalanceTimeoutMillis: 300_000, ProtocolType: "any",
		Protocols: []kmsg.JoinGroupRequestProtocol{{Name: "any", Metadata: make([]byte, 100_000)}},
	})
	if joined.ErrorCode != 0 {
		return errorOf(joined.ErrorCode, nil)
	}
	return errorOf(ask[*kmsg.SyncGroupResponse](n, &kmsg.SyncGroupRequest{
		Group: id(i), Generation: joined.Generation, MemberID: joined.MemberID,
		GroupAssignment: []kmsg.SyncGroupRequestGroupAssignment{
			{MemberID: joined.MemberID, MemberAssignment: make([]byte, 150_000)},
		},
	}).ErrorCode, nil)
}

// join sends a member's first heartbeat, and has settle send its further ones, which must succeed.
func (n *node) join(heartbeat func(epoch int32) (int32, error)) error {
	epoch, err := heartbeat(0)
	if err == nil {
		n.repeat = append(n.repeat, func() {
			epoch, err = heartbeat(epoch)
			n.must(err)
		})
	}
	return err
}

func (n *node) joinConsumer(group string, names []string, expression *string) error {
	first := &kmsg.ConsumerGroupHeartbeatRequest{
		Version: 1, Group: group, MemberID: "member", RebalanceTimeoutMillis: 300_000, SubscribedTopicNames: names,
		SubscribedTopicRegex: expression, Topics: []kmsg.ConsumerGroupHeartbeatRequestTopic{},
	}
	return n.join(func(epoch int32) (int32, error) {
		r := first
		first = nil // The test must not keep the subscription in the heap.
		if r == nil {
			r = &kmsg.ConsumerGroupHeartbeatRequest{
				Version: 1, Group: group, MemberID: "member", MemberEpoch: epoch, RebalanceTimeoutMillis: -1,
			}
		}
		response := ask[*kmsg.ConsumerGroupHeartbeatResponse](n, r)
		return response.MemberEpoch, errorOf(response.ErrorCode, response.ErrorMessage)
	})
}

func (n *node) joinShare(group string) error {
	return n.join(func(epoch int32) (int32, error) {
		response := ask[*kmsg.ShareGroupHeartbeatResponse](n, &kmsg.ShareGroupHeartbeatRequest{
			Version: 1, GroupID: group, MemberID: "member", MemberEpoch: epoch, SubscribedTopicNames: []string{"wide"},
		})
		return response.MemberEpoch, errorOf(response.ErrorCode, response.ErrorMessage)
	})
}

func addStreamsGroup(n *node, i int) error {
	return n.join(func(epoch int32) (int32, error) {
		r := kmsg.NewPtrStreamsGroupHeartbeatRequest()
		if r.Group, r.MemberID, r.MemberEpoch = id(i), "member", epoch; epoch == 0 {
			none := []kmsg.TaskIDs{}
			r.RebalanceTimeoutMillis, r.ProcessID = 300_000, new("process")
			r.ActiveTasks, r.StandbyTasks, r.WarmupTasks = none, none, none
			r.Topology = new(kmsg.StreamsGroupHeartbeatRequestTopology)
			for _, name := range texts(40, 100) {
				r.Topology.Subtopologies = append(r.Topology.Subtopologies,
					kmsg.StreamsGroupHeartbeatRequestTopologySubtopology{SubtopologyID: name, SourceTopics: []string{"wide"}})
			}
		}
		response := ask[*kmsg.StreamsGroupHeartbeatResponse](n, r)
		return response.MemberEpoch, errorOf(response.ErrorCode, response.ErrorMessage)
	})
}

func addShareSession(n *node, i int) error {
	if err := n.joinShare(id(i)); err != nil {
		return err
	}
	n.pause() // The state of the group is initialized.
	topic := kmsg.ShareFetchRequestTopic{TopicID: n.wideID}
	for _, index := range indexes(widePartitions) {
		topic.Partitions = append(topic.Partitions, kmsg.ShareFetchRequestTopicPartition{Partition: index})
	}
	response := ask[*kmsg.ShareFetchResponse](n, &kmsg.ShareFetchRequest{
		Version: 1, GroupID: new(id(i)), MemberID: new("member"), MaxBytes: 1 << 20, MaxRecords: 10, BatchSize: 10,
		Topics: []kmsg.ShareFetchRequestTopic{topic},
	})
	return errorOf(response.ErrorCode, response.ErrorMessage)
}

func (n *node) commit(group, name string, partitions int32, metadata string) error {
	topic := kmsg.OffsetCommitRequestTopic{Topic: name}
	for _, index := range indexes(partitions) {
		topic.Partitions = append(topic.Partitions, kmsg.OffsetCommitRequestTopicPartition{
			Partition: index, Offset: 1, LeaderEpoch: -1, Metadata: new(fmt.Sprint(metadata, index)),
		})
	}
	return errorOf(ask[*kmsg.OffsetCommitResponse](n, &kmsg.OffsetCommitRequest{
		Version: 7, Group: group, Generation: -1, Topics: []kmsg.OffsetCommitRequestTopic{topic},
	}).Topics[0].Partitions[0].ErrorCode, nil)
}

func addProducer(n *node, i int) (err error) {
	r := clients.ProduceOf("wide", nil)
	r.Topics[0].Partitions = nil
	records := batch.Build(batch.Options{Producer: &batch.Producer{ID: int64(1e6 + i)}}, batch.Record{Timestamp: 1})
	for _, index := range indexes(widePartitions) {
		r.Topics[0].Partitions = append(r.Topics[0].Partitions,
			kmsg.ProduceRequestTopicPartition{Partition: index, Records: records})
	}
	for _, p := range ask[*kmsg.ProduceResponse](n, r).Topics[0].Partitions {
		err = cmp.Or(err, errorOf(p.ErrorCode, p.ErrorMessage))
	}
	return err
}

func (n *node) initProducer(id string) *kmsg.InitProducerIDResponse {
	return ask[*kmsg.InitProducerIDResponse](n, &kmsg.InitProducerIDRequest{
		TransactionalID: &id, TransactionTimeoutMillis: 600_000, ProducerID: -1, ProducerEpoch: -1,
	})
}

func addTransaction(n *node, i int) error {
	producer := n.initProducer(id(i))
	if producer.ErrorCode != 0 {
		return errorOf(producer.ErrorCode, nil)
	}
	return errorOf(ask[*kmsg.AddPartitionsToTxnResponse](n, &kmsg.AddPartitionsToTxnRequest{
		TransactionalID: id(i), ProducerID: producer.ProducerID, ProducerEpoch: producer.ProducerEpoch,
		Topics: []kmsg.AddPartitionsToTxnRequestTopic{{Topic: "wide", Partitions: indexes(widePartitions)}},
	}).Topics[0].Partitions[0].ErrorCode, nil)
}

func addFetchSession(n *node, _ int) error {
	r := kmsg.NewPtrFetchRequest()
	r.Version, r.SessionEpoch = 11, 0
	for _, name := range texts(100, 5000) {
		r.Topics = append(r.Topics, kmsg.FetchRequestTopic{
			Topic: name, Partitions: []kmsg.FetchRequestTopicPartition{kmsg.NewFetchRequestTopicPartition()},
		})
	}
	response, err := n.dial().Ask(r)
	if n.must(err); response.(*kmsg.FetchResponse).SessionID == 0 {
		return new(protocol.Error)
	}
	return nil
}

func addTelemetryClient(n *node, i int) error {
	formatter := kmsg.NewRequestFormatter(kmsg.FormatterClientID(long(i, 30_000)))
	_, frame := n.socket.Send(formatter.AppendRequest(nil, kmsg.NewPtrGetTelemetrySubscriptionsRequest(), 0), timeout)
	var response kmsg.GetTelemetrySubscriptionsResponse
	if len(frame) < 5 || response.ReadFrom(frame[5:]) != nil {
		n.t.Fatal("got no response")
	}
	return errorOf(response.ErrorCode, nil)
}

func (n *node) registry(method, path string, body any) error {
	data, err := json.Marshal(body)
	n.must(err)
	r, err := http.NewRequest(method, n.broker.RegistryURLs()[0]+path, bytes.NewReader(data))
	n.must(err)
	response, err := n.http.Do(r)
	n.must(err)
	defer func() { _ = response.Body.Close() }() // It was only read.
	var refusal catalog.Error
	if response.StatusCode == http.StatusOK {
		return nil
	}
	n.must(json.NewDecoder(response.Body).Decode(&refusal))
	return &protocol.Error{Code: protocol.PolicyViolation, Message: refusal.Message}
}

func (n *node) createACLs(name string, count int) error {
	r := &kmsg.CreateACLsRequest{Version: 1}
	for i := range count {
		r.Creations = append(r.Creations, kmsg.CreateACLsRequestCreation{
			ResourceType: kmsg.ACLResourceTypeGroup, ResourceName: fmt.Sprint(name, "-", i), Principal: "User:ann",
			ResourcePatternType: kmsg.ACLResourcePatternTypeLiteral, Host: "*", Operation: kmsg.ACLOperationRead,
			PermissionType: kmsg.ACLPermissionTypeAllow,
		})
	}
	result := ask[*kmsg.CreateACLsResponse](n, r).Results[0]
	return errorOf(result.ErrorCode, result.ErrorMessage)
}

func deleteACLs(n *node, i int) {
	result := ask[*kmsg.DeleteACLsResponse](n, &kmsg.DeleteACLsRequest{Version: 1, Filters: []kmsg.DeleteACLsRequestFilter{{
		ResourceType: kmsg.ACLResourceTypeAny, ResourceName: new(long(i, 30_000) + "-0"),
		ResourcePatternType: kmsg.ACLResourcePatternTypeAny, Operation: kmsg.ACLOperationAny,
		PermissionType: kmsg.ACLPermissionTypeAny,
	}}}).Results[0]
	n.must(errorOf(result.ErrorCode, result.ErrorMessage))
}

func addCredentials(n *node, i int) (err error) {
	r := new(kmsg.AlterUserSCRAMCredentialsRequest)
	for _, name := range texts(200, 200) {
		r.Upsertions = append(r.Upsertions, kmsg.AlterUserSCRAMCredentialsRequestUpsertion{
			Name: fmt.Sprint(i, name), Mechanism: 1, Iterations: 4096, Salt: make([]byte, 500),
			SaltedPassword: make([]byte, sha256.Size),
		})
	}
	for _, result := range ask[*kmsg.AlterUserSCRAMCredentialsResponse](n, r).Results {
		err = cmp.Or(err, errorOf(result.ErrorCode, result.ErrorMessage))
	}
	return err
}

func (n *node) alterQuota(i int, removes bool) (err error) {
	r := new(kmsg.AlterClientQuotasRequest)
	for _, name := range texts(100, 950) {
		r.Entries = append(r.Entries, kmsg.AlterClientQuotasRequestEntry{
			Entity: []kmsg.AlterClientQuotasRequestEntryEntity{{Type: "client-id", Name: new(fmt.Sprint(i, name))}},
			Ops:    []kmsg.AlterClientQuotasRequestEntryOp{{Key: "producer_byte_rate", Value: 1e6, Remove: removes}},
		})
	}
	for _, entry := range ask[*kmsg.AlterClientQuotasResponse](n, r).Entries {
		err = cmp.Or(err, errorOf(entry.ErrorCode, entry.ErrorMessage))
	}
	return err
}

// setConfig deletes the config if value is nil.
func (n *node) setConfig(kind kmsg.ConfigResourceType, owner, name string, value *string) error {
	change := kmsg.IncrementalAlterConfigsRequestResourceConfig{Name: name, Value: value}
	if value == nil {
		change.Op = kmsg.IncrementalAlterConfigOpDelete
	}
	result := ask[*kmsg.IncrementalAlterConfigsResponse](n, &kmsg.IncrementalAlterConfigsRequest{
		Resources: []kmsg.IncrementalAlterConfigsRequestResource{{
			ResourceType: kind, ResourceName: owner, Configs: []kmsg.IncrementalAlterConfigsRequestResourceConfig{change},
		}},
	}).Resources[0]
	return errorOf(result.ErrorCode, result.ErrorMessage)
}
