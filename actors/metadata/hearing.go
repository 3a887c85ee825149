package metadata

import (
	"slices"
	"time"

	"github.com/chronik-go/chronik/actors/kit"
	"github.com/chronik-go/chronik/actors/metadata/controller"
	"github.com/chronik-go/chronik/actors/metadata/image"
	"github.com/chronik-go/chronik/raftactor/link"
)

// How long a node with data waits to hear from another one before it starts the metadata log.
const (
	hearFor   = 3 * time.Second         // from its peers: those that run answer within milliseconds
	listenFor = 1500 * time.Millisecond // if it knows of none: those that know of it dial about once a second
)

// listens tells whether this node has a cluster and a port for other nodes, but none in its configuration.
// Some may have been added all the same, after the directory was copied.
func (a *Actor) listens() bool {
	return len(a.options.Configured) < 2 && a.options.Identity != nil && a.options.Identity.ClusterID() != ""
}

// copyable is an Identity that can tell its files from their copies; *datadir.Dir is one.
type copyable interface {
	Copied() bool
	Adopt() error
}

// insists tells whether this node waits for its peers however long they take: its directory is known to be a
// copy. Any other node goes on, since its cluster may be about to grow by peers that do not run yet.
func (a *Actor) insists() bool { return len(a.options.Configured) > 1 && a.copied() }

func (a *Actor) copied() bool {
	directory, ok := a.options.Identity.(copyable)
	return ok && directory.Copied()
}

// adopt notes that this node goes to work with its directory, be it a copy or not.
func (a *Actor) adopt(c *kit.Context) {
	if directory, ok := a.options.Identity.(copyable); ok {
		if err := directory.Adopt(); err != nil {
			c.Log().Warn().Err(err).Msg("cannot note that the data directory is in use")
		}
	}
}

// hearing returns how long this node waits until it goes on without having heard.
func (a *Actor) hearing() time.Duration {
	if a.listens() && !a.copied() {
		return listenFor
	}
	return hearFor
}

// heard tells whether the metadata log may be started, as far as the peers have to say about that.
//
// The directory may be an older copy, of a time when this node alone voted. It would elect itself at once and
// serve what it has, beside the cluster that it belongs to. A peer that belongs to the cluster knows better;
// when none does, this node has to go on by itself. So it does when none is there, unless it insists.
func (a *Actor) heard() bool {
	if !a.clustered() || a.image.Version() > 0 { // or the log has been running here
		return true
	}
	// A link from here is up only if the other has nothing against the directory.
	accepted := slices.ContainsFunc(a.reached(), func(node int32) bool {
		return a.forming.peers[node].state == link.Member
	})
	if accepted || a.listens() {
		return accepted
	}
	told := 1 // this node knows about itself
	for _, node := range a.options.Configured {
		peer, known := a.forming.peers[node]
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

// replaced tells the parent if the cluster knows a directory of this node that came after this one.
func (a *Actor) replaced(c *kit.Context, directory string, incarnation uint32) bool {
	newest, err := image.ParseTopicID(directory) // directories have ids of the same form
	identity := a.options.Identity
	if err != nil || newest == image.TopicID(a.options.Directory) || identity == nil || identity.Fresh() ||
		incarnation <= max(identity.Incarnation(), 1) {
		return false
	}
	c.Parent().Tell(Removed{Err: controller.Replaced(a.options.NodeID, newest)})
	return true
}

// known returns the directory by which the cluster knows a node, and how many it has had; "" if it does not.
func (a *Actor) known(node int32) (directory string, incarnation uint32) {
	broker := a.image.Broker(node)
	if broker == nil {
		return "", 0
	}
	return image.TopicID(broker.Directory).String(), broker.Incarnation
}
