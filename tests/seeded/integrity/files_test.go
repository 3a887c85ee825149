package integrity

import (
	"bytes"
	"path"
	"strings"
	"testing/synctest"

	"github.com/chronik-go/chronik/storage/vfs"
	"github.com/chronik-go/chronik/tests/harness/damage"
)

func (c *cluster) content(n *node, name string) []byte {
	content, err := vfs.ReadFile(n.disk.Mem, name, 1<<30)
	c.must(err)
	return content
}

// position returns where a batch begins in a part of a file, or a negative number.
func (b stored) position(content []byte) int {
	return bytes.Index(content, b.Batch[crcPosition:]) - crcPosition
}

// filesWith returns the segments and the WAL files of a node that have a batch.
func (c *cluster) filesWith(n *node, b stored) (names []string) {
	c.t.Helper()
	synctest.Wait()
	for _, name := range damage.Files(n.disk.Mem, n.Config.DataDir) {
		if (path.Ext(name) == ".log" || path.Ext(name) == ".wal") && b.position(c.content(n, name)) >= 0 {
			names = append(names, name)
		}
	}
	if len(names) == 0 {
		c.t.Fatalf("no file of node %d has %v", n.id, b)
	}
	return names
}

// flip changes a bit in the last value of a batch, in each copy that a node has.
func (c *cluster) flip(n *node, b stored) {
	c.t.Helper()
	for _, name := range c.filesWith(n, b) {
		c.apply(n, damage.FlippedBit, name, int64(b.position(c.content(n, name))+len(b.Batch)-3))
	}
}

// entryHeadBytes bounds the bytes before a batch that share its checksum in the WAL.
const entryHeadBytes = 64

// apply causes a fault in a file, and returns the batches that it has hit.
func (c *cluster) apply(n *node, fault damage.Fault, name string, position int64) (hit []stored) {
	c.t.Helper()
	content := c.content(n, name)
	from, to := n.disk.Apply(fault, name, position, c.random)
	c.t.Logf("node %d: %s, bytes %d to %d of %d in %s", n.id, fault, from, to, len(content), name)
	if path.Ext(name) == ".wal" {
		to += entryHeadBytes
	} else if !strings.Contains(name, "/topics/") { // Spare files and caches have only copies.
		return nil
	}
	for _, topic := range c.model.topics() {
		for _, b := range c.model[topic] {
			reach := len(b.Batch) - 1
			if b.position(content[max(0, int(from)-reach):min(len(content), int(to)+reach)]) >= 0 {
				hit = append(hit, b)
			}
		}
	}
	return hit
}
