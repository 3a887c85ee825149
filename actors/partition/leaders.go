package partition

import (
	"maps"
	"slices"
	"sync"

	"github.com/chronik-go/chronik/protocol"
	"github.com/chronik-go/chronik/storage/wal"
)

// NoLeader is the node id that stands for "no leader known".
const NoLeader int32 = -1

// Leadership is the leader, leader epoch and ISR of a partition as this node knows them. It is immutable.
type Leadership struct {
	Node  int32                // NoLeader while none is known
	Epoch protocol.LeaderEpoch // the Raft term
	// Ready is true if the leader accepts appends. A replica knows that only about itself; for a leader on
	// another node it comes from that node's announcement.
	Ready bool
	// InSync is the ISR: the brokers whose replicas are voters and have caught up, as measured by the
	// leader. It is ascending and includes the leader, and is nil if the leader has not reported it. See
	// isr.go.
	InSync []int32
	// Learners are the brokers whose replicas do not vote yet, ascending.
	Learners []int32
}

// unknownLeadership is the leadership of a group about which nothing has been reported.
var unknownLeadership = &Leadership{Node: NoLeader}

// Equal reports whether l and other have the same leader, epoch, readiness, ISR and learners.
func (l *Leadership) Equal(other *Leadership) bool {
	return !l.movedFrom(other) &&
		slices.Equal(l.InSync, other.InSync) && slices.Equal(l.Learners, other.Learners)
}

// movedFrom reports whether the leader, its epoch or its readiness differ from before.
func (l *Leadership) movedFrom(before *Leadership) bool {
	return l.Node != before.Node || l.Epoch != before.Epoch || l.Ready != before.Ready
}

// HasInSync reports whether broker is in the ISR.
func (l *Leadership) HasInSync(broker int32) bool {
	_, found := slices.BinarySearch(l.InSync, broker)
	return found
}

// supersededBy reports whether next, reported by node from, replaces the known leadership l. A higher epoch
// always does, since terms only grow. Within one epoch there is one leader (Raft §5.2, election safety),
// and its reports are authoritative. So other nodes can only supply a leader that was unknown, and only the
// leader itself can withdraw its leadership.
//
//	epoch    reported by        next            known            accepted
//	higher   anyone             any             any              yes
//	same     the leader         itself          any              yes: its readiness or ISR has changed
//	same     the leader         no leader       that leader      yes: it has stepped down
//	same     another replica    a leader        no leader        yes
//	same     another replica    anything else                    no
//	lower                                                        no
func (l *Leadership) supersededBy(next *Leadership, from int32) bool {
	switch {
	case next.Epoch != l.Epoch:
		return next.Epoch > l.Epoch
	case next.Node == from:
		return true
	case next.Node == NoLeader:
		return l.Node == from
	}
	return l.Node == NoLeader
}

// Leaders holds the Leadership of every partition of the cluster, including those without a replica on this
// node. The replica manager writes it, from the reports of local replicas and the announcements of other
// nodes; any goroutine may read it. It is a concurrent map instead of one published value, since ten
// thousand partitions change their leaders one by one.
type Leaders struct {
	groups sync.Map // wal.GroupID → *Leadership
	sorted sorted[wal.GroupID]
	// byNode has the groups that each node leads. Only the replica manager uses it.
	byNode map[int32]map[wal.GroupID]struct{}
}

// NewLeaders returns an empty table.
func NewLeaders() *Leaders { return &Leaders{byNode: map[int32]map[wal.GroupID]struct{}{}} }

// Of returns the leadership of a group. It is never nil, even for a nil table: an unknown group has no
// leader.
func (l *Leaders) Of(group wal.GroupID) *Leadership {
	if l == nil {
		return unknownLeadership
	}
	if found, ok := l.groups.Load(group); ok {
		return found.(*Leadership)
	}
	return unknownLeadership
}

// Learn stores the leadership next that node from has reported for a group, unless the stored one is newer
// or more authoritative. It returns the previous leadership, and whether it has changed. Only the replica
// manager calls it.
func (l *Leaders) Learn(group wal.GroupID, next *Leadership, from int32) (before *Leadership, changed bool) {
	before = l.Of(group)
	if !before.supersededBy(next, from) || next.Equal(before) {
		return before, false
	}
	if _, known := l.groups.Swap(group, next); !known {
		l.sorted.changed()
	}
	if next.Node != before.Node {
		delete(l.byNode[before.Node], group)
		l.index(group, next.Node)
	}
	return before, true
}

func (l *Leaders) index(group wal.GroupID, node int32) {
	if node == NoLeader {
		return
	}
	if l.byNode[node] == nil {
		l.byNode[node] = map[wal.GroupID]struct{}{}
	}
	l.byNode[node][group] = struct{}{}
}

// LedBy returns the groups that a node leads, in the order of their ids. Only the replica manager calls it.
func (l *Leaders) LedBy(node int32) []wal.GroupID {
	return slices.Sorted(maps.Keys(l.byNode[node]))
}

// Forget removes a group whose partition is gone. Only the manager calls it.
func (l *Leaders) Forget(group wal.GroupID) {
	if before, known := l.groups.LoadAndDelete(group); known {
		delete(l.byNode[before.(*Leadership).Node], group)
		l.sorted.changed()
	}
}

// Each calls yield for every known group in the order of their ids, until yield returns false.
func (l *Leaders) Each(yield func(wal.GroupID, *Leadership) bool) {
	for _, group := range l.sorted.get(l.byIDs) {
		if leadership, known := l.groups.Load(group); known && !yield(group, leadership.(*Leadership)) {
			return
		}
	}
}

// byIDs returns the ids of all groups in their order.
func (l *Leaders) byIDs() []wal.GroupID {
	var all []wal.GroupID
	l.groups.Range(func(group, _ any) bool {
		all = append(all, group.(wal.GroupID))
		return true
	})
	slices.Sort(all)
	return all
}

// Newest returns the more recent of the leadership in the table and that of the local replica, which is
// ahead until its report has reached the table. node is the id of this node. l and replica may be nil.
func (l *Leaders) Newest(group wal.GroupID, replica *Replica, node int32) *Leadership {
	known := l.Of(group)
	if replica == nil {
		return known
	}
	if own := replica.Leadership(); known.supersededBy(own, node) {
		return own
	}
	return known
}
