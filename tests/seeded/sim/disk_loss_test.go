package sim

import (
	"bytes"
	"slices"
	"strings"

	"go.etcd.io/raft/v3/raftpb"
	"google.golang.org/protobuf/proto"

	"github.com/chronik-go/chronik/actors/kit"
	"github.com/chronik-go/chronik/actors/metadata/image"
	"github.com/chronik-go/chronik/raftactor/applier"
	"github.com/chronik-go/chronik/storage/vfs"
	"github.com/chronik-go/chronik/storage/wal"
	"github.com/chronik-go/chronik/tests/harness/txn/history"
)

// This file decides which disks the operators may destroy, so that the checks never excuse a loss that the
// nodes could have avoided. A copy of a Raft group is whole if it durably holds the last entry that the group
// ever committed; by Raft's log matching property it then holds all earlier entries. Before a directory or a
// part of it is destroyed, the disks of all other nodes are read:
//
//	left on the others                                      then
//	a whole copy of each group                              it is taken; nothing may be lost
//	the same, but of a topic with one copy                  it is taken; that topic may lose what it has had
//	no whole copy of anything else                          it is not taken
//	too few voters of the metadata who remember             it is not taken: nobody could let the node in again
//
// A copy counts only on a directory that the cluster knows, and not on a node that was given up with force.

// lastCommit is the last committed entry of a Raft group, with the membership at that entry.
type lastCommit struct {
	term, index uint64
	conf        []byte // nil: those that the group began with
	changed     uint64 // by this index conf was committed
	former      []byte // conf before that
}

// metadataName is the name of the metadata log among the groups.
const metadataName = "meta"

// applied updates a group's lastCommit from an Apply message, whose entries are always committed.
func (w *world) applied(who kit.Address, m applier.Apply) {
	if !w.options.people && w.options.repairAfter == 0 {
		return
	}
	_, rest, _ := strings.Cut(who.ID(), "/group-")
	name, _, _ := strings.Cut(rest, "/")
	before := w.committed[name]
	if m.Term < before.term || m.Term == before.term && m.Index < before.index {
		return
	}
	now := before
	now.term, now.index = m.Term, m.Index
	if m.ConfState != nil && !bytes.Equal(m.ConfState, before.conf) {
		now.conf, now.changed, now.former = m.ConfState, m.Index, before.conf
	}
	w.committed[name] = now
}

// diskState is the durable Raft state of all groups on one node's disk.
type diskState struct {
	node        *node
	log         *wal.WAL
	incarnation uint32
}

// read opens a clone of the node's durable state. It returns nil if the cluster cannot rely on that disk.
func (n *node) read() *diskState {
	disk := n.disk.mem.DurableClone()
	if n.out || n.doubtful || !n.known(disk) {
		return nil
	}
	log, err := wal.Open(disk, "/data/wal", wal.Options{FileBytes: 64 << 10, Incarnation: func() uint64 { return 1 }})
	if err != nil {
		return nil
	}
	return &diskState{n, log, n.world.image.Broker(n.id).Incarnation}
}

// known reports whether the node is registered with the directory id that is stored on disk.
func (n *node) known(disk *vfs.Mem) bool {
	broker := n.world.image.Broker(n.id)
	card, err := vfs.ReadFile(disk, "/data/meta.properties", 1<<20)
	return broker != nil && err == nil &&
		strings.Contains(string(card), "directory.id="+image.TopicID(broker.Directory).String())
}

// witnessState is in each checkpoint of a witness, whose log has entries without records. A node that has just been
// chosen for a replica may have been one (raftactor/group/witness_checkpoint.go).
const witnessState = "witness"

// whole reports whether the disk holds all committed entries of a group. groups lists the group's current and
// former ids.
func (b *diskState) whole(groups []wal.GroupID, last lastCommit) bool {
	for _, id := range groups {
		state, found, err := b.log.Load(id)
		if err != nil {
			return false
		}
		if !found || string(state.Checkpoint.Machine) == witnessState {
			continue
		}
		if state.Checkpoint.Index >= last.index {
			return state.Checkpoint.Term >= last.term
		}
		return slices.ContainsFunc(state.Entries, func(e wal.Entry) bool {
			return e.Index == last.index && e.Term == last.term
		})
	}
	return false
}

// groupOf describes a Raft group of the metadata image.
type groupOf struct {
	name     string
	numbers  []wal.GroupID // the newest first
	replicas []image.ReplicaID
	voters   []uint64 // that it shall have
	place    history.Place
}

// groups returns all groups, that of the metadata first.
func (w *world) groups() []groupOf {
	all := []groupOf{{name: metadataName, numbers: []wal.GroupID{image.MetadataGroup}}}
	for _, one := range w.image.Brokers() {
		all[0].replicas = append(all[0].replicas, one.Replica())
		all[0].voters = append(all[0].voters, uint64(one.Replica()))
	}
	for topic := range w.image.Topics() {
		for _, p := range topic.Partitions {
			place := history.Place{Topic: topic.Name, Partition: p.Index}
			g := groupOf{nameOf(place), append([]wal.GroupID{p.Group}, p.Former...), p.Replicas, nil, place}
			for _, one := range p.Voters() {
				g.voters = append(g.voters, uint64(one))
			}
			all = append(all, g)
		}
	}
	return all
}

// without reports whether the given nodes may lose their disks, and which partitions would lose their only
// replica.
func (w *world) without(lost ...*node) (ruined []history.Place, may bool) {
	if w.image == nil {
		return nil, false
	}
	left := w.readAllBut(lost...)
	kept := w.kept()
	for _, g := range w.groups() {
		last := w.committed[g.name]
		holders := g.wholeCopies(left, last)
		switch {
		case len(holders) == 0 && (slices.Contains(kept, g.place) || !slices.Contains(w.places, g.place)):
			return nil, false
		case len(holders) == 0:
			ruined = append(ruined, g.place)
		case (g.name == metadataName || !tolerates(supported.givenUp)) && !quorumSurvives(holders[0], g, last, left):
			return nil, false
		}
	}
	return ruined, true
}

// wholeCopies returns the disks among left that have a replica of the group with all committed entries.
func (g groupOf) wholeCopies(left []*diskState, last lastCommit) []*diskState {
	return slices.DeleteFunc(slices.Clone(left), func(b *diskState) bool {
		return !slices.ContainsFunc(g.replicas, func(r image.ReplicaID) bool { return r.Broker() == b.node.id }) ||
			!b.whole(g.numbers, last)
	})
}

// keepsQuorums reports whether every group has a whole copy and a quorum without the disks of some nodes.
func (w *world) keepsQuorums(lost ...*node) bool {
	left := w.readAllBut(lost...)
	return !slices.ContainsFunc(w.groups(), func(g groupOf) bool {
		last := w.committed[g.name]
		holders := g.wholeCopies(left, last)
		return len(holders) == 0 || !quorumSurvives(holders[0], g, last, left)
	})
}

// excuseDataLoss records that an operator destroyed the only replica of a partition. The records written so
// far may be missing, and the partition's clients start over.
func (w *world) excuseDataLoss(place history.Place) {
	w.log("%s loses its only copy", nameOf(place))
	w.ledger.ruined[place] = len(w.ledger.transactions)
	for _, c := range w.clients {
		if one, is := c.(interface{ lose(history.Place) }); is {
			one.lose(place)
		}
	}
}

// quorumSurvives reports whether a majority of the present voters of a group keeps its disks, and a majority
// of the wanted voters too. Learners do not count: the leader must not make the quorum depend on one whose
// disk is lost.
func quorumSurvives(holder *diskState, g groupOf, last lastCommit, left []*diskState) bool {
	members := holder.members(g, last)
	knows := func(b *diskState) bool {
		state, _, err := b.log.Load(g.numbers[0])
		return err == nil && max(state.Hard.Commit, state.Checkpoint.Index) >= last.changed
	}
	// A change of voters counts on a node once it knows that it is committed. Only the leader may have known.
	if !slices.ContainsFunc(left, knows) && !hasMajority(g, holder.members(g, lastCommit{conf: last.former}).Voters, left) {
		return false
	}
	return hasMajority(g, members.Voters, left) && hasMajority(g, members.VotersOutgoing, left) && hasMajority(g, g.voters, left)
}

// members returns the Raft membership of a group.
func (b *diskState) members(g groupOf, last lastCommit) *raftpb.ConfState {
	conf := last.conf
	if state, _, err := b.log.Load(g.numbers[0]); conf == nil && err == nil {
		conf = state.ConfState
	}
	members := new(raftpb.ConfState)
	if err := proto.Unmarshal(conf, members); err != nil {
		panic("BUG: " + err.Error()) // a node has written it
	}
	return members
}

// hasMajority reports whether a majority of voters has its state on the disks in left.
func hasMajority(g groupOf, voters []uint64, left []*diskState) bool {
	there := 0
	for _, voter := range voters {
		id := replicaOf(voter)
		if slices.ContainsFunc(left, func(b *diskState) bool {
			_, found, err := b.log.Load(g.numbers[0])
			return b.node.id == id.Broker() && b.incarnation == id.Incarnation() && found && err == nil
		}) {
			there++
		}
	}
	return len(voters) == 0 || 2*there > len(voters)
}

// hasMetadataQuorum reports whether the metadata group has a quorum without the given nodes. No node can
// register without that quorum.
func (w *world) hasMetadataQuorum(without ...*node) bool {
	all, left := w.readAllBut(), w.readAllBut(without...)
	if len(all) == 0 {
		return true
	}
	meta := w.groups()[0]
	return hasMajority(meta, all[0].members(meta, w.committed[metadataName]).Voters, left)
}

// readAllBut reads the disks of all nodes but some.
func (w *world) readAllBut(without ...*node) (all []*diskState) {
	for _, n := range w.nodes {
		if !slices.Contains(without, n) {
			if b := n.read(); b != nil {
				all = append(all, b)
			}
		}
	}
	return all
}
