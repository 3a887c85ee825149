package fetch

import (
	"github.com/chronik-go/chronik/actors/metadata/image"
	"github.com/chronik-go/chronik/actors/partition"
	"github.com/chronik-go/chronik/protocol"
)

// firstRacks is the first Fetch version whose clients say in which rack they are and go to the replica that
// the leader names (KIP-392). Older ones read from leaders only.
const firstRacks = 11

// servesAsFollower reports whether the replica may serve a consumer although this node does not lead the
// partition. It may while it knows its leader: then its applied records are a prefix of the leader's, and
// grow. A client without a rack was never sent here; it believes that this node leads and should rather learn
// the leader.
func (i *item) servesAsFollower(l limits, known *partition.Leadership) bool {
	return l.version >= firstRacks && l.rack != "" &&
		known.Node != partition.NoLeader && known.Node != i.env.NodeID
}

// ahead reports whether the client is ahead of this follower, which is about to get the records that the
// client has read elsewhere. The fetch then waits as at the end of the log. Only if nothing comes the client
// gets an error, and that is OFFSET_NOT_AVAILABLE: OFFSET_OUT_OF_RANGE would make it reset its offset.
func (i *item) ahead(l limits, leadership *partition.Leadership, end protocol.Offset) bool {
	return i.offset > end && i.servesAsFollower(l, leadership)
}

// selectReadReplica returns the broker in the client's rack from which the client should read instead of this
// leader (KIP-392). It returns nil if there is none, if the client names no rack, or if this broker is in
// that rack.
//
// Only members of the ISR qualify: a consumer that was sent to a lagging replica would wait there for records
// that the leader already has. If there are several in the rack, partitions choose different ones, so that
// they share the work. A broker that lacks the client's listener is left out.
func (i *item) selectReadReplica(l limits, leadership *partition.Leadership) *image.Broker {
	if l.rack == "" || l.version < firstRacks || !leadership.Ready || len(leadership.InSync) < 2 {
		return nil
	}
	current := i.env.Image()
	if own := current.Broker(i.env.NodeID); own != nil && own.Rack == l.rack {
		return nil
	}
	var found []*image.Broker
	for _, id := range leadership.InSync {
		broker := current.Broker(id)
		if broker.HasListener(l.listener) && broker.Rack == l.rack && id != i.env.NodeID && i.env.Serves(id) {
			found = append(found, broker)
		}
	}
	if len(found) == 0 {
		return nil
	}
	return found[uint64(i.replica.Group)%uint64(len(found))]
}
