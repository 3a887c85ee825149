package chaos

import (
	"context"
	"math/rand/v2"
	"time"
)

func (n *node) registryURL() string {
	return "http://" + firstUser + ":" + firstPassword + "@" + n.Config.Registry.Bind
}

// registerSchemas registers, reads and deletes schemas, with each request on a random node.
func (l *load) registerSchemas() {
	client, nodes := l.world.httpClient(), l.world.nodes
	defer client.CloseIdleConnections()
	writer := l.schemas.Writer(rand.New(rand.NewPCG(rand.Uint64(), 0)))
	for l.running(topicPace) {
		for range 2 { // Without a pause, a read can arrive before the replicated write.
			begun := time.Now()
			_ = writer.Step(l.ctx, client, nodes[rand.IntN(len(nodes))].registryURL()) // The history counts failures.
			l.took("schema registry", begun)
		}
	}
}

// checkSchemas checks that each running node has all acknowledged schemas, and accepts a new one.
func (c *campaign) checkSchemas() {
	history, client := c.load.schemas, c.world.httpClient()
	defer client.CloseIdleConnections()
	c.t.Logf("schema registry: %+v", history.Counts())
	for _, n := range c.world.nodes {
		if n.Running() == nil {
			continue
		}
		for auditor, over := history.Auditor(), after(stepTimeout); ; time.Sleep(retryPause) {
			if err := auditor.Finish(context.Background(), client, n.registryURL()); err == nil {
				break
			} else if over() {
				c.t.Fatalf("the schema registry of node %d does not serve: %v", n.id, err)
			}
		}
	}
	if err := history.Err(); err != nil {
		c.load.ledger.violation("schema registry: %v", err)
	}
}

// awaitRegistration waits for the first schema, so that the replicas of _schemas are in the actor trees.
func (c *campaign) awaitRegistration() {
	for over := after(stepTimeout); c.load.schemas.Counts().Registrations == 0; time.Sleep(retryPause) {
		if over() {
			c.t.Fatalf("no schema is registered after %v", stepTimeout)
		}
	}
}
