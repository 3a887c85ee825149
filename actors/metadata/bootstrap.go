package metadata

import (
	"errors"
	"fmt"
	"maps"
	"slices"

	"github.com/chronik-go/chronik/raftactor/link"
	"github.com/chronik-go/chronik/storage/datadir"
)

// unseen is the directory id recorded for an initial voter that was absent when the others bootstrapped the
// cluster, which earlier versions allowed. No directory has this id.
const unseen = "-"

// bootstrapStatus is what a node reports to its peers about its progress in bootstrapping or joining a
// cluster.
type bootstrapStatus struct {
	state         link.State
	directory     string // id of its data directory
	cluster       string
	initialVoters []datadir.InitialVoter
	configured    []int32 // the nodes in its [[peers]], ascending
	without       []int32 // configured nodes that an operator excluded from the bootstrap, ascending
	hears         bool    // a peer has told it of a cluster
	heard         []int32 // cluster members it has ever heard of while it is in no cluster, ascending
}

// bootstrap decides whether a node with an empty data directory joins a cluster or bootstraps one. It is
// independent of the actor.
//
//	what the node knows                                      what it does
//	a reachable peer has not reported its status             waits for the report
//	a peer is a member of a cluster                          joins: this node is new, or was wiped
//	it has the setting join                                  waits
//	a member was heard of, and is unreachable                waits, unless both are initial voters
//	a peer bootstraps, with this directory as initial voter  bootstraps with the same initial voters
//	a peer bootstraps without this directory                 waits to join
//	it has no peers, and has just started                    waits: its former cluster may dial it
//	all configured nodes have empty directories              bootstraps with them
//	otherwise                                                waits
//
// A node cannot tell whether its empty directory is new or its disk is not mounted. A single node that has
// not responded may have all the data, so all nodes with empty directories wait for it, however many they
// are. An operator who knows that it will not come excludes it on any node (see exclude). The other nodes
// adopt the exclusion, and bootstrap the cluster once all of them have.
//
// The configuration may be older than the cluster. So every node whose handshake shows it to be a cluster
// member counts from then on, configured or not. The data directory records that node, and the record stays
// valid if the node later shows up with an empty directory. Nodes without a cluster exchange these records,
// so that they do not depend on one disk. Without them this could happen:
//
//	1, 2 (know of each other)                        3 (was added later)
//	their disks are not mounted: both hear of 3      belongs to the cluster
//	restart                                          is down, or its disk is not mounted either
//	bootstrap a second cluster ✗
type bootstrap struct {
	node       int32
	directory  string
	configured []int32 // ascending, this node among them
	without    []int32 // see bootstrapStatus
	peers      map[int32]bootstrapStatus
	met        map[int32]bool // peers that could be reached since this node started
	members    map[int32]bool // nodes that were heard as members of a cluster since then
	before     []int32        // members known from an earlier run or from a peer, ascending
	joins      bool           // the node has the setting join
	listening  bool           // the node has no peers, and a cluster may still dial it
}

// bootstrapStep is what a node with an empty directory does next. Exactly one field is set.
type bootstrapStep struct {
	voters []datadir.InitialVoter // bootstrap a cluster with these initial voters
	join   bool                   // join the cluster of a peer
	waits  string                 // wait; the text tells operators why, and what to do
}

// decide returns the next step, given the reachable peers in ascending order.
func (f *bootstrap) decide(reachable []int32) bootstrapStep {
	var bootstrapping []bootstrapStatus
	for _, node := range reachable {
		peer, told := f.peers[node]
		switch {
		case !told: // the answer is on its way
			return bootstrapStep{
				waits: fmt.Sprintf("node %d has not reported yet whether it belongs to a cluster", node),
			}
		case peer.state == link.Member:
			return bootstrapStep{join: true}
		case peer.state == link.Founded:
			bootstrapping = append(bootstrapping, peer)
		}
	}
	if f.joins {
		return bootstrapStep{waits: errJoins.Error()}
	}
	if len(bootstrapping) > 0 {
		return f.follow(bootstrapping)
	}
	if members := f.otherMembers(nil); len(members) > 0 {
		return bootstrapStep{waits: unreachableCluster(members)}
	}
	if f.listening {
		return bootstrapStep{waits: fmt.Sprintf("the data directory is empty, so this node listens for %v whether "+
			"a cluster knows it, and then bootstraps one", peerWait)}
	}
	return f.begin(reachable)
}

// heard returns all cluster members that this node has ever heard of, ascending.
func (f *bootstrap) heard() []int32 {
	all := slices.AppendSeq(slices.Clone(f.before), maps.Keys(f.members))
	slices.Sort(all)
	return slices.Compact(all)
}

// otherMembers returns the cluster members that this node has heard of, except the given initial voters,
// ascending. It omits members that an operator has excluded, unless they were seen since this node started.
func (f *bootstrap) otherMembers(initialVoters []datadir.InitialVoter) []int32 {
	return slices.DeleteFunc(f.heard(), func(node int32) bool {
		return directoryOf(initialVoters, node) != "" || !f.members[node] && slices.Contains(f.without, node)
	})
}

func unreachableCluster(members []int32) string {
	return fmt.Sprintf("the data directory is empty, and %s to a cluster, which this node joins as soon as it "+
		"reaches one of its nodes: mount their disks, start them, and check the network between the nodes. If "+
		"that cluster is lost for good, stop all nodes, empty their data directories and start them again",
		nodePhrase(members, "belongs", "belong"))
}

// follow takes part in a bootstrap that peers have begun, if they list this node's directory as an initial
// voter. If they list another directory, taking part would give them a voter that has forgotten its votes.
func (f *bootstrap) follow(bootstrapping []bootstrapStatus) bootstrapStep {
	for _, peer := range bootstrapping {
		if directoryOf(peer.initialVoters, f.node) != f.directory {
			continue
		}
		if members := f.otherMembers(peer.initialVoters); len(members) > 0 {
			return bootstrapStep{waits: unreachableCluster(members)}
		}
		return bootstrapStep{voters: peer.initialVoters}
	}
	lost := func(peer bootstrapStatus) bool { return f.lostDirectory(peer.initialVoters) }
	if slices.ContainsFunc(bootstrapping, lost) {
		return bootstrapStep{waits: "this node was bootstrapping a cluster and has lost its data directory: " +
			"it waits until the others let it join; if most have lost theirs, " +
			"empty all data directories and start again"}
	}
	return bootstrapStep{waits: "others are bootstrapping a cluster without this node, which then joins it"}
}

// lostDirectory reports whether this node is listed as an initial voter with another directory. That
// cluster may have been in use since, even if the peer that reports the list does not know it.
func (f *bootstrap) lostDirectory(initialVoters []datadir.InitialVoter) bool {
	seen := directoryOf(initialVoters, f.node)
	return seen != "" && seen != unseen && seen != f.directory
}

// begin bootstraps the cluster if all configured nodes have responded and agree.
func (f *bootstrap) begin(reachable []int32) bootstrapStep {
	var initialVoters []datadir.InitialVoter
	var absent []int32
	for _, node := range f.configured {
		peer := f.peers[node]
		switch {
		case slices.Contains(f.without, node):
			continue
		case node == f.node:
			peer.directory = f.directory
		case !slices.Contains(reachable, node):
			absent = append(absent, node)
		default:
			if objection := f.objection(node, peer); objection != "" {
				return bootstrapStep{waits: objection}
			}
		}
		initialVoters = append(initialVoters, datadir.InitialVoter{Node: node, Directory: peer.directory})
	}
	switch {
	case len(absent) > 0:
		return bootstrapStep{waits: fmt.Sprintf("the data directory is empty, and %s not answered: start what is "+
			"missing, it may have the data of this cluster. If there is none and a node will not come, run: "+
			"chronik-server cluster bootstrap --without %s", nodePhrase(absent, "has", "have"), nodeList(absent))}
	case !slices.Contains(f.configured, f.node):
		return bootstrapStep{waits: "this node is not among its own [[peers]]: add it there"}
	}
	return bootstrapStep{voters: initialVoters}
}

// objection returns why this node cannot bootstrap with an empty peer yet, or "" if it can.
func (f *bootstrap) objection(node int32, peer bootstrapStatus) string {
	switch {
	case !slices.Equal(peer.configured, f.configured):
		return fmt.Sprintf("node %d has other nodes in its [[peers]] than this one: give all nodes the same", node)
	case peer.hears:
		return fmt.Sprintf("node %d hears of a cluster that this node does not reach: check the network between "+
			"the nodes", node)
	case slices.Contains(peer.without, f.node):
		return fmt.Sprintf("node %d was told to bootstrap a cluster without this node, which then joins it", node)
	case !slices.Equal(peer.without, f.without):
		return fmt.Sprintf("node %d has not agreed to bootstrap the cluster without %s: if this persists, "+
			"restart both with the same version", node, nodePhrase(f.without, "", ""))
	}
	return ""
}

// exclude lets the cluster bootstrap without nodes that will not come. The error is a sentence for the
// operator.
//
// None of those nodes may have been seen since this node started. Such a node could be bootstrapping based
// on what it saw then, and an excluded majority would form a second cluster.
func (f *bootstrap) exclude(nodes, reachable []int32) error {
	nodes = slices.Compact(slices.Sorted(slices.Values(nodes)))
	if f.joins {
		return errJoins
	}
	if len(nodes) == 0 {
		return fmt.Errorf("name the nodes to bootstrap the cluster without")
	}
	for _, node := range nodes {
		switch {
		case node == f.node:
			return fmt.Errorf("node %d cannot bootstrap a cluster without itself: ask another node", node)
		case !slices.Contains(f.configured, node):
			return fmt.Errorf("node %d is not among the [[peers]] here, so nobody waits for it", node)
		case slices.Contains(reachable, node):
			return fmt.Errorf("node %d is running, so the cluster cannot be bootstrapped without it", node)
		case f.met[node]:
			return fmt.Errorf("node %d was seen since this node started, and may be about to bootstrap a cluster: "+
				"if it will not come back, restart this node and repeat the command", node)
		}
	}
	for _, node := range reachable {
		if peer := f.peers[node]; peer.state != link.Fresh || peer.hears {
			return fmt.Errorf("node %d knows of a cluster, which this node joins", node)
		}
	}
	for _, node := range f.configured {
		if node != f.node && !slices.Contains(nodes, node) && !slices.Contains(reachable, node) {
			return fmt.Errorf("node %d has not answered either: start it, or name it too", node)
		}
	}
	without := f.without
	f.without = nodes
	if members := f.otherMembers(nil); len(members) > 0 {
		f.without = without
		return errors.New(unreachableCluster(members))
	}
	return nil
}

// recordStatus stores the status that a peer reports. If an operator has excluded nodes on that peer, this
// node adopts the exclusion.
func (f *bootstrap) recordStatus(node int32, peer bootstrapStatus) {
	f.peers[node], f.met[node] = peer, true
	if peer.state == link.Member || peer.state == link.Founded && f.lostDirectory(peer.initialVoters) {
		f.members[node] = true
	}
	if peer.state == link.Fresh {
		f.before = slices.Compact(slices.Sorted(slices.Values(append(slices.Clone(f.before), peer.heard...))))
	}
	agree := peer.state == link.Fresh && len(f.without) == 0 && slices.Equal(peer.configured, f.configured)
	if agree && !slices.Contains(peer.without, f.node) {
		f.without = peer.without
	}
}

// hears reports whether a reachable peer knows of a cluster, or this node has heard of a cluster member or
// was told to join one.
func (f *bootstrap) hears(reachable []int32) bool {
	return f.joins || len(f.otherMembers(nil)) > 0 || slices.ContainsFunc(reachable, func(node int32) bool {
		state := f.peers[node].state
		return state == link.Founded || state == link.Member
	})
}

// directoryOf returns the directory id recorded for an initial voter, or "" if node is not one.
func directoryOf(initialVoters []datadir.InitialVoter, node int32) string {
	for _, voter := range initialVoters {
		if voter.Node == node {
			return voter.Directory
		}
	}
	return ""
}

// nodesOf returns the node ids of the initial voters, ascending.
func nodesOf(initialVoters []datadir.InitialVoter) []int32 {
	nodes := make([]int32, len(initialVoters))
	for n, voter := range initialVoters {
		nodes[n] = voter.Node
	}
	slices.Sort(nodes)
	return nodes
}
