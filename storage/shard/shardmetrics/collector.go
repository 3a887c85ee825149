package shardmetrics

import (
	"strings"

	"github.com/prometheus/client_golang/prometheus"
	dto "github.com/prometheus/client_model/go"

	"github.com/chronik-go/chronik/storage/shard"
)

var (
	dirLabel   = []string{"dir"}
	sizeMetric = prometheus.NewDesc("chronik_dir_size_bytes",
		"Size of the file system of each directory of data_dirs.", dirLabel, nil)
	freeMetric = prometheus.NewDesc("chronik_dir_free_bytes",
		"Free space on the file system of each directory of data_dirs.", dirLabel, nil)
	freeInodesMetric = prometheus.NewDesc("chronik_dir_free_inodes",
		"Free inodes on the directory's file system; -1 if unlimited.", dirLabel, nil)
	fullMetric = prometheus.NewDesc("chronik_dir_full",
		"1 while the partitions in that directory refuse records for lack of space, else 0.", dirLabel, nil)
	failedMetric = prometheus.NewDesc("chronik_dir_failed",
		"1 while that directory is offline, else 0.", dirLabel, nil)
	failedShardsMetric = prometheus.NewDesc("chronik_dir_failed_shards",
		"Shards that have failed while their directory works, until their replicas are replaced.", dirLabel, nil)
)

// Collector is the prometheus.Collector of the shards of a node.
type Collector struct {
	shards    *shard.Set
	node, dir map[string]*prometheus.Desc // by the name in the registry of a shard
}

// New returns the collector of the shards. All of them have the metrics of the home shard.
func New(shards *shard.Set) *Collector {
	c := &Collector{shards: shards, node: map[string]*prometheus.Desc{}, dir: map[string]*prometheus.Desc{}}
	families, _ := shards.Home().Metrics.Gather() // Collect reports an error.
	for _, family := range families {
		name, help := family.GetName(), family.GetHelp()
		c.node[name] = prometheus.NewDesc(name, help, nil, nil)
		if renamed, is := perDir[name]; is {
			c.dir[name] = prometheus.NewDesc(renamed, strings.TrimSuffix(help, ".")+", by directory.", dirLabel, nil)
		}
	}
	return c
}

// Describe implements prometheus.Collector.
func (c *Collector) Describe(to chan<- *prometheus.Desc) {
	own := []*prometheus.Desc{
		sizeMetric, freeMetric, freeInodesMetric, fullMetric, failedMetric, failedShardsMetric,
	}
	for _, desc := range own {
		to <- desc
	}
	for name, desc := range c.node {
		to <- desc
		if c.dir[name] != nil {
			to <- c.dir[name]
		}
	}
}

// Collect implements prometheus.Collector.
func (c *Collector) Collect(to chan<- prometheus.Metric) {
	node := totals{}
	for _, disk := range c.shards.Disks() {
		dir := totals{}
		for _, s := range disk.Shards {
			if !s.Opened() {
				continue
			}
			families, err := s.Metrics.Gather()
			if err != nil {
				to <- prometheus.NewInvalidMetric(failedMetric, err)
			}
			node.add(families, s.Failure() == nil)
			dir.add(families, false)
		}
		dir.send(to, c.dir, disk.Path)
		collectState(to, disk, len(c.shards.FailedAlone(disk.Path)))
	}
	node.send(to, c.node)
}

func collectState(to chan<- prometheus.Metric, disk shard.Disk, failedShards int) {
	gauge := func(desc *prometheus.Desc, value int64) {
		to <- prometheus.MustNewConstMetric(desc, prometheus.GaugeValue, float64(value), disk.Path)
	}
	flag := func(desc *prometheus.Desc, set bool) {
		if set {
			gauge(desc, 1)
		} else {
			gauge(desc, 0)
		}
	}
	flag(failedMetric, disk.Offline() != nil)
	gauge(failedShardsMetric, int64(failedShards))
	if space, failure := disk.Space(); failure == nil {
		flag(fullMetric, space.Low())
		gauge(sizeMetric, space.Total())
		gauge(freeMetric, space.Free())
		if last := space.Last(); last.TotalInodes > 0 {
			gauge(freeInodesMetric, last.FreeInodes)
		} else {
			gauge(freeInodesMetric, -1)
		}
	}
}

// totals combines the metrics of several shards, by name.
type totals map[string]*total

type total struct {
	kind    dto.MetricType
	value   float64 // of a histogram, the sum of its observations
	count   uint64
	buckets map[float64]uint64
}

// add takes the metrics of one shard. Those with a rule are left out for a failed shard, where they are out
// of date. Its counters stay in the sums, so that these never fall.
func (t totals) add(families []*dto.MetricFamily, withRules bool) {
	for _, family := range families {
		name, kind, metric := family.GetName(), family.GetType(), family.GetMetric()[0]
		combine, value := rules[name], metric.GetGauge().GetValue()+metric.GetCounter().GetValue()
		if combine != nil && !withRules {
			continue
		}
		all, known := t[name]
		if !known {
			all = &total{kind: kind, buckets: map[float64]uint64{}}
			t[name] = all
		}
		switch {
		case combine == nil:
			histogram := metric.GetHistogram()
			all.value += value + histogram.GetSampleSum()
			all.count += histogram.GetSampleCount()
			for _, bucket := range histogram.GetBucket() {
				all.buckets[bucket.GetUpperBound()] += bucket.GetCumulativeCount()
			}
		case known:
			all.value = combine(all.value, value)
		default:
			all.value = value
		}
	}
}

// send exports the totals that have a descriptor.
func (t totals) send(to chan<- prometheus.Metric, descs map[string]*prometheus.Desc, labels ...string) {
	for name, all := range t {
		switch desc := descs[name]; {
		case desc == nil:
		case all.kind == dto.MetricType_HISTOGRAM:
			to <- prometheus.MustNewConstHistogram(desc, all.count, all.value, all.buckets, labels...)
		case all.kind == dto.MetricType_COUNTER:
			to <- prometheus.MustNewConstMetric(desc, prometheus.CounterValue, all.value, labels...)
		default:
			to <- prometheus.MustNewConstMetric(desc, prometheus.GaugeValue, all.value, labels...)
		}
	}
}
