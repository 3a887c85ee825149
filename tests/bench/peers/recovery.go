//go:build linux

package main

import (
	"context"
	"errors"
)

const (
	recoveryTopic = "recovery"
	// recoveryRecord is large so that the client fills a node quickly. Recovery does not depend on it.
	recoveryRecord = 32 << 10
)

// restartScenarios measure how soon a node serves after its process starts.
func restartScenarios() []scenario {
	nodes := recoveryNodes{}
	return []scenario{
		{
			name: "first-request", about: "start on an empty directory to the first Metadata response",
			metrics: []metric{{figure: "time", unit: "ms"}}, run: firstRequest,
		},
		{
			name: "recovery", about: "start after kill -9 with 1 GiB and with 8 GiB, and the same WAL to replay",
			metrics: sizeMetrics("ms", "time"), fixture: nodes.create, run: nodes.run,
			needs: func(_ context.Context, b *bench) error {
				return checkFreeSpace(b.data, int64(b.sizes.recoveryMiB[1])*mib*3/2)
			},
		},
	}
}

func firstRequest(ctx context.Context, b *bench, s *system) (figures, error) {
	fresh, err := b.make(ctx, makerOf(s.name))
	if err != nil {
		return nil, err
	}
	defer fresh[0].destroy()
	took, err := fresh[0].startTimed(ctx)
	return figures{"time": took}, err
}

// recoveryNodes holds a small and a large node for each system. They are stopped between the rounds.
type recoveryNodes map[string][]*system

func (r recoveryNodes) create(ctx context.Context, b *bench, s *system) (cleanupFunc, error) {
	cleanUp := func(context.Context) (err error) {
		for _, node := range r[s.name] {
			err = errors.Join(err, node.destroy())
		}
		delete(r, s.name)
		return err
	}
	for _, size := range b.sizes.recoveryMiB {
		node, err := b.startNew(ctx, s.name, 1)
		if err == nil {
			r[s.name] = append(r[s.name], node)
			err = node.createTopic(ctx, recoveryTopic, base.partitions)
		}
		if err == nil {
			err = errors.Join(fill(ctx, node, size), node.nodes[0].stop())
		}
		if err != nil {
			return nil, errors.Join(err, cleanUp(ctx))
		}
	}
	return cleanUp, nil
}

func (r recoveryNodes) run(ctx context.Context, b *bench, s *system) (figures, error) {
	var got [2]figures
	for i, node := range r[s.name] {
		took, err := b.crashAndRecover(ctx, node)
		if err != nil {
			node.nodes[0].kill()
			return nil, b.withLogs(node, err)
		}
		got[i] = figures{"time": took}
	}
	return compareSizes(got[0], got[1]), nil
}

func fill(ctx context.Context, s *system, sizeMiB int) error {
	return runClient(ctx, nil, s.client, "produce", "-broker", s.seeds(), "-topic", recoveryTopic,
		"-mib", sizeMiB, "-record", recoveryRecord)
}

// crashAndRecover starts a node that was shut down cleanly, writes to it and kills it. It returns the
// milliseconds of the next start, and shuts the node down again.
func (b *bench) crashAndRecover(ctx context.Context, s *system) (float64, error) {
	if _, err := s.startTimed(ctx); err != nil {
		return 0, err
	}
	if err := fill(ctx, s, b.sizes.replayMiB); err != nil {
		return 0, err
	}
	s.nodes[0].kill()
	took, err := s.startTimed(ctx)
	if err != nil {
		return 0, err
	}
	if err := s.awaitReplicas(ctx, recoveryTopic, base.partitions); err != nil {
		return 0, err
	}
	return took, s.nodes[0].stop()
}
