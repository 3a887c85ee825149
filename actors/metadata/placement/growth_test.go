package placement_test

import (
	"fmt"
	"testing"
	"time"

	"github.com/chronik-go/chronik/actors/metadata/controller"
	"github.com/chronik-go/chronik/actors/metadata/image"
	"github.com/chronik-go/chronik/actors/metadata/image/kafkaconfig"
	"github.com/chronik-go/chronik/actors/metadata/metadatapb"
	"github.com/chronik-go/chronik/actors/metadata/placement"
)

// unconfigured has the static configs of a first node that sets only the factor of the transaction state.
var unconfigured = map[string]string{
	kafkaconfig.OffsetsReplication: "1", kafkaconfig.TransactionsReplication: "1",
	kafkaconfig.Unconfigured: kafkaconfig.DefaultReplicationFactor + " " + kafkaconfig.OffsetsReplication,
}

func (c *cluster) createSoleCopies(topics ...string) {
	for _, name := range topics {
		c.do(controller.CreateTopic{Name: name, Partitions: 6, ReplicationFactor: 1})
	}
}

func (c *cluster) expectFactor(want int, topics ...string) {
	c.Helper()
	c.settle()
	for _, name := range topics {
		for _, p := range c.image.Topic(name).Partitions {
			if len(p.Replicas) != want {
				c.Fatalf("%s-%d is on %v, want %d replicas", name, p.Index, p.Brokers(), want)
			}
		}
	}
}

func TestInternalTopicsGrowFirstAndWithinTheLimit(t *testing.T) {
	internal := []string{image.OffsetsTopic, image.AuditTopic, image.SchemasTopic, image.ImportTopic}
	for limit := 1; limit <= 5; limit++ {
		c := newCluster(t, "-")
		c.settings.MovesPerNode = limit
		c.createSoleCopies(append(internal, image.TransactionsTopic, "orders", "Asked")...)
		c.join("--")
		c.do(controller.AddReplicas{Topics: []string{"Asked"}})
		for _, move := range c.round().Moves {
			if move.Reason != image.ForGrowth || move.Start && move.Topic.Name == "Asked" {
				t.Fatalf("%s moves for %v", move.Topic.Name, move.Reason)
			}
		}
		if c.complete(); c.copied == 0 || c.copied > limit {
			t.Errorf("%d replicas were copied at once, want 1 to %d", c.copied, limit)
		}
		c.expectFactor(3, append(internal, "Asked")...)
		c.expectFactor(1, image.TransactionsTopic, "orders")
	}
}

func TestARequestForReplicasOutlastsMissingNodes(t *testing.T) {
	c := newCluster(t, "-")
	c.settings.Automatic = false
	c.createSoleCopies(image.OffsetsTopic, "orders")
	c.join("-")
	c.expectObstacle("__consumer_offsets lack replicas, because automatic moves are off")
	c.do(controller.AddReplicas{})
	c.do(controller.CreatePartitions{Topic: "orders", Count: 8})
	c.createSoleCopies("later")
	c.round()
	c.down[2] = time.Minute
	c.expectObstacle("orders lack replicas, because a node is down")
	if got, topics := placement.Growing(c.image); got != 14 || len(topics) != 2 || c.image.Format() != image.PolicyFormat {
		t.Errorf("%d partitions wait in format %d", got, c.image.Format())
	}
	c.down[2] = 0
	c.expectFactor(2, image.OffsetsTopic, "orders")
	if got, _ := placement.Growing(c.image); got != 0 {
		t.Error("partitions wait for a node that the cluster does not have")
	}
	c.join("--")
	c.expectFactor(3, image.OffsetsTopic, "orders")
	c.expectFactor(1, "later")
}

func TestGrowthYieldsToTheOperator(t *testing.T) {
	c := newCluster(t, "---")
	c.createSoleCopies(image.OffsetsTopic, image.AuditTopic, "lowered", "drained")
	c.do(controller.AddReplicas{})
	for index := range int32(6) {
		for _, name := range []string{image.AuditTopic, "lowered"} {
			c.do(controller.ReassignPartition{Topic: name, Partition: index, Brokers: []int32{1}})
		}
	}
	c.expectFactor(1, image.AuditTopic, "lowered")
	c.expectObstacle("__chronik_audit lack replicas, because a client")
	c.do(controller.Drain{Broker: 3, FewerReplicas: true})
	c.expectFactor(2, image.OffsetsTopic, "drained")
	c.join("-")
	c.expectFactor(3, image.OffsetsTopic)
	c.expectFactor(2, "drained")
}

func (c *cluster) exclude(id int32) {
	c.image, _ = c.image.Apply(&metadatapb.Command{Kind: &metadatapb.Command_AlterConfig{
		AlterConfig: &metadatapb.AlterConfig{
			Resource: metadatapb.Resource_RESOURCE_BROKER, Name: fmt.Sprint(image.PolicyBroker),
			Set: map[string]string{fmt.Sprint(image.PolicyExcluded, id): "true"},
		},
	}})
}

func TestAnExcludedNodeIsTheLastResortAndStallsNothing(t *testing.T) {
	c := newCluster(t, "---")
	c.exclude(3)
	c.createSoleCopies(image.OffsetsTopic)
	c.create(6, 2, nil)
	if c.expectObstacle("unable to keep the policy"); c.image.AssignedTo(3) != (image.Assigned{}) {
		t.Errorf("the excluded node has %+v", c.image.AssignedTo(3))
	}
	c.create(30, 3, oneGiB)
	c.join("-")
	c.settle()
	if shares := c.shares(); shares[3].replicas != 30 || shares[3].leaders != 0 || shares[4].bytes != 20*gib {
		t.Errorf("the excluded node has %+v, and the new one %+v", shares[3], shares[4])
	}
}

func TestOnlyTopicsFromBeforeTheGrowthKeepTheirMinInsync(t *testing.T) {
	c := newCluster(t, "--")
	older := c.create(1, 2, nil)
	c.join("-")
	newer := c.create(1, 2, nil)
	c.settle()
	static := map[string]string{
		kafkaconfig.Unconfigured: kafkaconfig.DefaultReplicationFactor + " " + kafkaconfig.MinInsyncReplicas,
	}
	for name, want := range map[string]string{older: "1", newer: "2"} {
		layers := kafkaconfig.LayersOf(c.image, 1, static, c.image.Topic(name))
		got, grown := layers.TopicValue(kafkaconfig.MinInsyncReplicas), kafkaconfig.EffectiveTopic(layers).MinInsyncGrown
		if got != want || grown != (name == older) {
			t.Errorf("%s: got %s (grown: %t), want %s", name, got, grown, want)
		}
	}
}
