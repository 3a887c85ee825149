package sim

import (
	"fmt"
	"math/rand/v2"
	"os"
	"slices"
	"strings"
	"syscall"
	"testing"
	"time"

	"github.com/chronik-go/chronik/actors/config"
	"github.com/chronik-go/chronik/actors/kit"
	"github.com/chronik-go/chronik/storage/datadir"
	"github.com/chronik-go/chronik/storage/vfs"
	"github.com/chronik-go/chronik/tests/harness/damage"
)

// furtherDisks are the entries of data_dirs with options.shards. They are folders of the node's one disk, so
// that they lose power with it.
var furtherDisks = []string{"/disk2", "/disk3"}

// disksFailed is a key of world.exposure.
const disksFailed = "further disks that failed"

// diskFault is what has happened to one further disk of a node.
type diskFault struct {
	dir string // "": nothing
	// One of these is set. The files of a disk that is lost are gone, and it is unmounted until it is replaced.
	fails, hangs, unmounted bool
	lost                    bool
}

// inject returns the error of an operation, or nil. Nothing may be written at a mount point.
func (f diskFault) inject(op vfs.Op, written func(name string)) error {
	switch {
	case f.dir == "" || !strings.HasPrefix(op.Name, f.dir) || f.hangs:
		return nil
	case f.fails:
		return syscall.EIO
	case op.Kind == vfs.OpMkdir, op.Kind == vfs.OpLock, op.Kind == vfs.OpCreate:
		written(op.Name)
	}
	return syscall.ENOENT
}

// holds reports whether the turn of an actor waits for a disk that hangs.
func (f diskFault) holds(who kit.Address) bool {
	wal := fmt.Sprintf("/disks/storage-%d/wal", slices.Index(furtherDisks, f.dir)+1)
	return f.hangs && strings.Contains(who.ID(), wal)
}

// shardDirs returns the directories of all shards of a node.
func (o *options) shardDirs() []string {
	dirs := []string{"/data"}
	if o.shards == 0 {
		return dirs
	}
	dirs = append(dirs, furtherDisks...)
	for _, disk := range slices.Clone(dirs) {
		for number := 1; number < o.shards; number++ {
			dirs = append(dirs, fmt.Sprint(disk, "/shard-", number))
		}
	}
	return dirs
}

// diskOptions returns a run whose nodes have three disks. In every other one a disk may be lost for good,
// which needs three replicas of everything.
func diskOptions(seed uint64) options {
	random := rand.New(rand.NewPCG(seed, 0xd15c))
	o := options{
		seed: seed, nodes: 3 + int(seed/2%2), topics: []topic{{"events", 5, 3}}, length: runLength,
		shares: hasShares(seed), hangs: true, shards: 1 + random.IntN(2), repairAfter: shortRepair,
		script: runDisks, pace: []time.Duration{6 * time.Second, 12 * time.Second, 25 * time.Second}[random.IntN(3)],
	}
	if seed%2 == 0 {
		o.topics = append(slices.Clone(o.topics), topic{"pair", 2, 2})
	}
	o.configure = func(c *config.Config) {
		c.DataDirs, c.Storage.Shards = strings.Join(furtherDisks, ","), int32(o.shards)
	}
	if *verbose {
		o.log = os.Stdout
	}
	return o
}

// TestDiskSeeds lets one of a node's disks fail, hang, disappear and return, among the usual faults. No node
// may give up for that, no acknowledged record may be lost, and the cluster must converge.
func TestDiskSeeds(t *testing.T) {
	if *onlyPeople {
		t.Skip("these runs have no operators")
	}
	testSeeds(t, diskOptions, seeds(8, 1))
}

func runDisks(w *world) {
	if w.form(); w.broken != nil {
		return
	}
	w.startClients()
	w.nemesis.begin()
	w.nemesis.beginMoves()
	w.pass(w.options.length)
	w.nemesis.end()
	for _, n := range w.cluster {
		n.restoreDisk()
	}
	for _, c := range w.clients {
		c.finish()
	}
	w.converge(stillTime)
	w.finish()
}

// furtherDiskFaults are added to those of machines.
func furtherDiskFaults() []fault {
	lasting := func(effect diskFault) func(*nemesis) bool {
		return func(n *nemesis) bool { return n.strikeDisk(effect) }
	}
	return []fault{
		{"further disk fails", 12, lasting(diskFault{fails: true})},
		{"further disk hangs", 12, lasting(diskFault{hangs: true})},
		{"further disk unmounted", 12, lasting(diskFault{unmounted: true})},
		{"further disk lost", 30, lasting(diskFault{unmounted: true, lost: true})},
	}
}

// strikeDisk begins a fault, which ends before or after reconciler.repair_after. Only the first disk to fail may
// be lost: later ones may have the last complete replica, while another one starts anew.
func (n *nemesis) strikeDisk(effect diskFault) bool {
	w, target := n.world, n.one()
	hasPairs := slices.ContainsFunc(w.options.topics, func(t topic) bool { return t.replicas < 3 })
	if target.disk.further.dir != "" || !w.serving() ||
		effect.lost && (hasPairs || n.diskStruck || w.exposure[disksFailed] > 0) {
		return false
	}
	effect.dir, n.diskStruck = furtherDisks[w.scheduler.random.IntN(len(furtherDisks))], true
	w.log("node %d: %+v", target.id, effect)
	if effect.unmounted { // A file system is busy while its files are open.
		target.crash("its disk is unmounted")
		target.restart(w.scheduler.between(0, 5*time.Second))
	}
	target.disk.further = effect
	target.disk.written = func(name string) { w.violate("node %d writes %s to a mount point", target.id, name) }
	n.later(time.Second, 3*shortRepair, func() {
		if effect.hangs && w.scheduler.chance(0.5) {
			target.disk.further = diskFault{}
		} else {
			target.restoreDisk()
		}
	})
	return true
}

// restoreDisk ends the fault of a further disk, and restarts the node, since a failed disk stays offline
// otherwise. A lost disk is replaced.
func (n *node) restoreDisk() {
	n.crash("its disks are seen to")
	if f := n.disk.further; f.lost {
		damage.Remove(n.disk.mem, f.dir)
		err := vfs.MkdirAllSync(n.disk.mem, f.dir)
		n.world.expect(err == nil && datadir.Format(n.disk.mem, f.dir) == nil, "cannot format %s", f.dir)
	}
	n.disk.further = diskFault{}
	n.restart(n.world.scheduler.between(0, 3*time.Second))
}
