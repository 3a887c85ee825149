package metadata

import (
	"time"

	"github.com/chronik-go/chronik/actors/kit"
	"github.com/chronik-go/chronik/actors/metadata/controller"
	"github.com/chronik-go/chronik/actors/metadata/image"
	"github.com/chronik-go/chronik/raftactor/link"
	"github.com/chronik-go/chronik/storage/datadir"
)

// How long a node with data waits for its peers before it starts the metadata log. The wait lets a peer
// reveal that the node's data directory is a stale copy: see peersChecked.
const (
	peerWait   = 3 * time.Second         // with configured peers, which respond within milliseconds
	listenWait = 1500 * time.Millisecond // without: nodes that know this one dial about once a second
)

// Identity is the durable record in a data directory of how its node bootstrapped or joined a cluster.
// *datadir.Dir implements it.
type Identity interface {
	ID() string
	ClusterID() string
	Fresh() bool
	InitialVoters() []datadir.InitialVoter
	SetInitialVoters(initialVoters []datadir.InitialVoter) error
	Incarnation() uint32
	SetIncarnation(incarnation uint32) error
	Heard() []int32
	Hear(nodes []int32) error
	Copied() bool
	Adopt() error
}

// dataDirectory answers what the data directory records about this node and its cluster. It keeps no copy of
// that record, which outlives the actor.
type dataDirectory struct {
	Identity
	id       image.TopicID
	node     int32
	hasPeers bool // other nodes are configured
}

// bootstrapAlone records a node without peers as the only initial voter, before it bootstraps its cluster.
// Otherwise a node that crashed now and was restarted with peers would consider itself new, and bootstrap a
// second cluster with them.
func (d dataDirectory) bootstrapAlone() error {
	if !d.Fresh() {
		return nil
	}
	return d.SetInitialVoters([]datadir.InitialVoter{{Node: d.node, Directory: d.ID()}})
}

// replica returns the Raft id of this broker in the metadata log.
func (d dataDirectory) replica() uint64 {
	return uint64(image.NewReplicaID(d.node, max(d.Incarnation(), 1)))
}

// voters returns the Raft ids of the metadata log's initial voters, which is just this replica if it began
// alone. It returns nil if this broker joined an existing log.
func (d dataDirectory) voters() (voters []uint64) {
	for _, node := range nodesOf(d.InitialVoters()) {
		voters = append(voters, uint64(image.NewReplicaID(node, 1)))
	}
	if voters == nil && d.Incarnation() == 0 {
		return []uint64{d.replica()}
	}
	return voters
}

// listens reports whether this node belongs to a cluster and has a peer port, but no configured peers.
// Nodes may have been added all the same, after its directory was copied.
func (d dataDirectory) listens() bool { return !d.hasPeers && d.ClusterID() != "" }

// requiresPeers reports whether this node waits for its peers without a timeout, because its directory is
// known to be a copy. Any other node times out, since its peers may be new nodes that do not run yet.
func (d dataDirectory) requiresPeers() bool { return d.hasPeers && d.Copied() }

// adopt records that this node now uses its data directory. A copy stays one until the broker has checked it
// against the other nodes.
func (d dataDirectory) adopt(c *kit.Context) {
	if !d.Copied() {
		if err := guarded(c, d.Adopt); err != nil {
			c.Log().Warn().Err(err).Msg("cannot note that the data directory is in use")
		}
	}
}

// peerTimeout returns how long this node waits for its peers before it starts without them.
func (d dataDirectory) peerTimeout() time.Duration {
	if d.listens() && !d.Copied() {
		return listenWait
	}
	return peerWait
}

// checkReplaced returns an error if the directory and incarnation under which the cluster knows this node are
// newer than this directory.
func (d dataDirectory) checkReplaced(directory string, incarnation uint32) error {
	newest, err := image.ParseTopicID(directory) // directories have ids of the same form
	if err != nil || newest == d.id || d.Fresh() || incarnation <= max(d.Incarnation(), 1) {
		return nil
	}
	return controller.DiskReplacedError(d.node, newest)
}

// peersChecked reports whether enough peers have responded for the metadata log to start.
//
// The data directory may be a stale copy from a time when this node was the only voter. The node would
// elect itself at once and serve old data beside its real cluster (split brain). A peer that belongs to the
// cluster can detect that. If no peer belongs to it, this node has to continue alone. It also does so after
// peerTimeout if no peer responds, unless requiresPeers is true.
func (e *statusExchange) peersChecked(i *image.Image) bool {
	if !e.links.clustered() || i.Version() > 0 { // or the log has been running here
		return true
	}
	// An outgoing link comes up only if the peer accepts this node's directory.
	accepted := len(e.reachedMembers()) > 0
	if accepted || e.data.listens() {
		return accepted
	}
	told := 1 // this node knows about itself
	for _, node := range e.configured {
		peer, known := e.peers[node]
		switch {
		case !known:
		case peer.state != link.Fresh:
			return true
		default:
			told++
		}
	}
	return told >= len(e.configured)
}
