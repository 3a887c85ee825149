//go:build linux

package main

import (
	"context"
	"fmt"
	"time"

	"github.com/twmb/franz-go/pkg/kmsg"

	stats "github.com/chronik-go/chronik/tests/bench"
)

const (
	// growthFactor is the ratio between the two sizes of a growth scenario.
	growthFactor = 10
	// maxGrowth is the largest cost ratio that counts as linear. It allows 50 % for noise.
	maxGrowth = 1.5 * growthFactor
	// joiningTopic has one partition for each joining member.
	joiningTopic = "joining"
)

// growthScenarios compare a node with one that has ten times the state, to find superlinear costs.
func growthScenarios() []scenario {
	return []scenario{
		{
			name: "growth-members", about: "300 and 3,000 members join a KIP-848 group", once: true,
			metrics: sizeMetrics("ms", "time"), run: atBothSizes(joinMembers),
		},
		{
			name: "growth-groups", about: "ListGroups with 1,000 and 10,000 groups", long: true,
			metrics: sizeMetrics("ms", "time"), run: atBothSizes(listGroups),
		},
		{
			name: "growth-keys", about: "compaction of 1 and 10 million keys", once: true,
			metrics: append(sizeMetrics("s", "time"), sizeMetrics("MiB", "moved")...),
			run:     atBothSizes(compactKeys, compactionEnv(4, unthrottled)...),
		},
		{
			name: "growth-partitions", about: "shutdown and start with 1,000 and 10,000 partitions", long: true,
			metrics: sizeMetrics("ms", "shutdown", "start", "start after kill"), run: atBothSizes(restart),
		},
	}
}

// scaledRun is a run whose size is multiplied by scale.
type scaledRun func(ctx context.Context, b *bench, s *system, scale int) (figures, error)

// atBothSizes calls run with the scales 1 and growthFactor, each on a new node, and compares the figures.
func atBothSizes(run scaledRun, env ...string) runFunc {
	return func(ctx context.Context, b *bench, s *system) (_ figures, err error) {
		var got [2]figures
		for i, scale := range []int{1, growthFactor} {
			scaled := func(ctx context.Context, b *bench, s *system) (figures, error) { return run(ctx, b, s, scale) }
			if got[i], err = onNewNodes(1, scaled, env...)(ctx, b, s); err != nil {
				return nil, err
			}
		}
		return compareSizes(got[0], got[1]), nil
	}
}

// compareSizes returns each figure at both sizes, and the ratio of the two.
func compareSizes(small, large figures) figures {
	got := figures{}
	for name := range small {
		got[name+" small"], got[name+" large"] = small[name], large[name]
		got[name+" ratio"] = large[name] / small[name]
	}
	return got
}

// sizeMetrics describes what compareSizes returns for the named figures.
func sizeMetrics(unit string, names ...string) (all []metric) {
	for _, name := range names {
		all = append(all, metric{figure: name + " ratio", unit: "x"},
			metric{figure: name + " small", unit: unit}, metric{figure: name + " large", unit: unit})
	}
	return all
}

// joinMembers measures the time until all members have joined one group and sent one more heartbeat.
func joinMembers(ctx context.Context, b *bench, s *system, scale int) (figures, error) {
	members := scale * b.sizes.joiningMembers
	if err := s.createTopic(ctx, joiningTopic, members); err != nil {
		return nil, err
	}
	g, err := newConsumerGroup(ctx, s, joiningTopic, members, members)
	defer g.close()
	if err != nil {
		return nil, err
	}
	begun := time.Now()
	for range 2 {
		if err := g.beat(ctx, 0); err != nil {
			return nil, err
		}
	}
	return figures{"time": millisecondsSince(begun)}, nil
}

// listGroups measures the median time of nine ListGroups requests.
func listGroups(ctx context.Context, b *bench, s *system, scale int) (figures, error) {
	client, err := offsetClient(ctx, s)
	if err != nil {
		return nil, err
	}
	defer client.Close()
	groups := scale * b.sizes.listedGroups
	if err := createGroups(ctx, client, groups); err != nil {
		return nil, err
	}
	took := make([]float64, 9)
	for i := range took {
		begun := time.Now()
		response, err := kmsg.NewPtrListGroupsRequest().RequestWith(ctx, client)
		if err != nil {
			return nil, err
		}
		if len(response.Groups) != groups {
			return nil, fmt.Errorf("got %d groups, want %d", len(response.Groups), groups)
		}
		took[i] = millisecondsSince(begun)
	}
	return figures{"time": stats.Median(took)}, nil
}

// compactKeys compacts a log in which every tenth key occurs twice. At the large size the keys do not fit
// into the cleaner's memory. The segment size grows with the log, so that both logs have closed segments.
func compactKeys(ctx context.Context, b *bench, s *system, scale int) (figures, error) {
	const valueBytes, repeatEvery = 100, 10
	keys := scale * b.sizes.keys
	moved, _, err := dirtyLog{
		records: keys + keys/repeatEvery, valueBytes: valueBytes, segmentBytes: max(mib, keys*valueBytes/32),
		key: func(record int) int {
			if record < keys {
				return record
			}
			return (record - keys) * repeatEvery
		},
	}.compact(ctx, s)
	return figures{"time": moved.Seconds, "moved": float64(moved.Bytes) / mib}, err
}

// restart measures a controlled shutdown, the start after it, and a start after kill -9.
func restart(ctx context.Context, b *bench, s *system, scale int) (_ figures, err error) {
	if err := b.createPartitions(ctx, s, scale*b.sizes.partitions/growthFactor); err != nil {
		return nil, err
	}
	begun := time.Now()
	if err := s.nodes[0].stop(); err != nil {
		return nil, err
	}
	got := figures{"shutdown": millisecondsSince(begun)}
	if got["start"], err = s.startTimed(ctx); err != nil {
		return nil, err
	}
	s.nodes[0].kill()
	got["start after kill"], err = s.startTimed(ctx)
	return got, err
}
