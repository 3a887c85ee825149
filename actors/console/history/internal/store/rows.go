package store

// The first columns of both a NodeRow and a TopicRow. All are rates per second. In each kind of row the rates
// come before the gauges. Columns go over the wire, so a change needs a new version of that format.
const (
	BytesIn = iota
	BytesOut
	RecordsIn
	RecordsOut
	Produces       // produce requests
	ProduceSeconds // the sum of their latencies
	TrafficColumns
)

// The gauges of a TopicRow.
const (
	TopicSize   = TrafficColumns + iota // bytes of the partitions that the node leads
	LeaderShare                         // the fraction of the partitions that the node leads
	TopicLag                            // of the groups that the node coordinates
	TopicColumns
)

// The further rates of a NodeRow.
const (
	Requests       = TrafficColumns
	Latencies      = Requests + 1 // the first column of the histogram of produce latencies
	LatencyColumns = 40
)

// The gauges of a NodeRow.
const (
	DiskUsed = Latencies + LatencyColumns + iota
	DiskFree
	NodeLag          // of the groups that the node coordinates
	CoordinatorShare // the fraction of the partitions of __consumer_offsets whose groups were read
	ClusterSize      // the number of registered nodes
	Covered          // the seconds of the bucket that have samples, which the Store fills in
	NodeColumns
)

// The columns of a GroupRow.
const (
	Consumed = iota // a rate
	GroupLag        // a gauge
	GroupColumns
)

// NodeRow has the values of a node.
type NodeRow [NodeColumns]float32

// TopicRow has a node's share of the values of a topic.
type TopicRow [TopicColumns]float32

// GroupRow has the values of a group.
type GroupRow [GroupColumns]float32

// Sample is what a node has measured between two Unix times in seconds.
type Sample struct {
	From, To int64
	Node     NodeRow
	Topics   map[string]TopicRow // by topic id; an absent topic counts as 0
	Groups   map[string]GroupRow // by group id; an absent group counts as NaN
}

// Tier is one resolution of the history.
type Tier struct {
	Step int64 // seconds of a bucket
	Span int64 // seconds that are kept
}

// Tiers are the resolutions, the finest first.
var Tiers = [...]Tier{{2, 5 * 60}, {10, 15 * 60}, {60, 60 * 60}, {10 * 60, day}}

const day = 24 * 60 * 60

// Bucket returns the number of the bucket that has the second which ends at a Unix time.
func (t Tier) Bucket(at int64) int64 { return (at - 1) / t.Step }

// Buckets returns how many buckets the tier keeps, with the one that is being filled.
func (t Tier) Buckets() int64 { return t.Span/t.Step + 1 }

// Rows are the consecutive buckets of one series in one tier.
type Rows struct {
	First   int64 // the number of the first bucket
	Values  []float32
	Dropped bool // some rows are NaN because of the bound on memory
}

// At returns the row of a bucket, which has the given number of columns, or nil if there is none.
func (r Rows) At(bucket int64, columns int) []float32 {
	index := bucket - r.First
	if index < 0 || index >= int64(len(r.Values)/columns) {
		return nil
	}
	return r.Values[int(index)*columns:][:columns]
}
