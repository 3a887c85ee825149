package cluster

import (
	"context"
	"slices"
	"strings"
	"testing"

	"github.com/twmb/franz-go/pkg/kgo"

	"github.com/chronik-go/chronik/tests/harness/lab"
)

// refounded matches the warnings of the unclean recovery of a partition that lost its quorum.
const refounded = `^(partition has lost the disks of most replicas|partition lost its majority for good|replaces a group that lost its majority)`

// padding makes a record so large that it is written to its segment before it is committed.
var padding = strings.Repeat(" ", 400<<10)

// TestLostNodeIsGivenUp kills a node that will not come back, and takes it out. It held the only replica of one
// partition and one of two of others, which no majority is left of. All take records again, and only what was on
// that node alone is gone. The node does come back, and brings nothing of it back to life.
func TestLostNodeIsGivenUp(t *testing.T) {
	parallel(t)
	c := newCluster(t, lab.Options{Warnings: []string{linkLost, controllerLost, removed, refused, refounded}})
	c.StartAll()
	assigned := map[string][][]int32{"alone": {{1}, {3}}, "pair": {{3, 1}, {1, 2}, {2, 3}}}
	for name, replicas := range assigned {
		c.CreateAssigned(name, replicas)
	}
	c.AwaitInSync(lab.Patience, "alone", "pair")
	client := c.Client(c.Node(1), kgo.RecordPartitioner(kgo.ManualPartitioner()))
	write := func(value string) {
		t.Helper()
		ctx, cancel := context.WithTimeout(t.Context(), lab.Patience)
		defer cancel()
		for name, replicas := range assigned {
			for p := range replicas {
				record := &kgo.Record{Topic: name, Partition: int32(p), Value: []byte(value + padding)}
				if err := client.ProduceSync(ctx, record).FirstErr(); err != nil {
					t.Fatalf("write to %s-%d: %v", name, p, err)
				}
			}
		}
	}
	write("before")
	lost := c.Node(3)
	lost.Kill()
	command(t, c.Node(1), "cluster", "remove-node", "3", "--force", "--yes", "--within", "3s")
	write("after")
	for _, n := range []*lab.Node{c.Node(1), c.Node(2)} {
		n.Kill()
		n.Start()
	}
	c.Expect("^chronik could not start$")
	lost.Launch()
	lost.AwaitEnd()
	write("later")
	for name, replicas := range assigned {
		for p := range replicas {
			want := []string{"before", "after", "later"}
			if name == "alone" && p == 1 {
				want = want[1:]
			}
			if got := valuesOf(t, c, name, int32(p), len(want)); !slices.Equal(got, want) {
				t.Errorf("%s-%d has %q, want %q", name, p, got, want)
			}
		}
	}
}

// valuesOf reads the first records of a partition.
func valuesOf(t *testing.T, c *lab.Cluster, name string, partition int32, count int) (values []string) {
	t.Helper()
	ctx, cancel := context.WithTimeout(t.Context(), lab.Patience)
	defer cancel()
	reader := c.Client(c.Node(2), kgo.ConsumePartitions(map[string]map[int32]kgo.Offset{
		name: {partition: kgo.NewOffset().AtStart()},
	}))
	defer reader.Close()
	for len(values) < count {
		fetches := reader.PollFetches(ctx)
		if errs := fetches.Errors(); len(errs) > 0 {
			t.Fatalf("read %s-%d after %d of %d records: %v", name, partition, len(values), count, errs)
		}
		fetches.EachRecord(func(r *kgo.Record) { values = append(values, strings.TrimSpace(string(r.Value))) })
	}
	return values
}
