package embedding

import (
	"sync/atomic"
	"testing"
	"testing/synctest"
	"time"

	"github.com/asynkron/protoactor-go/actor"

	"github.com/chronik-go/chronik/actors/broker"
	"github.com/chronik-go/chronik/actors/memnet"
	"github.com/chronik-go/chronik/storage/vfs"
)

// abort ends a member as the end of its process does: it sends no further request.
func abort(p *program, member *actor.PID) {
	expectError(p.t, ask[broker.Stopped](p, member, broker.Stop{Within: -1}).Err, "before it had left")
}

func partitionsOf(p *program, member *actor.PID) int {
	return len(ask[broker.MemberStatus](p, member, broker.Describe{}).Partitions)
}

func expectWithin(t *testing.T, limit time.Duration, what string, holds func() bool) {
	t.Helper()
	began := time.Now()
	eventually(t, what, holds)
	if took := time.Since(began); took > limit {
		t.Errorf("it took %v until %s, want at most %v", took, what, limit)
	} else {
		t.Logf("it took %v until %s", took, what)
	}
}

func TestRestartedProcessGetsItsPartitionsBackAtOnce(t *testing.T) {
	inBothModes(t, func(t *testing.T, options broker.GroupOptions) {
		disk, topic := vfs.NewMem(), broker.WithTopic("orders", 4)
		p := spawnNode(t, memnet.New(), 1, 1, disk, topic)
		var got collector
		members := []*actor.PID{p.group(options, got.handle), p.group(options, got.handle)}
		awaitMembers(p, 2)
		for _, member := range members {
			expectCaughtUp(p, member)
			abort(p, member)
		}
		p.sendNumbers("orders", 0, 200)
		ask[broker.Stopped](p, p.kafka, broker.Stop{Within: -1})

		p = spawnNode(t, memnet.New(), 1, 1, disk, topic)
		p.group(options, got.handle)
		p.group(options, got.handle)
		expectWithin(t, 2*time.Second, "all records have arrived", func() bool { return len(got.all()) >= 200 })
		got.expectNumbers(t, 0, 200)
	})
}

func TestStopHandsOverUnlessTheInstanceIDIsExplicit(t *testing.T) {
	synctest.Test(t, func(t *testing.T) {
		server := startCluster(t, 1, broker.WithTopic("orders", 6))[0]
		p, _ := connectRemote(server, broker.RemoteOptions{})
		var got collector
		static := billing
		static.InstanceID = "till-7"
		stays, leaves, returns := p.group(billing, got.handle), server.group(billing, got.handle), p.group(static, got.handle)
		awaitMembers(server, 3)
		must(t, ask[broker.Stopped](server, leaves, broker.Stop{}).Err)
		expectWithin(t, 6*time.Second, "the others have its partitions", func() bool {
			return partitionsOf(p, stays) == 3 && partitionsOf(p, returns) == 3
		})
		for _, within := range []time.Duration{0, -1} {
			ask[broker.Stopped](p, returns, broker.Stop{Within: within})
			if time.Sleep(15 * time.Second); partitionsOf(p, stays) != 3 {
				t.Error("the partitions of the static member have moved")
			}
			returns = p.group(static, got.handle)
			expectWithin(t, 2*time.Second, "it has its partitions", func() bool { return partitionsOf(p, returns) == 3 })
		}
	})
}

func TestNewerOfTwoMembersWithOneInstanceIDWins(t *testing.T) {
	synctest.Test(t, func(t *testing.T) {
		p, events := startOrders(t, 0)
		var olderGot, newerGot collector
		static := billing
		static.InstanceID = "till-7"
		older := p.group(static, olderGot.handle)
		expectCaughtUp(p, older)
		newer := p.group(static, newerGot.handle)
		time.Sleep(6 * time.Second)
		for n := range 12 {
			expectError(t, ask[broker.Ready](p, older, broker.Await{}).Err, "same instance id till-7")
			must(t, ask[broker.Ready](p, newer, broker.Await{}).Err)
			p.sendNumbers("orders", n, n+1)
			time.Sleep(5 * time.Second)
		}
		newerGot.expectNumbers(t, 0, 12)
		if len(olderGot.all()) > 0 || len(events.of(broker.RequestFailed)) == 0 {
			t.Errorf("the older member got %d records, and the events are %+v", len(olderGot.all()), events.events)
		}
		must(t, ask[broker.Stopped](p, newer, broker.Stop{}).Err)
		p.sendNumbers("orders", 12, 20)
		olderGot.expectNumbers(t, 12, 20)
		expectCaughtUp(p, older)
	})
}

func TestRestartedWorkersGetTheirPartitionsBackAtOnce(t *testing.T) {
	synctest.Test(t, func(t *testing.T) {
		p := startCluster(t, 1, broker.WithTopic("orders", 6))[0]
		var done atomic.Int64
		workers := broker.Workers(p.kafka, broker.WorkerOptions{
			Name: "mail", Topics: []string{"orders"}, Worker: actor.PropsFromFunc(func(c actor.Context) {
				if job, is := c.Message().(broker.Job); is {
					done.Add(1)
					c.Respond(job.Done())
				}
			}),
		})
		first := p.system.Root.Spawn(workers)
		time.Sleep(20 * time.Second)
		abort(p, first)
		time.Sleep(time.Second)
		p.sendNumbers("orders", 0, 300)
		p.system.Root.Spawn(workers)
		expectWithin(t, 2*time.Second, "all jobs are done", func() bool { return done.Load() >= 300 })
	})
}
