package declarative

import (
	"testing"
	"testing/synctest"
	"time"

	"github.com/twmb/franz-go/pkg/kmsg"

	"github.com/chronik-go/chronik/chroniktest/testcluster"
)

// inCluster runs a test in virtual time, on nodes that enforce ACLs and have a first user.
func inCluster(t *testing.T, size int, configure func(*testcluster.Node), test func(*testing.T, []*testcluster.Node)) {
	synctest.Test(t, func(t *testing.T) {
		cluster := testcluster.Start(t, size, configure, func(n *testcluster.Node) {
			n.Config.Access.ACLs, n.Config.Access.SuperUsers = true, "User:ANONYMOUS"
			n.Config.Access.FirstUser = "admin:a-long-enough-password"
		})
		time.Sleep(5 * time.Second) // All nodes become voters.
		test(t, cluster.Nodes)
	})
}

func unchanged(*testcluster.Node) {}

func ask[R kmsg.Response](t *testing.T, node *testcluster.Node, request kmsg.Request) R {
	t.Helper()
	response, err := node.Request(request)
	if err != nil {
		t.Fatal(err)
	}
	return response.(R)
}

func succeed(t *testing.T, code int16) {
	t.Helper()
	if code != 0 {
		t.Fatalf("got error code %d", code)
	}
}

func createTopic(t *testing.T, node *testcluster.Node, name string, configs map[string]string,
) kmsg.CreateTopicsResponseTopic {
	t.Helper()
	topic := kmsg.CreateTopicsRequestTopic{Topic: name, NumPartitions: -1, ReplicationFactor: -1}
	topic.ReplicaAssignment = []kmsg.CreateTopicsRequestTopicReplicaAssignment{{Replicas: []int32{node.Config.NodeID}}}
	for key, value := range configs {
		topic.Configs = append(topic.Configs, kmsg.CreateTopicsRequestTopicConfig{Name: key, Value: &value})
	}
	created := ask[*kmsg.CreateTopicsResponse](t, node, &kmsg.CreateTopicsRequest{
		Version: 7, TimeoutMillis: 30_000, Topics: []kmsg.CreateTopicsRequestTopic{topic},
	}).Topics[0]
	succeed(t, created.ErrorCode)
	return created
}

// replaceConfigs does what Terraform and Ansible do when they find a difference.
func replaceConfigs(t *testing.T, node *testcluster.Node, topic string, configs map[string]string) {
	t.Helper()
	resource := kmsg.AlterConfigsRequestResource{ResourceType: kmsg.ConfigResourceTypeTopic, ResourceName: topic}
	for key, value := range configs {
		resource.Configs = append(resource.Configs, kmsg.AlterConfigsRequestResourceConfig{Name: key, Value: &value})
	}
	succeed(t, ask[*kmsg.AlterConfigsResponse](t, node, &kmsg.AlterConfigsRequest{
		Version: 1, Resources: []kmsg.AlterConfigsRequestResource{resource},
	}).Resources[0].ErrorCode)
}

// alterConfig deletes the config if value is nil.
func alterConfig(t *testing.T, node *testcluster.Node, topic, key string, value *string) {
	t.Helper()
	config := kmsg.IncrementalAlterConfigsRequestResourceConfig{Name: key, Value: value}
	if value == nil {
		config.Op = kmsg.IncrementalAlterConfigOpDelete
	}
	succeed(t, ask[*kmsg.IncrementalAlterConfigsResponse](t, node, &kmsg.IncrementalAlterConfigsRequest{
		Version: 1, Resources: []kmsg.IncrementalAlterConfigsRequestResource{{
			ResourceType: kmsg.ConfigResourceTypeTopic, ResourceName: topic,
			Configs: []kmsg.IncrementalAlterConfigsRequestResourceConfig{config},
		}},
	}).Resources[0].ErrorCode)
}

// configsOf returns the topic's own configs, and all that have a value.
func configsOf(t *testing.T, node *testcluster.Node, topic string) (own, all map[string]string) {
	t.Helper()
	own, all = map[string]string{}, map[string]string{}
	for _, config := range ask[*kmsg.DescribeConfigsResponse](t, node, &kmsg.DescribeConfigsRequest{
		Version:   1,
		Resources: []kmsg.DescribeConfigsRequestResource{{ResourceType: kmsg.ConfigResourceTypeTopic, ResourceName: topic}},
	}).Resources[0].Configs {
		if config.Value == nil {
			continue
		}
		if all[config.Name] = *config.Value; config.Source == kmsg.ConfigSourceDynamicTopicConfig {
			own[config.Name] = *config.Value
		}
	}
	return own, all
}

func deleteTopic(t *testing.T, node *testcluster.Node, name string) (code int16) {
	t.Helper()
	return ask[*kmsg.DeleteTopicsResponse](t, node, &kmsg.DeleteTopicsRequest{
		Version: 5, TimeoutMillis: 30_000, TopicNames: []string{name},
	}).Topics[0].ErrorCode
}

func allow(t *testing.T, node *testcluster.Node, principal string, kind kmsg.ACLResourceType, operation kmsg.ACLOperation) {
	t.Helper()
	name := "*"
	if kind == kmsg.ACLResourceTypeCluster {
		name = "kafka-cluster"
	}
	succeed(t, ask[*kmsg.CreateACLsResponse](t, node, &kmsg.CreateACLsRequest{
		Version: 3, Creations: []kmsg.CreateACLsRequestCreation{{
			ResourceType: kind, ResourceName: name, ResourcePatternType: kmsg.ACLResourcePatternTypeLiteral,
			Principal: principal, Host: "*", Operation: operation, PermissionType: kmsg.ACLPermissionTypeAllow,
		}},
	}).Results[0].ErrorCode)
}

// listedACL is what an old client may fail to decode of an ACL.
type listedACL struct {
	kind      kmsg.ACLResourceType
	operation kmsg.ACLOperation
}

func listACLs(t *testing.T, node *testcluster.Node, version int16, principal string, kind kmsg.ACLResourceType,
) (found []listedACL) {
	t.Helper()
	response := ask[*kmsg.DescribeACLsResponse](t, node, &kmsg.DescribeACLsRequest{
		Version: version, ResourceType: kind, ResourcePatternType: kmsg.ACLResourcePatternTypeAny,
		Principal: &principal, Operation: kmsg.ACLOperationAny, PermissionType: kmsg.ACLPermissionTypeAny,
	})
	succeed(t, response.ErrorCode)
	for _, resource := range response.Resources {
		for _, entry := range resource.ACLs {
			found = append(found, listedACL{resource.ResourceType, entry.Operation})
		}
	}
	return found
}

func deleteACLs(t *testing.T, node *testcluster.Node, version int16, principal string) (found []listedACL) {
	t.Helper()
	result := ask[*kmsg.DeleteACLsResponse](t, node, &kmsg.DeleteACLsRequest{
		Version: version, Filters: []kmsg.DeleteACLsRequestFilter{{
			ResourceType: kmsg.ACLResourceTypeAny, ResourcePatternType: kmsg.ACLResourcePatternTypeAny,
			Principal: &principal, Operation: kmsg.ACLOperationAny, PermissionType: kmsg.ACLPermissionTypeAny,
		}},
	}).Results[0]
	succeed(t, result.ErrorCode)
	for _, entry := range result.MatchingACLs {
		found = append(found, listedACL{entry.ResourceType, entry.Operation})
	}
	return found
}
