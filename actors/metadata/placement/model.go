package placement

import (
	"cmp"
	"fmt"
	"slices"

	"github.com/chronik-go/chronik/actors/metadata/image"
	"github.com/chronik-go/chronik/actors/metadata/image/kafkaconfig"
)

// model is the cluster as it will be when the running and the planned moves are complete.
type model struct {
	Input
	nodes      []*node // by id
	byID       map[int32]*node
	partitions []partition
	meanBytes  float64 // of a replica
	repairs    bool    // the replicas on failed nodes may be replaced now
	unplaced   []unplacedReplica

	limit     int // of moves
	moves     []Move
	moved     []*partition // the partition of each move
	obstacles []Obstacle
	learning  map[int32]int // see startsRenewal
	arrivals  map[int32]Arrivals
}

// unplacedReplica is a replica that has to catch up, and whose node has not said on which disk.
type unplacedReplica struct {
	partition int // an index
	node      *node
}

// node is a registered broker.
type node struct {
	Node
	image.Lifecycle
	nodeDisks
	id       int32
	rack     int  // see rackNumbers
	excluded bool // see image.Image.Excluded

	replicas  share // weighted by bytes
	leaders   share // preferred leaders, weighted by traffic
	witnesses int
	rackLed   int          // the preferred leaders whose topics prefer its rack
	inRack    *rackLeaders // the same for its rack

	hostsReplicas, hostsWitnesses bool // now, including those that are moving away
}

// share is the load of a node in one dimension.
type share struct {
	count  int
	weight int64
	swing  float64 // the sum of the squares of Load.Swing
}

// partition is a partition with the nodes that will hold it.
type partition struct {
	*image.Partition
	Load
	topic    *image.Topic
	racks    []bool  // see racksOf
	replicas []*node // the preferred leader first
	offline  []*node // the nodes whose replicas are in Input.Offline
	witness  *node   // nil if there is none, or if its broker was unregistered
	move     int     // 1 + the index of its move; 0 if it has none
	deferred bool    // its move depends on others of the plan, and starts in a later round
	grows    bool    // its move adds missing replicas
}

func newModel(in Input, limit int) *model {
	m := &model{Input: in, limit: limit, byID: make(map[int32]*node)}
	brokers := in.Image.Brokers()
	for at, rack := range rackNumbers(brokers) {
		n := &node{Node: in.Nodes[brokers[at].ID], Lifecycle: brokers[at].Lifecycle, id: brokers[at].ID, rack: rack}
		n.excluded = in.Image.Excluded(n.id)
		n.nodeDisks, n.inRack = newNodeDisks(n.Node, in.DiskPercent), new(rackLeaders)
		m.nodes, m.byID[n.id] = append(m.nodes, n), n
		if n.inRack = m.nodes[rack].inRack; n.mayLead() {
			n.inRack.nodes = append(n.inRack.nodes, n)
		}
	}
	m.addPartitions()
	return m
}

func (m *model) addPartitions() {
	m.partitions = make([]partition, 0, m.Image.PartitionCount())
	defaultRacks := m.racksOf(nil)
	for topic := range m.Image.Topics() {
		racks := defaultRacks
		if _, own := topic.Configs[kafkaconfig.LeaderRacks]; own {
			racks = m.racksOf(topic)
		}
		for index := range topic.Partitions {
			m.addPartition(topic, &topic.Partitions[index], racks)
		}
	}
	m.meanBytes /= float64(max(len(m.partitions), 1))
	for _, n := range m.nodes {
		for _, v := range n.volumes {
			v.countUnassigned()
		}
	}
	for _, unplaced := range m.unplaced {
		m.partitions[unplaced.partition].reserve(unplaced.node)
	}
}

// addPartition adds a partition with its target replicas. A broker with a replica is always registered.
func (m *model) addPartition(topic *image.Topic, stored *image.Partition, racks []bool) {
	p := partition{Partition: stored, topic: topic, racks: racks}
	p.replicas = make([]*node, 0, len(stored.Replicas))
	p.Leader = stored.Replicas[0].Broker()
	if m.Load != nil {
		p.Load = m.Load(stored.Group)
	}
	if m.Observed < minObserved {
		p.Traffic = 0
	}
	for _, replica := range stored.Replicas {
		n := m.byID[replica.Broker()]
		n.hostsReplicas = true
		_, offline := m.Offline[Replica{stored.Group, replica}]
		if offline {
			p.offline = append(p.offline, n)
		}
		if offline && m.diskFailed(&p, replica) {
			p.forgetPlace(n)
		}
		stays := !slices.Contains(stored.Removing, replica)
		if stays {
			p.replicas = append(p.replicas, n)
		}
		// During an election nobody names the learners, but a replica without bytes still has them all to copy.
		if !p.countOnDisk(n, stays) && stays && !offline &&
			(p.catchesUpOn(n) || p.Bytes > 0 && !m.diskFailed(&p, replica)) {
			m.unplaced = append(m.unplaced, unplacedReplica{len(m.partitions), n})
		}
	}
	for _, witness := range stored.Witnesses() {
		if n := m.byID[witness.Broker()]; n != nil {
			n.hostsWitnesses = true
			if witness == stored.Witness {
				p.witness = n
				n.witnesses++
			}
		}
	}
	p.count(1)
	m.meanBytes += float64(p.Bytes)
	m.partitions = append(m.partitions, p)
}

// count adds the partition to the shares of its nodes, or subtracts it if sign is -1.
func (p *partition) count(sign int) {
	for _, n := range p.replicas {
		n.replicas.count += sign
		n.replicas.weight += int64(sign) * p.Bytes
		n.replicas.swing += float64(sign) * float64(p.Swing) * float64(p.Swing)
	}
	leader := p.replicas[0]
	leader.leaders.count += sign
	leader.leaders.weight += int64(sign) * p.Traffic
	if p.prefers(leader) {
		leader.rackLed += sign
		leader.inRack.count += sign * oneIf(leader.mayLead())
	}
}

// each iterates over the partitions until the plan is full.
func (m *model) each(yield func(*partition) bool) {
	for index := range m.partitions {
		if m.full() || !yield(&m.partitions[index]) {
			return
		}
	}
}

func (m *model) full() bool { return len(m.moves) >= m.limit }

// improves reports whether replicas may move although their nodes neither have failed nor are draining.
func (m *model) improves() bool {
	return m.Automatic || m.Image.Balancing() == image.BalancingOnRequest
}

// led reports whether a partition has a leader, without which it cannot change its replicas.
func (m *model) led(p *partition) bool {
	leader := m.byID[p.Leader]
	return leader != nil && leader.Available
}

// usable reports whether a node can take replicas now.
func (n *node) usable() bool { return n.Available && n.State == image.Active && !n.excluded }

func (n Node) impaired() bool { return n.Fitness >= Impaired }

// eligible reports whether a node is usable, or may just be restarting.
func (n *node) eligible() bool {
	return (n.State == image.Active || n.ForRestart) && !n.Failed && !n.down() && !n.excluded
}

// down reports whether a node has been unavailable for longer than a restart takes.
func (n *node) down() bool { return !n.Available && n.For >= SettleTime }

// movable reports whether a partition may move for the sake of racks, disks or balance. A replica on an
// excluded node does not prevent that, because the exclusion may never end.
func (p *partition) movable() bool {
	for _, n := range p.replicas {
		if !n.Available || n.State != image.Active {
			return false
		}
	}
	return !p.Pinned && !p.grows && len(p.Adding)+len(p.Removing)+len(p.offline) == 0 && p.CanMove()
}

// hostsWitness reports whether a node has the witness of the partition, or one that has yet to leave.
func (p *partition) hostsWitness(n *node) bool {
	onNode := func(witness image.ReplicaID) bool { return witness.Broker() == n.id }
	return n == p.witness || slices.ContainsFunc(p.Dismissed, onNode)
}

// crowding measures how much of the partition is in a rack, without its replica on a node, which may be nil.
// A witness counts less than a replica, because it is cheap to move.
func (p *partition) crowding(rack int, without *node) (crowding int) {
	for _, n := range p.replicas {
		if n != without && n.rack == rack {
			crowding += 2
		}
	}
	if p.witness != nil && p.witness != without && p.witness.rack == rack {
		crowding++
	}
	return crowding
}

// load orders nodes by the bytes and the number of their replicas.
func (m *model) load(n *node) float64 {
	return float64(n.replicas.weight) + float64(n.replicas.count)*max(countWeight*m.meanBytes, 1)
}

// destination returns the best node for the replica on from, or for an additional one if from is nil. It
// returns nil if no accepted node has room.
func (m *model) destination(p *partition, from *node, accepts func(*node) bool) (best *node) {
	var bestRank [6]int
	for _, n := range m.nodes {
		if slices.Contains(p.replicas, n) || !accepts(n) || !p.CanMove() || p.shuns(n) {
			continue
		}
		tightness := n.volumeFor(p.Bytes).tightness(p.Bytes)
		if tightness == doesNotFit {
			continue
		}
		hasData := slices.ContainsFunc(p.Removing, func(r image.ReplicaID) bool { return r.Broker() == n.id })
		rank := [...]int{
			oneIf(p.hostsWitness(n)), // the group would lose that vote before the replica has caught up
			p.crowding(n.rack, from), oneIf(!n.usable() || m.mayBeFull(n, p)), oneIf(n.impaired()),
			oneIf(!hasData), tightness,
		}
		if best == nil || cmp.Or(slices.Compare(rank[:], bestRank[:]), cmp.Compare(m.load(n), m.load(best))) < 0 {
			best, bestRank = n, rank
		}
	}
	return best
}

func oneIf(applies bool) int {
	if applies {
		return 1
	}
	return 0
}

// replace moves a replica from one node to another. Without from it adds one, and without to it drops one.
func (m *model) replace(p *partition, from, to *node, reason image.Reason) {
	next := slices.Clone(p.replicas)
	switch at := slices.Index(next, from); {
	case from == nil:
		next = append(next, to)
	case to == nil:
		next = slices.Delete(next, at, at+1)
	default:
		next[at] = to
	}
	m.assign(p, next, Replicas, reason)
}

// assign gives a partition other replicas. Several changes of one partition become one move.
func (m *model) assign(p *partition, next []*node, kind Kind, reason image.Reason) {
	if p.move != 0 && m.moves[p.move-1].Kind == Renewal {
		return // A later round makes this change.
	}
	if p.move == 0 {
		m.addMove(p, Move{Kind: kind, From: idsOf(p.replicas), Reason: reason})
	}
	p.count(-1)
	p.followOnDisks(next)
	p.replicas = next
	p.count(1)
	move := &m.moves[p.move-1]
	move.To, move.Bytes = idsOf(next), p.Bytes*int64(len(p.receivers()))
}

func (m *model) addMove(p *partition, move Move) {
	move.Topic, move.Partition = p.topic, p.Partition
	m.moves, m.moved = append(m.moves, move), append(m.moved, p)
	p.move = len(m.moves)
}

// receivers returns the nodes to which the planned move of a partition copies it.
func (p *partition) receivers() []*node {
	return slices.DeleteFunc(slices.Clone(p.replicas), func(n *node) bool {
		_, has := p.ReplicaOn(n.id)
		return has
	})
}

func idsOf(nodes []*node) []int32 {
	ids := make([]int32, len(nodes))
	for at, n := range nodes {
		ids[at] = n.id
	}
	return ids
}

func (m *model) addObstacle(node int32, format string, values ...any) {
	m.obstacles = append(m.obstacles, Obstacle{Node: node, Text: fmt.Sprintf(format, values...)})
}
