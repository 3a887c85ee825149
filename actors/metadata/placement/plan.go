package placement

import (
	"slices"
	"time"

	"github.com/chronik-go/chronik/actors/metadata/image"
	"github.com/chronik-go/chronik/actors/metadata/image/kafkaconfig"
	"github.com/chronik-go/chronik/storage/wal"
)

// Input is everything that a plan depends on.
type Input struct {
	Image *image.Image
	Nodes map[int32]Node
	// Configs are those of the controller, and have the default replication factors.
	Configs kafkaconfig.Layers
	// Load describes a partition. If it is nil, all partitions are empty and led by their preferred leaders.
	Load func(wal.GroupID) Load
	// Offline says for how long replicas have been offline on nodes that run.
	Offline map[Replica]time.Duration
	// DiskFailed reports whether the disk of an offline replica has failed. It may be nil.
	DiskFailed func(group wal.GroupID, replica uint64) bool
	// Observed is how long the traffic has been measured.
	Observed time.Duration
	Settings
}

// Settings are those of the table [reconciler].
type Settings struct {
	Automatic    bool // replicas may move without a command
	RepairAfter  time.Duration
	DiskPercent  int
	MovesPerNode int
}

// Node is what the controller has observed of a broker.
type Node struct {
	Available bool          // it runs on its registered data directory, and is not Stalled
	For       time.Duration // how long Available has had this value
	Measured  bool          // it has reported its replicas recently
	Disk      Disk          // all of its disks together
	Disks     []Disk        // those that are online, if it has several shards
	Fitness   Fitness
	// Rearranging says that it moves replicas between its shards, or has yet to see the last intent.
	Rearranging bool
}

// Fitness says how much work the health of a running broker allows.
type Fitness uint8

// The levels of Fitness. Each includes the restrictions of those before it.
const (
	Fit         Fitness = iota
	FitToFollow         // Balancing makes it the preferred leader of no further partition.
	Impaired            // It gets replicas only if the racks or the number of brokers leave no choice.
	Stalled             // It counts as down, but never as lost.
)

// Load is the live state of a partition.
type Load struct {
	Leader   int32   // negative if there is none
	Learners []int32 // brokers whose replicas do not vote yet
	Bytes    int64   // on the disk of one replica
	Swing    int64   // by how much Bytes drops whenever retention or compaction removes a segment
	Traffic  int64   // bytes per second from and to clients
	Places   []Place // of the replicas on nodes with Node.Disks, unless they are empty
}

// SettleTime is how long a node has to be up before replicas are balanced, and how long it has to be down
// before the moves to it get another destination. It is longer than a restart takes.
const SettleTime = 30 * time.Second

// MaxMoves bounds the moves of a plan. Later rounds plan the rest.
const MaxMoves = 10_000

// Kind says what a move changes.
type Kind uint8

// The kinds of moves.
const (
	Replicas Kind = iota
	Witness
	Leader
	Renewal // A replica whose disk has failed starts anew on the same node.
)

// String returns the name of the kind.
func (k Kind) String() string { return [...]string{"replicas", "witness", "leader", "renewal"}[k] }

// Move changes the assignment of one partition.
type Move struct {
	Topic     *image.Topic
	Partition *image.Partition // as it is before the move
	Kind      Kind
	// From and To list the brokers of all replicas, the preferred leader first. For a Witness they have the
	// broker of the witness, or nothing. For a Renewal both have only the broker of that replica.
	From, To []int32
	Reason   image.Reason
	Bytes    int64 // what has to be copied
	Start    bool  // false: the move waits for other moves, for a node or for a leader
}

// Findings are the results of a round that are stored in the image.
type Findings struct {
	Failed    []int32 // all failed brokers, ascending
	Balancing image.Balancing
}

// Obstacle tells the operator why the cluster cannot reach its desired state.
type Obstacle struct {
	Node int32  `json:"node_id"`
	Text string `json:"text"`
	Disk bool   `json:"disk,omitempty"` // a disk stays too full; otherwise moves are blocked
	// Growth is set if partitions do not get their missing replicas. Node is -1 then.
	Growth bool `json:"growth,omitempty"`
	// Offline is set if replicas are offline on the node, which runs, and are not being replaced.
	Offline bool `json:"offline,omitempty"`
}

// Plan is the result of one round.
type Plan struct {
	Moves     []Move    // in the order of their priority, at most one for each partition
	Findings  *Findings // nil if the image has them already
	Remove    []int32   // brokers that are drained, and can be unregistered
	Obstacles []Obstacle
	// Arrivals is what each node has to know before the moves start.
	Arrivals map[int32]Arrivals
}

// Reconcile plans the moves that bring the cluster closer to its desired state.
func Reconcile(in Input) Plan {
	m := newModel(in, MaxMoves)
	m.findFailures()
	m.evacuate()
	m.replaceOffline()
	m.grow()
	if m.improves() {
		m.spreadOverRacks()
	}
	m.placeWitnesses()
	m.relieveDisks()
	m.preferRacks()
	balancing := m.balance()
	m.schedule()
	plan := Plan{
		Findings: m.findings(balancing), Remove: m.drained(), Obstacles: m.obstacles, Arrivals: m.listArrivals(),
	}
	plan.Moves = slices.DeleteFunc(m.moves, func(move Move) bool {
		return move.Kind != Renewal && slices.Equal(move.From, move.To)
	})
	return plan
}

// ByTopic groups moves by their topic, and keeps their order.
func ByTopic(moves []Move) (groups [][]Move) {
	indexes := make(map[*image.Topic]int)
	for _, move := range moves {
		index, known := indexes[move.Topic]
		if !known {
			index, indexes[move.Topic] = len(groups), len(groups)
			groups = append(groups, nil)
		}
		groups[index] = append(groups[index], move)
	}
	return groups
}
