package common

import (
	"slices"

	"github.com/chronik-go/chronik/actors/metadata/image"
	"github.com/chronik-go/chronik/actors/partition"
	"github.com/chronik-go/chronik/actors/request"
	"github.com/chronik-go/chronik/protocol"
)

const NoLeader = -1

// PartitionInfo has the replicas and the leader of a partition, as this broker knows them.
type PartitionInfo struct {
	Leader      int32 // noLeader when none is known, or it does not take requests yet
	LeaderEpoch int32 // of the leader, -1 when none is known
	Replicas    []int32
	ISR         []int32
	Offline     []int32 // replicas that are offline, or whose brokers are not registered with the listener
}

// WithoutOffline returns the brokers whose replicas of the partition are not offline.
func (at PartitionInfo) WithoutOffline(brokers []int32) []int32 {
	var known []int32
	for _, broker := range brokers {
		if !slices.Contains(at.Offline, broker) {
			known = append(known, broker)
		}
	}
	return known
}

// ClusterView finds placements. It works on one image, so that an answer does not mix two.
type ClusterView struct {
	Env   *request.Env
	Image *image.Image
}

// NewClusterView returns a view of the current metadata image.
func NewClusterView(env *request.Env) ClusterView { return ClusterView{env, env.Image()} }

// LocalTopic returns the replicas of a topic on this broker, nil if it has none.
func (l ClusterView) LocalTopic(t *image.Topic) *partition.Topic {
	return l.Env.Replicas.TopicByID(t.ID)
}

// PartitionInfo looks a partition up for the clients of a listener. local is the result of topic.
//
// The in-sync replicas are those that the leader has measured, not the configured ones. A leader that has not
// reported any is only in sync with itself, and without a leader there are no known ones.
func (l ClusterView) PartitionInfo(p image.Partition, local *partition.Topic, listener string) PartitionInfo {
	at := PartitionInfo{
		Leader:      NoLeader,
		LeaderEpoch: int32(protocol.NoLeaderEpoch),
		Replicas:    p.Brokers(),
		ISR:         []int32{},
		Offline:     []int32{},
	}
	for _, replica := range p.Replicas {
		if !l.Image.Broker(replica.Broker()).HasListener(listener) || l.Env.IsOffline(p.Group, replica) {
			at.Offline = append(at.Offline, replica.Broker())
		}
	}
	leadership := l.Env.Leadership(p.Group, local.Replica(p.Index))
	if leadership.Epoch > 0 {
		at.LeaderEpoch = int32(leadership.Epoch)
	}
	switch {
	case leadership.Node == partition.NoLeader:
		return at
	case leadership.Node == l.Env.NodeID && !leadership.Ready:
		return at // elected, but a request would be refused: the client had better ask again
	}
	at.Leader = leadership.Node
	at.ISR = inSync(leadership, at.Replicas)
	return at
}

// inSync returns the replicas that are in sync, in the order of the replicas as Kafka does. A member of the
// Raft group that is on its way out of it, or not a replica any more, is not listed.
func inSync(l *partition.Leadership, replicas []int32) []int32 {
	if len(replicas) == 1 && replicas[0] == l.Node {
		return replicas // the common case on one node, without memory of its own
	}
	var found []int32
	for _, broker := range replicas {
		if broker == l.Node || l.HasInSync(broker) {
			found = append(found, broker)
		}
	}
	if len(found) == 0 {
		found = []int32{l.Node}
	}
	return found
}

// IsLive tells whether a broker is registered and can be reached from here.
func (l ClusterView) IsLive(broker int32) bool {
	return l.Image.Broker(broker) != nil && l.Env.IsAlive(broker)
}

// LeaderError returns why clients of a listener cannot reach the leader: None if they can.
func (l ClusterView) LeaderError(leader int32, listener string) protocol.Code {
	broker := l.Image.Broker(leader)
	if broker == nil {
		return protocol.LeaderNotAvailable
	}
	if !broker.HasListener(listener) {
		return protocol.ListenerNotFound
	}
	return protocol.None
}

// BrokerAddress is where clients of a listener reach a broker.
type BrokerAddress struct {
	ID    int32
	Host  string
	Port  int32
	Rack  *string
	Alive bool
}

// Brokers returns the registered brokers that have an address for clients of a listener: those that can be
// reached from here, and the others if they are wanted or if they are not the minority. In the latter case it
// is probably this broker that is cut off, and a client that knew only this one could not ask the others,
// which have elected new leaders.
//
// A broker that has just ended stays for a while, as in Kafka, where its session has to end first. librdkafka
// from 2.10 on discards its state about a broker that is gone, and a transaction that was about to commit
// offsets there then waits for ever. Clients notice by themselves that the address refuses connections. A
// broker that is silent is removed at once, since clients do not notice that.
func (l ClusterView) Brokers(listener string, dead bool) []BrokerAddress {
	var found []BrokerAddress
	dead = dead || !l.majority()
	for _, broker := range l.Image.Brokers() {
		endpoint, reachable := broker.Endpoint(listener)
		alive := l.Env.IsAlive(broker.ID)
		if !reachable || !alive && !dead && !l.Env.IsReturning(broker.ID) {
			continue
		}
		at := BrokerAddress{ID: broker.ID, Host: endpoint.Host, Port: endpoint.Port, Alive: alive}
		if broker.Rack != "" {
			at.Rack = &broker.Rack
		}
		found = append(found, at)
	}
	return found
}

// majority tells whether most registered brokers can be reached from here.
func (l ClusterView) majority() bool {
	registered, alive := l.Image.Brokers(), 0
	for _, broker := range registered {
		if l.Env.IsAlive(broker.ID) {
			alive++
		}
	}
	return 2*alive > len(registered)
}

// ControllerID returns the broker that takes changes, -1 if none is known or it is not present. If that broker
// lacks the client's listener, this broker is named, which forwards changes as all brokers of Kafka do.
func (l ClusterView) ControllerID(listener string) int32 {
	id := l.Env.Controller()
	if !l.IsLive(id) {
		return -1
	}
	if !l.Image.Broker(id).HasListener(listener) {
		return l.Env.NodeID
	}
	return id
}
