package metadata

import (
	"fmt"
	"slices"
	"strings"
	"time"

	"github.com/chronik-go/chronik/actors/kit"
	"github.com/chronik-go/chronik/actors/metadata/discovery"
	"github.com/chronik-go/chronik/internal/backoff"
	"github.com/chronik-go/chronik/raftactor/link"
	"github.com/chronik-go/chronik/storage/datadir"
)

// Discoverer does the I/O with which a node finds the other nodes; see package discovery.
type Discoverer interface {
	// Ask sends a request, as one of tasks if that blocks, and tells the actor Discovered once. join says that
	// the address is one of Options.Join.
	Ask(c *kit.Context, tasks *kit.BackgroundTasks, address string, join bool)
	// Store keeps addresses in the data directory.
	Store(datadir.Addresses) error
}

const (
	// discoverInterval is the pause between two rounds of requests. Most elections are over sooner.
	discoverInterval = time.Second
	// unprovenInterval is the longest pause, to which it grows while a node lacks proof. Each attempt is an
	// entry in the audit log of the other node.
	unprovenInterval = 5 * time.Second
	// establishedInterval is the longest pause of a node that has its controller and only misses other nodes.
	establishedInterval = 10 * time.Second
	// peersPerRound bounds how many known nodes are asked in one round. They take turns.
	peersPerRound = 3
)

// search is this node's progress in discovering the other nodes. It asks one address at a time.
type search struct {
	tasks       kit.BackgroundTasks
	queue       []string // the rest of the round, whose first address is being asked
	pause       time.Duration
	turn        int               // the position among the known nodes
	checked     bool              // the cluster at the join addresses was compared with this node's
	outcome     discovery.Outcome // the last response of a join address
	reasons     map[string]string // why each join address has not accepted this node
	foreign     error             // a join address belongs to another cluster
	stored      map[int32]string  // the addresses on the disk
	storeFailed bool
}

// searches reports whether this node has a reason to ask for addresses.
func (a *Actor) searches() bool {
	switch {
	case a.options.Discoverer == nil:
		return false
	case !a.started:
		return a.joins()
	}
	return !a.established() || a.missesPeer()
}

// established reports whether this node has found its cluster. It then only looks for missing nodes, and
// leaves everything else to its controller.
func (a *Actor) established() bool {
	return a.started && !a.lacksController() && (a.search.checked || !a.joins())
}

// joins reports whether this node has the setting join, and so never bootstraps a cluster.
func (a *Actor) joins() bool { return len(a.options.Join) > 0 }

func (a *Actor) lacksController() bool {
	leader := a.options.Current.Controller()
	return leader != a.options.NodeID && !a.options.Peers.Alive(leader)
}

// scheduleDiscovery starts the timer for the next round, if one is needed.
func (a *Actor) scheduleDiscovery(c *kit.Context) {
	s := &a.search
	if a.started && s.pause > discoverInterval && (!a.established() || !a.missesPeer()) {
		// The reason for the long pause is gone, and it must not delay the search for a controller.
		a.timers.Cancel(discover{})
		s.pause = 0
	}
	if a.timers.IsPending(discover{}) || len(s.queue) > 0 || !a.searches() {
		return
	}
	s.pause = s.nextPause(a.started, a.established())
	a.timers.After(c, s.pause, discover{})
}

func (s *search) nextPause(started, established bool) time.Duration {
	switch {
	case established:
		return backoff.Policy{Min: discoverInterval, Max: establishedInterval}.Next(s.pause)
	case started:
		return discoverInterval
	case s.outcome == discovery.Unproven:
		return backoff.Policy{Min: discoverInterval, Max: unprovenInterval}.Next(s.pause)
	}
	return backoff.Policy{Min: rejoinBackoff.Min, Max: discoverInterval}.Next(s.pause)
}

// onRefused asks a node that has refused a link for the reason, which may be that this node was removed.
func (a *Actor) onRefused(c *kit.Context, m link.Refused) {
	a.onGreeted(c, m.By)
	if a.started && m.By.Cluster != "" {
		a.options.Current.Addresses.NoteCaller(m.By.Raft)
		a.discover(c)
	}
}

// discover begins a round of requests, unless one is under way.
func (a *Actor) discover(c *kit.Context) {
	s := &a.search
	if len(s.queue) > 0 || !a.searches() {
		return
	}
	a.syncPeers(c) // Hints may have expired.
	s.queue = slices.Concat(a.options.Join, a.options.Current.Addresses.TakeCallers())
	if a.established() {
		s.queue = slices.DeleteFunc(s.queue, a.reaches)
	}
	if peers := a.linked.Peers; a.started && a.lacksController() {
		for range min(peersPerRound, len(peers)) {
			s.turn++
			s.queue = append(s.queue, peers[s.turn%len(peers)].Address)
		}
	}
	a.askNext(c)
}

func (a *Actor) askNext(c *kit.Context) {
	s := &a.search
	if len(s.queue) > 0 && a.searches() {
		a.options.Discoverer.Ask(c, &s.tasks, s.queue[0], slices.Contains(a.options.Join, s.queue[0]))
		return
	}
	s.queue, s.checked = nil, s.checked || !a.ranAlone()
	a.scheduleDiscovery(c)
}

// ranAlone reports whether this node has bootstrapped a cluster that never had another node. With the
// setting join, it was probably started once without it, and must not serve as if it had joined.
func (a *Actor) ranAlone() bool {
	return a.started && len(a.voters()) == 1 && len(a.linked.Peers) == 0 && !a.image.HasRetired()
}

// refuseOwnCluster stops a node that ran alone and was meant to join another cluster, and reports whether it
// has done so. Only a current image shows that the node's cluster never had other nodes.
func (a *Actor) refuseOwnCluster(c *kit.Context) bool {
	refused := a.search.foreign != nil && a.options.Current.CaughtUp() && a.ranAlone()
	if refused {
		c.Parent().Tell(Removed{Err: a.search.foreign})
	}
	return refused
}

// onDiscovered handles the response of one address.
func (a *Actor) onDiscovered(c *kit.Context, m Discovered) {
	s := &a.search
	if len(s.queue) == 0 || s.queue[0] != m.Address {
		return // An earlier instance of this actor has sent the request.
	}
	s.queue = s.queue[1:]
	join := slices.Contains(a.options.Join, m.Address)
	if join {
		s.outcome, s.reasons[m.Address] = m.Outcome, m.Reason
	}
	switch {
	case a.established():
	case m.Err != nil:
		c.Parent().Tell(Removed{Err: m.Err})
		return
	case m.Outcome == discovery.Refused && m.Reason == discovery.RemovedReason:
		c.Parent().Tell(Removed{Err: errRemoved})
		return
	case m.Outcome == discovery.Refused && join:
		c.Parent().Tell(Removed{Err: fmt.Errorf("cannot join %s: %s", m.Address, m.Reason)})
		return
	case m.Outcome == discovery.OtherCluster && join && a.ranAlone():
		if s.foreign = fmt.Errorf("cannot join %s: %s", m.Address, m.Reason); a.refuseOwnCluster(c) {
			return
		}
	case m.Outcome == discovery.OtherCluster && join && !s.checked:
		// The address may have been reused since this node joined, which must not keep it from starting.
		c.Log().Warn().Str("address", m.Address).Str("reason", m.Reason).
			Msg("join names a node of another cluster; this node stays in its own")
	case m.Outcome == discovery.Accepted:
		s.checked = true
		c.Guard(func() { a.options.Current.Addresses.Learn(m.Cluster, m.Addresses) })
		a.syncPeers(c)
	}
	a.locate(c, m.Member)
	if !a.started && (m.Outcome == discovery.Accepted || m.Outcome == discovery.Announcing) {
		s.queue = nil
	}
	a.askNext(c)
	a.publishWaitReason(c)
}

// joinFailures says why the join addresses have not accepted this node. It is empty if none has objected.
func (a *Actor) joinFailures() string {
	var parts []string
	for _, address := range a.options.Join {
		if reason := a.search.reasons[address]; reason != "" {
			parts = append(parts, fmt.Sprintf("cannot join %s: %s", address, reason))
		}
	}
	return strings.Join(parts, "; ")
}

// joinWaitReason says why a node with an empty directory and the setting join has no link to a member.
func (a *Actor) joinWaitReason() string {
	switch failures := a.joinFailures(); {
	case a.search.outcome == discovery.Accepted:
		return fmt.Sprintf("the cluster has accepted this node, but their links are not up: check that the other "+
			"nodes reach %s (advertise.raft), and that this node reaches them", a.options.RaftAddress)
	case failures != "":
		return failures
	}
	return "asking " + strings.Join(a.options.Join, ", ") + " to let this node join"
}
