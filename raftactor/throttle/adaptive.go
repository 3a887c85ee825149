package throttle

import (
	"cmp"
	"sync"
	"time"

	"github.com/chronik-go/chronik/storage/pace"
)

// MinMoveRate is the lowest adaptive rate of a node's moves, in bytes per second.
const MinMoveRate = 32 << 20

// The parts of Adaptive.Max, as divisors, and the times in which the lowest rate would clear the backlog.
const (
	// Clients cannot push the rate below what the backlog asks for. That minimum is kept to insistPart, since
	// nobody knows what the network can carry.
	insistPart = 8
	// Moves that restore no redundancy take at most balancePart.
	balancePart = 4

	repairHorizon  = time.Hour
	balanceHorizon = 24 * time.Hour
)

// Backlog is the work that the reconciler has left in the cluster.
type Backlog struct {
	Bytes  int64
	Urgent bool // some of the moves restore lost redundancy
}

// Load is what a node tells the senders of moves.
type Load struct {
	Latency time.Duration // of its writes; 0 if there are none
	Limit   int64         // the bytes per second that it accepts; with 0, MinMoveRate
}

// Adaptive sets the rates of the moves that a node sends, if no operator has set one. Each node has a rate,
// which rises with the backlog and yields to that node's clients; see package pace. The senders of moves to
// one node do not know of each other, but they hear the same latency from it, and so change their rates
// alike. Any goroutine may use an Adaptive.
type Adaptive struct {
	Self int32
	Max  int64 // bytes per second

	mu      sync.Mutex
	backlog Backlog
	nodes   map[int32]*nodeRate
}

type nodeRate struct {
	limit   int64 // Load.Limit
	clients pace.Meter
	pacer   *pace.Pacer
}

// Observe takes the load of a node, and the backlog. It has to be called at least every second for each node,
// also while nothing moves.
func (a *Adaptive) Observe(now time.Time, node int32, load Load, backlog Backlog) {
	a.mu.Lock()
	defer a.mu.Unlock()
	a.backlog = backlog
	horizon := balanceHorizon
	if backlog.Urgent {
		horizon = repairHorizon
	}
	n := a.node(node)
	if n.limit = load.Limit; load.Latency > 0 {
		n.clients.Observe(load.Latency)
	}
	n.pacer.Update(now, min(backlog.Bytes/int64(horizon/time.Second), a.Max/insistPart))
}

// node returns the state for a node. Its pacer takes the minimum rate as the backlog of one second.
func (a *Adaptive) node(id int32) *nodeRate {
	n := a.nodes[id]
	if n == nil {
		if a.nodes == nil {
			a.nodes = map[int32]*nodeRate{}
		}
		n = new(nodeRate)
		n.pacer = pace.New(pace.Config{Floor: MinMoveRate, Horizon: time.Second, Clients: &n.clients})
		a.nodes[id] = n
	}
	return n
}

// Move returns the limit of one of the incoming transfers of a node, without Exempt. urgent says that the
// transfer restores lost redundancy. While any move does, the others get the lowest rate.
func (a *Adaptive) Move(to int32, incoming int64, urgent bool) Move {
	a.mu.Lock()
	defer a.mu.Unlock()
	most := a.Max
	if !urgent && !a.backlog.Urgent {
		most = max(a.Max/balancePart, MinMoveRate)
	}
	sender, receiver := a.node(a.Self).pacer, a.node(to).pacer
	move := Move{
		PerSecond: min(sender.Status().Rate, most), Incoming: incoming,
		Receiver: min(receiver.Status().Rate, most, cmp.Or(a.node(to).limit, MinMoveRate)),
		Sent: func(bytes int64) {
			sender.Count(bytes)
			receiver.Count(bytes * incoming) // The other transfers to that node have equal shares.
		},
	}
	if !urgent && a.backlog.Urgent {
		move.Receiver = min(move.Receiver, MinMoveRate)
	}
	return move
}
