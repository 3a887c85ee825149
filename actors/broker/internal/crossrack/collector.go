package crossrack

import (
	"sync"

	"github.com/prometheus/client_golang/prometheus"
)

var description = prometheus.NewDesc("chronik_cross_rack_bytes_total",
	"Bytes exchanged with nodes in other racks (replication), or sent to consumers there (consumer).",
	[]string{"traffic"}, nil)

// Sources are what a Collector reads. Any goroutine may call the functions.
type Sources struct {
	Rack string // of this node; without one, nothing is exported
	// RackOf returns the rack of a node, which may be empty, or false if the node is not registered.
	RackOf func(node int32) (rack string, isRegistered bool)
	// PeerBytes returns the bytes exchanged with each node, which never decrease. It is nil without peers.
	PeerBytes func() map[int32]uint64
	// ConsumerBytes returns the bytes sent to consumers in other racks.
	ConsumerBytes func() uint64
}

// Collector is the prometheus.Collector of chronik_cross_rack_bytes_total.
type Collector struct {
	sources Sources

	mutex       sync.Mutex
	peers       map[int32]peer // the nodes that were registered at some scrape
	replication uint64
}

// peer is what the last scrape has seen of a node.
type peer struct {
	rack  string
	bytes uint64
}

// NewCollector returns a collector that has counted nothing.
func NewCollector(sources Sources) *Collector {
	return &Collector{sources: sources, peers: map[int32]peer{}}
}

// Describe implements prometheus.Collector.
func (c *Collector) Describe(out chan<- *prometheus.Desc) { out <- description }

// Collect implements prometheus.Collector.
func (c *Collector) Collect(out chan<- prometheus.Metric) {
	if c.sources.Rack == "" {
		return
	}
	counter := func(traffic string, bytes uint64) {
		out <- prometheus.MustNewConstMetric(description, prometheus.CounterValue, float64(bytes), traffic)
	}
	counter("replication", c.replicationBytes())
	counter("consumer", c.sources.ConsumerBytes())
}

// replicationBytes adds the bytes since the last scrape to the total, by the racks that the peers have now,
// and returns it. A plain sum over the peers in other racks would fall when one leaves or changes its rack.
func (c *Collector) replicationBytes() uint64 {
	if c.sources.PeerBytes == nil {
		return 0
	}
	c.mutex.Lock()
	defer c.mutex.Unlock()
	for node, bytes := range c.sources.PeerBytes() {
		last, wasRegistered := c.peers[node]
		rack, isRegistered := c.sources.RackOf(node)
		if !isRegistered {
			if !wasRegistered {
				continue // Its bytes count as soon as its rack is known.
			}
			rack = last.rack
		}
		if rack != "" && rack != c.sources.Rack {
			c.replication += bytes - last.bytes
		}
		c.peers[node] = peer{rack: rack, bytes: bytes}
	}
	return c.replication
}
