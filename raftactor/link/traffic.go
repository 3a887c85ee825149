package link

import (
	"maps"
	"sync/atomic"
)

// byteCounts are the sizes of the frames on the connections that this node has dialled to one peer.
type byteCounts struct {
	bytesSent, bytesReceived atomic.Uint64 // on the connections of the link
	snapshotBytes            atomic.Uint64 // in both directions of snapshot transfers
}

// traffic has the byteCounts of each node to which there has been a link. They outlive the link, so that they
// do not begin again at 0 when it is rebuilt.
type traffic struct {
	byNode atomic.Pointer[map[int32]*byteCounts] // replaced, never changed
}

// of returns the counts of a node, and adds them if it has none.
func (t *traffic) of(node int32) *byteCounts {
	for {
		old := t.byNode.Load()
		if counts := (*old)[node]; counts != nil {
			return counts
		}
		next := maps.Clone(*old)
		next[node] = new(byteCounts)
		t.byNode.CompareAndSwap(old, &next)
	}
}

// Traffic returns the bytes that links and snapshot transfers have exchanged with each node, including nodes
// that have left. No count ever decreases. A connection counts, in both directions, only on the node that has
// dialled it, so the counts of all nodes add up to their total. Tunnels and Options.Transport do not count.
func Traffic(p *Peers) map[int32]uint64 {
	bytes := map[int32]uint64{}
	for node, counts := range *p.traffic.byNode.Load() {
		bytes[node] = counts.bytesSent.Load() + counts.bytesReceived.Load() + counts.snapshotBytes.Load()
	}
	return bytes
}
