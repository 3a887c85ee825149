package chroniktest

import (
	"fmt"
	"net/url"
	"strings"
	"time"

	"github.com/chronik-go/chronik/actors/coordinator/coordinatorkit"
	"github.com/chronik-go/chronik/actors/metadata"
	"github.com/chronik-go/chronik/actors/metadata/image"
)

// Target names an actor for Broker.Crash and Broker.Hang. These look the actor up when they are called, so
// LeaderOf is the leader of that moment.
type Target struct {
	name string
	// locate may wait for an election for as long as within.
	locate func(b *Broker, within time.Duration) (site, error)
}

// site says where a fault waits for its actor.
type site struct {
	nodes       []*node
	application bool     // It also waits among the actors of Group, Workers and Remote.
	paths       []string // are patterns, as for kit.Fault.Path
	message     string   // is a pattern, as for kit.Fault.Message
	transient   bool     // The actor gets no successor.
}

// String describes the actor.
func (t Target) String() string { return t.name }

// LeaderOf is the Raft core of a partition at its leader. The fault fires at once.
func LeaderOf(topic string, partition int32) Target {
	locate := func(b *Broker, within time.Duration) (site, error) {
		leader, err := b.awaitLeader(topic, partition, within)
		return siteAt(leader, "broker/raft/group-%s-%d", topic, partition), err
	}
	return Target{fmt.Sprintf("the leader of %s-%d", topic, partition), locate}
}

// Controller is the Raft core of the cluster's metadata at its leader. The fault fires at once.
func Controller() Target {
	return Target{"the controller", func(b *Broker, within time.Duration) (site, error) {
		controller, err := b.awaitController(within)
		return siteAt(controller, "broker/raft/%s", metadata.CoreName), err
	}}
}

// GroupCoordinator is the coordinator of a consumer group or a share group. The fault fires at once.
func GroupCoordinator(group string) Target {
	return coordinator(fmt.Sprintf("the coordinator of group %q", group), image.OffsetsTopic, "groups", group)
}

// TransactionCoordinator is the coordinator of a transactional id. The fault fires at once, so a producer
// must have used a transactional id before.
func TransactionCoordinator(id string) Target {
	name := fmt.Sprintf("the coordinator of transactional id %q", id)
	return coordinator(name, image.TransactionsTopic, "transactions", id)
}

func coordinator(name, topic, parent, key string) Target {
	return Target{name, func(b *Broker, within time.Duration) (site, error) {
		partitions, err := b.awaitPartitions(topic, within)
		if err != nil {
			return site{}, err
		}
		index := coordinatorkit.PartitionOf(key, int32(len(partitions)))
		leader, err := b.awaitLeader(topic, index, within)
		return siteAt(leader, "broker/%s/coordinator-%d", parent, index), err
	}}
}

// Listener is the first Kafka listener of a node. Its connections close with it. The fault fires at once.
func Listener(node int32) Target {
	return Target{fmt.Sprintf("the listener of node %d", node), func(b *Broker, _ time.Duration) (site, error) {
		picked, err := b.pick([]int32{node})
		if err != nil {
			return site{}, err
		}
		return siteAt(picked[0], "broker/listener-%s", picked[0].listener), nil
	}}
}

// Link is the actor through which node from sends to node to. The fault fires at once.
func Link(from, to int32) Target {
	locate := func(b *Broker, _ time.Duration) (site, error) {
		ends, err := b.pick([]int32{from, to})
		if err != nil {
			return site{}, err
		}
		if from == to {
			return site{}, errOneEnd
		}
		return siteAt(ends[0], "broker/raft/link-%d", to), nil
	}
	return Target{fmt.Sprintf("the link from node %d to node %d", from, to), locate}
}

// WriteRequest is the actor that serves the next produce request of a client, at any node. The records may be
// stored, and the client gets an error.
func WriteRequest() Target {
	return Target{"a write request", func(b *Broker, _ time.Duration) (site, error) {
		return site{nodes: b.nodes, paths: []string{"broker/*/conn-*/write-*"}, transient: true}, nil
	}}
}

// Actor is any actor of a node. path is a pattern as for kit.Fault.Path, such as "broker/storage/wal" or
// "broker/listener-*/conn-*". The fault fires at once if path has no wildcard, and otherwise at the next
// message of a matching actor. "go doc github.com/chronik-go/chronik/actors" draws the tree.
//
// A node that exits because of the fault is started again after a second.
func Actor(node int32, path string) Target {
	return Target{fmt.Sprintf("%s of node %d", path, node), func(b *Broker, _ time.Duration) (site, error) {
		picked, err := b.pick([]int32{node})
		return site{nodes: picked, paths: []string{path}, transient: strings.Contains(path, "conn-")}, err
	}}
}

// Producer is the actor that serves broker.Send, at an embedded node or a broker.Remote. The fault fires at
// its next message.
//
// This target, Member and Child need actors of Broker.Go or Broker.Embed, or of a system of Broker.Attach.
func Producer() Target {
	return Target{"the producer actor", func(b *Broker, _ time.Duration) (site, error) {
		return site{nodes: b.nodes, application: true, paths: []string{"broker/producer", "remote/producer"}}, nil
	}}
}

// Member is the member actor of a broker.Group or of broker.Workers, with all its children. If the group has
// several members, the fault fires at the first that gets a message.
func Member(group string) Target {
	return inApplication(fmt.Sprintf("a member of group %q", group), site{paths: []string{memberPath(group)}})
}

// Child is an actor of the application that a broker.Group or broker.Workers runs. The fault fires when such
// an actor next responds to a Batch or a Job. So its work is done, and its response is lost or held up.
func Child(group string) Target {
	return inApplication(fmt.Sprintf("a child of group %q", group), childSite(memberPath(group)))
}

func memberPath(group string) string { return "group-" + url.PathEscape(group) + "/member" }

func childSite(member string) site {
	// The pattern matches the responses consumer.Done and workers.Outcome, and neither Batch nor Job.
	return site{paths: []string{member + "/partition-*/child", member + "/worker-*"}, message: "*.[DO]*"}
}

func inApplication(name string, where site) Target {
	where.application = true
	return Target{name, func(*Broker, time.Duration) (site, error) { return where, nil }}
}

func siteAt(n *node, format string, values ...any) site {
	return site{nodes: []*node{n}, paths: []string{fmt.Sprintf(format, values...)}}
}
