package replicamanager

import (
	"errors"
	"slices"
	"time"

	"github.com/chronik-go/chronik/actors/kit"
	"github.com/chronik-go/chronik/actors/metadata"
	"github.com/chronik-go/chronik/actors/metadata/controller"
	"github.com/chronik-go/chronik/actors/metadata/image"
	"github.com/chronik-go/chronik/actors/partition"
	"github.com/chronik-go/chronik/raftactor/group"
	"github.com/chronik-go/chronik/raftactor/link"
	"github.com/chronik-go/chronik/storage/wal"
)

// Quorum-loss recovery, which is called unclean recovery if it may lose records, brings back a partition
// whose Raft group has permanently lost its quorum, by a forced reconfiguration: the partition gets a new
// group, seeded with the best remaining log. It takes the place of Kafka's unclean leader election, which
// Raft never performs.
//
// A group without a quorum cannot report that, and the image does not know the actual voters. So the
// manager runs a quorum-loss check, for a leaderless local replica that is salvaged or whose partition no
// longer has its initial voters, and on ForceRemove:
//
//	1. This file collects the replica state (last index and term, membership) from all reachable replicas.
//	2. controller.QuorumCheck plans the recovery, by the rules in raftactor/group/recovery_plan.go.
//	3. The controller rechecks the resulting controller.ForceReconfigure and commits it to the metadata log.
//	4. The image gives the partition a new group (metadata/image/unclean_recovery.go).
//	5. The seed replicas restart in that group with their logs (hosting.go, and
//	   raftactor/group/recovery_adopt_log.go). The other replicas join it empty.
//
// Recovery is automatic only if no acknowledged record can be lost, or after a salvage
// (raftactor/group/recovery_salvage.go). Otherwise the partition stays offline until an operator
// force-removes a broker. Several nodes may check a partition at once. The first request wins, since the
// others name a group that has been replaced by then.

const (
	// quorumCheckDelay gives the groups time to elect leaders and to change their membership after a broker
	// has come back with a new disk.
	quorumCheckDelay = time.Second
	// stateTimeout is how long local replicas have to report their state. A call to another node gets twice
	// as long.
	stateTimeout = time.Second
	// reconfigureTimeout is how long the controller has to commit a forced reconfiguration.
	reconfigureTimeout = 5 * time.Second
	// maxChecks bounds the quorum-loss checks in progress, and likewise the state queries.
	maxChecks = 100
)

var (
	errTooManyChecks = errors.New("too many quorum-loss checks are in progress")
	errNoCluster     = errors.New("this node does not know the cluster yet")
)

// stateQuery collects the states of local replicas for a quorum-loss check of this node or of another one.
type stateQuery struct {
	pending int
	all     []groupState
	peer    *link.Incoming // the call to answer; nil for a check of this node
	check   *quorumCheck
}

// recovery holds the quorum-loss checks and state queries in progress. Their numbers are never reused.
type recovery struct {
	last         uint64
	checks       map[uint64]*quorumCheck
	queries      map[uint64]*stateQuery
	calls        map[uint64]*quorumCheck // by the token of a call
	downSince    map[int32]time.Time
	needOperator map[string]struct{}  // partitions already logged as needing an operator
	givenUp      map[wal.GroupID]bool // groups whose replicas here an operator has given up with their disk
}

func newRecovery() recovery {
	return recovery{
		checks: map[uint64]*quorumCheck{}, queries: map[uint64]*stateQuery{}, calls: map[uint64]*quorumCheck{},
		downSince: map[int32]time.Time{}, needOperator: map[string]struct{}{},
		givenUp: map[wal.GroupID]bool{},
	}
}

// recoveryToken is the token bit that marks replies to the requests of this file, from the controller and
// from other nodes. Their other replies never have it.
const recoveryToken = 1 << 63

// onCheckRequest starts a check of the partitions of a broker, for a ForceRemove or for the question whether
// other brokers have all the data of its old disk.
func (a *Actor) onCheckRequest(c *kit.Context, request kit.Request, broker int32) {
	switch _, removes := request.(ForceRemove); {
	case a.image == nil || a.options.Peers == nil:
		request.Refuse(errNoCluster)
	case len(a.recovery.checks) >= maxChecks:
		request.Refuse(errTooManyChecks)
	default:
		partitions, witnessed := heldBy(a.image, broker)
		if removes { // Each of two lost brokers may host the witness that the partitions of the other wait for.
			partitions = append(partitions, witnessed...)
		}
		a.startCheck(c, &quorumCheck{partitions: partitions, request: request})
	}
}

// heldBy returns the partitions that a broker has a replica of, and those of which it has only the witness.
func heldBy(current *image.Image, broker int32) (held, witnessed []checkedPartition) {
	for topic := range current.Topics() {
		for _, p := range topic.Partitions {
			if _, is := p.ReplicaOn(broker); is {
				held = append(held, checkedPartition{topic: topic.ID, partition: p})
			} else if _, is := p.WitnessOn(broker); is {
				witnessed = append(witnessed, checkedPartition{topic: topic.ID, partition: p})
			}
		}
	}
	return held, witnessed
}

// scheduleQuorumCheck starts the checkQuorumLoss timer, unless it is running.
func (a *Actor) scheduleQuorumCheck(c *kit.Context) {
	if a.options.Peers != nil && !a.timers.Runs(checkQuorumLoss{}) {
		a.timers.After(c, quorumCheckDelay, checkQuorumLoss{})
	}
}

// onCheckQuorumLoss starts a check of the partitions whose local replica is stalled after a salvage, and of
// the leaderless ones that no longer have their initial voters. Only those can have lost a disk, since a new
// disk changes the replica ids.
func (a *Actor) onCheckQuorumLoss(c *kit.Context) {
	if a.image == nil {
		return
	}
	if len(a.recovery.checks) > 0 {
		a.scheduleQuorumCheck(c)
		return
	}
	var partitions []checkedPartition
	for id, one := range kit.InOrder(a.tracked) {
		replica := a.local(id)
		isStalled := replica != nil && partition.IsStalled(replica) // The other replicas may have a leader.
		if one.ready && !isStalled {
			continue
		}
		p, found := a.image.TopicByID(one.topic).Partition(one.index)
		own, here := p.ReplicaOn(a.options.NodeID)
		switch {
		case !found || !here || p.Group != id:
		case isStalled && a.matches(replica, p):
			partitions = append(partitions, checkedPartition{one.topic, p, own})
		case !hasInitialVoters(p):
			partitions = append(partitions, checkedPartition{topic: one.topic, partition: p})
		}
	}
	if len(partitions) == 0 {
		clear(a.recovery.needOperator)
		return
	}
	a.startCheck(c, &quorumCheck{partitions: partitions})
}

// hasInitialVoters reports whether a partition has the replicas that it was created with, and never had
// others.
func hasInitialVoters(p image.Partition) bool {
	return p.NextAddition <= 1 && slices.Equal(p.Founders, p.Voters())
}

// startCheck requests replica states from all reachable nodes that host the partitions of a check.
func (a *Actor) startCheck(c *kit.Context, one *quorumCheck) {
	s := &a.recovery
	s.last++
	one.number, one.version = s.last, a.image.Version()
	// Released below, once all requests are sent.
	one.states, one.pendingNodes = map[wal.GroupID][]group.ReplicaState{}, 1
	s.checks[one.number] = one
	for _, node := range one.brokers() {
		for groups := range slices.Chunk(one.groupsOn(node), maxStateGroups) {
			a.requestStates(c, one, node, groups)
		}
	}
	a.recordStates(c, one, nil)
}

// requestStates asks a node for the state of its replicas of some groups, if it can be reached.
func (a *Actor) requestStates(c *kit.Context, one *quorumCheck, node int32, groups []wal.GroupID) {
	switch {
	case node == a.options.NodeID:
		one.pendingNodes++
		a.queryLocal(c, groups, &stateQuery{check: one})
	case a.available(node):
		one.pendingNodes++
		a.recovery.last++
		token := recoveryToken | a.recovery.last
		a.recovery.calls[token] = one
		statesMethod.Send(a.options.Peers, node, groups, c.Self(), token)
	}
}

// queryLocal requests the states of the local replicas and witnesses of groups.
func (a *Actor) queryLocal(c *kit.Context, groups []wal.GroupID, g *stateQuery) {
	s := &a.recovery
	s.last++
	number := s.last
	s.queries[number] = g
	for _, id := range groups {
		core := a.witnessCore(id)
		if replica := a.local(id); replica != nil && replica.Group == id {
			core = replica.Core
		}
		if !core.IsZero() {
			g.pending++
			core.Tell(group.DescribeReplica{ReplyTo: c.Self(), Token: number})
		}
	}
	a.timers.After(c, stateTimeout, stateDeadline{number})
	if g.pending == 0 {
		a.finishQuery(c, number)
	}
}

// onReplicaState handles the state that a local replica reports.
func (a *Actor) onReplicaState(c *kit.Context, m group.ReplicaDescribed) {
	g := a.recovery.queries[m.Token]
	if g == nil {
		return // the query has timed out
	}
	if m.Err == nil {
		g.all = append(g.all, groupState{m.Group, m.State})
	}
	if g.pending--; g.pending == 0 {
		a.finishQuery(c, m.Token)
	}
}

// finishQuery delivers the states of the local replicas, once all have responded or the deadline has
// passed.
func (a *Actor) finishQuery(c *kit.Context, number uint64) {
	g := a.recovery.queries[number]
	if g == nil {
		return
	}
	delete(a.recovery.queries, number)
	if g.peer != nil {
		if a.image == nil || !a.image.Reads(image.SalvageFormat) {
			for i := range g.all { // An older version would refuse the whole response.
				g.all[i].replicaState.Bounds = nil
			}
		}
		statesMethod.Answer(*g.peer, g.all, nil)
		return
	}
	a.recordStates(c, g.check, g.all)
}

// onStateRequest handles another node's request for the states of local replicas.
func (a *Actor) onStateRequest(c *kit.Context, m link.Incoming) {
	groups, err := statesMethod.Request.Decode(m.Body)
	if err != nil || len(a.recovery.queries) >= maxChecks {
		m.Refuse(errors.Join(err, errTooManyChecks))
		return
	}
	a.queryLocal(c, groups, &stateQuery{peer: &m})
}

// onStateResponse handles another node's response, and reports whether the call belonged to a quorum-loss
// check. If the call failed, perhaps because the node runs an older version, the states of its replicas
// stay unknown.
func (a *Actor) onStateResponse(c *kit.Context, m link.Returned) bool {
	check, is := a.recovery.calls[m.Token]
	if !is {
		return false
	}
	delete(a.recovery.calls, m.Token)
	all, err := statesMethod.Result(m)
	if errors.Is(err, errStates) {
		c.Log().Warn().Err(err).Msg("cannot decode an answer from another node")
	}
	a.recordStates(c, check, all)
	return true
}

// recordStates adds one response to a check. After the last response it decides the check, and submits any
// forced reconfigurations to the controller.
func (a *Actor) recordStates(c *kit.Context, check *quorumCheck, all []groupState) {
	if !check.addStates(all) {
		return
	}
	var requests []controller.ForceReconfigure
	switch m := check.request.(type) {
	case metadata.CheckDiskReplacement:
		m.ReplyTo.Tell(check.diskCheckResult(m, a.image, a.available))
	case GiveUpDisk:
		requests = a.decideGiveUp(check, m.Force)
	case ForceRemove:
		check.answer.Token, check.answer.Silent = m.Token, a.unavailableFor(c, m.Broker)
		requests = check.decide(a.image, a.available)
	default:
		requests = check.decide(a.image, a.available)
	}
	a.logNeedOperator(c, check.needOperator)
	for _, request := range requests {
		a.submit(c, request, reconfigureTimeout, recoveryToken|check.number)
	}
	if check.pendingTopics = len(requests); len(requests) == 0 {
		a.finishCheck(check)
	}
}

// logNeedOperator logs, once for each partition, that recovery may lose records and needs an operator.
func (a *Actor) logNeedOperator(c *kit.Context, needOperator []BlockedPartition) {
	for _, one := range needOperator {
		name := directoryName(one.Topic, one.Partition)
		if _, logged := a.recovery.needOperator[name]; logged {
			continue
		}
		a.recovery.needOperator[name] = struct{}{}
		c.Log().Error().Str("topic", one.Topic).Int32("partition", one.Partition).Ints32("nodes", one.For).
			Msg("partition has lost the disks of most replicas; the rest may lack acknowledged records. To continue " +
				"with those, remove a node that has a new disk: chronik-server cluster remove-node ID --force")
	}
}

// onReconfigured handles the controller's reply to a controller.ForceReconfigure.
func (a *Actor) onReconfigured(c *kit.Context, m metadata.Submitted) {
	one := a.recovery.checks[m.Token&^recoveryToken]
	if one == nil {
		return
	}
	if event, is := m.Event.(image.PartitionsReassigned); is && m.Err == nil {
		one.answer.Refounded = append(one.answer.Refounded, event.Refounded...)
		for _, anew := range event.Refounded {
			c.Log().Warn().Str("topic", anew.Topic).Int32("partition", anew.Partition).Ints32("kept", anew.Kept).
				Msg("partition lost its majority for good; it continues with the records that these nodes have")
		}
	}
	if m.Err != nil {
		c.Log().Warn().Err(m.Err).Msg("partitions without a majority cannot continue yet")
		one.answer.Err = m.Err
	}
	if one.pendingTopics--; one.pendingTopics == 0 {
		a.finishCheck(one)
	}
}

func (a *Actor) finishCheck(check *quorumCheck) {
	delete(a.recovery.checks, check.number)
	switch m := check.request.(type) {
	case ForceRemove:
		m.ReplyTo.Tell(check.answer)
	case GiveUpDisk:
		m.ReplyTo.Tell(DiskGivenUp{
			Needed: check.needed, Waiting: check.answer.Waiting, NoRoom: check.noRoom, Err: check.answer.Err,
		})
	}
}

// noteLink records since when a node has been unreachable.
func (a *Actor) noteLink(c *kit.Context, node int32, up bool) {
	if up {
		delete(a.recovery.downSince, node)
	} else {
		a.recovery.downSince[node] = c.Now()
	}
}

// available reports whether a node runs on its registered data directory. One that is stalled, or that only
// third nodes reach, is available, so that a recovery waits for it. A node on
// another directory has lost its disk or has not mounted it, so its replicas are unavailable.
func (a *Actor) available(node int32) bool {
	known := a.image.Broker(node)
	if node == a.options.NodeID || !a.alive(node) || known == nil {
		return a.routes().Runs(node)
	}
	hello, up := a.options.Peers.Hello(node)
	return !up || hello.Directory == image.TopicID(known.Directory).String()
}

// unavailableFor returns how long a node is known to have been unavailable, or 0 if it is available.
func (a *Actor) unavailableFor(c *kit.Context, node int32) time.Duration {
	if a.available(node) {
		return 0
	}
	since, noted := a.recovery.downSince[node]
	if !noted { // not seen since this actor started
		since = c.Now()
		a.recovery.downSince[node] = since
	}
	return max(c.Now().Sub(since), time.Nanosecond)
}

// stopRecovery fails all requests that wait for a check or a state query, except the one that made the
// manager panic, which kit has answered.
func (a *Actor) stopRecovery(failed any) {
	for _, check := range a.recovery.checks {
		if check.request != nil && check.request != failed {
			check.request.Refuse(kit.ErrStopped)
		}
	}
	peer, _ := failed.(link.Incoming)
	for _, g := range a.recovery.queries {
		if m := g.peer; m != nil && !(m.Token == peer.Token && m.ReplyTo.Equal(peer.ReplyTo)) {
			m.Refuse(kit.ErrStopped)
		}
	}
}
