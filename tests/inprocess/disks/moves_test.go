package disks

import (
	"encoding/json"
	"errors"
	"fmt"
	"maps"
	"slices"
	"strings"
	"testing"
	"time"

	"github.com/twmb/franz-go/pkg/kadm"
	"github.com/twmb/franz-go/pkg/kgo"
	"github.com/twmb/franz-go/pkg/kmsg"

	"github.com/chronik-go/chronik/actors/metadata/image/kafkaconfig"
	"github.com/chronik-go/chronik/actors/ops/admin"
	"github.com/chronik-go/chronik/chroniktest/testcluster"
	"github.com/chronik-go/chronik/protocol"
	"github.com/chronik-go/chronik/tests/harness/topics"
)

// alterDir sends AlterReplicaLogDirs for one partition.
func (c *cluster) alterDir(n *testcluster.Node, topic string, partition int32, dir string) protocol.Code {
	c.t.Helper()
	response, err := n.Request(&kmsg.AlterReplicaLogDirsRequest{Version: 2, Dirs: []kmsg.AlterReplicaLogDirsRequestDir{{
		Dir: dir, Topics: []kmsg.AlterReplicaLogDirsRequestDirTopic{{Topic: topic, Partitions: []int32{partition}}},
	}}})
	c.must(err)
	return protocol.Code(response.(*kmsg.AlterReplicaLogDirsResponse).Topics[0].Partitions[0].ErrorCode)
}

func (c *cluster) requestMove(n *testcluster.Node, topic string, partition int32, dir string) {
	c.t.Helper()
	if code := c.alterDir(n, topic, partition, dir); code != protocol.None {
		c.t.Fatalf("got %v for moving %s-%d to %s", code, topic, partition, dir)
	}
}

// dirEntry is a partition in a response to DescribeLogDirs.
type dirEntry struct {
	dir string
	kmsg.DescribeLogDirsResponseDirTopicPartition
}

func (c *cluster) describeDirs(n *testcluster.Node) []kmsg.DescribeLogDirsResponseDir {
	c.t.Helper()
	response, err := n.Request(&kmsg.DescribeLogDirsRequest{Version: 5})
	c.must(err)
	return response.(*kmsg.DescribeLogDirsResponse).Dirs
}

// dirEntries returns the replicas and the future replicas of a node, by names such as "orders-0".
func (c *cluster) dirEntries(n *testcluster.Node) (current, future map[string]dirEntry) {
	c.t.Helper()
	current, future = map[string]dirEntry{}, map[string]dirEntry{}
	for _, dir := range c.describeDirs(n) {
		for _, topic := range dir.Topics {
			for _, p := range topic.Partitions {
				if name := fmt.Sprint(topic.Topic, "-", p.Partition); p.IsFuture {
					future[name] = dirEntry{dir.Dir, p}
				} else {
					current[name] = dirEntry{dir.Dir, p}
				}
			}
		}
	}
	return current, future
}

func (c *cluster) dirOf(n *testcluster.Node, name string) string {
	c.t.Helper()
	current, _ := c.dirEntries(n)
	return current[name].dir
}

// otherDirs returns the two disks on which a replica is not.
func (c *cluster) otherDirs(n *testcluster.Node, name string) []string {
	own := c.dirOf(n, name)
	return slices.DeleteFunc([]string{"/disk3", "/disk2", "/disk1"}, func(dir string) bool { return dir == own })
}

// awaitMoves waits until a node has no future replica, and no directory of a partition but those of its replicas.
func (c *cluster) awaitMoves(n *testcluster.Node) {
	c.t.Helper()
	var pending []string
	for end := time.Now().Add(10 * time.Minute); time.Now().Before(end); time.Sleep(500 * time.Millisecond) {
		current, future := c.dirEntries(n)
		pending = slices.Collect(maps.Keys(future))
		for _, disk := range []string{"/disk1", "/disk2", "/disk3"} {
			names, _ := n.Disk.List(disk + "/topics")
			for _, name := range names {
				if current[name].dir != disk {
					pending = append(pending, disk+"/topics/"+name)
				}
			}
		}
		if len(pending) == 0 {
			return
		}
	}
	c.t.Fatalf("node %d still has %v", n.Config.NodeID, pending)
}

func (c *cluster) awaitDir(n *testcluster.Node, name, want string) {
	c.t.Helper()
	if c.awaitMoves(n); c.dirOf(n, name) != want {
		c.t.Fatalf("%s is in %q, want %s", name, c.dirOf(n, name), want)
	}
}

// setBrokerConfig sets a dynamic config of a node, or deletes it if the value is empty.
func (c *cluster) setBrokerConfig(n *testcluster.Node, name, value string) protocol.Code {
	c.t.Helper()
	config := kmsg.IncrementalAlterConfigsRequestResourceConfig{Name: name, Value: &value}
	if value == "" {
		config.Op = kmsg.IncrementalAlterConfigOpDelete
	}
	response, err := n.Request(&kmsg.IncrementalAlterConfigsRequest{
		Resources: []kmsg.IncrementalAlterConfigsRequestResource{{
			ResourceType: kmsg.ConfigResourceTypeBroker, ResourceName: fmt.Sprint(n.Config.NodeID),
			Configs: []kmsg.IncrementalAlterConfigsRequestResourceConfig{config},
		}},
	})
	c.must(err)
	return protocol.Code(response.(*kmsg.IncrementalAlterConfigsResponse).Resources[0].ErrorCode)
}

// withStatus gives a node the HTTP listener that stalledMoves needs.
func withStatus(n *testcluster.Node) { n.Config.Bind.Metrics = "127.0.0.1:0" }

// stalledMoves returns the problem about moves, or "".
func (c *cluster) stalledMoves(n *testcluster.Node) string {
	c.t.Helper()
	client := c.HTTPClient()
	defer client.CloseIdleConnections()
	response, err := client.Get("http://" + n.Running().AdminAddr() + "/admin/status")
	c.must(err)
	defer response.Body.Close()
	var status admin.Status
	c.must(json.NewDecoder(response.Body).Decode(&status))
	for _, alarm := range status.Alarms {
		if strings.Contains(alarm.Key, "move_stalled") {
			return alarm.String()
		}
	}
	return ""
}

// fill writes so many MiB to the one partition of a topic. The bytes are in the keys.
func (c *cluster) fill(topic string, mebibytes int) {
	c.t.Helper()
	client := c.Client(c.t, kgo.ProducerBatchCompression(kgo.NoCompression()))
	defer client.Close()
	for range 4 * mebibytes {
		value := valueOf(topic, 0, c.ends[topic][0])
		record := &kgo.Record{Topic: topic, Key: make([]byte, 256<<10), Value: []byte(value)}
		c.must(client.ProduceSync(c.ctx, record).FirstErr())
		c.ends[topic][0]++
	}
}

// slowMove starts a node's only partition, of 6 MiB, on a move of six seconds, and returns both disks.
func (c *cluster) slowMove(n *testcluster.Node) (from, to string) {
	c.t.Helper()
	c.create("orders", 1)
	c.fill("orders", 6)
	c.setBrokerConfig(n, kafkaconfig.LogDirMoveRate, fmt.Sprint(1<<20))
	from, to = c.dirOf(n, "orders-0"), c.otherDirs(n, "orders-0")[0]
	c.requestMove(n, "orders", 0, to)
	time.Sleep(2 * time.Second)
	return from, to
}

func TestAMoveKeepsItsRateAndShowsItsProgress(t *testing.T) {
	run(t, 1, nil, func(t *testing.T, c *cluster) {
		n := c.Nodes[0]
		from, to := c.slowMove(n)
		current, future := c.dirEntries(n)
		source, copied := current["orders-0"], future["orders-0"]
		if source.dir != from || copied.dir != to || copied.Size < 1<<20 || copied.Size > 3<<20 ||
			copied.OffsetLag != 24-copied.Size/(256<<10) || source.OffsetLag != 0 {
			t.Errorf("after 2 s at 1 MiB/s: got the replica %+v and the future replica %+v", source, copied)
		}
		for range 60 {
			c.produce("orders", 2)
			time.Sleep(100 * time.Millisecond)
		}
		c.awaitDir(n, "orders-0", to)
		c.checkRecords("orders")
	})
}

func TestAReplicaThatIsReassignedDuringItsMoveLeavesNothing(t *testing.T) {
	run(t, 3, nil, func(t *testing.T, c *cluster) {
		n := c.Nodes[0]
		c.createPinned("orders", 1, 1, 2)
		c.fill("orders", 6)
		c.setBrokerConfig(n, kafkaconfig.LogDirMoveRate, fmt.Sprint(64<<10))
		c.requestMove(n, "orders", 0, c.otherDirs(n, "orders-0")[0])
		for _, nodes := range [][]int32{{3, 2}, {1, 2}} {
			time.Sleep(5 * time.Second)
			var request kadm.AlterPartitionAssignmentsReq
			request.Assign("orders", 0, nodes)
			result, err := kadm.NewClient(c.client).AlterPartitionAssignments(c.ctx, request)
			c.must(errors.Join(err, result.Error()))
			c.eventually(time.Minute, func() string {
				current, future := c.dirEntries(n)
				if _, has := current["orders-0"]; has != (nodes[0] == 1) || len(future) > 0 {
					return fmt.Sprintf("with the replicas %v, node 1 has %v and moves %v", nodes, current, future)
				}
				return ""
			})
			c.awaitMoves(n)
			c.produce("orders", 2)
			c.checkRecords("orders")
		}
	})
}

func TestLeadersAndFollowersMoveWhileClientsWrite(t *testing.T) {
	run(t, 3, twoShards, func(t *testing.T, c *cluster) {
		c.create("orders", 3)
		for _, dir := range []string{"/disk3", "/disk1", "/disk2"} {
			for _, n := range c.Nodes { // All replicas of a partition move at the same time.
				for partition := range int32(3) {
					c.requestMove(n, "orders", partition, dir)
					c.produce("orders", 3)
				}
			}
			for _, n := range c.Nodes {
				for partition := range 3 {
					c.awaitDir(n, fmt.Sprint("orders-", partition), dir)
				}
			}
		}
		c.must(c.Nodes[0].Kill())
		c.produce("orders", 3)
		c.checkRecords("orders")
	})
}

func TestAMoveThatIsInterruptedLeavesOneReplica(t *testing.T) {
	// Each returns where the replica ends up.
	for name, interrupt := range map[string]func(c *cluster, n *testcluster.Node, from, to string) string{
		"cancelled": func(c *cluster, n *testcluster.Node, from, _ string) string {
			c.requestMove(n, "orders", 0, from)
			c.must(n.Kill())
			c.must(n.Start())
			return from
		},
		"redirected": func(c *cluster, n *testcluster.Node, _, _ string) string {
			third := c.otherDirs(n, "orders-0")[1]
			c.requestMove(n, "orders", 0, third)
			return third
		},
		"restarted": func(c *cluster, n *testcluster.Node, _, to string) string {
			c.must(n.Stop())
			c.must(n.Start())
			return to
		},
		"deleted and created again": func(c *cluster, n *testcluster.Node, _, to string) string {
			c.must(topics.Delete(c.ctx, c.client, "orders"))
			c.client.PurgeTopicsFromClient("orders")
			c.alterDir(n, "orders", 0, to)
			c.create("orders", 1)
			return to
		},
	} {
		t.Run(name, func(t *testing.T) {
			run(t, 1, nil, func(t *testing.T, c *cluster) {
				n := c.Nodes[0]
				from, to := c.slowMove(n)
				want := interrupt(c, n, from, to)
				c.produce("orders", 3)
				c.awaitDir(n, "orders-0", want)
				c.checkRecords("orders")
			})
		})
	}
}

func TestAlterReplicaLogDirsAnswersAsKafkaDoes(t *testing.T) {
	run(t, 2, nil, func(t *testing.T, c *cluster) {
		n := c.Nodes[0]
		c.create("orders", 1)
		c.must(topics.CreateAssigned(c.ctx, c.client, "elsewhere", [][]int32{{2}}, nil))
		if code := c.setBrokerConfig(n, kafkaconfig.CordonedLogDirs, "/disk9"); code != protocol.InvalidRequest {
			t.Errorf("got %v for cordoning an unknown directory", code)
		}
		c.setBrokerConfig(n, kafkaconfig.CordonedLogDirs, "/disk1")
		for _, test := range []struct {
			topic, dir string
			want       protocol.Code
		}{
			{"orders", "/nowhere", protocol.LogDirNotFound},
			{"orders", "disk2", protocol.LogDirNotFound},
			{"orders", "/disk1", protocol.InvalidReplicaAssignment},
			{"nobody", "/disk2", protocol.UnknownTopicOrPartition},
			{"elsewhere", "/disk2", protocol.ReplicaNotAvailable},
			{"orders", "/disk2/", protocol.None},
		} {
			if got := c.alterDir(n, test.topic, 0, test.dir); got != test.want {
				t.Errorf("%s to %s: got %v, want %v", test.topic, test.dir, got, test.want)
			}
		}
		c.awaitDir(n, "orders-0", "/disk2")
		_, err := c.client.Request(c.ctx, &kmsg.AlterPartitionAssignmentsRequest{
			TimeoutMillis: 10_000, Topics: []kmsg.AlterPartitionAssignmentsRequestTopic{{
				Topic: "elsewhere", Partitions: []kmsg.AlterPartitionAssignmentsRequestTopicPartition{{Replicas: []int32{1}}},
			}},
		})
		c.must(err)
		time.Sleep(5 * time.Second)
		c.awaitDir(n, "elsewhere-0", "/disk2") // /disk3 has fewer replicas.
		c.create("later", 9)
		for _, dir := range c.describeDirs(n) {
			if isHome := dir.Dir == "/disk1"; dir.IsCordoned != isHome || isHome != (len(dir.Topics) == 0) ||
				dir.TotalBytes <= 0 {
				t.Errorf("with /disk1 cordoned: got %+v", dir)
			}
		}
	})
}
