package metadata

import (
	"fmt"
	"slices"
	"strings"
	"time"

	"github.com/chronik-go/chronik/actors/kit"
	"github.com/chronik-go/chronik/actors/metadata/discovery"
	"github.com/chronik-go/chronik/actors/metadata/image"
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
//
// Invariant: while queue is not empty, exactly one request is open, and no round begins.
type search struct {
	options   *Options
	addresses *peerAddresses
	data      dataDirectory
	timer     kit.Alarm // sends discover

	tasks   kit.BackgroundTasks
	queue   []string // the rest of the round, whose first address is being asked
	pause   time.Duration
	turn    int               // the position among the known nodes
	checked bool              // the cluster at the join addresses was compared with this node's
	outcome discovery.Outcome // the last response of a join address
	reasons map[string]string // why each join address has not accepted this node
	foreign error             // a join address belongs to another cluster
}

// isNeeded reports whether this node has a reason to ask for addresses.
func (s *search) isNeeded(log logState) bool {
	switch {
	case s.options.Discoverer == nil:
		return false
	case !log.started():
		return s.joins()
	}
	return !s.established(log) || s.addresses.missesPeer()
}

// established reports whether this node has found its cluster. It then only looks for missing nodes, and
// leaves everything else to its controller.
func (s *search) established(log logState) bool {
	return log.started() && !s.lacksController() && (s.checked || !s.joins())
}

// joins reports whether this node has the setting join, and so never bootstraps a cluster.
func (s *search) joins() bool { return len(s.options.Join) > 0 }

func (s *search) lacksController() bool {
	leader := s.options.Current.Controller()
	return leader != s.options.NodeID && !s.options.Peers.Alive(leader)
}

// schedule starts the timer for the next round, if one is needed.
func (s *search) schedule(c *kit.Context, log logState) {
	if log.started() && s.pause > discoverInterval && (!s.established(log) || !s.addresses.missesPeer()) {
		// The reason for the long pause is gone, and it must not delay the search for a controller.
		s.timer.Stop()
		s.pause = 0
	}
	if s.timer.IsSet() || len(s.queue) > 0 || !s.isNeeded(log) {
		return
	}
	s.pause = s.nextPause(log.started(), s.established(log))
	s.timer.Set(c, s.pause, discover{})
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

// discover begins a round of requests, unless one is under way.
func (s *search) discover(c *kit.Context, log logState) {
	if len(s.queue) > 0 || !s.isNeeded(log) {
		return
	}
	s.addresses.sync(c, log) // Hints may have expired.
	s.queue = slices.Concat(s.options.Join, s.options.Current.Addresses.TakeCallers())
	if s.established(log) {
		s.queue = slices.DeleteFunc(s.queue, s.addresses.reaches)
	}
	if peers := s.addresses.linked.Peers; log.started() && s.lacksController() {
		for range min(peersPerRound, len(peers)) {
			s.turn++
			s.queue = append(s.queue, peers[s.turn%len(peers)].Address)
		}
	}
	s.askNext(c, log)
}

func (s *search) askNext(c *kit.Context, log logState) {
	if len(s.queue) > 0 && s.isNeeded(log) {
		s.options.Discoverer.Ask(c, &s.tasks, s.queue[0], slices.Contains(s.options.Join, s.queue[0]))
		return
	}
	s.queue, s.checked = nil, s.checked || !s.ranAlone(log)
	s.schedule(c, log)
}

// ranAlone reports whether this node has bootstrapped a cluster that never had another node. With the
// setting join, it was probably started once without it, and must not serve as if it had joined.
func (s *search) ranAlone(log logState) bool {
	return log.started() && len(s.data.voters()) == 1 && len(s.addresses.linked.Peers) == 0 &&
		!log.image.HasRetired()
}

// refuseOwnCluster stops a node that ran alone and was meant to join another cluster, and reports whether it
// has done so. Only a current image shows that the node's cluster never had other nodes.
func (s *search) refuseOwnCluster(c *kit.Context, log logState) bool {
	refused := s.foreign != nil && s.options.Current.CaughtUp() && s.ranAlone(log)
	if refused {
		c.Parent().Tell(Removed{Err: s.foreign})
	}
	return refused
}

// accept handles the response of one address. It returns false if the response is stale, or stops the node.
func (s *search) accept(c *kit.Context, log logState, m Discovered) bool {
	if len(s.queue) == 0 || s.queue[0] != m.Address {
		return false // An earlier instance of this actor has sent the request.
	}
	s.queue = s.queue[1:]
	join := slices.Contains(s.options.Join, m.Address)
	if join {
		s.outcome, s.reasons[m.Address] = m.Outcome, m.Reason
	}
	switch {
	case s.established(log):
	case m.Err != nil:
		c.Parent().Tell(Removed{Err: m.Err})
		return false
	case m.Outcome == discovery.Refused && m.Reason == discovery.RemovedReason:
		c.Parent().Tell(Removed{Err: errRemoved})
		return false
	case m.Outcome == discovery.Refused && join:
		c.Parent().Tell(Removed{Err: fmt.Errorf("cannot join %s: %s", m.Address, m.Reason)})
		return false
	case m.Outcome == discovery.OtherCluster && join && s.ranAlone(log):
		if s.foreign = fmt.Errorf("cannot join %s: %s", m.Address, m.Reason); s.refuseOwnCluster(c, log) {
			return false
		}
	case m.Outcome == discovery.OtherCluster && join && !s.checked:
		// The address may have been reused since this node joined, which must not keep it from starting.
		c.Log().Warn().Str("address", m.Address).Str("reason", m.Reason).
			Msg("join names a node of another cluster; this node stays in its own")
	case m.Outcome == discovery.Accepted:
		s.checked = true
		c.Guard(func() { s.options.Current.Addresses.Learn(m.Cluster, m.Addresses) })
		s.addresses.sync(c, log)
	}
	s.addresses.locate(c, log, m.Member)
	if !log.started() && (m.Outcome == discovery.Accepted || m.Outcome == discovery.Announcing) {
		s.queue = nil
	}
	s.askNext(c, log)
	return true
}

// joinFailures says why the join addresses have not accepted this node. It is empty if none has objected.
func (s *search) joinFailures() string {
	var parts []string
	for _, address := range s.options.Join {
		if reason := s.reasons[address]; reason != "" {
			parts = append(parts, fmt.Sprintf("cannot join %s: %s", address, reason))
		}
	}
	return strings.Join(parts, "; ")
}

// joinWaitReason says why a node with an empty directory and the setting join has no link to a member.
func (s *search) joinWaitReason() string {
	switch failures := s.joinFailures(); {
	case s.outcome == discovery.Accepted:
		return fmt.Sprintf("the cluster has accepted this node, but their links are not up: check that the other "+
			"nodes reach %s (advertise.raft), and that this node reaches them", s.options.RaftAddress)
	case failures != "":
		return failures
	}
	return "asking " + strings.Join(s.options.Join, ", ") + " to let this node join"
}

// moveAdvice returns what a node at a new address appends to its reason for waiting, or "".
func (s *search) moveAdvice(i *image.Image) string {
	switch failures := s.joinFailures(); {
	case !s.addresses.moved(i):
		return ""
	case failures != "":
		return "; this node has a new address, and " + failures
	}
	return "; this node has a new address: if the others have moved too, name their Raft addresses in join"
}

func (a *Actor) onDiscovered(c *kit.Context, m Discovered) {
	if a.search.accept(c, a.logState, m) {
		a.publishWaitReason(c)
	}
}

// onRefused asks a node that has refused a link for the reason, which may be that this node was removed.
func (a *Actor) onRefused(c *kit.Context, m link.Refused) {
	a.onGreeted(c, m.By)
	if a.started() && m.By.Cluster != "" {
		a.options.Current.Addresses.NoteCaller(m.By.Raft)
		a.search.discover(c, a.logState)
	}
}
