package chaos

import (
	"math/rand/v2"
	"sync"
	"testing"
)

// TestCoordinatorIsBuiltAgainWhereverItsPartitionIsLed crashes coordinators again and again while their partitions
// change their leaders. The nodes do that by themselves, when a preferred replica has caught up.
func TestCoordinatorIsBuiltAgainWhereverItsPartitionIsLed(t *testing.T) {
	inVirtualTime(t, func(t *testing.T) {
		c := newCampaign(t, 3, rand.New(rand.NewPCG(seedOf(t), 0)), newTable(3, 0))
		var moving sync.WaitGroup
		moving.Go(func() {
			client := c.world.client()
			defer client.Close()
			for c.load.running(recordPace) {
				for _, topic := range []string{"__consumer_offsets", "__transaction_state"} {
					c.world.handOver(c.load.ctx, client, topic, 0)
				}
			}
		})
		const failures = 8 // pauses between them grow
		c.crashCoordinator("broker/groups/coordinator-0", failures)
		c.crashCoordinator("broker/transactions/coordinator-0", failures)
		c.finish()
		moving.Wait()
	})
}
