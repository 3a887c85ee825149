package sim

import (
	"bytes"
	"slices"
	"strconv"
	"time"
)

// touched is what somebody has done to the directory of a node, until the node has served for a while.
type touched struct {
	what     string
	right    func() // puts right what is wrong; nil: nobody has what is missing
	empty    bool   // there is nothing in it any more
	refusals int
}

// followAdvice does what the sentence says with which a node has refused its directory: it gets the right one, or an empty one.
// An empty one is refused in the place of one with the only copy of something. If that is lost, the node is taken out
// and joins as a new one.
func (n *node) followAdvice() {
	t := n.touched
	t.refusals++
	switch {
	case t.empty && n.shelf != nil:
		n.mount()
	case t.empty:
		n.world.log("node %d has lost its disk for good", n.id)
		n.world.nemesis.replace(n)
	case t.refusals == 1 && t.right != nil:
		n.world.log("node %d gets back what was missing: %s", n.id, t.what)
		t.right()
		n.doubtful = false
	default:
		n.world.log("node %d gets an empty directory after %s", n.id, t.what)
		n.emptyDirectory()
	}
}

// diskless tells whether the disk of a node is lost for good, and nothing has come in its place yet.
func (n *node) diskless() bool { return n.touched != nil && n.touched.empty && n.shelf == nil }

// patient is how long a person lets a node wait for others that cannot help it.
const patient = 5 * time.Second

// putOff begins what a node says that the cluster does not take in yet with its empty directory: others may have what
// was on its old one. If their disks are lost as well, people say so, of one after the other.
func (l *process) putOff(line []byte) {
	_, rest, waits := bytes.Cut(line, []byte(awaited))
	named, _, _ := bytes.Cut(rest, []byte(")"))
	n, w := l.node, l.node.world
	lost := waits && n.diskless() && !n.out
	for _, text := range bytes.Split(named, []byte(", ")) {
		id, err := strconv.Atoi(string(text))
		lost = lost && err == nil && w.nodes[id-1].diskless()
	}
	switch now := w.scheduler.now; {
	case !lost:
		l.stuck = time.Time{}
	case l.stuck.IsZero():
		l.stuck = now
	case now.Sub(l.stuck) >= patient:
		l.stuck = now.Add(time.Hour)
		w.scheduler.after(0, func() {
			if !l.dead {
				n.crash("it waits for others that have lost their disks, too")
				w.nemesis.replace(n)
			}
		})
	}
}

// awaited is how a node names those for whom it is put off.
const awaited = "unless a broker has it that does not answer ("

// A node says this when it does not let another one speak that it has never heard of.
const refusedNode, notListed = "refused a connection from another node", "add it to [[peers]]"

// unlisted begins what a node says then. It learns of new nodes from the leader of the metadata, which it cannot if
// that is one of them and came while this one was off. People here do not give the others the new list when they add
// a node, as the manual wants, so they do that when one has not come up for a minute.
func (l *process) unlisted() {
	n, w := l.node, l.node.world
	w.scheduler.after(time.Minute, func() {
		if all := idsOf(w.cluster); !l.dead && !l.serving && !n.out && !slices.Equal(n.file, all) {
			n.crash("it gets the nodes that were added into its configuration")
			n.file = all
			n.restart(0)
		}
	})
}
