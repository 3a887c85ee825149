package common

import (
	"slices"

	"github.com/chronik-go/chronik/actors/metadata/image"
	"github.com/chronik-go/chronik/actors/partition"
	"github.com/chronik-go/chronik/actors/request"
	"github.com/chronik-go/chronik/protocol"
)

// NoLeader is the leader id of a partition that has no leader.
const NoLeader = -1

// PartitionInfo holds the leader, the replicas and the ISR of a partition, as this broker knows them.
type PartitionInfo struct {
	Leader      int32 // NoLeader when none is known, or it does not take requests yet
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

// ClusterView looks up brokers, partitions and local replicas. It holds one metadata image, so that a
// response does not mix two versions of the metadata.
type ClusterView struct {
	Env   *request.Env
	Image *image.Image
}

// NewClusterView returns a view of the current metadata image.
func NewClusterView(env *request.Env) ClusterView { return ClusterView{env, env.Image()} }

// LocalTopic returns the replicas of a topic on this broker, nil if it has none.
func (v ClusterView) LocalTopic(t *image.Topic) *partition.Topic {
	return v.Env.Replicas.TopicByID(t.ID)
}

// PartitionInfo describes a partition for the clients of a listener. local is the result of LocalTopic.
//
// The ISR is the one that the leader has reported. Until the leader reports one, the ISR contains only the
// leader. Without a leader it is empty.
func (v ClusterView) PartitionInfo(p image.Partition, local *partition.Topic, listener string) PartitionInfo {
	at := PartitionInfo{
		Leader:      NoLeader,
		LeaderEpoch: int32(protocol.NoLeaderEpoch),
		Replicas:    p.Brokers(),
		ISR:         []int32{},
		Offline:     []int32{},
	}
	for _, replica := range p.Replicas {
		if !v.Image.Broker(replica.Broker()).HasListener(listener) || v.Env.IsOffline(p.Group, replica) {
			at.Offline = append(at.Offline, replica.Broker())
		}
	}
	leadership := v.Env.Leadership(p.Group, local.Replica(p.Index))
	if leadership.Epoch > 0 {
		at.LeaderEpoch = int32(leadership.Epoch)
	}
	switch {
	case leadership.Node == partition.NoLeader:
		return at
	case leadership.Node == v.Env.NodeID && !leadership.Ready:
		return at // This broker is elected but would still reject requests, so the client should retry.
	}
	at.Leader = leadership.Node
	at.ISR = isrOf(leadership, at.Replicas)
	return at
}

// isrOf returns the ISR in the order of the replica assignment, as Kafka does. A member of the Raft group
// that is being removed from it, or is no longer assigned, is left out.
func isrOf(l *partition.Leadership, replicas []int32) []int32 {
	if len(replicas) == 1 && replicas[0] == l.Node {
		return replicas // the common case on one node, which needs no allocation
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

// IsLive reports whether a broker is registered and serves clients.
func (v ClusterView) IsLive(broker int32) bool {
	return v.Image.Broker(broker) != nil && v.Env.Serves(broker)
}

// LeaderError returns the error code for a leader that the clients of a listener cannot reach, or None if
// they can.
func (v ClusterView) LeaderError(leader int32, listener string) protocol.Code {
	broker := v.Image.Broker(leader)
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

// Brokers returns the registered brokers that have an address on a listener. Unreachable brokers are included
// only if dead is set, or if this broker cannot reach a majority. In the latter case it is probably this
// broker that is cut off, and a client that knew only this one could not ask the others, which have elected
// new leaders.
//
// A broker that has just shut down stays listed for a while, as in Kafka, where its session has to end first.
// librdkafka from 2.10 on discards its state about a broker that is gone, and a transaction that was about to
// commit offsets there then waits for ever. Clients notice by themselves that the address refuses
// connections. A broker that is silent is removed at once, since clients do not notice that.
//
// An unfit broker is listed only while it leads a partition. That includes this one, unless no other is left.
func (v ClusterView) Brokers(listener string, dead bool) []BrokerAddress {
	var found []BrokerAddress
	cutOff := !v.reachesMajority()
	for _, broker := range v.Image.Brokers() {
		endpoint, reachable := broker.Endpoint(listener)
		alive := v.Env.Serves(broker.ID)
		if !reachable || !alive && !dead && !v.staysListed(broker.ID, cutOff) {
			continue
		}
		at := BrokerAddress{ID: broker.ID, Host: endpoint.Host, Port: endpoint.Port, Alive: alive}
		if broker.Rack != "" {
			at.Rack = &broker.Rack
		}
		found = append(found, at)
	}
	if len(found) == 0 && !dead {
		return v.Brokers(listener, true)
	}
	return found
}

// staysListed reports whether Brokers includes a broker that is not known to serve clients.
func (v ClusterView) staysListed(broker int32, cutOff bool) bool {
	switch {
	case cutOff && broker != v.Env.NodeID:
		return true
	case !v.Env.IsUnfit(broker):
		return v.Env.IsReturning(broker)
	}
	for topic := range v.Image.Topics() {
		local := v.LocalTopic(topic)
		for _, p := range topic.Partitions {
			if v.Env.Leadership(p.Group, local.Replica(p.Index)).Node == broker {
				return true
			}
		}
	}
	return false
}

// reachesMajority reports whether most registered brokers are known to serve clients.
func (v ClusterView) reachesMajority() bool {
	registered, alive := v.Image.Brokers(), 0
	for _, broker := range registered {
		if v.Env.Serves(broker.ID) {
			alive++
		}
	}
	return 2*alive > len(registered)
}

// ControllerID returns the id of the active controller, or -1 if it is unknown or does not serve. If the
// controller lacks the client's listener, this broker names itself, since it forwards changes as every Kafka
// broker does.
func (v ClusterView) ControllerID(listener string) int32 {
	id := v.Env.Controller()
	if !v.IsLive(id) {
		return -1
	}
	if !v.Image.Broker(id).HasListener(listener) {
		return v.Env.NodeID
	}
	return id
}
