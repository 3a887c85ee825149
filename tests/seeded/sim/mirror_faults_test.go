package sim

import (
	"maps"
	"slices"
	"time"

	"github.com/chronik-go/chronik/actors/kit"
	"github.com/chronik-go/chronik/actors/metadata/controller"
	"github.com/chronik-go/chronik/actors/metadata/image"
	"github.com/chronik-go/chronik/actors/ops/mirror/api"
	"github.com/chronik-go/chronik/actors/partition"
	"github.com/chronik-go/chronik/raftactor/group"
	"github.com/chronik-go/chronik/storage/vfs"
	"github.com/chronik-go/chronik/tests/harness/txn/history"
)

// siteFaults returns the faults of a cluster in TestMirrorSeeds. No clock jumps, since ages are measured with
// the clocks, and no disk is lost, since a site may have a single node.
func siteFaults() []fault {
	leftOut := []string{"clock jump", diskLost, reassignment, morePartitions}
	isLeftOut := func(f fault) bool { return slices.Contains(leftOut, f.name) }
	return append(slices.DeleteFunc(slices.Clone(faults), isLeftOut),
		fault{"sites cut apart", 20, (*nemesis).cutSites},
		fault{"node cut from the other site", 10, (*nemesis).cutFromOtherSite},
		fault{"panic in the mirror", 5, (*nemesis).panicMirrors},
	)
}

// beginFaults strikes either site now and then. Each fault ends by itself.
func (p *sitePair) beginFaults() {
	s, pace := p.world.scheduler, pick(p.world, 3*time.Second, 6*time.Second, 15*time.Second)
	var next func()
	next = func() {
		if !p.calm {
			pick(p.world, p.source, p.standby).nemesis.strike()
		}
		s.after(s.about(pace), next)
	}
	s.after(s.about(pace), next)
}

func (p *sitePair) isCut(one, other *node) bool { return p.cuts[one]+p.cuts[other] > 0 }

// cutOff keeps nodes from the other site for a time.
func (s *mirrorSite) cutOff(nodes []*node, length time.Duration) {
	s.log("the nodes %v are cut from the other site for %v", idsOf(nodes), length)
	for _, n := range nodes {
		s.pair.cuts[n]++
		s.scheduler.after(length, func() { s.pair.cuts[n]-- })
	}
}

// cutTime is mostly short, and sometimes longer than any timeout of a mirror.
func (n *nemesis) cutTime() time.Duration {
	return n.world.scheduler.between(100*time.Millisecond, 24*time.Second>>n.world.scheduler.random.IntN(4))
}

func (n *nemesis) cutSites() bool {
	n.world.site.cutOff(n.world.nodes, n.cutTime())
	return true
}

func (n *nemesis) cutFromOtherSite() bool {
	n.world.site.cutOff([]*node{n.one()}, n.cutTime())
	return true
}

func (n *nemesis) panicMirrors() bool {
	l := n.one().process
	if l == nil || !l.serving {
		return false
	}
	n.world.log("the actor mirrors of node %d panics", l.node.id)
	mirrorsOf(l.broker).Tell(injectedPanic{})
	return true
}

// maybeCrashAtStep crashes a node that proposes a step of a switch, before or after the step is committed.
func (s *mirrorSite) maybeCrashAtStep(l *process, message any) {
	all, is := message.(kit.Batch)
	if !is || s.stepRisk == 0 || s.pair.calm || !slices.ContainsFunc(all.Messages, isStep) ||
		!s.scheduler.chance(s.stepRisk) {
		return
	}
	s.scheduler.after(s.scheduler.between(0, 2*time.Millisecond), func() {
		if !l.dead {
			s.nemesis.done["crash at a step of a switch"]++
			l.node.crash("it has proposed a step of a switch")
			l.node.restart(s.scheduler.between(0, 3*time.Second))
		}
	})
}

// isStep reports whether a message proposes to change a mirror, or the copy state of a topic or partition.
func isStep(message any) bool {
	propose, _ := message.(group.Propose)
	switch request := propose.Request.(type) {
	case partition.ApproachCopy, controller.ForceReconfigure:
		return true
	case controller.AlterConfig:
		return request.Broker == image.MirrorBroker ||
			slices.ContainsFunc(request.Changes, func(c controller.Change) bool { return c.Name == image.CopyConfig })
	}
	return false
}

// loseTail puts all disks of the source back by some seconds, after which its logs grow again. Each partition
// of the standby must stop or be a prefix of the new log. The operator has those that stop copied again.
//
// Meanwhile the source neither deletes nor compacts. If it reuses a leader epoch, only the record at the end
// of the copy can show what has happened.
func (p *sitePair) loseTail() {
	source, s := p.source, p.world.scheduler
	p.rewinding = true
	source.compactAfter(time.Hour)
	restore := source.snapshot()
	if s.chance(0.5) { // The records that are lost then have the leader epoch of those that replace them.
		source.nemesis.crashAll()
	}
	source.pass(s.between(time.Second, 7*time.Second))
	for _, n := range source.nodes {
		n.keptOff = true
		n.crash("its disk is put back")
	}
	source.pass(time.Second) // The last responses reach their clients.
	restore()
	if s.chance(0.5) {
		source.cutOff(source.nodes, source.nemesis.cutTime())
	}
	for _, n := range source.nodes {
		n.keptOff = false
		n.restart(0)
	}
	p.copyFailedAgain(s.now)
	source.lostLogs, p.rewinding, p.firstWhole = nil, false, len(source.ledger.transactions)
	source.compactAfter(0)
}

// snapshot copies the disks of all nodes at one moment. It returns what puts them back while the nodes are
// off.
func (s *mirrorSite) snapshot() (restore func()) {
	s.log("all disks are copied")
	s.readLogs()
	disks, logs := make([]*vfs.Mem, len(s.nodes)), map[history.Place]*observedLog{}
	for i, n := range s.nodes {
		disks[i] = n.disk.mem.CrashClone(s.scheduler.random)
	}
	for place, log := range s.logs {
		logs[place] = log.clone()
	}
	newest, terms, controllerTerm := s.image, maps.Clone(s.terms), s.controllerTerm
	return func() {
		s.log("all disks are put back")
		for i, n := range s.nodes {
			n.disk.mem = disks[i]
		}
		s.lostLogs, s.logs = s.logs, logs
		s.image, s.terms, s.controllerTerm = newest, terms, controllerTerm
		clear(s.hints)
		clear(s.consumer.acked)
		for _, c := range s.pair.clients {
			if producer, is := c.(*keyedProducer); is {
				producer.id = -1 // The cluster may give its id out again.
			}
		}
	}
}

// copyFailedAgain waits until each partition has failed or has been current after a time, and deletes the
// topics with failed ones from the standby.
func (p *sitePair) copyFailedAgain(since time.Time) {
	var failed []string
	p.insist("the standby has compared its logs", func() string {
		asked := p.world.scheduler.now
		status, obstacle := p.standby.status()
		failed = nil
		for place, one := range partitionsIn(status) {
			if one.State == api.Failed {
				failed = append(failed, place.Topic)
			} else if one.Age == nil || completeAt(asked, one).Before(since) {
				return nameOf(place) + " is " + string(one.State) + ": " + one.Problem
			}
		}
		return obstacle
	})
	p.world.exposure[divergencesFound] += len(failed)
	for _, name := range slices.Compact(failed) {
		p.standby.deleteTopic(name)
	}
	p.awaitCopies()
}
