package cluster

import (
	"context"
	"crypto/rand"
	"fmt"
	"slices"
	"strconv"
	"testing"
	"time"

	"github.com/twmb/franz-go/pkg/kerr"
	"github.com/twmb/franz-go/pkg/kgo"
	"github.com/twmb/franz-go/pkg/kmsg"

	"github.com/chronik-go/chronik/tests/harness/lab"
)

// The size of each partition, and the rates at which it is copied in bytes per second. At heldRate a copy
// takes hours, so it is still under way whenever a test looks.
const (
	throttledBytes = 16 << 20
	throttledRate  = 4 << 20
	heldRate       = 1 << 10
)

// alterConfigs has a node set configs as kafka-reassign-partitions --throttle does; an empty value removes one.
func alterConfigs(c *lab.Cluster, n *lab.Node, kind kmsg.ConfigResourceType, name string, configs map[string]string) {
	resource := kmsg.NewIncrementalAlterConfigsRequestResource()
	resource.ResourceType, resource.ResourceName = kind, name
	for key, value := range configs {
		one := kmsg.NewIncrementalAlterConfigsRequestResourceConfig()
		one.Name, one.Value = key, kmsg.StringPtr(value)
		if value == "" {
			one.Op, one.Value = kmsg.IncrementalAlterConfigOpDelete, nil
		}
		resource.Configs = append(resource.Configs, one)
	}
	request := kmsg.NewPtrIncrementalAlterConfigsRequest()
	request.Resources = append(request.Resources, resource)
	c.Until(lab.Patience, "alter the configs of "+name, func(ctx context.Context) error {
		answer, err := n.Ask(ctx, request)
		if err != nil {
			return err
		}
		return kerr.ErrorForCode(answer.(*kmsg.IncrementalAlterConfigsResponse).Resources[0].ErrorCode)
	})
}

// throttle sets the rate of the "leader" or "follower" side on some nodes; 0 removes it.
func throttle(c *lab.Cluster, side string, rate int, nodes ...*lab.Node) {
	value := ""
	if rate > 0 {
		value = strconv.Itoa(rate)
	}
	for _, n := range nodes {
		alterConfigs(c, n, kmsg.ConfigResourceTypeBroker, strconv.Itoa(int(n.ID)),
			map[string]string{side + ".replication.throttled.rate": value})
	}
}

// throttleReplicas names the replicas of a topic to which the rate of a side applies; "" names none.
func throttleReplicas(c *lab.Cluster, side, name, replicas string) {
	alterConfigs(c, c.Node(1), kmsg.ConfigResourceTypeTopic, name,
		map[string]string{side + ".replication.throttled.replicas": replicas})
}

// holdCopies keeps every copy of a topic's partitions from finishing until release is called.
func holdCopies(c *lab.Cluster, name string) (release func()) {
	throttle(c, "leader", heldRate, c.Running()...)
	throttleReplicas(c, "leader", name, "*")
	return func() { throttleReplicas(c, "leader", name, "") }
}

// TestThrottledReplicasAreCopiedSlowly throttles either side of a copy. While the copy is under way, its
// partition acknowledges records and a partition that is not throttled is moved completely. The copy ends
// when the throttle is removed.
func TestThrottledReplicasAreCopiedSlowly(t *testing.T) {
	parallel(t)
	// Both old replicas are throttled on the leader's side, because either may lead.
	t.Run("leader", func(t *testing.T) { throttled(t, "leader", "0:1,0:2,1:1,1:2", 1, 2) })
	t.Run("follower", func(t *testing.T) { throttled(t, "follower", "0:3,1:3", 3) })
}

// throttled moves three partitions from node 2 to node 3. The given replicas are those of the first two.
func throttled(t *testing.T, side, replicas string, ids ...int32) {
	parallel(t)
	const measured, held, free = 0, 1, 2
	c := newCluster(t, lab.Options{Warnings: []string{linkLost, controllerLost}})
	c.StartAll()
	c.CreateAssigned(topic, [][]int32{{1, 2}, {1, 2}, {1, 2}})
	c.AwaitInSync(lab.Patience, topic)
	client := c.Client(c.Node(1), kgo.DefaultProduceTopic(topic), kgo.RecordPartitioner(kgo.ManualPartitioner()),
		kgo.ProducerBatchCompression(kgo.NoCompression()))
	for p := range int32(3) {
		writeBytes(t, client, p, throttledBytes/(512<<10), 512<<10)
	}
	move := func(partition int32) time.Time {
		t.Helper()
		begun := time.Now()
		if err := c.Reassign(client, topic, map[int32][]int32{partition: {1, 3}}); err != nil {
			t.Fatal(err)
		}
		return begun
	}
	var nodes []*lab.Node
	for _, id := range ids {
		nodes = append(nodes, c.Node(id))
	}
	throttleReplicas(c, side, topic, replicas)

	throttle(c, side, throttledRate, nodes...)
	begun := move(measured)
	awaitReplicas(c, measured, 1, 3)
	took, least := time.Since(begun), time.Duration(throttledBytes)*time.Second/throttledRate
	speedRow(t, fmt.Sprintf("%d MiB moved, %s throttled to %d MiB/s", throttledBytes>>20, side, throttledRate>>20),
		least.String(), took > least*9/10 && took < 3*least, "%s", show(took))

	throttle(c, side, heldRate, nodes...)
	begun = move(held)
	for range 20 {
		writeBytes(t, client, held, 1, 1<<10) // Two replicas in sync have the record, whatever the third one does.
	}
	timeRow(t, "20 records written beside a copy whose "+side+" is throttled", 3*time.Second, time.Since(begun))
	begun = move(free)
	awaitReplicas(c, free, 1, 3)
	timeRow(t, "a partition moved beside a copy whose "+side+" is throttled", 4*time.Second, time.Since(begun))
	if under := reassigning(c, client)[topic]; !slices.Contains(under, held) {
		t.Errorf("got the partitions %d under way, want %d, whose copy takes hours", under, held)
	}
	throttle(c, side, 0, nodes...)
	awaitReplicas(c, held, 1, 3)
}

// writeBytes writes records of random bytes to a partition and waits until they are acknowledged.
func writeBytes(t *testing.T, client *kgo.Client, partition int32, records, bytes int) {
	t.Helper()
	value := make([]byte, bytes)
	_, _ = rand.Read(value) // It never fails.
	var all []*kgo.Record
	for range records {
		all = append(all, &kgo.Record{Partition: partition, Value: value})
	}
	ctx, cancel := context.WithTimeout(t.Context(), lab.Patience)
	defer cancel()
	if err := client.ProduceSync(ctx, all...).FirstErr(); err != nil {
		t.Fatal(err)
	}
}

// awaitReplicas returns when a partition lives on these nodes, and all of them have it.
func awaitReplicas(c *lab.Cluster, partition int32, replicas ...int32) {
	c.Until(lab.Patience, "reassigned", func(ctx context.Context) error {
		view, err := c.Node(1).View(ctx, topic)
		if err != nil {
			return err
		}
		p := view[topic][partition]
		inSync := slices.Sorted(slices.Values(p.InSync))
		if !slices.Equal(p.Replicas, replicas) || !slices.Equal(inSync, replicas) {
			return fmt.Errorf("partition %d lives on %d, in sync %d", partition, p.Replicas, p.InSync)
		}
		return nil
	})
}

// TestMovesOfTheReconcilerAreThrottled drains a node at a rate at which its replica takes an hour. The move
// occupies no slot of other transfers, and it completes when producers write more than it has left to copy.
func TestMovesOfTheReconcilerAreThrottled(t *testing.T) {
	parallel(t)
	const drained, free, records, bytes = 0, 1, 8, 512 << 10
	c := newCluster(t, lab.Options{Nodes: 4, Warnings: []string{linkLost, controllerLost, removed, refused},
		Env: []string{
			"CHRONIK_RECONCILER_MOVE_RATE=1KiB", "CHRONIK_RECONCILER_AUTOMATIC_MOVES=off", "CHRONIK_LIMITS_CATCHUPS=1",
		}})
	c.StartAll()
	awaitBrokers(c, 4)
	c.CreateAssigned(topic, [][]int32{{1}, {1}})
	client := c.Client(c.Node(1), kgo.DefaultProduceTopic(topic), kgo.RecordPartitioner(kgo.ManualPartitioner()),
		kgo.ProducerBatchCompression(kgo.NoCompression()))
	fillAndMove := func(partition int32, to ...int32) {
		writeBytes(t, client, partition, records, bytes)
		if err := c.Reassign(client, topic, map[int32][]int32{partition: to}); err != nil {
			t.Fatal(err)
		}
		awaitReplicas(c, partition, to...)
	}
	fillAndMove(drained, 1, 2, 4)
	c.Until(lab.Patience, "the drain begins", func(context.Context) error {
		out, err := c.Node(1).Command("cluster", "remove-node", "4", "--within", "1s")
		if !slices.Contains(reassigning(c, client)[topic], drained) {
			return fmt.Errorf("nothing moves: %v\n%s", err, out)
		}
		return nil
	})
	fillAndMove(free, 1, 2, 3)
	if sizes, err := c.Node(3).Sizes(t.Context(), topic); err != nil || sizes[drained] > bytes {
		t.Fatalf("the throttled replica has %d bytes already: %v", sizes[drained], err)
	}
	c.Until(lab.Patience, "the move completes", func(ctx context.Context) error {
		writeBytes(t, client, drained, 1, bytes)
		lab.Pass(ctx, 100*time.Millisecond)
		if under := reassigning(c, client)[topic]; len(under) > 0 {
			return fmt.Errorf("the partitions %d are moving", under)
		}
		return nil
	})
	awaitReplicas(c, drained, 1, 2, 3)
}
