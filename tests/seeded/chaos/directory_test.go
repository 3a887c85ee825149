package chaos

import (
	"path/filepath"

	"github.com/chronik-go/chronik/storage/vfs"
	"github.com/chronik-go/chronik/tests/harness/damage"
)

// harm damages the disk of a stopped node as the provocation specifies, and sets n.remedy to the operator's
// remedy.
func (c *campaign) harm(one provocation, n *node) {
	data, err := filepath.Abs(n.Config.DataDir)
	if err != nil {
		c.t.Fatal(err)
	}
	whole := n.Disk
	switch {
	case one.wipes:
		n.Disk = vfs.NewMem()
	case one.older:
		n.Disk = n.copied
	case one.lacks:
		n.Disk = whole.DurableClone()
		which := damage.Parts[c.random.IntN(len(damage.Parts))]
		name := which.Find(n.Disk, data, c.random)
		// A node starts without a segment and reports the damage, which only another node could repair.
		if name == "" || len(c.world.nodes) == 1 && filepath.Ext(name) == ".log" {
			return
		}
		damage.Remove(n.Disk, name)
		if len(c.world.nodes) == 1 || c.random.IntN(2) == 0 { // it is still there somewhere
			n.remedy = func() { damage.Bring(whole, n.Disk, name) }
			return
		}
	default:
		return
	}
	n.remedy = func() { n.Disk = vfs.NewMem() } // a node of a cluster copies everything from the others
}

// startWithoutDisk starts a node as people do who forget to mount its disk, which is back for the next start.
func (c *campaign) startWithoutDisk(n *node, mayStop bool) {
	mounted := n.Disk
	n.Disk = vfs.NewMem()
	c.begin(n, mayStop)
	n.cut()
	n.Disk, n.remedy = mounted, func() { n.Disk = vfs.NewMem() }
}

// begin starts a node after a provocation. If a fatal crash aborts the start, begin clears the faults and
// retries.
func (c *campaign) begin(n *node, mayStop bool) {
	err := n.tryStart()
	for range 2 {
		if err == nil {
			return
		}
		if !n.repairDirectory(err) {
			if !mayStop {
				c.load.ledger.violation("node %d does not start: %v", n.id, err)
			}
			n.Faults.Clear()
		}
		err = n.tryStart()
	}
	if err != nil {
		c.t.Errorf("start node %d: %v", n.id, err)
	}
}

// repairDirectory applies n.remedy once if err says that the node rejected its directory, and reports whether
// it did.
func (n *node) repairDirectory(err error) bool {
	if n.remedy == nil || !damage.Refused(err) {
		return false
	}
	n.remedy()
	n.remedy = nil
	return true
}
