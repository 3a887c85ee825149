package history

import (
	"math"
	"testing"
	"time"

	"github.com/chronik-go/chronik/actors/console/history/internal/store"
	"github.com/chronik-go/chronik/actors/frontend/conn"
)

const midnight = 20_000 * 24 * 3600

// recorded returns the core of a node that has sampled between two times after midnight.
func recorded(from, to int64, row func(at int64) store.NodeRow) *core {
	c := newCore(1)
	for at := from; at < to; at += 10 {
		c.record(&measurement{sample: &store.Sample{From: midnight + at, To: midnight + at + 10, Node: row(at)}})
	}
	return &c
}

func TestLoadThatMovesWithinABucketCountsOnce(t *testing.T) {
	const restart, end = 3900, 7200
	row := func(at int64) store.NodeRow {
		if at < restart {
			return store.NodeRow{store.BytesIn: 100, store.ClusterSize: 2}
		}
		return store.NodeRow{store.BytesIn: 50, store.ClusterSize: 2}
	}
	wanted := selection{Tier: 3}
	reports := []*report{recorded(0, end, row).report(wanted), recorded(restart, end+10, row).report(wanted)}
	chart := mergeChart(Query{Range: 24 * time.Hour}, 0, midnight+end+10, reports, nil)
	if len(chart.Times) != 12 {
		t.Fatalf("got %d points, want 12", len(chart.Times))
	}
	for i, got := range chart.Values[BytesIn] {
		if !(math.Abs(got-100) < 0.01) || chart.Partial[i] != (i <= restart/600) {
			t.Errorf("point %d: got %v, partial %v; want 100, partial up to the restart", i, got, chart.Partial[i])
		}
	}
}

func TestTheLastPointOfASteadyConsumerDoesNotDropBetweenCommits(t *testing.T) {
	const end = 1802
	c := newCore(1)
	for at := int64(0); at < end; at += 2 {
		row := store.GroupRow{store.Consumed: float32(at % 10 / 8 * 500)} // 1,000 records every 10 s
		c.record(&measurement{sample: &store.Sample{
			From: midnight + at, To: midnight + at + 2, Groups: map[string]store.GroupRow{"g": row},
		}})
	}
	reports := []*report{c.report(selection{Scope: Group, Key: "g", Tier: 3})}
	got := mergeChart(Query{Scope: Group, Range: time.Hour}, 0, midnight+end, reports, nil).Values[Consumed]
	if len(got) != 31 || !(math.Abs(got[30]-100) < 5) {
		t.Errorf("got %v, want 31 points near 100", got)
	}
}

func TestOnlyAGrowingDiskGetsFull(t *testing.T) {
	for period, want := range map[int64]time.Duration{1: 0, 300: 0, 1e6: time.Hour} { // of retention, in seconds
		c := recorded(0, 7200, func(at int64) store.NodeRow {
			return store.NodeRow{store.DiskUsed: float32(1<<30 + at%period*1024)}
		})
		c.current.Usable = 3600 * 1024
		if got := c.report(selection{Summary: true}).Current.Node.FullIn; got != want {
			t.Errorf("retention every %d s: got %v, want %v", period, got, want)
		}
	}
}

func TestTheQuantileLiesInTheBucketOfItsRank(t *testing.T) {
	got, want := quantile(0.99, []float64{3: 98, 20: 2}), (conn.LatencyBound(20)+conn.LatencyBound(21)).Seconds()/2
	if !(math.Abs(got-want) < 1e-9) {
		t.Errorf("got %v, want %v", got, want)
	}
}
