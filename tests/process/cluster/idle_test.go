package cluster

import (
	"context"
	"errors"
	"fmt"
	"testing"
	"time"

	"github.com/chronik-go/chronik/tests/harness/lab"
)

func TestAtRestWith300Partitions(t *testing.T) { atRest(t, 300, 0.5, 0) }

func TestAtRestWith3000Partitions(t *testing.T) { atRest(t, 3000, 1, 250<<20) }

// settling is the time after the last change in which the nodes may finish what it caused. That includes the
// collection of its garbage, which comes 5 to 10 s after it.
const settling = 12 * time.Second

// atRest watches a cluster that nobody uses.
func atRest(t *testing.T, partitions int32, percent float64, memory int64) {
	parallel(t)
	c, names := idleCluster(t, partitions)
	stretch := form(10*time.Second, 10*time.Minute)
	var used float64
	elections := withoutElections(t, func() error {
		before := preferredLeaders(c, names...)
		lab.Pass(t.Context(), form(0, settling))
		used = busiestNode(t.Context(), c, stretch)
		return before.changed(c)
	})
	what := fmt.Sprintf("%s at rest with %d partitions of 3 replicas", stretch, partitions)
	electionsRow(t, what+": elections", elections)
	speedRow(t, what+": processor of the busiest node", fmt.Sprintf("≤ %.2g %% of a core", percent), used <= percent,
		"%.2f %%", used)
	if memory > 0 {
		resident := largestNode(t.Context(), c, memory)
		row(t, what+": memory of the largest node", fmt.Sprintf("≤ %d MiB", memory>>20), resident <= memory,
			"%d MiB", resident>>20)
	}
	if partitions > 1000 {
		leadersOf(t, c, names)
	}
}

// idleCluster starts three nodes with so many partitions and returns the names of their topics. There are ten
// topics, because one with thousands of partitions would also test the size of a metadata response.
func idleCluster(t testing.TB, partitions int32) (c *lab.Cluster, names []string) {
	t.Helper()
	c = newCluster(t, lab.Options{})
	c.StartAll()
	for i := range 10 {
		names = append(names, fmt.Sprintf("quiet-%d", i))
		c.Create(names[i], partitions/10, 3)
	}
	c.AwaitInSync(lab.Patience, names...)
	return c, names
}

// busiestNode watches the nodes for a time and returns the percent of a core that the busiest one has used.
func busiestNode(ctx context.Context, c *lab.Cluster, stretch time.Duration) (percent float64) {
	used, from := make(map[int32]time.Duration), time.Now()
	for _, n := range c.Members() {
		used[n.ID] = n.CPU()
	}
	lab.Pass(ctx, stretch)
	for _, n := range c.Members() {
		percent = max(percent, 100*(n.CPU()-used[n.ID]).Seconds()/time.Since(from).Seconds())
	}
	return percent
}

// largestNode returns the resident bytes of the largest node. An ordinary run first waits for them to fall to
// the bound, because a slow machine takes longer to collect the garbage of the start.
func largestNode(ctx context.Context, c *lab.Cluster, bound int64) (resident int64) {
	// The caller judges the figure, so the error is of no use.
	_ = lab.Poll(ctx, form(lab.Patience, 0), func(context.Context) error {
		resident = 0
		for _, n := range c.Members() {
			resident = max(resident, n.RSS())
		}
		if resident > bound {
			return errors.New("a node is too large")
		}
		return nil
	})
	return resident
}

// leadersOf kills a node that leads a third of all partitions: as many groups at rest wake up and elect.
func leadersOf(t *testing.T, c *lab.Cluster, names []string) {
	t.Helper()
	c.CheckLogs() // what follows may be warned of, what was may not
	c.Expect(linkLost, controllerLost)
	killed := time.Now()
	c.Node(2).Kill()
	count := 0
	c.Until(lab.Patience, "leaders for all partitions", func(ctx context.Context) error {
		view, err := c.Node(1).View(ctx, names...)
		if err != nil {
			return err
		}
		count = 0
		for _, name := range names {
			if err := ledByRunning(c, view[name]); err != nil {
				return fmt.Errorf("%s: %w", name, err)
			}
			count += len(view[name])
		}
		return nil
	})
	timeRow(t, fmt.Sprintf("one of three nodes with %d partitions killed: leaders for all of them", count),
		1500*time.Millisecond, time.Since(killed))
}
