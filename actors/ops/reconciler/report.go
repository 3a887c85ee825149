package reconciler

import (
	"reflect"
	"slices"
	"sync/atomic"

	"github.com/chronik-go/chronik/actors/metadata/image"
	"github.com/chronik-go/chronik/actors/metadata/placement"
)

// Report is the plan of the reconciler and its progress.
type Report struct {
	Controller int32  `json:"controller"`
	Version    uint64 `json:"metadata_version"`           // of the image that the plan was made for
	Automatic  string `json:"automatic_moves"`            // MovesOn, MovesOff or MovesUndecided
	Configured bool   `json:"automatic_moves_configured"` // by the controller's reconciler.automatic_moves
	Balancing  bool   `json:"balancing"`

	Running     int   `json:"running"` // reassignments, also by hand, and automatic moves between shards
	Waiting     int   `json:"waiting"` // planned moves that have not started
	Held        int   `json:"held"`    // see Describe.Preview
	BytesLeft   int64 `json:"bytes_left"`
	SecondsLeft int64 `json:"seconds_left"` // -1 if unknown

	RunningByReason map[string]int `json:"running_by_reason"` // by Move.Reason
	WaitingByReason map[string]int `json:"waiting_by_reason"`

	Moves     []Move               `json:"moves"`           // the running ones first, up to MaxListed
	Nodes     []Node               `json:"nodes"`           // by id
	Disks     []Disk               `json:"disks,omitempty"` // of the nodes with several shards
	Obstacles []placement.Obstacle `json:"obstacles"`
	// Recoveries say which partitions have lost their quorum in the forced removal of a node, and with which
	// records they continue. The controller keeps them for an hour.
	Recoveries []placement.Obstacle `json:"recoveries"`
}

// The values of Report.Automatic.
const (
	MovesOn        = "on"
	MovesOff       = "off"
	MovesUndecided = "undecided" // off in an upgraded cluster, until the operator agrees
)

// NameOf returns the value of Report.Automatic for a state of the switch.
func NameOf(moves image.AutomaticMoves) string {
	names := [...]string{image.MovesUndecided: MovesUndecided, image.MovesOn: MovesOn, image.MovesOff: MovesOff}
	return names[moves]
}

// MaxListed bounds Report.Moves.
const MaxListed = 1000

// Move is a running or planned change of one partition.
type Move struct {
	Topic     string  `json:"topic"`
	Partition int32   `json:"partition"`
	Kind      string  `json:"kind"`   // a placement.Kind, or ShardMove
	Reason    string  `json:"reason"` // an image.Reason
	State     string  `json:"state"`  // Running, Waiting or Held
	From      []int32 `json:"from"`
	To        []int32 `json:"to"`
	BytesLeft int64   `json:"bytes_left"`
	FromDir   string  `json:"from_dir,omitempty"` // the shards of a ShardMove
	ToDir     string  `json:"to_dir,omitempty"`
}

// ShardMove is the kind of a Move inside a node.
const ShardMove = "shard"

// Disk is an entry of data_dirs that is online.
type Disk struct {
	Node     int32  `json:"node_id"`
	Path     string `json:"path"`
	Replicas int    `json:"replicas"`
	Leaders  int    `json:"leaders"`
	Bytes    int64  `json:"bytes"`
	Percent  int    `json:"disk_percent"` // as in Node
	Cordoned bool   `json:"cordoned"`
}

// The states of a Move.
const (
	Running = "running"
	Waiting = "waiting"
	Held    = "held"
)

// Node is a registered broker, as the controller sees it.
type Node struct {
	ID        int32  `json:"id"`
	Rack      string `json:"rack,omitempty"`
	State     string `json:"state"` // an image.NodeState
	Available bool   `json:"available"`
	Failed    bool   `json:"failed"`
	// RepairInSeconds is the time until the replicas of an unavailable node are replaced, or 0.
	RepairInSeconds int64 `json:"repair_in_seconds,omitempty"`

	Replicas    int   `json:"replicas"` // including those that are moving to it or away
	Witnesses   int   `json:"witnesses"`
	Leaders     int   `json:"leaders"`
	Bytes       int64 `json:"bytes"`
	Traffic     int64 `json:"leader_bytes_per_second"`
	DiskPercent int   `json:"disk_percent"` // of its fullest disk, rounded up as by df; -1 if unknown

	// BytesLeft and SecondsLeft are the progress of the drain or repair of the node.
	BytesLeft   int64 `json:"bytes_left"`
	SecondsLeft int64 `json:"seconds_left"` // -1 if unknown
}

// Busy reports whether the reconciler has work.
func (r Report) Busy() bool {
	draining := func(n Node) bool { return n.State == image.Draining.String() }
	return r.Running+r.Waiting > 0 || r.Balancing || slices.ContainsFunc(r.Nodes, draining)
}

// GrowthBlocked reports whether partitions lack replicas, and no move that adds any is planned.
func (r Report) GrowthBlocked() bool {
	return r.WaitingByReason[image.ForGrowth.String()] == 0 &&
		slices.ContainsFunc(r.Obstacles, func(obstacle placement.Obstacle) bool { return obstacle.Growth })
}

// summary returns the report without its moves and disks.
func (r Report) summary() Report {
	r.Moves, r.Disks = nil, nil
	return r
}

// equal reports whether two reports agree in everything that the other nodes have to learn without delay.
func (r Report) equal(other Report) bool {
	sameRepairs := slices.EqualFunc(r.Nodes, other.Nodes, func(a, b Node) bool {
		return (a.RepairInSeconds > 0) == (b.RepairInSeconds > 0)
	})
	r.Version, r.Moves, r.Nodes, r.Disks = other.Version, other.Moves, other.Nodes, other.Disks
	return sameRepairs && reflect.DeepEqual(r, other)
}

// Latest holds the controller's newest Report that this node knows, without its moves. That is about a second
// old while the reconciler has work, and otherwise as old as the last poll. Any goroutine may read it.
type Latest struct{ report atomic.Pointer[Report] }

// Load returns the report, or nil before the first one. It must not be changed.
func (l *Latest) Load() *Report { return l.report.Load() }

func (l *Latest) store(r Report) { l.report.Store(new(r.summary())) }
