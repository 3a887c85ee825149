package costs

import (
	"slices"
	"sync/atomic"
	"testing"
	"testing/synctest"
	"time"

	"github.com/prometheus/client_golang/prometheus"
	"github.com/twmb/franz-go/pkg/kerr"
	"github.com/twmb/franz-go/pkg/kmsg"

	"github.com/chronik-go/chronik/actors/kit"
	"github.com/chronik-go/chronik/chroniktest/testcluster"
	"github.com/chronik-go/chronik/storage/vfs"
)

const topic = "orders"

// countedNode is a single node that counts its work.
type countedNode struct {
	*testcluster.Node
	t                                  *testing.T
	registry                           *prometheus.Registry
	topicID                            [16]byte
	messages, spawns, syncs, readBytes atomic.Int64
}

// startNode starts a node, and creates the topic unless partitions is 0.
func startNode(t *testing.T, partitions int32, configure ...func(*testcluster.Node)) *countedNode {
	n := &countedNode{t: t, registry: prometheus.NewRegistry()}
	testcluster.Start(t, 1, append(configure, func(node *testcluster.Node) {
		n.Node, node.Metrics, node.Inject = node, n.registry, n.countOperation
		node.Trace = func(_ kit.Address, message any) {
			if n.messages.Add(1); message == any(kit.Started{}) {
				n.spawns.Add(1)
			}
		}
	})...)
	if partitions > 0 {
		request := kmsg.NewPtrCreateTopicsRequest()
		request.Version = 7
		request.Topics = []kmsg.CreateTopicsRequestTopic{{Topic: topic, NumPartitions: partitions, ReplicationFactor: 1}}
		created := n.connect().ask(request).(*kmsg.CreateTopicsResponse).Topics[0]
		must(t, kerr.ErrorForCode(created.ErrorCode))
		n.topicID = created.TopicID
	}
	return n
}

// onDisk gives a node real files, since a disk in memory allocates, and has no descriptors for sendfile.
func onDisk(t *testing.T) func(*testcluster.Node) {
	return func(node *testcluster.Node) {
		node.UseDirectory(t.TempDir())
		node.FS = vfs.OS()
	}
}

func (n *countedNode) countOperation(op vfs.Op) error {
	switch op.Kind {
	case vfs.OpSync, vfs.OpSyncDir:
		n.syncs.Add(1)
	case vfs.OpRead:
		n.readBytes.Add(int64(op.Length))
	}
	return nil
}

func (n *countedNode) metric(name string) float64 {
	families, err := n.registry.Gather()
	must(n.t, err)
	for _, family := range families {
		if family.GetName() == name {
			return family.Metric[0].GetCounter().GetValue()
		}
	}
	n.t.Fatalf("the node has no metric %s", name)
	return 0
}

// median returns the usual result of a count. The first run sets things up, and a goroutine that the runtime
// preempts can split or merge a batch of work.
func median(count func() int64) float64 {
	results := make([]int64, 15)
	for i := range results {
		results[i] = count()
	}
	slices.Sort(results)
	return float64(results[len(results)/2])
}

// increase returns how much an operation usually adds to a counter, with all the work that it sets off.
func increase(counter *atomic.Int64, operation func()) float64 {
	time.Sleep(time.Second)
	return median(func() int64 {
		synctest.Wait()
		before := counter.Load()
		operation()
		synctest.Wait()
		return counter.Load() - before
	})
}
