package metadata

import (
	"slices"
	"time"

	"github.com/chronik-go/chronik/actors/kit"
	"github.com/chronik-go/chronik/actors/metadata/controller"
	"github.com/chronik-go/chronik/actors/metadata/image"
	"github.com/chronik-go/chronik/raftactor/link"
)

// How long a node with data waits for its peers before it starts the metadata log. The wait lets a peer
// reveal that the node's data directory is a stale copy: see peersChecked.
const (
	peerWait   = 3 * time.Second         // with configured peers, which respond within milliseconds
	listenWait = 1500 * time.Millisecond // without: nodes that know this one dial about once a second
)

// listens reports whether this node belongs to a cluster and has a peer port, but no configured peers.
// Nodes may have been added all the same, after its directory was copied.
func (a *Actor) listens() bool {
	return len(a.options.Configured) < 2 && a.options.Identity != nil && a.options.Identity.ClusterID() != ""
}

// copyable is an Identity that can detect that its directory is a copy. *datadir.Dir implements it.
type copyable interface {
	Copied() bool
	Adopt() error
}

// requiresPeers reports whether this node waits for its peers without a timeout, because its directory is
// known to be a copy. Any other node times out, since its peers may be new nodes that do not run yet.
func (a *Actor) requiresPeers() bool { return len(a.options.Configured) > 1 && a.copied() }

func (a *Actor) copied() bool {
	directory, ok := a.options.Identity.(copyable)
	return ok && directory.Copied()
}

// adopt records that this node now uses its data directory. A copy stays one until the broker has checked it
// against the other nodes.
func (a *Actor) adopt(c *kit.Context) {
	if directory, ok := a.options.Identity.(copyable); ok && !directory.Copied() {
		if err := guarded(c, directory.Adopt); err != nil {
			c.Log().Warn().Err(err).Msg("cannot note that the data directory is in use")
		}
	}
}

// peerTimeout returns how long this node waits for its peers before it starts without them.
func (a *Actor) peerTimeout() time.Duration {
	if a.listens() && !a.copied() {
		return listenWait
	}
	return peerWait
}

// peersChecked reports whether enough peers have responded for the metadata log to start.
//
// The data directory may be a stale copy from a time when this node was the only voter. The node would
// elect itself at once and serve old data beside its real cluster (split brain). A peer that belongs to the
// cluster can detect that. If no peer belongs to it, this node has to continue alone. It also does so after
// peerTimeout if no peer responds, unless requiresPeers is true.
func (a *Actor) peersChecked() bool {
	if !a.clustered() || a.image.Version() > 0 { // or the log has been running here
		return true
	}
	// An outgoing link comes up only if the peer accepts this node's directory.
	accepted := slices.ContainsFunc(a.reached(), func(node int32) bool {
		return a.bootstrap.peers[node].state == link.Member
	})
	if accepted || a.listens() {
		return accepted
	}
	told := 1 // this node knows about itself
	for _, node := range a.options.Configured {
		peer, known := a.bootstrap.peers[node]
		switch {
		case !known:
		case peer.state != link.Fresh:
			return true
		default:
			told++
		}
	}
	return told >= len(a.options.Configured)
}

// replaced reports whether the cluster knows a newer data directory of this node. If so, it sends Removed
// to the parent.
func (a *Actor) replaced(c *kit.Context, directory string, incarnation uint32) bool {
	newest, err := image.ParseTopicID(directory) // directories have ids of the same form
	identity := a.options.Identity
	if err != nil || newest == image.TopicID(a.options.Directory) || identity == nil || identity.Fresh() ||
		incarnation <= max(identity.Incarnation(), 1) {
		return false
	}
	c.Parent().Tell(Removed{Err: controller.DiskReplacedError(a.options.NodeID, newest)})
	return true
}

// known returns the registered directory id and incarnation of a node, or "" and 0 if it is not registered.
func (a *Actor) known(node int32) (directory string, incarnation uint32) {
	broker := a.image.Broker(node)
	if broker == nil {
		return "", 0
	}
	return image.TopicID(broker.Directory).String(), broker.Incarnation
}
