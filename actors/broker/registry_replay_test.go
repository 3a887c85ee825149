package broker

import (
	"bytes"
	"encoding/json"
	"fmt"
	"net/http"
	"testing"
	"time"

	"github.com/twmb/franz-go/pkg/kgo"

	"github.com/chronik-go/chronik/actors/config"
	"github.com/chronik-go/chronik/actors/kit"
	"github.com/chronik-go/chronik/actors/ops/admin"
)

// A new registry actor reads a version from its lagging replica, and the rest of the log from the leader, where
// compaction has removed that version and its tombstone.
func TestRegistryDoesNotCombineALaggingLogWithACompactedOne(t *testing.T) {
	testRegistry(t, 3, tolerateStalls, func(c *registryCluster) {
		c.register(c.nodes[0], "a", 1)
		c.setConfigs("segment.ms=1000", "delete.retention.ms=1", "min.cleanable.dirty.ratio=0")
		time.Sleep(time.Second)
		_, lagging := c.leaderAndOther()
		defer lagging.options.Faults.Clear()
		c.inject(lagging, kit.Fault{Path: "broker/raft/group-_schemas-0/applier", Do: kit.Stall})
		c.produce(&kgo.Record{Key: registryRecord("a", 1).Key})
		for range 5 {
			time.Sleep(3 * time.Second)
			c.produce(registryRecord("b", 2))
		}
		c.inject(lagging, kit.Fault{Path: "broker/registry"})
		c.inject(lagging, kit.Fault{Path: "broker/registrylog", Do: kit.Stall, For: 2 * time.Second})
		time.Sleep(time.Second)
		c.wantSubjects(lagging, "b")
	})
}

func TestRegistryNoticesThatTheOnlyReplicaHasLostItsDisk(t *testing.T) {
	oneReplica := func(s *config.Config) {
		s.Admin.APIKey = "key of the test"
		s.ReplicationFactor, s.Groups.OffsetsReplication = 1, 1 // The topic grows to the larger of these.
	}
	testRegistry(t, 3, oneReplica, func(c *registryCluster) {
		c.createTopic(1)
		leader, other := c.leaderAndOther()
		c.register(other, "a", 1)
		c.register(other, "b", 2)
		time.Sleep(time.Second)
		leader.stop()
		leader.options.FS = memoryDisk().fs
		time.Sleep(time.Minute)
		peer := leader.options.Config.Peers[leader.options.Config.NodeID-1]
		c.changeCluster(other, "remove-node", admin.RemoveNode{ID: peer.ID, Force: true})
		status := other.status(c.ctx)
		c.changeCluster(other, "acknowledge", admin.Acknowledge{Through: status.LastLoss()})
		c.changeCluster(other, "add-node", admin.AddNode{ID: peer.ID, Kafka: peer.Kafka, Raft: peer.Raft})
		leader.start()
		time.Sleep(time.Minute)
		c.acceptLoss(c.wantProblem("has lost all its records"))
		time.Sleep(time.Second)
		id, err := c.tryRegister(leader, "c")
		if err != nil || id != 100_001 {
			c.Fatalf("got the id %d and %v, want one beyond the gap", id, err)
		}
		c.wantSchema(other, id, "c")
		c.register(other, "d", id+1)
	})
}

func TestRegistrySkipsTheIDsThatAnUncleanRecoveryHasLost(t *testing.T) {
	twoReplicas := func(s *config.Config) {
		s.Admin.APIKey = "key of the test"
		s.ReplicationFactor, s.Groups.OffsetsReplication = 2, 2
	}
	testRegistry(t, 3, twoReplicas, func(c *registryCluster) {
		c.register(c.nodes[0], "a", 1)
		c.setConfigs("min.insync.replicas=1")
		time.Sleep(5 * time.Second)
		leader, _ := c.leaderAndOther()
		var behind *registryNode
		for _, id := range c.describeTopic().Partitions[0].Replicas {
			if c.nodes[id-1] != leader {
				behind = c.nodes[id-1]
			}
		}
		behind.stop()
		time.Sleep(time.Minute)
		c.register(leader, "b", 2)
		leader.stop()
		behind.start()
		time.Sleep(time.Minute)
		c.changeCluster(behind, "remove-node", admin.RemoveNode{ID: leader.options.Config.NodeID, Force: true})
		c.wantSubjects(behind, "a")
		c.register(behind, "c", 100_002)
		c.register(behind, "d", 100_003)
	})
}

// changeCluster repeats a request to the admin API of a node until the change is complete.
func (c *registryCluster) changeCluster(n *registryNode, route string, change any) {
	body, err := json.Marshal(change)
	c.must(err)
	url := "http://" + n.options.Config.Bind.Metrics + "/admin/" + route
	transport := &http.Transport{DialContext: n.network.DialContext, DisableKeepAlives: true}
	for underWay := true; underWay; time.Sleep(time.Second) {
		request, err := http.NewRequestWithContext(c.ctx, http.MethodPost, url, bytes.NewReader(body))
		c.must(err)
		request.Header.Set("Content-Type", "application/json")
		request.Header.Set(admin.APIKeyHeader, n.options.Config.Admin.APIKey)
		response, err := transport.RoundTrip(request)
		c.must(err)
		var changed admin.Changed
		c.must(json.NewDecoder(response.Body).Decode(&changed))
		c.must(response.Body.Close())
		if underWay = changed.UnderWay; !underWay && !changed.Success {
			c.Fatal(changed.Message)
		}
	}
}

// The topic needs several reads, whose buffers are reused.
func TestRegistryLoadsATopicOfManyReads(t *testing.T) {
	testRegistry(t, 1, nil, func(c *registryCluster) {
		const versions = 40
		c.createTopic(1)
		producer := c.connect(kgo.ProducerBatchCompression(kgo.NoCompression()))
		for id := 1; id <= versions; id++ {
			record := registryRecord(fmt.Sprint("s", id), id)
			record.Value = append(record.Value, bytes.Repeat([]byte(" "), 50<<10)...)
			c.must(producer.ProduceSync(c.ctx, record).FirstErr())
		}
		producer.Close()
		c.restart()
		for id := 1; id <= versions; id++ {
			c.wantSchema(c.nodes[0], id, fmt.Sprint("s", id))
		}
	})
}
