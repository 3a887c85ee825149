//go:build linux

package main

import (
	"context"
	"errors"
	"fmt"
	"io"
	"slices"
	"strconv"
	"strings"
	"sync"
	"sync/atomic"
	"time"

	"github.com/twmb/franz-go/pkg/kmsg"

	"github.com/chronik-go/chronik/internal/backoff"
)

// sizes are the amounts of data and state in the scenarios that run on dedicated nodes.
type sizes struct {
	idleTime     time.Duration // how long a node is idle before its memory is read
	connections  int           // idle connections
	partitions   int           // idle partitions
	groups       int           // groups without members
	emptyGroups  int           // the same, for their heap and CPU time
	logins       int           // clients that reconnect
	members      int           // idle group members
	recoveryMiB  [2]int        // data of the small and of the large node
	replayMiB    int           // data written between the last checkpoint and a crash
	compactedMiB int           // size of a log before its compaction
	retainedMiB  int           // retention.bytes of all partitions together in the steady state
	jobs         int           // that wait in a queue; the backlogs of queues are a part of it

	// The growth scenarios run with these sizes, and with growthFactor times as much.
	joiningMembers, listedGroups, keys int
}

var fullSizes = sizes{
	idleTime: 10 * time.Second, connections: 10_000, partitions: 10_000, groups: 10_000, members: 1000,
	recoveryMiB: [2]int{1 << 10, 8 << 10}, replayMiB: 160, compactedMiB: 512, retainedMiB: 2000, jobs: 1_000_000,
	joiningMembers: 300, listedGroups: 1000, keys: 1_000_000, emptyGroups: 100_000, logins: 5000,
}

// smallSizes (-small) show that the scenarios work. Their figures mean little.
var smallSizes = sizes{
	idleTime: time.Second, connections: 1000, partitions: 1000, groups: 1000, members: 200,
	recoveryMiB: [2]int{8, 64}, replayMiB: 8, compactedMiB: 64, retainedMiB: 256, jobs: 50_000,
	joiningMembers: 30, listedGroups: 100, keys: 100_000, emptyGroups: 20_000, logins: 200,
}

// dedicatedScenarios need Chronik's own settings or metrics, or a process that has done nothing else. Each
// of them starts its own nodes.
func dedicatedScenarios() []scenario {
	all := slices.Concat(footprintScenarios(), restartScenarios(), storedScenarios(), coordinatorScenarios(),
		compactionScenarios(), []scenario{scrubScenario, erasureScenario}, growthScenarios(), stageScenarios(),
		unsortedScenarios(), queueScenarios(), []scenario{disksScenario, grownDisksScenario, reconnectScenario})
	for i := range all {
		all[i].on, all[i].cold, all[i].withoutKafka = dedicated, true, true
	}
	return all
}

// onNewNodes returns a runFunc that starts count new nodes of the system with the environment variables env,
// calls run on them, and destroys them.
func onNewNodes(count int, run runFunc, env ...string) runFunc {
	return func(ctx context.Context, b *bench, s *system) (figures, error) {
		fresh, err := b.startNew(ctx, s.name, count, env...)
		if err != nil {
			return nil, err
		}
		defer fresh.destroy()
		got, err := run(ctx, b, fresh)
		if err != nil {
			return nil, b.withLogs(fresh, err)
		}
		return got, nil
	}
}

// startNew starts count nodes of the named system on empty directories, and waits until they serve.
func (b *bench) startNew(ctx context.Context, name string, count int, env ...string) (*system, error) {
	made, err := makerOf(name)(ctx, b, count)
	if err != nil {
		return nil, err
	}
	s := made[0]
	for _, node := range s.nodes {
		node.env = env
	}
	if _, err := s.startTimed(ctx); err != nil {
		return nil, errors.Join(b.withLogs(s, err), s.destroy())
	}
	return s, nil
}

// startTimed starts the nodes, none of which may be running. It returns the milliseconds until each of them
// has responded to a Metadata request, or listens if it is NATS.
func (s *system) startTimed(ctx context.Context) (float64, error) {
	begun := time.Now()
	for _, node := range s.nodes {
		if err := node.start(); err != nil {
			return 0, err
		}
	}
	for _, addr := range s.addrs {
		err := poll(ctx, "first request to "+addr, time.Millisecond, func() (bool, error) {
			conn, err := dialRaw(addr)
			if err != nil {
				return false, nil // The node does not listen yet.
			}
			defer conn.Close()
			if s.isNATS {
				return true, nil
			}
			r := kmsg.NewPtrMetadataRequest()
			r.Version = 4
			return true, conn.roundTrip(r, r.ResponseKind())
		})
		if err != nil {
			return 0, err
		}
	}
	return millisecondsSince(begun), nil
}

func millisecondsSince(t time.Time) float64 { return time.Since(t).Seconds() * 1e3 }

// counter returns the value of one of the first node's Prometheus metrics.
func (s *system) counter(ctx context.Context, name string) (float64, error) {
	sums, err := s.metrics(ctx)
	value, found := sums[name]
	if err == nil && !found {
		err = fmt.Errorf("the broker has no metric %s", name)
	}
	return value, err
}

// metrics returns the first node's Prometheus metrics by name, each summed over its labels.
func (s *system) metrics(ctx context.Context) (sums map[string]float64, err error) {
	err = get(ctx, "http://"+s.http[0]+"/metrics", func(body io.Reader) error {
		text, err := io.ReadAll(body)
		if err == nil {
			sums, err = sumMetrics(string(text))
		}
		return err
	})
	return sums, err
}

func sumMetrics(text string) (map[string]float64, error) {
	sums := map[string]float64{}
	for line := range strings.Lines(text) {
		end := strings.IndexAny(line, "{ ")
		if end < 0 || line[0] == '#' {
			continue
		}
		value, err := strconv.ParseFloat(strings.TrimSpace(line[strings.LastIndexByte(line, ' ')+1:]), 64)
		if err != nil {
			return nil, fmt.Errorf("metric %s: %w", line[:end], err)
		}
		sums[line[:end]] += value
	}
	return sums, nil
}

// poll calls check at every interval until it reports true or fails, for waitTimeout at most.
func poll(ctx context.Context, what string, interval time.Duration, check func() (bool, error)) error {
	ctx, cancel := context.WithTimeout(ctx, waitTimeout)
	defer cancel()
	for {
		if done, err := check(); done || err != nil {
			return err
		}
		if err := backoff.Sleep(ctx, interval); err != nil {
			return fmt.Errorf("%s: %w", what, err)
		}
	}
}

// inParallel calls f for each number below n from concurrency goroutines, and returns their errors.
func inParallel(n, concurrency int, f func(int) error) error {
	var next atomic.Int64
	errs := make([]error, concurrency)
	var all sync.WaitGroup
	for slot := range concurrency {
		all.Go(func() {
			for i := int(next.Add(1)) - 1; i < n && errs[slot] == nil; i = int(next.Add(1)) - 1 {
				errs[slot] = f(i)
			}
		})
	}
	all.Wait()
	return errors.Join(errs...)
}
