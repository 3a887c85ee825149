package placement_test

import (
	"math/rand/v2"
	"testing"
	"time"

	"github.com/chronik-go/chronik/actors/metadata/controller"
	"github.com/chronik-go/chronik/actors/metadata/image"
)

func TestMovesEndAfterRandomEventsDuringMoves(t *testing.T) {
	eachSeed(t, func(t *testing.T, rng *rand.Rand) {
		racks := []string{"---", "-----", "aabc", "aabbcc", "aaabc", "aabb", "abcd"}[rng.IntN(7)]
		c := newCluster(t, racks)
		for replicas := range 3 {
			c.create(1+rng.IntN(10), replicas+1, uneven(rng))
		}
		for range 25 {
			c.randomEvent(rng, racks)
			if c.round(); rng.IntN(3) == 0 {
				c.complete()
			}
		}
		c.settle()
		clear(c.down)
		for _, broker := range c.image.Brokers() {
			c.do(controller.SetMaintenance{Broker: broker.ID})
		}
		if plan := c.settle(); len(plan.Moves) > 0 || c.image.Balancing() != image.NotBalancing {
			t.Errorf("all nodes run, but the balancing is %d and these moves wait: %+v", c.image.Balancing(), plan.Moves)
		}
	})
}

// randomEvent changes a node, or makes a request that the controller may refuse.
func (c *cluster) randomEvent(rng *rand.Rand, racks string) {
	brokers := c.image.Brokers()
	id := brokers[rng.IntN(len(brokers))].ID
	requests := []any{
		controller.Drain{Broker: id, FewerReplicas: rng.IntN(2) == 0}, controller.CancelDrain{Broker: id},
		controller.SetMaintenance{Broker: id, On: rng.IntN(2) == 0, ForRestart: rng.IntN(2) == 0},
		controller.Rebalance{},
	}
	switch rng.IntN(8) {
	case 0:
		c.down[id] = []time.Duration{time.Second, time.Minute, time.Hour}[rng.IntN(3)]
	case 1:
		clear(c.down)
	case 2:
		c.join(string(racks[rng.IntN(len(racks))]))
	case 3:
		for _, broker := range brokers {
			c.disks[broker.ID] = c.shares()[broker.ID].bytes + (1+rng.Int64N(20))*gib
		}
	default:
		if plan, err := c.planner.Plan(c.image, requests[rng.IntN(len(requests))]); err == nil {
			c.image = plan.Next
		}
	}
}
