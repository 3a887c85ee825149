package controller_test

import (
	"cmp"
	"math/rand/v2"
	"os"
	"slices"
	"strconv"
	"testing"
	"time"

	"github.com/chronik-go/chronik/actors/metadata/controller"
	"github.com/chronik-go/chronik/actors/metadata/image"
	"github.com/chronik-go/chronik/raftactor/group"
)

// TestAcknowledgedRecordsSurviveWithOneCompleteReplica plays a partition whose brokers die, come back, and get new
// disks, while people take them out by force and what follows reaches the controller late. Another group may lack
// what was acknowledged only if no replica that can be reached has all of it, and only if somebody has given up a
// broker.
func TestAcknowledgedRecordsSurviveWithOneCompleteReplica(t *testing.T) {
	seed := uint64(time.Now().UnixNano())
	if text := os.Getenv("SEED"); text != "" {
		seed, _ = strconv.ParseUint(text, 10, 64)
	}
	t.Logf("SEED=%d", seed)
	certain, forced, lossy := 0, 0, 0
	for run := range uint64(500) {
		p := newPlay(t, rand.New(rand.NewPCG(seed, run)))
		for range 100 {
			p.step()
		}
		certain, forced, lossy = certain+p.certain, forced+p.forced, lossy+p.lossy
	}
	t.Logf("groups founded anew: %d since nothing could be lost, %d by somebody's word, of which %d lost something",
		certain, forced, lossy)
	if certain == 0 || forced == lossy || lossy == 0 {
		t.Error("the test proves nothing")
	}
}

// play is a partition and a model of its group: who votes, and what each replica has on its disk. The model keeps
// what raft promises: who leads has the longest log of a majority, and the others take over that log.
type play struct {
	*world
	random      *rand.Rand
	down        map[int32]bool
	directories byte
	voters      []image.ReplicaID
	logs        map[image.ReplicaID][]uint64 // the terms of the entries, each of which has its own
	term        uint64
	acked       []uint64
	founded     uint64 // the term when the group took the place of another one; 0: it did not
	late        *controller.ForceReconfigure
	word        bool // somebody gives a broker up with it

	certain, forced, lossy int
}

func newPlay(t *testing.T, random *rand.Rand) *play {
	p := &play{
		world: newWorld(t, 5, nil), random: random, down: map[int32]bool{}, directories: 100,
		logs: map[image.ReplicaID][]uint64{}, term: 1,
	}
	p.planner = p.planner.In(controller.Cluster{Alive: p.alive})
	p.do(onBrokers("a", []int32{1, 2, 3, 4}[:2+random.IntN(3)]...))
	p.voters = p.partition().Replicas
	for _, replica := range p.voters {
		p.logs[replica] = []uint64{1}
	}
	return p
}

func (p *play) partition() image.Partition { return p.tail.Topic("a").Partitions[0] }

func (p *play) alive(id int32) bool { return !p.down[id] }

func (p *play) step() {
	broker := 1 + p.random.Int32N(5)
	switch p.random.IntN(12) {
	case 0, 1, 2:
		p.write()
	case 3, 4:
		p.change()
	case 5, 6:
		if len(p.down) < 3 {
			p.down[broker] = true
		}
	case 7:
		p.start(broker, p.tail.Broker(broker).Directory)
	case 8:
		if p.down[broker] {
			p.directories++
			p.start(broker, [16]byte{p.directories})
		}
	case 9:
		p.planRecovery(controller.NoBroker)
	case 10:
		if p.down[broker] {
			var down []int32
			for _, one := range p.tail.Brokers() {
				if p.down[one.ID] {
					down = append(down, one.ID)
				}
			}
			p.drain(controller.Drain{Broker: broker, FewerReplicas: true}, down...)
			p.planRecovery(broker)
		}
	case 11:
		p.submit()
	}
}

// leader returns the voter that can be elected, false if there is no majority.
func (p *play) leader() (best image.ReplicaID, found bool) {
	living := slices.DeleteFunc(slices.Clone(p.voters), func(r image.ReplicaID) bool { return !p.has(r) })
	if len(living) <= len(p.voters)/2 {
		return 0, false
	}
	return slices.MaxFunc(living, func(a, b image.ReplicaID) int { return compareLogs(p.logs[a], p.logs[b]) }), true
}

// has reports whether a replica is there with what it had.
func (p *play) has(r image.ReplicaID) bool { return p.logs[r] != nil && p.alive(r.Broker()) }

func compareLogs(a, b []uint64) int {
	return cmp.Or(cmp.Compare(a[len(a)-1], b[len(b)-1]), cmp.Compare(len(a), len(b)))
}

// write has the leader take an entry. Only if it comes to a majority is it acknowledged.
func (p *play) write() {
	leader, found := p.leader()
	if !found {
		return
	}
	p.term++
	p.logs[leader] = append(slices.Clone(p.logs[leader]), p.term)
	copies := 1
	for _, i := range p.random.Perm(len(p.voters))[:p.random.IntN(len(p.voters)+1)] {
		if r := p.voters[i]; r != leader && p.has(r) {
			p.logs[r] = p.logs[leader]
			copies++
		}
	}
	if copies > len(p.voters)/2 {
		p.acked = append(p.acked, p.term)
	}
}

// change lets the group take a step towards the members that it should have: who has lost its disk leaves, and all
// others are replaced once everybody has come.
func (p *play) change() {
	leader, found := p.leader()
	if !found {
		return
	}
	now := p.partition()
	p.term++
	log := append(slices.Clone(p.logs[leader]), p.term) // the change is an entry, too
	reach := func(replicas []image.ReplicaID) int {
		n := 0
		for _, r := range replicas {
			if p.alive(r.Broker()) && r.Incarnation() == p.tail.Broker(r.Broker()).Incarnation {
				p.logs[r] = log
				n++
			}
		}
		return n
	}
	reach(p.voters) // a change is committed, and with it all that was there before
	p.voters = slices.DeleteFunc(slices.Clone(p.voters), func(r image.ReplicaID) bool {
		return r.Incarnation() != p.tail.Broker(r.Broker()).Incarnation
	})
	if target := now.Target(); reach(target) == len(target) {
		p.voters = target
		if now.Reassigning() {
			p.complete("a", 0)
		}
		for r := range p.logs {
			if !slices.Contains(target, r) {
				delete(p.logs, r)
			}
		}
	}
}

// start has a broker come back, on its disk or on a new one. It is not taken in if the old one has the only copy.
func (p *play) start(broker int32, directory [16]byte) {
	request := registration(broker, 0)
	request.Directory, request.Features = directory, p.tail.Broker(broker).Features
	if _, err := p.planner.Plan(p.tail, request); err != nil {
		return
	}
	delete(p.down, broker)
	if directory != p.tail.Broker(broker).Directory {
		for r := range p.logs {
			if r.Broker() == broker {
				delete(p.logs, r)
			}
		}
	}
	p.do(request)
}

// planRecovery asks everybody who can be reached.
func (p *play) planRecovery(removed int32) {
	now := p.partition()
	i := controller.QuorumCheck{
		Image: p.tail, Partition: now, Alive: p.alive, ForceRemoved: removed, Gone: p.random.IntN(2) == 0,
	}
	membership := group.Membership{Index: 1, Voters: numbers(p.voters)}
	for _, r := range now.Replicas {
		if !p.alive(r.Broker()) {
			continue
		}
		reported := group.ReplicaState{Replica: uint64(r), HasFormerLog: p.founded == 0}
		if log := p.logs[r]; log != nil {
			reported.HasFormerLog = reported.HasFormerLog || log[len(log)-1] > p.founded // before that another initial voter may know more
			reported.Memberships, reported.LastTerm, reported.Last = []group.Membership{membership}, log[len(log)-1], uint64(len(log))
		}
		i.States = append(i.States, reported)
	}
	p.late = &controller.ForceReconfigure{
		ID: p.tail.Topic("a").ID, Version: p.tail.Version(), Partitions: []controller.Reconfiguration{i.PlanRecovery().Reconfiguration},
	}
	p.word = removed != controller.NoBroker
	if p.random.IntN(3) > 0 {
		p.submit()
	}
}

// submit has the controller hear what followed from the last answers.
func (p *play) submit() {
	if p.late == nil {
		return
	}
	request := *p.late
	p.late = nil
	event := p.do(request).(image.PartitionsReassigned)
	if len(event.Refounded) == 0 {
		return
	}
	complete := false
	for r, log := range p.logs {
		complete = complete || p.has(r) && p.lacks(log) == 0
	}
	before := p.logs
	p.logs, p.voters, p.founded = map[image.ReplicaID][]uint64{}, p.partition().Founders, p.term
	best := []uint64{1}
	for i, seed := range request.Partitions[0].Seeds {
		p.logs[p.voters[i]] = before[seed]
		if i == 0 || compareLogs(before[seed], best) > 0 {
			best = before[seed]
		}
	}
	if len(request.Partitions[0].Seeds) == 0 {
		p.logs[p.voters[0]] = best
	}
	lost := p.lacks(best)
	if lost > 0 && (complete || !p.word) {
		p.t.Fatalf("%d acknowledged records are lost with %+v; complete copy: %t, somebody's word: %t; logs %v, now %+v",
			lost, request, complete, p.word, before, p.partition())
	}
	p.acked = slices.DeleteFunc(p.acked, func(one uint64) bool { return !slices.Contains(best, one) })
	switch {
	case !p.word:
		p.certain++
	case lost > 0:
		p.lossy++
		fallthrough
	default:
		p.forced++
	}
}

// lacks returns how much of what was acknowledged a log does not have.
func (p *play) lacks(log []uint64) (missing int) {
	for _, one := range p.acked {
		if !slices.Contains(log, one) {
			missing++
		}
	}
	return missing
}
