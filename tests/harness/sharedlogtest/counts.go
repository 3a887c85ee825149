package sharedlogtest

import (
	"fmt"
	"testing"

	"github.com/prometheus/client_golang/prometheus"
)

// Counts is the work of sorters, summed over nodes and their restarts.
type Counts struct {
	KeptBytes   int // chronik_wal_kept_bytes when a node ended
	SortedBytes int // chronik_sorted_bytes_total
	FreedFiles  int // chronik_wal_freed_files_total
}

// Add adds other to c.
func (c *Counts) Add(other Counts) {
	c.KeptBytes += other.KeptBytes
	c.SortedBytes += other.SortedBytes
	c.FreedFiles += other.FreedFiles
}

// AddMetrics adds the counts of a node.
func (c *Counts) AddMetrics(metrics prometheus.Gatherer) {
	families, _ := metrics.Gather() // The other metrics are returned even if one of them fails.
	for _, family := range families {
		switch family.GetName() {
		case "chronik_wal_kept_bytes":
			c.KeptBytes += int(family.GetMetric()[0].GetGauge().GetValue())
		case "chronik_wal_freed_files_total":
			c.FreedFiles += int(family.GetMetric()[0].GetCounter().GetValue())
		case "chronik_sorted_bytes_total":
			c.SortedBytes += int(family.GetMetric()[0].GetCounter().GetValue())
		}
	}
}

// ExpectAll fails the test unless files were kept, sorted and freed.
func (c Counts) ExpectAll(t testing.TB) {
	t.Helper()
	if min(c.KeptBytes, c.SortedBytes, c.FreedFiles) == 0 {
		t.Errorf("got %v, want some of each", c)
	}
}

// String describes the counts for a report.
func (c Counts) String() string {
	return fmt.Sprintf("%d bytes kept, %d bytes sorted, %d files freed",
		c.KeptBytes, c.SortedBytes, c.FreedFiles)
}
