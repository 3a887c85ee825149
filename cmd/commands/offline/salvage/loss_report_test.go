package salvage

import (
	"strings"
	"testing"
)

func TestAReportNamesEachPartitionOnceAndInternalTopicsLast(t *testing.T) {
	findings := []Finding{
		{Topic: "orders", Partition: 1, FirstOffset: 8, LastOffset: 9},
		{Topic: "orders", Partition: 1, FirstOffset: 2, LastOffset: 3}, {Partition: -1},
	}
	if got, want := namePartitions(findings), "orders-1 (within offsets 2 to 9)"; got != want {
		t.Errorf("got %q, want %q", got, want)
	}
	for partition := range int32(1000) {
		findings = append([]Finding{{Topic: "__" + strings.Repeat("x", 247), Partition: partition}}, findings...)
	}
	got := namePartitions(findings)
	if !strings.HasPrefix(got, "orders-1 ") || !strings.Contains(got, "and 992 more") || len(got) > 3<<10 {
		t.Errorf("got %d bytes: %s", len(got), got)
	}
}
