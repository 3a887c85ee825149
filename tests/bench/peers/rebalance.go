//go:build linux

package main

import (
	"context"
	"fmt"
	"sync"
	"time"

	"github.com/twmb/franz-go/pkg/kgo"

	stats "github.com/chronik-go/chronik/tests/bench"
)

const (
	groupMembers    = 20
	groupPartitions = 2 * groupMembers
	// groupHeartbeat is short so that the figure shows the broker's delay: a member learns of a rebalance
	// only from a heartbeat.
	groupHeartbeat = 100 * time.Millisecond
)

// rebalance measures the time from when one member begins to leave until the others own all partitions.
func rebalance(options ...kgo.Opt) runFunc {
	return onNewNodes(1, func(ctx context.Context, _ *bench, s *system) (figures, error) {
		if err := s.createTopic(ctx, groupTopic, groupPartitions); err != nil {
			return nil, err
		}
		g := &group{addr: s.addrs[0], options: options, owners: map[int32]int{}, changed: make(chan struct{}, 1)}
		defer g.close()
		for range groupMembers - 1 {
			if err := g.join(); err != nil {
				return nil, err
			}
		}
		took := make([]float64, 5) // A single time depends on the phase of the heartbeats.
		for i := range took {
			if err := g.join(); err != nil {
				return nil, err
			}
			if err := g.awaitStable(ctx); err != nil {
				return nil, err
			}
			begun := time.Now()
			left := g.leave()
			err := g.awaitStable(ctx)
			took[i] = millisecondsSince(begun)
			<-left
			if err != nil {
				return nil, err
			}
		}
		return figures{"time": stats.Median(took)}, nil
	}, "CHRONIK_GROUPS_INITIAL_REBALANCE_DELAY=0s",
		"CHRONIK_GROUPS_CONSUMER_HEARTBEAT_INTERVAL="+groupHeartbeat.String())
}

// group is a consumer group whose members only track their assignments.
type group struct {
	addr    string
	options []kgo.Opt
	clients []*kgo.Client // in the order they joined
	first   int           // number of the client that joined first, of those that remain

	mu      sync.Mutex
	owners  map[int32]int // of each partition, the number of its client
	changed chan struct{} // holds one token when owners may have changed
}

// join adds a member.
func (g *group) join() error {
	number := g.first + len(g.clients)
	assigned := func(_ context.Context, _ *kgo.Client, partitions map[string][]int32) {
		g.own(partitions[groupTopic], number, true)
	}
	released := func(_ context.Context, _ *kgo.Client, partitions map[string][]int32) {
		g.own(partitions[groupTopic], number, false)
	}
	own := []kgo.Opt{
		kgo.SeedBrokers(g.addr), kgo.ConsumeTopics(groupTopic), kgo.ConsumerGroup("rebalance"),
		kgo.OnPartitionsAssigned(assigned), kgo.OnPartitionsRevoked(released), kgo.OnPartitionsLost(released),
	}
	client, err := kgo.NewClient(append(own, g.options...)...)
	if err != nil {
		return err
	}
	g.clients = append(g.clients, client)
	return nil
}

// leave closes the oldest member. The returned channel is closed when the member has left.
func (g *group) leave() <-chan struct{} {
	client, gone := g.clients[0], make(chan struct{})
	g.clients, g.first = g.clients[1:], g.first+1
	go func() {
		defer close(gone)
		client.Close()
	}()
	return gone
}

func (g *group) own(partitions []int32, number int, owns bool) {
	g.mu.Lock()
	for _, partition := range partitions {
		switch {
		case owns:
			g.owners[partition] = number
		case g.owners[partition] == number:
			delete(g.owners, partition)
		}
	}
	g.mu.Unlock()
	select {
	case g.changed <- struct{}{}:
	default: // there is a token
	}
}

// stable reports whether the current members own all partitions, and each member at least one.
func (g *group) stable() bool {
	g.mu.Lock()
	defer g.mu.Unlock()
	holding := make(map[int]bool)
	for _, owner := range g.owners {
		if owner < g.first {
			return false
		}
		holding[owner] = true
	}
	return len(g.owners) == groupPartitions && len(holding) == len(g.clients)
}

func (g *group) awaitStable(ctx context.Context) error {
	ctx, cancel := context.WithTimeout(ctx, waitTimeout)
	defer cancel()
	for !g.stable() {
		select {
		case <-g.changed:
		case <-ctx.Done():
			return fmt.Errorf("the group does not settle: %w", ctx.Err())
		}
	}
	return nil
}

func (g *group) close() {
	var all sync.WaitGroup
	for _, client := range g.clients {
		all.Go(client.Close)
	}
	all.Wait()
}
