package embedding

import (
	"fmt"
	"slices"
	"testing"
	"testing/synctest"
	"time"

	"github.com/asynkron/protoactor-go/actor"
	"github.com/twmb/franz-go/pkg/kerr"
	"github.com/twmb/franz-go/pkg/kmsg"

	"github.com/chronik-go/chronik/actors/broker"
	"github.com/chronik-go/chronik/actors/memnet"
	"github.com/chronik-go/chronik/actors/ops/admin"
	"github.com/chronik-go/chronik/internal/adminclient/nodeapi"
	"github.com/chronik-go/chronik/storage/vfs"
)

const adminKey = "key of the test"

// withAdminAPI also keeps the state of groups on all nodes, so that it outlasts the loss of a minority.
func withAdminAPI(o *broker.Options) {
	o.Config.Bind.Metrics, o.Config.Admin.APIKey = fmt.Sprintf("localhost:%d", 10000+o.Config.NodeID), adminKey
	nodes := int32(len(o.Config.Peers))
	o.Config.Groups.OffsetsReplication, o.Config.Transactions.StateReplication = nodes, nodes
}

// forceRemove removes nodes that are down, with an unclean recovery of their partitions.
func forceRemove(p *program, nodes ...int32) {
	api := nodeapi.At("http://localhost:10001", adminKey, nil)
	api.DialEachRequest(p.network.DialContext)
	eventually(p.t, "the nodes are removed", func() bool {
		nodes = slices.DeleteFunc(nodes, func(id int32) bool {
			changed, err := api.Change(p.t.Context(), admin.RemoveNode{ID: id, Force: true, SilenceMs: 5000})
			must(p.t, err)
			time.Sleep(time.Second)
			return !changed.UnderWay
		})
		return len(nodes) == 0
	})
}

// The group has consumed 100 records, and the surviving replica has 40 of them. The new records reach beyond
// the group's offset, so only their leader epoch shows the truncation.
func TestUncleanRecoverySkipsNoNewRecord(t *testing.T) {
	inBothModes(t, func(t *testing.T, options broker.GroupOptions) {
		network, disks := memnet.New(), make([]vfs.FS, 5)
		var programs []*program
		for i := range disks {
			disks[i] = vfs.NewMem()
			programs = append(programs, spawnNode(t, network, i+1, 5, disks[i], withAdminAPI))
		}
		for _, p := range programs {
			must(t, ask[broker.Ready](p, p.kafka, broker.Await{}).Err)
		}
		kill := func(node int) { ask[broker.Stopped](programs[node-1], programs[node-1].kafka, broker.Stop{Within: -1}) }
		p, events := programs[0], programs[0].groupEvents()
		create := kmsg.CreateTopicsRequest{TimeoutMillis: 10_000, Topics: []kmsg.CreateTopicsRequestTopic{{
			Topic: "orders", NumPartitions: -1, ReplicationFactor: -1,
			ReplicaAssignment: []kmsg.CreateTopicsRequestTopicReplicaAssignment{{Replicas: []int32{4, 5, 3}}},
		}}}
		created, err := create.RequestWith(t.Context(), p.client())
		must(t, err)
		must(t, kerr.ErrorForCode(created.Topics[0].ErrorCode))

		var runningGot, stoppedGot collector
		other := options
		other.Name = "mail"
		running, stopped := p.group(options, runningGot.handle), p.group(other, stoppedGot.handle)
		p.sendNumbers("orders", 0, 40)
		runningGot.expectNumbers(t, 0, 40)
		kill(3)
		p.sendNumbers("orders", 40, 100)
		runningGot.expectNumbers(t, 0, 100)
		stoppedGot.expectNumbers(t, 0, 100)
		expectCaughtUp(p, running)
		expectCaughtUp(p, stopped)
		must(t, ask[broker.Stopped](p, stopped, broker.Stop{}).Err)
		kill(4)
		kill(5)
		spawnNode(t, network, 3, 5, disks[2], withAdminAPI)
		time.Sleep(20 * time.Second)
		forceRemove(p, 4, 5)

		programs[1].sendNumbers("orders", 100, 300)
		p.group(other, stoppedGot.handle)
		runningGot.expectNumbers(t, 0, 300)
		stoppedGot.expectNumbers(t, 0, 300)
		expectCaughtUp(p, running)
		if lost := events.of(broker.RecordsLost); len(lost) != 2 || lost[0].Offset != 40 || lost[1].Offset != 40 {
			t.Errorf("got the events %+v, want one at offset 40 for each group", lost)
		}
	})
}

func TestLossOfTheOnlyReplicaSkipsNoNewRecord(t *testing.T) {
	synctest.Test(t, func(t *testing.T) {
		programs := startCluster(t, 3, withAdminAPI)
		p := programs[0]
		p.placeTopic("orders", 3)
		p.sendNumbers("orders", 0, 100)
		// One group runs throughout. Of the others, one returns to a shorter log, and one to a longer log.
		got := make([]collector, 3)
		start := func(i int) *actor.PID {
			return p.group(broker.GroupOptions{Name: fmt.Sprint("group-", i), Topics: billing.Topics}, got[i].handle)
		}
		for i := range got {
			group := start(i)
			if expectCaughtUp(p, group); i > 0 {
				must(t, ask[broker.Stopped](p, group, broker.Stop{}).Err)
			}
		}
		ask[broker.Stopped](programs[2], programs[2].kafka, broker.Stop{Within: -1})
		forceRemove(p, 3)
		programs[1].sendNumbers("orders", 100, 130)
		start(1)
		got[1].expectNumbers(t, 0, 130)
		programs[1].sendNumbers("orders", 130, 400)
		start(2)
		for i := range got {
			got[i].expectNumbers(t, 0, 400)
		}
	})
}
