package txn

import (
	"context"
	"fmt"
	"math/rand/v2"
	"sync"
	"sync/atomic"
	"testing"

	"github.com/twmb/franz-go/pkg/kmsg"

	"github.com/chronik-go/chronik/tests/harness/lab"
)

// groupInstances is to how many instances a streams group grows.
const groupInstances = 6

// linesPerStep is how many lines are written between two changes of the number of instances.
const linesPerStep = 600

// TestAStreamsGroupCountsWordsOnce has an application whose tasks the brokers give out grow from one
// instance to six and shrink back, some of them killed, while lines are written. Each word must be counted
// once; see TestEveryWordIsCountedOnce.
func TestAStreamsGroupCountsWordsOnce(t *testing.T) {
	t.Parallel()
	path := programPath(t, "count-in-group")
	random := seeded(t)
	a := &counting{t: t, path: path, id: "in-group", dir: t.TempDir(), instances: make([]slot, groupInstances)}
	a.c = running(t, wordPartitions, linesTopic, totalsTopic)
	t.Cleanup(a.end)
	hurryGroups(t, a.c)
	a.start(0)
	var done atomic.Bool
	var working sync.WaitGroup
	var lines int64
	var counts map[string]int64
	feeding := rand.New(rand.NewPCG(random.Uint64(), 0))
	working.Go(func() { lines, counts = a.feed(feeding, &done) })
	a.await()
	pause := func() {
		awaitMore(t, a.c, &a.fed, linesPerStep)
		lab.Pass(t.Context(), lab.Soak(t)/(2*groupInstances))
	}
	for number := 1; number < groupInstances; number++ {
		pause()
		a.start(number)
		if number%2 == 0 {
			dead := random.IntN(number)
			a.instances[dead].get().kill()
			a.crashes++
			a.start(dead)
		}
	}
	a.c.Until(lab.Patience, "each task with a state has a copy on another process", a.copied)
	for number := groupInstances - 1; number > 0; number-- {
		if one := a.instances[number].get(); number%2 == 0 {
			one.kill()
			a.crashes++
		} else if err := one.stop(); err != nil {
			t.Error(err)
		}
		pause()
	}
	done.Store(true)
	working.Wait()
	a.c.Until(lab.Patience, "all lines are taken", func(ctx context.Context) error {
		return taken(ctx, a.c, a.id, linesTopic, lines)
	})
	a.awaitTotals(counts)
	if err := a.instances[0].get().stop(); err != nil {
		t.Error(err)
	}
	a.check(counts)
	t.Logf("%d lines; %d instances crashed, %d threads began anew", lines, a.crashes, a.replaced.Load())
}

// hurryGroups has streams groups notice within seconds that a member is dead, and keep a copy of each state.
func hurryGroups(t *testing.T, c *lab.Cluster) {
	t.Helper()
	r := kmsg.NewPtrIncrementalAlterConfigsRequest()
	all := kmsg.NewIncrementalAlterConfigsRequestResource()
	all.ResourceType = kmsg.ConfigResourceTypeBroker
	for name, value := range map[string]string{
		"group.streams.session.timeout.ms": "4000", "group.streams.heartbeat.interval.ms": "400",
		"group.streams.initial.rebalance.delay.ms": "500", "group.streams.num.standby.replicas": "1",
	} {
		one := kmsg.NewIncrementalAlterConfigsRequestResourceConfig()
		one.Name, one.Value = name, &value
		all.Configs = append(all.Configs, one)
	}
	r.Resources = append(r.Resources, all)
	c.Until(lab.Patience, "the brokers take their configs", func(ctx context.Context) error {
		answer, err := c.Running()[0].Ask(ctx, r)
		if err != nil {
			return err
		}
		if one := answer.(*kmsg.IncrementalAlterConfigsResponse).Resources[0]; one.ErrorCode != 0 {
			return fmt.Errorf("code %d: %s", one.ErrorCode, *one.ErrorMessage)
		}
		return nil
	})
}

// copied reports whether members keep a copy of the state of each task that counts.
func (a *counting) copied(ctx context.Context) error {
	r := kmsg.NewPtrStreamsGroupDescribeRequest()
	r.Groups = []string{a.id}
	var last error
	for _, n := range a.c.Running() {
		answer, err := n.Ask(ctx, r)
		if err != nil {
			last = err
			continue
		}
		group := &answer.(*kmsg.StreamsGroupDescribeResponse).Groups[0]
		if group.ErrorCode != 0 {
			last = fmt.Errorf("code %d", group.ErrorCode)
			continue
		}
		standbys := 0
		for i := range group.Members {
			for _, part := range group.Members[i].Assignment.StandbyTasks {
				standbys += len(part.Partitions)
			}
		}
		if group.State != "Stable" || standbys < wordPartitions {
			return fmt.Errorf("the group is %s, with %d standbys of %d members", group.State, standbys, len(group.Members))
		}
		return nil
	}
	return last
}
