//go:build linux

package main

import (
	"context"
	"errors"
	"fmt"
	"io"
	"strings"
	"time"

	"github.com/twmb/franz-go/pkg/kmsg"

	"github.com/chronik-go/chronik/internal/backoff"
	stats "github.com/chronik-go/chronik/tests/bench"
)

// footprintScenarios measure the memory and CPU time that requests and idle objects cost a node.
func footprintScenarios() []scenario {
	return []scenario{
		{
			name: "allocations", about: "heap allocations of one small request", run: onNewNodes(1, allocations),
			metrics: []metric{{figure: "per produce"}, {figure: "per fetch"}},
		},
		{
			name: "memory-connections", about: "an empty node, then 10,000 idle connections", once: true,
			metrics: []metric{{figure: "per connection", unit: "KiB"}, {figure: "empty node", unit: "MiB"}},
			run:     onNewNodes(1, connectionMemory),
		},
		{
			name: "memory-partitions", about: "10,000 partitions that have been idle for 10 s", once: true,
			metrics: []metric{
				{figure: "RSS", unit: "MiB"}, {figure: "CPU", unit: "% of a core"}, {figure: "creation", unit: "ms"},
			},
			run: onNewNodes(1, partitionMemory),
		},
		{
			name: "memory-groups", about: "10,000 groups without members, then 1,000 idle members", once: true,
			metrics: []metric{{figure: "per group", unit: "KiB"}, {figure: "per member", unit: "KiB"}},
			run:     onNewNodes(1, groupMemory),
		},
		{
			name: "empty-groups", about: "100,000 groups without members, idle for two minutes", once: true,
			metrics: []metric{{figure: "heap per group", unit: "bytes"}, {figure: "CPU", unit: "% of a core"}},
			run:     onNewNodes(1, emptyGroups, "CHRONIK_ADMIN_PPROF=true"),
		},
	}
}

// allocations counts the broker's heap allocations per request with the Go runtime's counter. It subtracts
// the allocations of reading that counter.
func allocations(ctx context.Context, b *bench, s *system) (figures, error) {
	const mallocs = "go_memstats_mallocs_total"
	return b.onTopic(ctx, s, smallPartitions, func(topic string) (figures, error) {
		got := figures{}
		for _, step := range []struct{ figure, command string }{{"per produce", "small"}, {"per fetch", "poll"}} {
			first, firstErr := s.counter(ctx, mallocs)
			before, beforeErr := s.counter(ctx, mallocs)
			done, loadErr := b.roundTrips(ctx, s, step.command, topic, smallPartitions, 1)
			after, afterErr := s.counter(ctx, mallocs)
			if err := errors.Join(firstErr, beforeErr, loadErr, afterErr); err != nil {
				return nil, err
			}
			got[step.figure] = (after - before - (before - first)) / float64(done.Requests)
		}
		return got, nil
	})
}

// idleRSS leaves the first node idle for a while, and returns its resident memory in bytes.
func (b *bench) idleRSS(ctx context.Context, s *system) (float64, error) {
	if err := backoff.Sleep(ctx, b.sizes.idleTime); err != nil {
		return 0, err
	}
	rss, err := stats.RSS(s.nodes[0].pid())
	return float64(rss), err
}

// memoryOfEach returns the KiB by which the idle RSS grows for each of the count objects that create makes.
func (b *bench) memoryOfEach(ctx context.Context, s *system, count int, create func() error) (
	float64, error,
) {
	before, err := b.idleRSS(ctx, s)
	if err != nil {
		return 0, err
	}
	if err := create(); err != nil {
		return 0, err
	}
	after, err := b.idleRSS(ctx, s)
	return (after - before) / 1024 / float64(count), err
}

func connectionMemory(ctx context.Context, b *bench, s *system) (figures, error) {
	before, err := b.idleRSS(ctx, s)
	if err != nil {
		return nil, err
	}
	holder, err := spawn(s.client, "hold", "-broker", s.seeds(), "-connections", b.sizes.connections)
	if err != nil {
		return nil, err
	}
	defer holder.stop()
	var open stats.IdleCount
	if err := holder.readResult(&open); err != nil {
		return nil, err
	}
	after, err := b.idleRSS(ctx, s)
	each := (after - before) / 1024 / float64(open.Connections)
	return figures{"per connection": each, "empty node": before / mib}, err
}

// createPartitions creates count partitions in topics of 1,000.
func (b *bench) createPartitions(ctx context.Context, s *system, count int) error {
	const perTopic = 1000
	for ; count > 0; count -= perTopic {
		if err := s.createTopic(ctx, b.nextTopic(), min(count, perTopic)); err != nil {
			return err
		}
	}
	return nil
}

func partitionMemory(ctx context.Context, b *bench, s *system) (figures, error) {
	begun := time.Now()
	if err := b.createPartitions(ctx, s, b.sizes.partitions); err != nil {
		return nil, err
	}
	creation := millisecondsSince(begun)
	rss, err := b.idleRSS(ctx, s)
	if err != nil {
		return nil, err
	}
	got, err := idleFor(ctx, s, b.sizes.idleTime)
	return figures{"RSS": rss / mib, "CPU": got["CPU"], "creation": creation}, err
}

// groupMemory measures groups that have a committed offset and no members, and then members.
func groupMemory(ctx context.Context, b *bench, s *system) (figures, error) {
	client, err := offsetClient(ctx, s)
	if err != nil {
		return nil, err
	}
	defer client.Close()
	if err := commitOffset(ctx, client, "first"); err != nil { // This creates the offsets topic.
		return nil, err
	}
	perGroup, err := b.memoryOfEach(ctx, s, b.sizes.groups, func() error {
		return createGroups(ctx, client, b.sizes.groups)
	})
	if err != nil {
		return nil, err
	}
	perMember, err := b.memberMemory(ctx, s)
	return figures{"per group": perGroup, "per member": perMember}, err
}

// emptyGroups measures for two minutes, in which the runtime collects its garbage at least once.
func emptyGroups(ctx context.Context, b *bench, s *system) (figures, error) {
	client, err := offsetClient(ctx, s)
	if err != nil {
		return nil, err
	}
	defer client.Close()
	if err := commitOffset(ctx, client, "first"); err != nil {
		return nil, err
	}
	before, err := s.liveHeap(ctx)
	if err = errors.Join(err, createGroups(ctx, client, b.sizes.emptyGroups)); err != nil {
		return nil, err
	}
	if err := backoff.Sleep(ctx, b.sizes.idleTime); err != nil {
		return nil, err
	}
	got, idleErr := idleFor(ctx, s, 12*b.sizes.idleTime)
	after, err := s.liveHeap(ctx)
	each := (after - before) / float64(b.sizes.emptyGroups)
	return figures{"heap per group": each, "CPU": got["CPU"]}, errors.Join(idleErr, err)
}

// liveHeap has the first node collect its garbage, twice because of its pools, and returns the bytes that are
// left. It takes the figure from the profile, since a scrape of the metrics would add to it.
func (s *system) liveHeap(ctx context.Context) (bytes float64, err error) {
	for range 2 {
		err = get(ctx, "http://"+s.http[0]+"/debug/pprof/heap?gc=1&debug=1", func(body io.Reader) error {
			profile, err := io.ReadAll(body)
			_, figure, _ := strings.Cut(string(profile), "# HeapAlloc = ")
			_, scanErr := fmt.Sscan(figure, &bytes)
			return errors.Join(err, scanErr)
		})
	}
	return bytes, err
}

// memberMemory returns the KiB of a member, with its part of the group. The connections are opened
// beforehand, so they do not count.
func (b *bench) memberMemory(ctx context.Context, s *system) (float64, error) {
	var conns []rawConn
	for range b.sizes.members {
		conn, err := dialRaw(s.addrs[0])
		if err != nil {
			return 0, err
		}
		defer conn.Close()
		conns = append(conns, conn)
		if err := conn.roundTrip(kmsg.NewPtrApiVersionsRequest(), kmsg.NewPtrApiVersionsResponse()); err != nil {
			return 0, err
		}
	}
	return b.memoryOfEach(ctx, s, len(conns), func() error {
		return inParallel(len(conns), len(conns), func(i int) error {
			return conns[i].join(fmt.Sprintf("members-%d", i/groupMembers))
		})
	})
}
