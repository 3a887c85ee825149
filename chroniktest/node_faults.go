package chroniktest

import (
	"errors"
	"fmt"
	"slices"
	"strings"
	"time"

	"github.com/chronik-go/chronik/actors/kit"
	"github.com/chronik-go/chronik/actors/memnet"
	"github.com/chronik-go/chronik/storage/vfs"
)

// Kill crashes the nodes with the given ids, as kill -9 does, or all nodes if no id is given. Clients lose
// their connections, and look for the new leaders or retry until the node is back.
func (b *Broker) Kill(nodes ...int32) {
	b.t.Helper()
	b.each("kill", nodes, (*node).kill)
}

// PowerOff is like Kill, and the disks also lose or tear some of the writes that were not fsynced. It does
// not work with the option Folder.
func (b *Broker) PowerOff(nodes ...int32) {
	b.t.Helper()
	b.each("power off", nodes, (*node).powerOff)
}

func (n *node) powerOff() error {
	memory, is := n.disk.FS.(*vfs.Mem)
	if !is {
		return errors.New("a loss of power needs disks in memory, and not the option Folder")
	}
	err := n.kill()
	n.disk.FS = memory.CrashClone(kit.Random)
	return err
}

// Restart starts the nodes with the given ids on their existing data, or all nodes if no id is given, and
// returns when they serve clients. It kills running nodes first. A node needs a quorum to start, so restart
// enough nodes for a majority in one call.
func (b *Broker) Restart(nodes ...int32) {
	b.t.Helper()
	b.change(func() error {
		picked, err := b.pick(nodes)
		if err != nil {
			return err
		}
		b.timeline.Add("restart %s", nameNodes(picked))
		if err := each(picked, (*node).kill); err != nil {
			return err
		}
		return each(picked, (*node).start)
	})
}

// Cut partitions each of the given nodes from all other nodes, or every node if no id is given. Clients can
// still reach it. Its leaderships move to the other nodes if those still form a quorum.
func (b *Broker) Cut(nodes ...int32) {
	b.t.Helper()
	b.each("cut off", nodes, func(n *node) error {
		n.cuts = append(n.cuts, b.cutFromNodes(n.Host()))
		return nil
	})
}

// cutFromNodes cuts the links between a host and all nodes. Host.Cut would also cut those to the programs.
func (b *Broker) cutFromNodes(host *memnet.Host) (heal func()) {
	var links []func()
	for _, n := range b.nodes {
		links = append(links, host.CutLink(n.Host()))
	}
	return func() {
		for _, heal := range links {
			heal()
		}
	}
}

var errOneEnd = errors.New("a link needs two different nodes")

// CutLink partitions two nodes from each other. Both still reach the other nodes, and clients reach both.
// Fault.End or Heal repairs the link.
func (b *Broker) CutLink(from, to int32) *Fault {
	b.t.Helper()
	return b.require(b.cutLink(from, to))
}

func (b *Broker) cutLink(from, to int32) (*Fault, error) {
	fault := b.newFault("cut the link between nodes %d and %d", from, to)
	ends, err := b.pick([]int32{from, to})
	if err != nil {
		return fault, err
	}
	if from == to {
		return fault, errOneEnd
	}
	fault.link = ends
	return fault.begin(ends[0].Host().CutLink(ends[1].Host())), nil
}

// Heal undoes Cut for the given nodes, and repairs their links after CutLink. Without an id it heals all
// nodes.
func (b *Broker) Heal(nodes ...int32) {
	b.t.Helper()
	b.each("heal", nodes, (*node).heal)
}

func (n *node) heal() error {
	for _, heal := range n.cuts {
		heal()
	}
	n.cuts = nil
	for _, fault := range n.of.faults.list() {
		if slices.Contains(fault.link, n) {
			fault.End()
		}
	}
	return nil
}

// SlowDisk makes each fsync of a node's WAL take delay longer, also after a restart, until Fault.End. It
// fires at the first fsync. The cluster moves the leaders off a disk that is much slower than the others, and
// counts a delay above two seconds as a hung disk. The delays of several faults add up.
func (b *Broker) SlowDisk(id int32, delay time.Duration) *Fault {
	b.t.Helper()
	return b.require(b.slowDisk(id, delay))
}

func (b *Broker) slowDisk(id int32, delay time.Duration) (*Fault, error) {
	fault := b.newFault("slow down the disk of node %d by %v", id, delay)
	picked, err := b.pick([]int32{id})
	if err != nil {
		return fault, err
	}
	if delay <= 0 {
		return fault, errors.New("the delay must be positive")
	}
	slow := &picked[0].disk.slow
	slow.Store(fault, delay)
	fault.arm(func() { slow.Delete(fault) })
	return fault, nil
}

// FillDisk makes the disks of the given nodes full, or of all nodes if no id is given. These nodes reject
// produce requests, and still serve consumers.
func (b *Broker) FillDisk(nodes ...int32) {
	b.t.Helper()
	b.each("fill the disk of", nodes, func(n *node) error { return n.fill(true) })
}

// FreeDisk undoes FillDisk for the given nodes, or for all nodes if no id is given.
func (b *Broker) FreeDisk(nodes ...int32) {
	b.t.Helper()
	b.each("free the disk of", nodes, func(n *node) error { return n.fill(false) })
}

// Advance moves the clock of all nodes forward. Records age, and the session, transaction and other timeouts
// that become due fire at once. A negative duration sets the clock back. The clocks of clients do not
// change; inside testing/synctest, time.Sleep advances both.
func (b *Broker) Advance(by time.Duration) {
	b.timeline.Add("advance the clocks by %v", by)
	b.clock.advance(by)
}

// each applies f to the nodes with the given ids, and notes the action in the timeline.
func (b *Broker) each(action string, nodes []int32, f func(*node) error) {
	b.t.Helper()
	b.change(func() error {
		picked, err := b.pick(nodes)
		if err != nil {
			return err
		}
		b.timeline.Add("%s %s", action, nameNodes(picked))
		return each(picked, f)
	})
}

func nameNodes(nodes []*node) string {
	var ids []string
	for _, n := range nodes {
		ids = append(ids, fmt.Sprint(n.Config.NodeID))
	}
	if len(ids) == 1 {
		return "node " + ids[0]
	}
	return "nodes " + strings.Join(ids, ", ")
}
