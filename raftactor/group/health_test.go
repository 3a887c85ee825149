package group

import (
	"slices"
	"testing"

	"github.com/chronik-go/chronik/raftactor/health"
)

func TestLeadershipMovesOnlyToHealthierReplicas(t *testing.T) {
	type grades = map[int32]health.Grade
	for name, test := range map[string]struct {
		grades  grades
		hangs   bool // The leader does nothing any more.
		down    int32
		leaders []uint64
	}{
		"hung":                      {grades: grades{1: health.Stalled}, hangs: true, leaders: []uint64{2, 3}},
		"impaired":                  {grades: grades{1: health.Impaired}, leaders: []uint64{2, 3}},
		"to the best":               {grades: grades{1: health.Impaired, 2: health.OnProbation}, leaders: []uint64{3}},
		"to the node between":       {grades: grades{1: health.PartlyLinked, 2: health.PartlyLinked}, leaders: []uint64{3}},
		"on probation":              {grades: grades{1: health.OnProbation}, leaders: []uint64{1}},
		"every quorum is impaired":  {grades: grades{1: health.Impaired, 2: health.Impaired}, leaders: []uint64{1}},
		"the quorum needs the node": {grades: grades{1: health.Stalled}, down: 3, leaders: []uint64{1}},
	} {
		t.Run(name, func(t *testing.T) {
			s := &script{replicas: map[uint64]*replica{}, leaders: map[uint64]uint64{}, dead: map[int32]bool{}, voters: []uint64{1, 2, 3}}
			alive := func(node int32) bool { return node != test.down }
			for _, id := range s.voters {
				s.replicas[id] = &replica{id: id, leaders: s.leaders, trace: &s.trace, alive: alive, want: &Want{Preferred: 1}}
				s.boot(s.replicas[id])
			}
			s.settle()
			s.dead[test.down], s.dead[1] = true, test.hangs
			running := slices.DeleteFunc(slices.Clone(s.voters), func(id uint64) bool { return s.dead[int32(id)] })
			for _, id := range running {
				s.replicas[id].core.members.grade = func(node int32) health.Grade { return test.grades[node] }
				s.replicas[id].core.HealthChanged()
				s.replicas[id].run()
			}
			s.settle()
			if leader := s.replicas[2].core.raft.leader; !slices.Contains(test.leaders, leader) {
				t.Errorf("replica %d leads, want one of %v\n%s", leader, test.leaders, &s.trace)
			}
		})
	}
}

func TestAStalledLeaderCompletesTheLogThatAWitnessDemands(t *testing.T) {
	s := &script{replicas: map[uint64]*replica{}, leaders: map[uint64]uint64{}, dead: map[int32]bool{}, voters: []uint64{1, 2, WitnessID(3)}}
	each := func(times int, call func(*Core)) {
		for range times {
			for _, id := range s.voters {
				if !s.dead[int32(id)] {
					call(s.replicas[id].core)
					s.replicas[id].run()
				}
			}
			s.settle()
		}
	}
	alive := func(node int32) bool { return !s.dead[node] }
	for _, id := range s.voters {
		s.replicas[id] = &replica{id: id, leaders: s.leaders, trace: &s.trace, alive: alive, want: &Want{Preferred: 1}}
		s.boot(s.replicas[id])
	}
	s.settle()
	s.dead[2] = true
	each(1, func(c *Core) { c.NodeChanged(NodeChanged{Node: 2}) })
	s.replicas[1].core.Propose(s.requests("a"))
	each(electionTicks, (*Core).Tick)

	s.dead[2] = false
	each(1, func(c *Core) {
		c.members.grade = func(node int32) health.Grade { return map[int32]health.Grade{1: health.Stalled}[node] }
		c.NodeChanged(NodeChanged{Node: 2})
		c.HealthChanged()
	})
	each(electionTicks, (*Core).Tick)
	if r := s.replicas[2]; !r.core.raft.leading || len(r.machine.applied) != 1 {
		t.Errorf("replica 2 does not lead with the record\n%s", &s.trace)
	}
}
