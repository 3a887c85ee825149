package sim

import (
	"bytes"
	"strconv"
	"time"
)

// touched describes how an operator has tampered with a data directory. It is kept until the node has served
// for trustTime.
type touched struct {
	what     string
	right    func() // puts right what is wrong; nil: nobody has what is missing
	empty    bool   // there is nothing in it any more
	refusals int
}

// followAdvice acts on the error with which a node has rejected its directory: the operator provides the
// right directory or an empty one. A node rejects an empty directory if its old one held the only replica of
// a partition. If the old one is lost, the node is removed and joins as a new node.
func (n *node) followAdvice() {
	t := n.touched
	t.refusals++
	switch {
	case t.empty && n.unmountedDisk != nil:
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

// diskless reports whether the disk of a node is lost for good, and nothing has come in its place yet.
func (n *node) diskless() bool { return n.touched != nil && n.touched.empty && n.unmountedDisk == nil }

// operatorDelay is how long an operator lets a node wait for peers that have lost their disks too.
const operatorDelay = 5 * time.Second

// onRegistrationDelayed handles the log line of a node that cannot register with its empty directory, because
// unreachable peers may hold its data. If those peers have lost their disks too, the operator replaces the
// node.
func (l *process) onRegistrationDelayed(line []byte) {
	_, rest, waits := bytes.Cut(line, []byte(awaited))
	named, _, _ := bytes.Cut(rest, []byte(")"))
	n, w := l.node, l.node.world
	if waits && n.touched != nil && n.unmountedDisk == nil {
		n.touched.empty = true // It may have set its damaged data aside by itself.
	}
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
	case now.Sub(l.stuck) >= operatorDelay:
		l.stuck = now.Add(time.Hour)
		w.scheduler.after(0, func() {
			if !l.dead {
				n.crash("it waits for others that have lost their disks, too")
				w.nemesis.replace(n)
			}
		})
	}
}

// awaited precedes, in that log line, the ids of the peers that the node waits for.
const awaited = "unless a broker has it that does not answer ("

// onDamageWithoutCopy handles the log line of a node that runs without records which no other node can send.
// The operator acts as if the node had rejected its directory.
func (l *process) onDamageWithoutCopy(line []byte) {
	if !bytes.Contains(line, []byte("cannot fetch damaged records")) || bytes.Contains(line, []byte("from node")) {
		return
	}
	n := l.node
	n.world.scheduler.after(0, func() {
		if !l.dead && n.touched != nil {
			n.crash("it lacks records")
			n.followAdvice()
			n.restart(0)
		}
	})
}
