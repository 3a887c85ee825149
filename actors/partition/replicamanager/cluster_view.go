package replicamanager

import (
	"time"

	"github.com/chronik-go/chronik/actors/kit"
	"github.com/chronik-go/chronik/actors/metadata"
	"github.com/chronik-go/chronik/actors/metadata/image"
	"github.com/chronik-go/chronik/actors/partition"
	"github.com/chronik-go/chronik/raftactor/health"
)

// clusterView is what the manager knows about the cluster: the image that it follows, and which nodes it
// reaches. The version of that image never decreases.
type clusterView struct {
	self      int32
	directory [16]byte // see Options.Directory
	metadata  kit.Address
	peers     Peers // nil on a node without peers
	routes    health.Routes

	image     *image.Image        // nil until the metadata log has caught up after startup
	behind    bool                // images were skipped, so the next one is reconciled in full
	linked    map[int32]time.Time // by node: when its link last came up
	downSince map[int32]time.Time
}

// follow adopts a new image unless it has to be ignored. whole says that the events of m do not lead from the
// last image to this one.
//
// An image is ignored if it may lack changes that were committed before this process began, or if it is older
// than the last one that was followed. This node may have been a member of a group, have left it, and have
// come back since with a new replica id: an image from between the two would delete the current replica, with
// records that it has acknowledged.
func (v *clusterView) follow(m metadata.ImageChanged) (adopted, whole bool) {
	if v.image == nil && !m.CaughtUp {
		return false, false
	}
	if v.image != nil && m.Image.Version() < v.image.Version() {
		v.behind = true
		return false, false
	}
	whole = v.image == nil || v.behind || m.First ||
		m.Image.Version()-v.image.Version() > uint64(len(m.Events)) // Each event raises the version by one.
	v.image, v.behind = m.Image, false
	return true, whole
}

// submit sends a request to the controller. A timeout of 0 stands for the default of metadata.Submit.
func (v *clusterView) submit(c *kit.Context, request any, timeout time.Duration, token uint64) {
	metadata.Call(v.metadata, 0, metadata.Submit{
		Request: request, Timeout: timeout, ReplyTo: c.Self(), Token: token,
	})
}

// registered reports whether the image knows this node with the data directory that it has.
func (v *clusterView) registered() bool {
	broker := v.image.Broker(v.self)
	return v.directory == [16]byte{} || broker != nil && broker.Directory == v.directory
}

func (v *clusterView) isAssigned(replica *partition.Replica, p image.Partition) bool {
	id, here := p.ReplicaOn(v.self)
	if replica == nil {
		return !here
	}
	return here && replica.Group == p.Group && replica.ID == uint64(id)
}

// mayHaveGoneBack says that a replica which the metadata does not assign to this node is kept like an unknown
// one.
func (v *clusterView) mayHaveGoneBack() bool { return metadata.MayHaveGoneBack(v.image) }

func (v *clusterView) avoidsLeading(node int32) bool { return v.image.AvoidsLeading(node) }

func (v *clusterView) isLeaving(node int32) bool {
	return v.image.StateOf(node) == image.Draining || v.image.StateOf(node) == image.Removed
}

func (v *clusterView) alive(node int32) bool {
	return node == v.self || v.peers != nil && v.peers.Alive(node)
}

// served reports whether a partition has a leader that accepts appends, on a node that serves clients.
func (v *clusterView) served(l *partition.Leadership) bool { return l.Ready && v.routes.Serves(l.Node) }

// canLead reports whether another node is linked, serves clients, may lead and is not shutting down.
// Preferred leader election must not move leadership back to a node that is giving its leaderships away.
func (v *clusterView) canLead(node int32) bool {
	return v.alive(node) && v.routes.Serves(node) && !v.peers.Leaving(node) && !v.avoidsLeading(node)
}

// noteLink records since when a node has been unreachable.
func (v *clusterView) noteLink(now time.Time, node int32, up bool) {
	if up {
		delete(v.downSince, node)
	} else {
		v.downSince[node] = now
	}
}

// available reports whether a node runs on its registered data directory. One that is stalled, or that only
// third nodes reach, is available, so that a recovery waits for it. A node on another directory has lost its
// disk or has not mounted it, so its replicas are unavailable.
func (v *clusterView) available(node int32) bool {
	known := v.image.Broker(node)
	if node == v.self || !v.alive(node) || known == nil {
		return v.routes.Runs(node)
	}
	hello, up := v.peers.Hello(node)
	return !up || hello.Directory == image.TopicID(known.Directory).String()
}

// unavailableFor returns how long a node is known to have been unavailable, or 0 if it is available.
func (v *clusterView) unavailableFor(now time.Time, node int32) time.Duration {
	if v.available(node) {
		return 0
	}
	if _, noted := v.downSince[node]; !noted { // not seen since this actor started
		v.downSince[node] = now
	}
	return max(now.Sub(v.downSince[node]), time.Nanosecond)
}
