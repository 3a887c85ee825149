package sim

import (
	"fmt"
	"math/rand/v2"
	"os"
	"slices"
	"testing"
	"time"

	"github.com/chronik-go/chronik/actors/config"
	"github.com/chronik-go/chronik/storage/datadir"
	"github.com/chronik-go/chronik/storage/vfs"
)

// This file gives the reconciler unequal disks that fill, fail, and are added and replaced. Its checks use nothing
// of the planner:
//
//   - No move takes a disk past reconciler.disk_percent, and no repair past halfway from there to the reserve.
//   - No disk gets so full that it refuses writes, and none stays too full, while a replica could go elsewhere.
//   - No lost replica waits while a disk has room for it.
//   - A steady load moves nothing.

const (
	mebibyte = 1 << 20
	// diskLimit is reconciler.disk_percent, and a disk below clearRoom has room beyond any doubt.
	diskLimit, clearRoom = 80, 70
	// walChurn is by how much the WAL and its sorting let the use of a disk fluctuate.
	walChurn = 512 << 10
	// spaceReserve is the space below which a disk refuses writes.
	spaceReserve = mebibyte
)

// TestSpaceSeeds runs single nodes and clusters.
func TestSpaceSeeds(t *testing.T) { testSeeds(t, spaceOptions, seeds(24, 2)) }

func spaceOptions(seed uint64) options {
	random := rand.New(rand.NewPCG(seed, 0x5bace))
	nodes := []int{3, 1, 4, 3}[seed%4]
	o := withWriters(options{
		seed: seed, nodes: nodes, topics: []topic{{"events", 8, int16(min(nodes, 3))}}, shards: 1 + random.IntN(4)/3,
		reconciling: "TestSpaceSeeds", repairAfter: 10 * time.Second, peerSilence: 4 * time.Second, sized: true,
		chunkTime: []time.Duration{0, 200 * time.Millisecond}[random.IntN(2)],
	}, runSpace)
	o.configure = func(c *config.Config) { c.Storage.Shards, c.Log.SegmentTime = int32(o.shards), time.Hour }
	script := o.script
	o.script = func(w *world) {
		for _, n := range w.cluster {
			n.disk.sized = []*sizedDisk{{node: n, dir: "/data", size: 1 << 30}}
			for range random.IntN(3) {
				n.addSizedDisk(1 << 30)
			}
		}
		script(w)
	}
	if *verbose {
		o.log = os.Stdout
	}
	return o
}

func (n *node) addSizedDisk(size int64) {
	dir := furtherDisks[len(n.disk.sized)-1]
	n.disk.sized = append(n.disk.sized, &sizedDisk{node: n, dir: dir, mem: vfs.NewMem(), size: size})
}

// spaceRun is the state of a run of TestSpaceSeeds.
type spaceRun struct {
	*world
	load    writers
	bounds  map[*sizedDisk]*bound // during the present event
	filling *sizedDisk
	levels  map[*sizedDisk]int64 // the bytes in use at the last change
	changed time.Time            // when the use of a disk last changed, or crossed the limit

	measures *process  // is that of the controller
	elected  time.Time // is when it began to measure the traffic
}

// bound is what moves may bring to a disk during an event.
type bound struct {
	bytes  int64 // that may be in use
	before int64 // that were in use at the beginning
}

func runSpace(w *world, load writers) {
	r, random := &spaceRun{world: w, load: load, levels: map[*sizedDisk]int64{}}, w.scheduler.random
	r.write(func(*writer) int { return 25<<10 + random.IntN(100<<10) }, 8)
	w.pass(20 * time.Second)
	for _, s := range r.disks() {
		own := s.used()
		s.size = max(r.drawSize(), 2*own)
		s.foreign = max(s.size*int64(55+random.IntN(23))/100-own, 0)
	}
	r.setBounds()
	r.watch()
	r.settle()
	events := []func() bool{r.fill, r.grow, r.failDisk, r.failDisk, r.addDisk, r.replaceDisk, r.loseNode}
	for done := 0; done < 4 && w.broken == nil; {
		if clear(w.movesSinceFault); events[random.IntN(len(events))]() {
			done++
			r.maybeCrash()
			r.settle()
		}
	}
	r.expectSteadiness()
	for r.replaceDisk() {
		r.settle()
	}
	r.bounds = nil
	for _, s := range r.disks() {
		s.size, s.foreign = 1<<30, 0
	}
	w.converge(0)
}

// expectSteadiness runs until nothing has moved for two minutes. A move needs a cause: the sorting of the WAL
// may still free or take space, and the few new records may take a disk past the limit. A new controller
// evens out the leaders after five minutes.
func (r *spaceRun) expectSteadiness() {
	for last := r.lastMove; r.await(2*time.Minute, func() bool { return !r.lastMove.Equal(last) }); last = r.lastMove {
		sinceMeasured := r.scheduler.now.Sub(r.elected) - 5*time.Minute
		r.expect(r.scheduler.now.Sub(r.changed) < stillTime || sinceMeasured >= 0 && sinceMeasured < stillTime,
			"got a move under a steady load, want none")
		r.exposure["moves after a WAL was sorted"]++
		r.settle()
	}
}

func (r *spaceRun) drawSize() int64 { return int64(16+r.scheduler.random.IntN(13)) * mebibyte }

// disks returns those that are online, on the nodes that run.
func (r *spaceRun) disks() (disks []*sizedDisk) {
	for _, n := range r.cluster {
		disks = append(disks, n.disk.sized...)
	}
	return slices.DeleteFunc(disks, func(s *sizedDisk) bool { return !s.online() || s.node.process == nil })
}

// write has each writer write some records of a size.
func (r *spaceRun) write(size func(*writer) int, records int) {
	for _, one := range r.load {
		one.padding = size(one)
	}
	r.load.setPause(2 * time.Second)
	for range records {
		r.awaitAcks(r.load)
	}
	for _, one := range r.load {
		one.padding, one.pause = 0, 10*time.Second
	}
}

// setBounds begins an event. Only while replicas are lost may a move go past the limit.
func (r *spaceRun) setBounds() {
	repairs := r.lostReplicas() > 0 || slices.ContainsFunc(r.cluster, func(n *node) bool { return n.disk.further.dir != "" })
	r.bounds, r.filling = map[*sizedDisk]*bound{}, nil
	for _, s := range r.disks() {
		s.node.disk.arrived = map[string]bool{}
		bytes := s.size * diskLimit / 100
		if repairs || s.used() > bytes { // If all disks are above the limit, balancing still evens out the nodes.
			bytes = (max(bytes, s.foreign+walChurn) + s.size - spaceReserve) / 2
		}
		r.bounds[s] = &bound{bytes: max(bytes, s.used()) + walChurn, before: s.used()}
	}
}

// isExceededByMoves reports whether a disk is past the bound, and its new replicas alone explain that. Other
// space comes and goes: a batch is stored twice while it is sorted, and a power failure brings deleted files
// back.
func (b *bound) isExceededByMoves(s *sizedDisk) bool {
	if s.used() <= b.bytes {
		return false
	}
	used := b.before
	for name, bytes := range s.replicas() {
		if s.node.disk.arrived[name] {
			used += bytes
		}
	}
	return used > b.bytes
}

// watch checks the disks five times a second.
func (r *spaceRun) watch() {
	if r.controller != nil && r.controller.process != r.measures {
		r.measures, r.elected = r.controller.process, r.scheduler.now
	}
	for _, s := range r.disks() {
		level, limit := r.levels[s], s.size*diskLimit/100
		if used := s.used(); max(used-level, level-used) > walChurn/16 || (used > limit) != (level > limit) {
			r.levels[s], r.changed = used, r.scheduler.now
		}
		if b := r.bounds[s]; b != nil && s.node.process.serving {
			r.expect(s.size-s.used() >= spaceReserve, "%s of node %d refuses writes for space", s.dir, s.node.id)
			r.expect(s == r.filling || !b.isExceededByMoves(s), "a move has taken %s of node %d past its limit, to %.0f %%",
				s.dir, s.node.id, s.percent(0))
		}
	}
	r.scheduler.after(200*time.Millisecond, r.watch)
}

// roomFor reports whether a replica from a disk has clear room on another disk of its node, or on another node.
func (r *spaceRun) roomFor(name string, bytes int64, of *node, from *sizedDisk) bool {
	var holders []int32
	for place, p := range partitionsOf(r.image) {
		if nameOf(place) == name {
			holders = p.Brokers()
		}
	}
	return slices.ContainsFunc(r.disks(), func(s *sizedDisk) bool {
		return s != from && s.percent(bytes) <= clearRoom && (s.node == of || !slices.Contains(holders, s.node.id))
	})
}

func (r *spaceRun) canBeRelieved(s *sizedDisk) bool {
	for name, bytes := range s.replicas() {
		if r.roomFor(name, bytes, s.node, s) {
			return true
		}
	}
	return false
}

// eachLostReplica yields the replicas of the users' partitions that a node should have, but has not opened.
func (r *spaceRun) eachLostReplica(yield func(n *node, name string, bytes int64)) {
	for _, place := range r.places {
		p, _ := r.image.Topic(place.Topic).Partition(place.Partition)
		var bytes int64
		var lacking []*node
		for _, id := range p.Brokers() {
			if n := r.nodes[id-1]; n.view(place) != nil {
				bytes = max(bytes, n.view(place).Size())
			} else {
				lacking = append(lacking, n)
			}
		}
		for _, n := range lacking {
			yield(n, nameOf(place), bytes)
		}
	}
}

func (r *spaceRun) lostReplicas() (count int) {
	r.eachLostReplica(func(*node, string, int64) { count++ })
	return count
}

// settle runs until nothing moves any more, and nothing is left that should.
func (r *spaceRun) settle() {
	from := r.scheduler.now
	r.eventually(convergenceTimeout, func() (fault string) {
		if min(r.scheduler.now.Sub(r.lastMove), r.scheduler.now.Sub(from)) < stillTime+10*time.Second || r.moving() {
			return "replicas keep moving"
		}
		for _, s := range r.disks() {
			if s.percent(-walChurn) > diskLimit && r.canBeRelieved(s) {
				fault = fmt.Sprintf("%s of node %d stays %.0f %% full, although there is room", s.dir, s.node.id, s.percent(0))
			}
		}
		r.eachLostReplica(func(n *node, name string, bytes int64) {
			if r.roomFor(name, bytes, n, nil) {
				fault = fmt.Sprintf("%s is not repaired on node %d, although there is room", name, n.id)
			}
		})
		return fault
	})
	if r.lostReplicas() > 0 && r.broken == nil {
		r.exposure["repairs that waited for room"]++
		r.expectObstacle("they wait for room")
	}
	r.setBounds()
}

func (r *spaceRun) begin(event string, s *sizedDisk) {
	r.log("%s: %s of node %d, at %.0f %%", event, s.dir, s.node.id, s.percent(0))
	r.nemesis.done[event]++
}

// fill lets other files grow on a disk by a percent every ten seconds, as long as its replicas can make room.
func (r *spaceRun) fill() bool {
	disks := r.disks()
	s := disks[r.scheduler.random.IntN(len(disks))]
	r.begin("disk fills", s)
	r.filling, s.foreign = s, s.foreign+max(s.size*78/100-s.used(), 0)
	for s.foreign < s.size*85/100 && (s.percent(0) < 84 || r.canBeRelieved(s)) && r.broken == nil {
		s.foreign += s.size / 100
		r.pass(10 * time.Second)
	}
	return true
}

// grow writes much to one partition.
func (r *spaceRun) grow() bool {
	const records, size = 8, 80 << 10
	if slices.ContainsFunc(r.disks(), func(s *sizedDisk) bool { return s.percent(0) > diskLimit+2 }) {
		return false
	}
	busy := r.load[r.scheduler.random.IntN(len(r.load))]
	r.log("%s grows", nameOf(busy.place))
	r.nemesis.done["partition grows"]++
	before := len(busy.acks)
	for _, b := range r.bounds {
		b.bytes += (records + 1) * size
	}
	busy.padding, busy.pause = size, 2*time.Second
	r.must("the partition has grown", func() bool { return len(busy.acks) >= before+records })
	busy.padding, busy.pause = 0, 10*time.Second
	return true
}

// failDisk loses a further disk, if each partition has all its replicas.
func (r *spaceRun) failDisk() bool {
	n := r.nemesis.one()
	if len(r.cluster) == 1 || len(n.disk.sized) == 1 || n.disk.further.dir != "" || r.lostReplicas() > 0 {
		return false
	}
	s := n.disk.sized[1+r.scheduler.random.IntN(len(n.disk.sized)-1)]
	r.begin("disk fails", s)
	n.crash("a disk fails")
	if r.scheduler.chance(0.5) { // The others have too little room for its replicas.
		for _, other := range n.disk.sized {
			other.foreign += max(other.size*78/100-other.used(), 0)
		}
	}
	s.mem, n.disk.further = vfs.NewMem(), diskFault{dir: s.dir, unmounted: true}
	n.disk.written = func(name string) { r.violate("node %d writes %s to a mount point", n.id, name) }
	r.restartWithDisks(n)
	return true
}

func (r *spaceRun) addDisk() bool {
	n := r.nemesis.one()
	if len(n.disk.sized) > len(furtherDisks) {
		return false
	}
	n.crash("it gets a disk")
	n.addSizedDisk(r.drawSize())
	r.begin("disk added", n.disk.sized[len(n.disk.sized)-1])
	r.restartWithDisks(n)
	return true
}

func (r *spaceRun) replaceDisk() bool {
	for _, n := range r.cluster {
		for _, s := range n.disk.sized {
			if !s.online() && r.broken == nil {
				n.crash("it gets a new disk")
				s.size, s.foreign, n.disk.further = r.drawSize(), 0, diskFault{}
				r.begin("disk replaced", s)
				r.expect(datadir.Format(n.disk.files(), s.dir) == nil, "cannot format %s", s.dir)
				r.restartWithDisks(n)
				return true
			}
		}
	}
	return false
}

func (r *spaceRun) restartWithDisks(n *node) {
	n.start()
	r.setBounds()
	r.must("all nodes serve", r.serving)
}

// loseNode stops a node until the others have repaired what they have room for.
func (r *spaceRun) loseNode() bool {
	if len(r.cluster) <= 3 || r.lostReplicas() > 0 {
		return false
	}
	n := r.nemesis.one()
	r.begin("node is lost", n.disk.sized[0])
	n.crash("it is lost for long")
	r.setBounds()
	r.settle()
	r.restartWithDisks(n)
	return true
}

// maybeCrash cuts the power of a node at about the time at which moves begin.
func (r *spaceRun) maybeCrash() {
	if r.scheduler.chance(0.3) {
		last := r.lastMove
		r.await(20*time.Second, func() bool { return !r.lastMove.Equal(last) })
		r.pass(r.scheduler.between(0, time.Second))
		n := r.nemesis.one()
		n.crash("a crash")
		n.restart(r.scheduler.between(0, 3*time.Second)) // It is back before its repair would begin.
		r.must("all nodes serve", r.serving)
	}
}
