package history

import (
	"errors"
	"time"
)

// Errors of a Reader. Their texts can be shown to users.
var (
	ErrDenied   = errors.New("the ACLs do not allow you to see this history")
	ErrNotFound = errors.New("the cluster has no such topic or node")
)

// Scope is the kind of thing that a Query is about.
type Scope uint8

// The scopes. Their numbers go over the wire.
const (
	Cluster Scope = iota
	Node
	Topic
	Group
)

// Metric names one series of a Chart.
type Metric string

// The metrics, with the scopes that have them. Throughput counts record batches, without internal topics.
const (
	BytesIn     Metric = "bytes_in"     // per second; Cluster, Node, Topic
	BytesOut    Metric = "bytes_out"    // per second; Cluster, Node, Topic
	RecordsIn   Metric = "records_in"   // per second; Cluster, Node, Topic
	RecordsOut  Metric = "records_out"  // per second; Cluster, Node, Topic
	Requests    Metric = "requests"     // per second; Cluster, Node
	ProduceMean Metric = "produce_mean" // seconds, NaN without produce requests; Cluster, Node, Topic
	ProduceP99  Metric = "produce_p99"  // seconds, NaN without produce requests; Cluster, Node
	DiskUsed    Metric = "disk_used"    // bytes; Cluster, Node
	DiskFree    Metric = "disk_free"    // bytes; Cluster, Node
	Size        Metric = "size"         // bytes of one replica of each partition; Topic
	Lag         Metric = "lag"          // records; Group, and the sum of the groups for Cluster and Topic
	Consumed    Metric = "consumed"     // committed records per second; Group
)

// Query selects the series of one cluster, node, topic or group.
type Query struct {
	Scope Scope
	Node  int32         // for the scope Node
	Name  string        // of the topic or group
	Range time.Duration // how far back from now; more than a day means a day
}

// Chart has the series of a Query on a common time axis.
type Chart struct {
	Step  time.Duration
	Times []int64 // Unix seconds at which the steps end, ascending; none before the first sample
	// Values has one value for each time. NaN is a gap. A metric that the user may not see is absent.
	Values  map[Metric][]float64
	Partial []bool   // for each time: the values lack the share of some node
	Notes   []string // sentences that say what is missing; a page has to show them
}

// Summary has the current figures of everything that a user may describe. An unknown figure is NaN. Rates are
// means over the last minute or less.
type Summary struct {
	Topics map[string]TopicSummary // by name, with the internal topics
	Groups map[string]GroupSummary // by id; a group that is absent has not been sampled yet
	Nodes  []NodeSummary           // of the nodes that answered, by id; needs Describe on the cluster
	Skewed []Skew                  // the worst first, at most one for each topic
	Notes  []string                // sentences that say what is missing; a page has to show them
}

// Rates is throughput per second.
type Rates struct {
	BytesIn, BytesOut, RecordsIn, RecordsOut float64
}

// TopicSummary has the current figures of a topic.
type TopicSummary struct {
	Rates
	Size    float64 // bytes of one replica of each partition; needs Describe on the cluster
	Records float64 // offsets between the start and the end of the logs
}

// GroupSummary has the current figures of a consumer, share or Streams group.
type GroupSummary struct {
	Lag      float64       // records
	Consumed float64       // committed records per second
	Trend    float64       // change of the lag per second in the last minutes; 0 if steady, NaN at first
	CatchUp  time.Duration // until the lag is 0 at this trend; 0 unless the group is catching up

	TopicLag map[string]float64 // the lag in each of its topics that the user may describe
}

// NodeSummary has the current figures of a node.
type NodeSummary struct {
	ID int32
	Rates
	Requests           float64       // per second
	DiskUsed, DiskFree float64       // bytes
	DiskGrowth         float64       // bytes per second in the last hour; 0 if steady, NaN at first
	FullIn             time.Duration // until writes are refused at this growth; 0 if never, or in over a year
}

// Skew is a partition that gets or holds far more than the others of its topic.
type Skew struct {
	Topic      string
	Partition  int32
	Partitions int     // of the topic
	Metric     Metric  // BytesIn or Size
	Value      float64 // of the partition
	Share      float64 // of the topic's total, from 0 to 1
}
