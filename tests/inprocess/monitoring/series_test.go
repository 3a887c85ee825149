package monitoring

import (
	"context"
	"fmt"
	"strconv"
	"strings"
	"testing"
	"testing/synctest"
	"time"

	"github.com/chronik-go/chronik/actors/kit"
	"github.com/chronik-go/chronik/tests/harness/node"
)

const (
	partitions = 9
	groups     = 12
)

// expected are the series of a cluster whose groups have read as many records as their number says, up to all.
func expected() map[string]string {
	want := map[string]string{
		`kafka_brokers`: "3", `kafka_topic_partitions{topic="orders"}`: strconv.Itoa(partitions),
	}
	for p := range partitions {
		at := fmt.Sprintf(`{partition="%d",topic="orders"}`, p)
		want["kafka_topic_partition_current_offset"+at] = strconv.Itoa(records)
		want["kafka_topic_partition_oldest_offset"+at] = "0"
		want["kafka_topic_partition_replicas"+at] = "3"
		want["kafka_topic_partition_in_sync_replica"+at] = "3"
		want["kafka_topic_partition_under_replicated_partition"+at] = "0"
	}
	for g := range groups {
		read := min(g, records)
		of := fmt.Sprintf(`{consumergroup="group \"%d\"",topic="orders"}`, g)
		want["kafka_consumergroup_current_offset_sum"+of] = strconv.Itoa(partitions * read)
		want["kafka_consumergroup_lag_sum"+of] = strconv.Itoa(partitions * (records - read))
		for p := range partitions {
			at := fmt.Sprintf(`{consumergroup="group \"%d\"",partition="%d",topic="orders"}`, g, p)
			want["kafka_consumergroup_current_offset"+at] = strconv.Itoa(read)
			want["kafka_consumergroup_lag"+at] = strconv.Itoa(records - read)
		}
	}
	return want
}

// merged returns the series of all nodes, and an error if two of them tell the same one.
func (c *cluster) merged(ctx context.Context) (map[string]string, error) {
	all, by := map[string]string{}, map[string]int{}
	for i, one := range c.Nodes {
		found, err := c.scrape(ctx, one, "/metrics/kafka")
		if err != nil {
			return nil, err
		}
		for series, value := range found {
			if other, twice := by[series]; twice {
				return nil, fmt.Errorf("nodes %d and %d both tell %s", other+1, i+1, series)
			}
			all[series], by[series] = value, i
		}
	}
	return all, nil
}

// lag makes the topic and the groups that expected describes.
func (c *cluster) lag(ctx context.Context) {
	c.t.Helper()
	c.fill(ctx, "orders", partitions)
	for g := range groups {
		c.commit(ctx, fmt.Sprintf(`group "%d"`, g), "orders", partitions, int64(min(g, records)))
	}
}

// TestEachSeriesIsToldByOneNode adds up the pages of three nodes, as a dashboard does: nothing is counted twice,
// and nothing is missing, whoever leads a partition and whoever coordinates a group.
func TestEachSeriesIsToldByOneNode(t *testing.T) {
	t.Parallel()
	synctest.Test(t, func(t *testing.T) {
		ctx, cancel := context.WithTimeout(t.Context(), node.Deadline)
		defer cancel()
		c, begun := startVirtual(t), time.Now()
		c.lag(ctx)
		want := expected()
		var got map[string]string
		c.until(ctx, "the pages of all nodes", func() (err error) {
			if got, err = c.merged(ctx); err != nil {
				return err
			}
			for series, value := range want {
				if got[series] != value {
					return fmt.Errorf("%s: got %q, want %s", series, got[series], value)
				}
			}
			return nil
		})
		for g := range records {
			for p := range partitions {
				series := fmt.Sprintf(`kafka_consumergroup_lag_seconds{consumergroup="group \"%d\"",partition="%d",topic="orders"}`, g, p)
				age, err := strconv.ParseFloat(got[series], 64)
				written := float64(3600 - 60*g)
				if err != nil || age < written || age > written+time.Since(begun).Seconds()+1 {
					t.Errorf("%s: got %q, want a little more than %v", series, got[series], written)
				}
			}
		}
	})
}

// TestANodeThatHangsIsLeftOut stalls the actor of node 2 that tells others where its partitions end. The other
// nodes say what they know in time, and nothing of what they do not.
func TestANodeThatHangsIsLeftOut(t *testing.T) {
	t.Parallel()
	synctest.Test(t, func(t *testing.T) {
		ctx, cancel := context.WithTimeout(t.Context(), node.Deadline)
		defer cancel()
		c := startVirtual(t)
		c.lag(ctx)
		hangs := c.Nodes[1].Faults
		if _, err := hangs.Add(kit.Fault{Path: "broker/exporter", Do: kit.Stall, Times: -1}); err != nil {
			t.Fatal(err)
		}
		defer hangs.Clear()
		all := 0
		for _, i := range []int{0, 2} {
			began, missing := time.Now(), 0
			got, err := c.scrape(ctx, c.Nodes[i], "/metrics/kafka")
			if err != nil {
				t.Fatal(err)
			}
			if took := time.Since(began); took > 8*time.Second {
				t.Errorf("node %d: the page took %s, longer than Prometheus waits", i+1, took)
			}
			for series := range got {
				lag := strings.Replace(series, "current_offset{", "lag{", 1)
				if _, known := got[lag]; strings.HasPrefix(series, "kafka_consumergroup_current_offset{") && !known {
					missing++
				}
			}
			if left := got[fmt.Sprintf(`kafka_consumergroups_left_out{broker="%d"}`, i+1)]; missing > 0 && left == "0" {
				t.Errorf("node %d says that nothing was left out, and %d series were", i+1, missing)
			}
			all += missing
		}
		if all == 0 {
			t.Error("nothing is missing although a leader does not answer")
		}
	})
}
