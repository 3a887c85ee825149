package replicamanager

import (
	"errors"
	"slices"
	"time"

	"github.com/chronik-go/chronik/actors/kit"
	"github.com/chronik-go/chronik/actors/metadata"
	"github.com/chronik-go/chronik/actors/metadata/image"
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

// recovery sends the requests of the quorum-loss checks, and answers those of other nodes. quorumCheck makes
// the decisions. The numbers of checks, queries and calls are never reused, so a late reply finds nothing.
type recovery struct {
	cluster   *clusterView
	index     *groupIndex
	places    *shardPlaces
	planner   *shardPlanner
	nextCheck kit.Alarm // sends checkQuorumLoss

	last         uint64
	checks       map[uint64]*quorumCheck
	queries      map[uint64]*stateQuery
	calls        map[uint64]*quorumCheck // by the token of a call
	needOperator map[string]struct{}     // partitions already logged as needing an operator
}

// onCheckRequest starts a check of the partitions of a broker, for a ForceRemove or for the question whether
// other brokers have all the data of its old disk.
func (r *recovery) onCheckRequest(c *kit.Context, request kit.Request, broker int32) {
	switch _, removes := request.(ForceRemove); {
	case r.cluster.image == nil || r.cluster.peers == nil:
		request.Refuse(errNoCluster)
	case len(r.checks) >= maxChecks:
		request.Refuse(errTooManyChecks)
	default:
		partitions, witnessed := heldBy(r.cluster.image, broker)
		if removes { // Each of two lost brokers may host the witness that the partitions of the other wait for.
			partitions = append(partitions, witnessed...)
		}
		r.startCheck(c, &quorumCheck{partitions: partitions, request: request})
	}
}

// scheduleCheck starts the checkQuorumLoss timer, unless it is running.
func (r *recovery) scheduleCheck(c *kit.Context) {
	if r.cluster.peers != nil && !r.nextCheck.IsSet() {
		r.nextCheck.Set(c, quorumCheckDelay, checkQuorumLoss{})
	}
}

// onCheckQuorumLoss starts a check of the partitions whose local replica is stalled after a salvage, and of
// the leaderless ones that no longer have their initial voters. Only those can have lost a disk, since a new
// disk changes the replica ids.
func (r *recovery) onCheckQuorumLoss(c *kit.Context) {
	if r.cluster.image == nil {
		return
	}
	if len(r.checks) > 0 {
		r.scheduleCheck(c)
		return
	}
	var partitions []checkedPartition
	for id, tracked := range kit.InOrder(r.index.tracked) {
		replica := r.index.local(id)
		isStalled := replica != nil && replica.IsStalled() // The other replicas may have a leader.
		if tracked.ready && !isStalled {
			continue
		}
		p, found := r.cluster.image.TopicByID(tracked.topic).Partition(tracked.index)
		own, here := p.ReplicaOn(r.cluster.self)
		switch {
		case !found || !here || p.Group != id:
		case isStalled && r.places.matches(replica, p):
			partitions = append(partitions, checkedPartition{tracked.topic, p, own})
		case !hasInitialVoters(p):
			partitions = append(partitions, checkedPartition{topic: tracked.topic, partition: p})
		}
	}
	if len(partitions) == 0 {
		clear(r.needOperator)
		return
	}
	r.startCheck(c, &quorumCheck{partitions: partitions})
}

// startCheck requests replica states from all reachable nodes that host the partitions of a check.
func (r *recovery) startCheck(c *kit.Context, check *quorumCheck) {
	r.last++
	check.number, check.version = r.last, r.cluster.image.Version()
	// Released below, once all requests are sent.
	check.states, check.pendingNodes = map[wal.GroupID][]group.ReplicaState{}, 1
	r.checks[check.number] = check
	for node, all := range kit.InOrder(check.groupsByBroker()) {
		for groups := range slices.Chunk(all, maxStateGroups) {
			if node == r.cluster.self {
				check.pendingNodes++
				r.queryLocal(c, groups, &stateQuery{check: check})
			} else if r.cluster.available(node) {
				check.pendingNodes++
				r.last++
				r.calls[recoveryToken|r.last] = check
				statesMethod.Send(r.cluster.peers, node, groups, c.Self(), recoveryToken|r.last)
			}
		}
	}
	r.recordStates(c, check, nil)
}

// queryLocal requests the states of the local replicas and witnesses of groups.
func (r *recovery) queryLocal(c *kit.Context, groups []wal.GroupID, g *stateQuery) {
	r.last++
	number := r.last
	r.queries[number] = g
	for _, id := range groups {
		core := r.index.witnessCore(id)
		if replica := r.index.local(id); replica != nil && replica.Group == id {
			core = replica.Core
		}
		if !core.IsZero() {
			g.pending++
			core.Tell(group.DescribeReplica{ReplyTo: c.Self(), Token: number})
		}
	}
	c.After(stateTimeout, stateDeadline{number})
	if g.pending == 0 {
		r.finishQuery(c, number)
	}
}

// onReplicaState handles the state that a local replica reports.
func (r *recovery) onReplicaState(c *kit.Context, m group.ReplicaDescribed) {
	g := r.queries[m.Token]
	if g == nil {
		return // the query has timed out
	}
	if m.Err == nil {
		g.all = append(g.all, groupState{m.Group, m.State})
	}
	if g.pending--; g.pending == 0 {
		r.finishQuery(c, m.Token)
	}
}

// finishQuery delivers the states of the local replicas, once all have responded or the deadline has
// passed.
func (r *recovery) finishQuery(c *kit.Context, number uint64) {
	g := r.queries[number]
	if g == nil {
		return
	}
	delete(r.queries, number)
	if g.peer == nil {
		r.recordStates(c, g.check, g.all)
		return
	}
	statesMethod.Answer(*g.peer, g.all, nil)
}

// onStateRequest handles another node's request for the states of local replicas.
func (r *recovery) onStateRequest(c *kit.Context, m link.Incoming) {
	groups, err := statesMethod.Request.Decode(m.Body)
	if err != nil || len(r.queries) >= maxChecks {
		m.Refuse(errors.Join(err, errTooManyChecks))
		return
	}
	r.queryLocal(c, groups, &stateQuery{peer: &m})
}

// onStateResponse handles another node's response, and reports whether the call belonged to a quorum-loss
// check. If the call failed, the states of its replicas
// stay unknown.
func (r *recovery) onStateResponse(c *kit.Context, m link.Returned) bool {
	check, is := r.calls[m.Token]
	if !is {
		return false
	}
	delete(r.calls, m.Token)
	all, err := statesMethod.Result(m)
	if errors.Is(err, errStates) {
		c.Log().Warn().Err(err).Msg("cannot decode an answer from another node")
	}
	r.recordStates(c, check, all)
	return true
}

// recordStates adds one response to a check. After the last response it decides the check, and submits any
// forced reconfigurations to the controller.
func (r *recovery) recordStates(c *kit.Context, check *quorumCheck, all []groupState) {
	if !check.addStates(all) {
		return
	}
	switch m := check.request.(type) {
	case metadata.CheckDiskReplacement:
		m.ReplyTo.Tell(check.diskCheckResult(m, r.cluster.image, r.cluster.available))
	case GiveUpDisk:
		check.decideGiveUp(r.cluster, m.Force, r.planner.admitsGiveUp)
	case ForceRemove:
		check.answer.Token, check.answer.Silent = m.Token, r.cluster.unavailableFor(c.Now(), m.Broker)
		check.decide(r.cluster.image, r.cluster.available)
	default:
		check.decide(r.cluster.image, r.cluster.available)
	}
	r.logNeedOperator(c, check.needOperator)
	for _, request := range check.changes {
		r.cluster.submit(c, request, reconfigureTimeout, recoveryToken|check.number)
	}
	if check.pendingTopics = len(check.changes); check.pendingTopics == 0 {
		r.finishCheck(check)
	}
}

// logNeedOperator logs, once for each partition, that recovery may lose records and needs an operator.
func (r *recovery) logNeedOperator(c *kit.Context, needOperator []BlockedPartition) {
	for _, b := range needOperator {
		name := directoryName(b.Topic, b.Partition)
		if _, logged := r.needOperator[name]; logged {
			continue
		}
		r.needOperator[name] = struct{}{}
		c.Log().Error().Str("topic", b.Topic).Int32("partition", b.Partition).Ints32("nodes", b.For).
			Msg("partition has lost the disks of most replicas; the rest may lack acknowledged records. To continue " +
				"with those, remove a node that has a new disk: chronik-server cluster remove-node ID --force")
	}
}

// onReconfigured handles the controller's reply to a controller.ForceReconfigure.
func (r *recovery) onReconfigured(c *kit.Context, m metadata.Submitted) {
	check := r.checks[m.Token&^recoveryToken]
	if check == nil {
		return
	}
	if event, is := m.Event.(image.PartitionsReassigned); is && m.Err == nil {
		check.answer.Refounded = append(check.answer.Refounded, event.Refounded...)
		for _, anew := range event.Refounded {
			c.Log().Warn().Str("topic", anew.Topic).Int32("partition", anew.Partition).Ints32("kept", anew.Kept).
				Msg("partition lost its majority for good; it continues with the records that these nodes have")
		}
	}
	if m.Err != nil {
		c.Log().Warn().Err(m.Err).Msg("partitions without a majority cannot continue yet")
		check.answer.Err = m.Err
	}
	if check.pendingTopics--; check.pendingTopics == 0 {
		r.finishCheck(check)
	}
}

func (r *recovery) finishCheck(check *quorumCheck) {
	delete(r.checks, check.number)
	switch m := check.request.(type) {
	case ForceRemove:
		m.ReplyTo.Tell(check.answer)
	case GiveUpDisk:
		m.ReplyTo.Tell(DiskGivenUp{
			Needed: check.needed, Waiting: check.answer.Waiting, NoRoom: check.noRoom, Err: check.answer.Err,
		})
	}
}
