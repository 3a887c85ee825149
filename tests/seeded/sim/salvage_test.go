package sim

import (
	"bytes"
	"math/rand/v2"
	"os"
	"path"
	"slices"
	"strconv"
	"strings"
	"testing"
	"time"

	"github.com/chronik-go/chronik/actors/config"
	"github.com/chronik-go/chronik/storage/vfs"
	"github.com/chronik-go/chronik/tests/harness/damage"
)

// These are keys of world.exposure.
const (
	allNodesSalvaged = "salvages of all nodes"
	givenUp          = "salvages that give up"
	recoveries       = "recoveries of the metadata"
	lostTopics       = "topics lost with a report"
	lostRecords      = "records lost with a report"
)

// TestSalvageSeeds damages the write-ahead logs of any number of nodes, and follows the advice of the cluster.
func TestSalvageSeeds(t *testing.T) {
	if *onlyPeople {
		t.Skip("these runs add and remove no nodes")
	}
	testSeeds(t, salvageOptions, seeds(40, 4))
}

func salvageOptions(seed uint64) options {
	random := rand.New(rand.NewPCG(seed, 0x5a17a6e))
	o := options{
		seed: seed, nodes: []int{2, 3, 3, 3, 4, 5}[random.IntN(6)], salvages: true, script: runSalvages,
		topics: []topic{{"alone", 1, 1}, {"pair", 1, 2}}, minISR: "1", pace: 2 * time.Second,
	}
	if o.nodes > 2 {
		o.topics = append(o.topics, topic{"events", 2, 3})
	}
	shards := 1 + random.Int32N(3)
	o.configure = func(c *config.Config) { c.Storage.Shards, c.Storage.ScrubInterval = shards, 10*time.Second }
	if *verbose {
		o.log = os.Stdout
	}
	return o
}

// salvageFaults let replicas lag and leaders change, and change the members of groups.
func salvageFaults() []fault {
	return []fault{
		{"crash", 8, (*nemesis).crashOne},
		{"crash and back at once", 3, (*nemesis).crashBriefly},
		{"node cut off", 8, (*nemesis).isolate},
		{"slow network", 2, (*nemesis).slowNetwork},
		{"freeze", 3, (*nemesis).freeze},
		{"election", 2, (*nemesis).elect},
		{reassignment, 10, func(n *nemesis) bool {
			w, nodes := n.world, n.shuffled()
			place := w.places[w.scheduler.random.IntN(len(w.places))]
			n.assign(place, nodes[:1+w.scheduler.random.IntN(min(3, len(nodes)))])
			return true
		}},
	}
}

// runSalvages has two rounds. In each, faults and damage are followed by the repair of the cluster.
func runSalvages(w *world) {
	r := newSalvageRun(w)
	w.salvages, w.wire.resets = r, true
	if w.form(); w.broken != nil {
		return
	}
	load := w.startWriters()
	for _, writer := range load {
		writer.pause, writer.padding = 400*time.Millisecond, w.scheduler.random.IntN(4000)
	}
	w.pass(w.scheduler.between(5*time.Second, 20*time.Second))
	for round := 0; round < 2 && w.broken == nil && !r.hasLostTopic(); round++ {
		done := w.nemesis.done
		w.nemesis = newNemesis(w)
		w.nemesis.done = done
		w.nemesis.begin()
		for again := true; again && w.broken == nil; again = w.scheduler.chance(0.3) {
			w.pass(w.scheduler.between(0, 8*time.Second))
			r.damageNodes(w.nemesis.shuffled()[:1+w.scheduler.random.IntN(len(w.cluster))])
		}
		w.pass(w.scheduler.between(0, 3*time.Second))
		w.nemesis.end()
		r.repair(load)
	}
	if lost := r.logs.Lost(); lost > 0 {
		w.exposure[lostRecords] += lost
	}
}

// damageNodes stops nodes, damages them, and salvages them.
func (r *salvageRun) damageNodes(nodes []*node) {
	w := r.world
	for _, n := range nodes {
		n.crash("its disk is about to be damaged")
	}
	if r.endanger(nodes); len(nodes) == len(w.cluster) {
		w.exposure[allNodesSalvaged]++
	}
	for _, n := range nodes {
		n.everTouched = true
		for shard := range n.settings().Storage.Shards {
			if w.scheduler.chance(0.8) {
				n.damageWAL(shard)
			}
		}
		r.salvage(n)
		n.restart(w.scheduler.between(0, 5*time.Second))
	}
}

// lastWriteBytes is more than the frames that one fsync covers in these runs, and the block before them.
const lastWriteBytes = 16 << 10

// damageWAL damages one of the two newest files in the WAL of a shard. The last write is only cut, since other
// damage to it cannot be told from a power failure.
func (n *node) damageWAL(shard int32) {
	random, dir := n.world.scheduler.random, "/data/wal"
	if shard > 0 {
		dir = path.Join("/data", "shard-"+strconv.Itoa(int(shard)), "wal")
	}
	names, _ := n.disk.mem.List(dir) // A shard gets its folder with its first replica.
	names = slices.DeleteFunc(names, func(name string) bool { return !strings.HasSuffix(name, ".wal") })
	if len(names) == 0 {
		return
	}
	at := max(0, len(names)-1-random.IntN(2))
	name := path.Join(dir, names[at])
	data, err := vfs.ReadFile(n.disk.mem, name, 1<<30)
	n.world.expect(err == nil, "cannot read %s: %v", name, err)
	written := int64(len(bytes.TrimRight(data, "\x00")))
	fault := []damage.Fault{damage.Cut, damage.ZeroedBlock, damage.FlippedBit}[random.IntN(3)]
	if written > 0 {
		position := random.Int64N(written)
		// A recycled file has old bytes after its last write.
		if at == len(names)-1 && n.disk.walWrites[dir]-position < lastWriteBytes {
			fault = damage.Cut
		}
		n.world.log("node %d: %s in %s at %d, last written at %d", n.id, fault, name, position, n.disk.walWrites[dir])
		(&damage.Disk{Mem: n.disk.mem}).Apply(fault, name, position, random)
	}
}
