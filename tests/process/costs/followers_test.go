package costs

import (
	"sync/atomic"
	"testing"
	"testing/synctest"
	"time"

	"github.com/twmb/franz-go/pkg/kerr"
	"github.com/twmb/franz-go/pkg/kmsg"

	"github.com/chronik-go/chronik/actors/kit"
	"github.com/chronik-go/chronik/chroniktest/testcluster"
	"github.com/chronik-go/chronik/raftactor/group"
)

// steadyPause lies between the requests of a producer that sends several in each tick of the Raft groups.
const steadyPause, steadyRequests = group.TickEvery / 5, 50

// startThree returns the leader and a follower of a partition on three nodes, and counts the commit indexes
// that the replicas get in a message of their own.
func startThree(t *testing.T, commits *atomic.Int64) (leader, follower *countedNode) {
	c := testcluster.Start(t, 3, func(node *testcluster.Node) {
		node.Trace = func(_ kit.Address, message any) {
			if turn, is := message.(kit.Batch); is {
				for _, message := range turn.Messages {
					if _, is := message.(group.Commit); is {
						commits.Add(1)
					}
				}
			}
		}
	})
	leader, follower = &countedNode{Node: c.Nodes[0], t: t}, &countedNode{Node: c.Nodes[1], t: t}
	request := kmsg.NewPtrCreateTopicsRequest()
	request.Version, request.Topics = 7, []kmsg.CreateTopicsRequestTopic{{
		Topic: topic, NumPartitions: -1, ReplicationFactor: -1,
		ReplicaAssignment: []kmsg.CreateTopicsRequestTopicReplicaAssignment{{Replicas: []int32{1, 2, 3}}},
	}}
	created := leader.connect().ask(request).(*kmsg.CreateTopicsResponse).Topics[0]
	must(t, kerr.ErrorForCode(created.ErrorCode))
	follower.topicID = created.TopicID
	time.Sleep(time.Second)
	return leader, follower
}

func steadily(operation func()) {
	for range steadyRequests {
		operation()
		time.Sleep(steadyPause)
		synctest.Wait()
	}
}

func commitNotices(t *testing.T) float64 {
	var commits atomic.Int64
	leader, _ := startThree(t, &commits)
	produce := leader.producer(smallValue)
	steadily(produce)
	return median(func() int64 {
		before := commits.Load()
		steadily(produce)
		return commits.Load() - before
	}) / steadyRequests
}

func followerDelay(t *testing.T) (milliseconds float64) {
	leader, follower := startThree(t, new(atomic.Int64))
	produce, consumer := leader.producer(smallValue), follower.reader(1)
	consumer.request.Rack = "near"
	steadily(func() {
		begun := time.Now()
		produce() // The reader is busy meanwhile, and does not wait at the follower.
		consumer.beginFetch()
		consumer.endFetch()
		milliseconds = max(milliseconds, float64(time.Since(begun).Milliseconds()))
	})
	return milliseconds
}
