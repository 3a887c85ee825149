package health

import (
	"slices"
	"time"

	"github.com/chronik-go/chronik/raftactor/throttle"
)

// Grade says how fit a node is to lead. Higher grades are worse, and their numbers go over the wire.
type Grade int8

// The package comment describes the grades.
const (
	Healthy Grade = iota
	OnProbation
	PartlyLinked
	Impaired
	Stalled
)

func (g Grade) String() string {
	return [...]string{"healthy", "probation", "partly-linked", "impaired", "stalled"}[g]
}

// Reach says how this node is connected to another.
type Reach int8

const (
	// Down means that there is no sign of the node.
	Down Reach = iota
	// OneWay means that one of the two links works, and that no third node has both links to the node.
	OneWay
	// Indirect means that a third node is Linked to both nodes.
	Indirect
	// Linked means that the links work in both directions. A node is Linked to itself.
	Linked
)

// Kind classifies a Cause.
type Kind string

// The kinds of causes.
const (
	DiskHangs  Kind = "disk-hangs"
	DiskSlow   Kind = "disk-slow"
	DiskFull   Kind = "disk-full"
	ActorHangs Kind = "actor-hangs"
	ActorFails Kind = "actor-fails"
	LinkBroken Kind = "link-broken"
	CutOff     Kind = "cut-off"
	// Paused and Restarted describe the last ten minutes, and need no action.
	Paused    Kind = "paused"
	Restarted Kind = "actor-restarted"
)

// Cause is something that a node has found wrong with itself. A node has at most one of each Kind.
type Cause struct {
	Kind Kind   `json:"kind"`
	Text string `json:"text"` // continues "node N", and stays the same while the cause does
	// Grade is the grade that the cause gives the node.
	Grade Grade `json:"grade,omitempty"`
	// Tolerated says why the node keeps its leaderships or does not exit, if the cause would call for that.
	Tolerated string `json:"tolerated,omitempty"`
}

// Node is the health of one node, as this node knows it.
type Node struct {
	ID       int32
	Reach    Reach
	Via      int32 // the third node, if Reach is Indirect
	Controls bool  // Reach is Indirect, and the third node names this one as the controller
	// CannotDial is set for a peer that answers on the link from this node, but sends nothing on its own.
	CannotDial bool
	Grade      Grade
	Causes     []Cause // known only while the node's pings arrive
	// Lapses counts how often the node was unhealthy or frozen, without an hour of health in between.
	// Probation is the length of the current probation, or 0. With the grade Healthy it has no effect, because
	// too many nodes have one.
	Lapses    int
	Probation time.Duration
}

// View is the health of all nodes at one moment. It is immutable.
type View struct {
	Self  int32
	Nodes []Node // this node first, then its peers in ascending order
	// Disks has the states of Sample.Disks, or fewer.
	Disks []DiskState
	// Restart is not nil once only a restart can help this node, and the other nodes can do without it.
	Restart *RestartError
}

var unknownNode, emptyView = Node{}, View{}

// Node returns the health of a node. An unknown node is Down and Healthy.
func (v *View) Node(id int32) *Node {
	for i := range v.Nodes {
		if v.Nodes[i].ID == id {
			return &v.Nodes[i]
		}
	}
	return &unknownNode
}

// Own returns the health of this node.
func (v *View) Own() *Node { return v.Node(v.Self) }

// Changed reports a new View.
type Changed struct{ Before, After *View }

// GradesDiffer reports whether a node has another grade than before.
func (m Changed) GradesDiffer() bool {
	return slices.ContainsFunc(m.After.Nodes, func(n Node) bool { return n.Grade != m.Before.Node(n.ID).Grade })
}

// RestartError says that a node hangs in a way that only a new process can end.
type RestartError struct{ Cause string }

func (e *RestartError) Error() string { return "the node needs a restart: it " + e.Cause }

// report is what a node sends with its pings. Durations are in nanoseconds.
type report struct {
	Grade  Grade   `json:"grade,omitempty"`
	Causes []Cause `json:"causes,omitempty"`
	// Wait is the longest turn of the last seconds that all clients waited for, such as an fsync of the WAL.
	Wait time.Duration `json:"wait,omitempty"`
	// Latency is that of the WAL in the last seconds, or 0 if nothing was written.
	Latency time.Duration `json:"latency,omitempty"`
	// Clients is the last Sample.Clients that was not 0, while the node writes.
	Clients time.Duration `json:"clients,omitempty"`
	// MoveLimit is Config.MoveLimit.
	MoveLimit int64 `json:"move_limit,omitempty"`
	// Further is the latency of the slowest further disk. Stalls says that one of them is stalled.
	Further time.Duration `json:"further,omitempty"`
	Stalls  bool          `json:"stalls,omitempty"`
	// Links maps each Linked peer to the number of its own Linked peers.
	Links map[int32]int `json:"links,omitempty"`
	// Probations has the lapses of the peers that this node has put on probation.
	Probations map[int32]int `json:"probations,omitempty"`
	// ProbationTimes has the lengths of those probations.
	ProbationTimes map[int32]time.Duration `json:"probation_times,omitempty"`
	// Unwell has the grades of the Linked peers that are not Healthy. It and Controller, which is that of the
	// Sample, are for the nodes that lack a link.
	Unwell     map[int32]Grade `json:"unwell,omitempty"`
	Controller *int32          `json:"controller,omitempty"`
}

func (r *report) load() throttle.Load {
	return throttle.Load{Latency: r.latency() + r.Clients, Limit: r.MoveLimit}
}

// latency returns that of the slowest disk, so that nodes with the same mix of disks are equal.
func (r *report) latency() time.Duration { return max(r.Latency, r.Further) }

func (r *report) has(kinds ...Kind) bool {
	return slices.ContainsFunc(r.Causes, func(c Cause) bool { return slices.Contains(kinds, c.Kind) })
}
