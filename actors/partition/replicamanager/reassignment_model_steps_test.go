package replicamanager

import (
	"slices"

	"github.com/chronik-go/chronik/actors/metadata/controller"
	"github.com/chronik-go/chronik/actors/metadata/image"
	"github.com/chronik-go/chronik/actors/partition"
	"github.com/chronik-go/chronik/raftactor/group"
)

// step describes a transition of the model of reassignment.
type step struct {
	format string
	value  any
}

type emit func(step, modelState)

// modelTerm is the term of every leader. A leader that is not validated has the term before from its last
// read barrier.
const modelTerm = 2

func validatedTerm(validated bool) uint64 {
	if validated {
		return modelTerm
	}
	return modelTerm - 1
}

// steps emits every state that can follow s.
//
// A follower's image matters only when the follower joins or becomes the leader, so it advances only then.
func (m *model) steps(s modelState, emit emit) {
	m.controllerSteps(s, emit)
	m.faultSteps(s, emit)
	if s.deposed.node != 0 {
		m.deposedSteps(s, emit)
	}
	if s.leader.node == 0 {
		m.elect(s, s.members.voting(), emit)
		return
	}
	m.managerSteps(s, emit)
	m.replicationSteps(s, emit)
	if !s.proposing() {
		m.membershipSteps(s, emit)
	}
}

func (m *model) controllerSteps(s modelState, emit emit) {
	for number, request := range m.requests {
		next := s
		if number < m.operator && s.changes > 0 {
			next.changes--
		} else if s.reports&(1<<number) == 0 {
			continue
		}
		if next.log = m.submit(s.log, number); next.log != s.log {
			emit(step{"the controller accepts %+v", request}, next)
		}
	}
}

func (m *model) faultSteps(s modelState, emit emit) {
	if s.down != 0 {
		next := s
		next.down, next.seen[s.down] = 0, s.log.position()
		emit(step{"node %d starts", s.down}, next)
	}
	if s.faults == 0 || s.leader.node == 0 {
		return
	}
	s.faults--
	for node := uint8(1); node <= m.nodes && s.down == 0; node++ {
		if s.members.all()&m.on[node] == 0 {
			continue // To the group, that node is merely slow to join.
		}
		next := s
		if next.down, next.seen[node] = node, 0; node == s.leader.node {
			next.leader = modelLeader{}
		}
		emit(step{"node %d crashes", node}, next)
	}
	next := s
	next.leader.validated, next.leader.barrier, next.leader.confirming, next.reports = 0, 0, 0, 0
	emit(step{"the manager of node %d restarts, and all reports are lost", s.leader.node}, next)
	if m.off == confirmation { // Otherwise a deposed leader has no effect, because no quorum answers it.
		s.deposed = s.leader
	}
	m.elect(s, s.members.voting()&^s.leader.replica, emit)
}

// elect emits the election of each candidate. An uncommitted change is lost, or commits in the new term.
func (m *model) elect(s modelState, candidates replicaSet, emit emit) {
	if !s.members.quorum(^m.on[s.down]) {
		return
	}
	for _, id := range m.ids(candidates & m.inSync(s) &^ m.witnesses) {
		next, node := s, uint8(brokerOf(id))
		next.leader = modelLeader{node: node, replica: m.bit(id), want: s.seen[node]}
		if s.proposing() && s.members.quorum(m.inSync(s)) {
			emit(step{"node %d is elected, and commits the change", node}, m.commit(next))
		}
		next.proposed = membership{}
		emit(step{"node %d is elected", node}, next)
	}
}

func (m *model) inSync(s modelState) replicaSet { return s.current &^ m.on[s.down] }

func (m *model) commit(s modelState) modelState {
	s.members, s.proposed, s.current = s.proposed, membership{}, m.inSync(s)&s.proposed.all()
	if s.members.voting()&s.leader.replica == 0 {
		s.leader = modelLeader{}
	}
	return s
}

// managerSteps emits the delivery of each message to or from the leader's manager.
func (m *model) managerSteps(s modelState, emit emit) {
	l, seen := s.leader, s.seen[s.leader.node]
	next := s
	next.seen[l.node] = min(seen+1, s.log.position())
	emit(step{"node %d gets the next image", l.node}, next)

	next = s
	if l.wantValid || l.want+1 != l.validated { // Otherwise the same target comes again, with the term.
		next.leader.want = min(l.want+1, seen)
	}
	next.leader.wantValid = l.validated != 0 && l.want+1 >= l.validated
	emit(step{"the group on node %d gets the next target", l.node}, next)

	next = s
	next.leader.announced = announcedMembers{s.members, s.proposing() || s.members.outgoing != 0, l.want}
	emit(step{"the manager of node %d learns the members", l.node}, next)

	p, leadership, members := m.knowledge(s, l)
	switch next = s; {
	case m.off == barrier:
	case l.barrier == 0 && needsBarrier(p, leadership, members, validatedTerm(l.validated != 0)):
		next.leader.barrier = 1 + s.log.position()
		emit(step{"the controller answers a read barrier of node %d", l.node}, next)
	case l.barrier != 0 && seen >= l.barrier-1:
		next.leader.barrier, next.leader.validated = 0, 1+seen
		emit(step{"node %d passes its read barrier", l.node}, next)
	}
	if next = s; l.confirming == 0 {
		next.leader.confirming = m.reportsOf(p, leadership, members) &^ s.reports
		emit(step{"node %d finds that replicas have left", l.node}, next)
	} else if !s.proposing() && s.members.quorum(m.inSync(s)) {
		next.leader.confirming, next.reports = 0, s.reports|l.confirming
		emit(step{"node %d is confirmed, and reports", l.node}, next)
	}
}

// deposedSteps lets a leader that has not noticed its successor report without a confirmation.
func (m *model) deposedSteps(s modelState, emit emit) {
	s.seen[s.deposed.node], s.deposed.announced.want = s.log.position(), s.log.position()
	s.reports |= m.reportsOf(m.knowledge(s, s.deposed))
	emit(step{"the deposed node %d gets the latest image, and reports", s.deposed.node}, s)
}

// knowledge returns what the manager of a leader knows.
func (m *model) knowledge(
	s modelState, l modelLeader,
) (image.Partition, *partition.Leadership, *group.MembersChanged) {
	p, leadership := s.log.history[s.seen[l.node]].partition, &partition.Leadership{Epoch: modelTerm, Ready: true}
	if l.announced.voters == 0 {
		return p, leadership, nil
	}
	members := &group.MembersChanged{
		Term: modelTerm, Voters: m.ids(l.announced.voters), Learners: m.ids(l.announced.learners),
		Changing: l.announced.changing, Epoch: s.log.history[l.announced.want].partition.Epoch,
	}
	if m.off == groupEpoch {
		members.Epoch = p.Epoch
	}
	return p, leadership, members
}

func (m *model) reportsOf(p image.Partition, l *partition.Leadership, members *group.MembersChanged) (all uint64) {
	report := removalsOf(topic(1), p, l, members)
	if report.completion != nil {
		all |= m.request(*report.completion)
	}
	if report.witnesses != nil {
		all |= m.request(controller.AssignWitnesses{
			ID: topic(1), Left: []controller.LeftWitnesses{{Replicas: report.witnesses}},
		})
	}
	return all
}

func (m *model) replicationSteps(s modelState, emit emit) {
	for _, id := range m.ids(s.members.all() &^ s.current &^ m.on[s.down]) {
		next, node := s, brokerOf(id)
		runs := func(i *modelImage) bool { return i.runs(image.ReplicaID(id)) }
		if ahead := slices.IndexFunc(s.log.history[s.seen[node]:], runs); ahead >= 0 {
			next.seen[node] += uint8(ahead)
			next.current |= m.bit(id)
			emit(step{"the replica on node %d catches up", node}, next)
		}
	}
	switch {
	case !s.members.quorum(m.inSync(s)):
	case s.proposing():
		emit(step{"node %d commits the change", s.leader.node}, m.commit(s))
	default:
		s.current = m.inSync(s)
		emit(step{"node %d commits a record", s.leader.node}, s)
	}
}

// membershipSteps emits the leader's next membership change or transfer. The real leader also waits for a
// probe, which only delays these steps.
func (m *model) membershipSteps(s modelState, emit emit) {
	l := s.leader
	if s.members.outgoing != 0 && s.members.voters&l.replica == 0 {
		m.elect(s, s.members.voters, emit)
		return
	}
	proposed := membership{voters: s.members.voters, learners: s.members.learners}
	if s.members.outgoing != 0 {
		s.proposed = proposed
		emit(step{"node %d proposes to leave joint consensus", l.node}, s)
		return
	}
	want := targetMembers(s.log.history[l.want].partition, validatedTerm(l.wantValid || m.off == barrier))
	inSync := func(id uint64) bool { return m.inSync(s)&m.bit(id) != 0 }
	planned := group.LeaderView{
		Leader: m.ids(l.replica)[0], Term: modelTerm, Voters: m.ids(s.members.voters),
		Learners: m.ids(s.members.learners), NodeOf: brokerOf, InSync: inSync, CanVote: inSync,
	}.NextStep(want)
	if planned.Transfer {
		for _, id := range want.Voters {
			m.elect(s, m.bit(id)&s.members.voters, emit)
		}
	}
	for _, change := range planned.Changes {
		bit := m.bit(change.Replica)
		proposed.voters, proposed.learners = proposed.voters&^bit, proposed.learners&^bit
		switch change.Kind {
		case group.AddVoter:
			proposed.voters |= bit
		case group.AddLearner:
			proposed.learners |= bit
		}
	}
	if len(planned.Changes) > 1 {
		proposed.outgoing = s.members.voters
	}
	if len(planned.Changes) > 0 {
		s.proposed = proposed
		emit(step{"the leader proposes %+v", planned.Changes}, s)
	}
}
