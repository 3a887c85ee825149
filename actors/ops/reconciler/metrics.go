package reconciler

import (
	"github.com/prometheus/client_golang/prometheus"

	"github.com/chronik-go/chronik/actors/metadata"
	"github.com/chronik-go/chronik/actors/metadata/image"
	"github.com/chronik-go/chronik/actors/metadata/placement"
)

// collector exports the newest Report. Only the controller has series, so that each appears once.
type collector struct {
	node    int32
	current *metadata.Current
	latest  *Latest

	moves, bytesLeft, nodes, failed, obstacles, racks, automatic *prometheus.Desc
}

// NewCollector returns the metrics of the reconciler on a node. They outlive restarts of the actor.
func NewCollector(node int32, current *metadata.Current, latest *Latest) prometheus.Collector {
	desc := func(name, help string, labels ...string) *prometheus.Desc {
		return prometheus.NewDesc("chronik_reconciler_"+name, help+" Only on the controller.", labels, nil)
	}
	return &collector{
		node: node, current: current, latest: latest,
		moves:     desc("moves", "Moves of partitions that are running or waiting.", "state", "reason"),
		bytesLeft: desc("remaining_bytes", "Bytes that the running and waiting moves have yet to copy."),
		nodes:     desc("nodes", "Nodes that are active, in maintenance or draining.", "state"),
		failed:    desc("failed_nodes", "Nodes that were given up after reconciler.repair_after, and not removed."),
		obstacles: desc("obstacles", "Moves that cannot be made (blocked), and overfull disks (disk).", "kind"),
		racks:     desc("racks_at_risk", "Racks without which the metadata or a partition has no quorum."),
		automatic: desc("automatic_moves", "1 if replicas move without a command, else 0."),
	}
}

// Describe implements prometheus.Collector.
func (c *collector) Describe(to chan<- *prometheus.Desc) {
	all := []*prometheus.Desc{c.moves, c.bytesLeft, c.nodes, c.failed, c.obstacles, c.racks, c.automatic}
	for _, desc := range all {
		to <- desc
	}
}

// Collect implements prometheus.Collector.
func (c *collector) Collect(to chan<- prometheus.Metric) {
	r := c.latest.Load()
	if r == nil || c.current.Controller() != c.node {
		return
	}
	gauge := func(desc *prometheus.Desc, value float64, labels ...string) {
		to <- prometheus.MustNewConstMetric(desc, prometheus.GaugeValue, value, labels...)
	}
	for reason := range image.ForLeaderRacks + 1 {
		gauge(c.moves, float64(r.RunningByReason[reason.String()]), Running, reason.String())
		gauge(c.moves, float64(r.WaitingByReason[reason.String()]), Waiting, reason.String())
	}
	gauge(c.bytesLeft, float64(r.BytesLeft))
	for state := range image.Removed {
		gauge(c.nodes, countIf(r.Nodes, func(n Node) bool { return n.State == state.String() }), state.String())
	}
	gauge(c.failed, countIf(r.Nodes, func(n Node) bool { return n.Failed }))
	disks := countIf(r.Obstacles, func(o placement.Obstacle) bool { return o.Disk })
	gauge(c.obstacles, disks, "disk")
	gauge(c.obstacles, float64(len(r.Obstacles))-disks, "blocked")
	gauge(c.racks, float64(len(placement.RackRisks(c.current.Image()))))
	if r.Automatic == MovesOn {
		gauge(c.automatic, 1)
	} else {
		gauge(c.automatic, 0)
	}
}

func countIf[T any](values []T, matches func(T) bool) (count float64) {
	for _, value := range values {
		if matches(value) {
			count++
		}
	}
	return count
}
