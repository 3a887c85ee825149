package declarative

import (
	"fmt"
	"net/http"
	"strings"
	"sync/atomic"
	"testing"
	"time"

	"github.com/twmb/franz-go/pkg/kmsg"

	"github.com/chronik-go/chronik/actors/metadata"
	"github.com/chronik-go/chronik/actors/ops/admin"
	"github.com/chronik-go/chronik/chroniktest/testcluster"
	"github.com/chronik-go/chronik/storage/vfs"
)

const apiKey = "the key"

// change is a kind of metadata change. All kinds are made in order, with one name.
type change struct {
	kind      string
	make      func(t *testing.T, node *testcluster.Node, name string)
	isVisible func(t *testing.T, node *testcluster.Node, name string) bool
}

var changes = []change{
	{"CreateTopics", func(t *testing.T, node *testcluster.Node, name string) { createTopic(t, node, name, nil) }, hasPartitions(1)},
	{"CreatePartitions", addPartition, hasPartitions(2)},
	{"AlterConfigs", func(t *testing.T, node *testcluster.Node, name string) {
		replaceConfigs(t, node, name, map[string]string{"retention.ms": "1000"})
	}, hasRetention("1000")},
	{"IncrementalAlterConfigs", func(t *testing.T, node *testcluster.Node, name string) {
		alterConfig(t, node, name, "retention.ms", new("2000"))
	}, hasRetention("2000")},
	{"a cluster setting", setClusterRetention, func(t *testing.T, node *testcluster.Node, name string) bool {
		_, all := configsOf(t, node, name)
		return all["retention.bytes"] == strings.TrimPrefix(name, "at-")+"000000000"
	}},
	{"DeleteTopics", func(t *testing.T, node *testcluster.Node, name string) { succeed(t, deleteTopic(t, node, name)) }, hasPartitions(0)},
	{"CreateAcls", func(t *testing.T, node *testcluster.Node, name string) {
		allow(t, node, "User:"+name, kmsg.ACLResourceTypeTopic, kmsg.ACLOperationRead)
	}, hasACLs(1)},
	{"DeleteAcls", func(t *testing.T, node *testcluster.Node, name string) { deleteACLs(t, node, 3, "User:"+name) }, hasACLs(0)},
	{"AlterUserScramCredentials", createUser, hasUser},
	{"AlterClientQuotas", setQuota, hasQuota},
}

func TestAChangeIsVisibleAtEveryNodeWhenItsResponseArrives(t *testing.T) {
	const latency = 40 * time.Millisecond
	inCluster(t, 3, func(n *testcluster.Node) {
		n.Config.Bind.Metrics, n.Config.Admin.APIKey = n.Hostname+":10001", apiKey
		if n.Config.NodeID == 3 {
			n.Network = testcluster.WithLatency(n.Network, latency)
		}
	}, func(t *testing.T, nodes []*testcluster.Node) {
		for _, origin := range nodes {
			name := fmt.Sprint("at-", origin.Config.NodeID)
			for _, change := range changes {
				began := time.Now()
				if change.make(t, origin, name); time.Since(began) >= metadata.AwaitTimeout {
					t.Errorf("%s %s: took %v, want no wait for the deadline", change.kind, name, time.Since(began))
				}
				for _, reader := range nodes {
					if !change.isVisible(t, reader, name) {
						t.Errorf("%s %s: node %d does not have it", change.kind, name, reader.Config.NodeID)
					}
				}
			}
		}
	})
}

func TestASlowOrDeadNodeDelaysAResponseOnlyUntilTheDeadline(t *testing.T) {
	for _, fault := range []string{"killed", "cut off", "slow disk"} {
		t.Run(fault, func(t *testing.T) {
			var slowNode atomic.Int32
			inCluster(t, 3, func(n *testcluster.Node) {
				n.Inject = func(op vfs.Op) error {
					if slowNode.Load() == n.Config.NodeID && testcluster.IsWALSync(op) {
						time.Sleep(5 * time.Second)
					}
					return nil
				}
			}, func(t *testing.T, nodes []*testcluster.Node) {
				controller := ask[*kmsg.DescribeClusterResponse](t, nodes[0], &kmsg.DescribeClusterRequest{EndpointType: 1}).ControllerID
				origin, victim := nodes[controller%3], nodes[(controller+1)%3]
				switch fault {
				case "killed":
					if err := victim.Kill(); err != nil {
						t.Fatal(err)
					}
				case "cut off":
					victim.Host().Cut()
				default:
					slowNode.Store(victim.Config.NodeID)
					defer slowNode.Store(0)
				}
				for round := range 8 {
					limit := metadata.AwaitTimeout
					if round >= 4 { // By now the node is known to be unhealthy.
						limit = 0
					}
					began := time.Now()
					setQuota(t, origin, fmt.Sprint("user-", round))
					if took := time.Since(began); took > limit+50*time.Millisecond {
						t.Errorf("change %d took %v, want at most %v", round, took, limit)
					}
					time.Sleep(time.Second)
				}
			})
		})
	}
}

func addPartition(t *testing.T, node *testcluster.Node, name string) {
	succeed(t, ask[*kmsg.CreatePartitionsResponse](t, node, &kmsg.CreatePartitionsRequest{
		Version: 3, TimeoutMillis: 30_000, Topics: []kmsg.CreatePartitionsRequestTopic{{
			Topic: name, Count: 2,
			Assignment: []kmsg.CreatePartitionsRequestTopicAssignment{{Replicas: []int32{node.Config.NodeID}}},
		}},
	}).Topics[0].ErrorCode)
}

func hasPartitions(count int) func(*testing.T, *testcluster.Node, string) bool {
	return func(t *testing.T, node *testcluster.Node, name string) bool {
		return len(ask[*kmsg.MetadataResponse](t, node, &kmsg.MetadataRequest{
			Version: 12, Topics: []kmsg.MetadataRequestTopic{{Topic: &name}},
		}).Topics[0].Partitions) == count
	}
}

func hasRetention(millis string) func(*testing.T, *testcluster.Node, string) bool {
	return func(t *testing.T, node *testcluster.Node, name string) bool {
		own, _ := configsOf(t, node, name)
		return own["retention.ms"] == millis
	}
}

func hasACLs(count int) func(*testing.T, *testcluster.Node, string) bool {
	return func(t *testing.T, node *testcluster.Node, name string) bool {
		return len(listACLs(t, node, 3, "User:"+name, kmsg.ACLResourceTypeAny)) == count
	}
}

func setClusterRetention(t *testing.T, node *testcluster.Node, _ string) {
	body := fmt.Sprintf(`{"key": "log.retention.bytes", "value": "%d000000000", "confirm": true}`, node.Config.NodeID)
	request, err := http.NewRequest(http.MethodPost, "http://"+node.Config.Bind.Metrics+"/admin/settings", strings.NewReader(body))
	if err != nil {
		t.Fatal(err)
	}
	request.Header.Set(admin.APIKeyHeader, apiKey)
	request.Header.Set("Content-Type", "application/json")
	response, err := node.Cluster.HTTPClient().Do(request)
	if err != nil {
		t.Fatal(err)
	}
	defer response.Body.Close()
	if response.StatusCode != http.StatusOK {
		t.Fatalf("got status %d", response.StatusCode)
	}
}

func createUser(t *testing.T, node *testcluster.Node, name string) {
	succeed(t, ask[*kmsg.AlterUserSCRAMCredentialsResponse](t, node, &kmsg.AlterUserSCRAMCredentialsRequest{
		Upsertions: []kmsg.AlterUserSCRAMCredentialsRequestUpsertion{{
			Name: name, Mechanism: 1, Iterations: 4096, Salt: []byte("a salt"), SaltedPassword: make([]byte, 32),
		}},
	}).Results[0].ErrorCode)
}

func hasUser(t *testing.T, node *testcluster.Node, name string) bool {
	return ask[*kmsg.DescribeUserSCRAMCredentialsResponse](t, node, &kmsg.DescribeUserSCRAMCredentialsRequest{
		Users: []kmsg.DescribeUserSCRAMCredentialsRequestUser{{Name: name}},
	}).Results[0].ErrorCode == 0
}

func setQuota(t *testing.T, node *testcluster.Node, name string) {
	succeed(t, ask[*kmsg.AlterClientQuotasResponse](t, node, &kmsg.AlterClientQuotasRequest{
		Entries: []kmsg.AlterClientQuotasRequestEntry{{
			Entity: []kmsg.AlterClientQuotasRequestEntryEntity{{Type: "user", Name: &name}},
			Ops:    []kmsg.AlterClientQuotasRequestEntryOp{{Key: "producer_byte_rate", Value: 1000}},
		}},
	}).Entries[0].ErrorCode)
}

func hasQuota(t *testing.T, node *testcluster.Node, name string) bool {
	return len(ask[*kmsg.DescribeClientQuotasResponse](t, node, &kmsg.DescribeClientQuotasRequest{
		Components: []kmsg.DescribeClientQuotasRequestComponent{{EntityType: "user", Match: &name}},
	}).Entries) == 1
}
