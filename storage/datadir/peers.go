package datadir

import (
	"cmp"
	"fmt"
	"maps"
	"slices"
	"strconv"
	"strings"
	"sync"

	"github.com/chronik-go/chronik/internal/liveness"
	"github.com/chronik-go/chronik/storage/vfs"
)

// peersName is the file with what this node remembers of the directories of others, a line for each:
//
//	2=oFoBAm9dTbCUnMPJOFGHZg,7,1234567890,90      node = directory, starts, id of the last start, frame
//	2.1=kq0T3xVwQ2GdLr8yUu5ZtA,4,987654321,60     one that the node had before
const (
	peersName = "peers.seen"
	maxPeers  = 1000
	// maxDirectories is how many directories are recorded for each node. One is not enough: after a start
	// without its disk, an older copy of that disk would pass.
	maxDirectories = 4
)

// peer is the known progress of another node's directory.
type peer struct {
	directory string
	mark      Mark
}

// peerTable has the durable positions that other nodes have reported. The position of a directory only
// rises. Any goroutine may use it.
type peerTable struct {
	dir     *folder
	flushMu liveness.Mutex   // held while the file is written; comes before peersMu
	peersMu sync.Mutex       // never held while the disk works: the links to all other nodes wait for it
	byNode  map[int32][]peer // the latest first; a slice is never changed
	dirty   bool             // some of that is not on the disk yet
}

// Seen returns what this node remembers of the directory of another one.
func (t *peerTable) Seen(node int32, directory string) Mark {
	t.peersMu.Lock()
	defer t.peersMu.Unlock()
	if i := find(t.byNode[node], directory); i >= 0 {
		return t.byNode[node][i].mark
	}
	return Mark{}
}

// AllSeen returns what Seen does for all directories of other nodes, by directory id. It is never nil.
func (t *peerTable) AllSeen() map[string]Mark {
	t.peersMu.Lock()
	defer t.peersMu.Unlock()
	marks := make(map[string]Mark)
	for _, directories := range t.byNode {
		for _, seen := range directories {
			marks[seen.directory] = seen.mark
		}
	}
	return marks
}

func find(directories []peer, directory string) int {
	return slices.IndexFunc(directories, func(p peer) bool { return p.directory == directory })
}

// Note remembers the progress that another node reports for its directory. A new start is durable at once,
// further progress with the next Keep. An error of the disk only makes this record less recent.
func (t *peerTable) Note(node int32, directory string, m Mark) {
	if t.remember(node, directory, m) {
		t.FlushPeers()
	}
}

// remember returns whether the progress is a start that was not known.
func (t *peerTable) remember(node int32, directory string, m Mark) (started bool) {
	t.peersMu.Lock()
	defer t.peersMu.Unlock()
	all, known := t.byNode[node]
	if m.Starts == 0 || !known && len(t.byNode) >= maxPeers || strings.ContainsAny(directory, ",=\r\n ") {
		return false
	}
	i := find(all, directory)
	if i >= 0 && (m.Starts < all[i].mark.Starts || m.Frame <= all[i].mark.Frame) {
		return false
	}
	started = i < 0 || m.ID != all[i].mark.ID
	if i < 0 && len(all) >= maxDirectories {
		i = evictionIndex(all)
	}
	if t.byNode == nil {
		t.byNode = map[int32][]peer{}
	}
	t.byNode[node], t.dirty = slices.Concat([]peer{{directory, m}}, all[:max(i, 0)], all[i+1:]), true
	return started
}

// evictionIndex returns which of a node's directories, listed newest first, to drop: the least recently
// reported one. The directory with the highest position is kept, since any number of empty ones may have
// followed it.
func evictionIndex(all []peer) int {
	last := len(all) - 1
	farthest := slices.MaxFunc(all, func(a, b peer) int { return cmp.Compare(a.mark.Frame, b.mark.Frame) })
	if all[last] == farthest {
		return last - 1
	}
	return last
}

// FlushPeers makes the recorded positions of other nodes durable. It is called every few seconds. So if all
// nodes lose power at once, and one is then restored from an older copy, the others detect it.
func (t *peerTable) FlushPeers() {
	t.flushMu.Lock()
	defer t.flushMu.Unlock()
	t.peersMu.Lock()
	peers, dirty := maps.Clone(t.byNode), t.dirty
	t.dirty = false
	t.peersMu.Unlock()
	if dirty && t.dir.writeProperties(peersName, encodePeers(peers)) != nil {
		t.peersMu.Lock()
		t.dirty = true
		t.peersMu.Unlock()
	}
}

func encodePeers(peers map[int32][]peer) []byte {
	var b strings.Builder
	for _, node := range slices.Sorted(maps.Keys(peers)) {
		for i, p := range peers[node] {
			key := strings.TrimSuffix(fmt.Sprintf("%d.%d", node, i), ".0")
			fmt.Fprintf(&b, "%s=%s,%d,%d,%d\n", key, p.directory, p.mark.Starts, p.mark.ID, p.mark.Frame)
		}
	}
	return []byte(b.String())
}

// loadPeers reads the known progress of other nodes. Unreadable entries are dropped: they protect other
// nodes, which have other peers.
func (t *peerTable) loadPeers() {
	values, err := t.dir.read(peersName)
	if err != nil {
		if !vfs.IsNotExist(err) {
			t.dir.noteDamage(peersName, err)
		}
		return
	}
	t.byNode = map[int32][]peer{}
	for _, key := range slices.Sorted(maps.Keys(values)) {
		id, _, _ := strings.Cut(key, ".")
		node, err := parseNodeID(id)
		fields := strings.Split(values[key], ",")
		if err != nil || len(fields) != 4 || len(t.byNode[node]) == maxDirectories {
			continue
		}
		p := peer{directory: fields[0]}
		for i, field := range []*uint64{&p.mark.Starts, &p.mark.ID, &p.mark.Frame} {
			if *field, err = strconv.ParseUint(fields[i+1], 10, 64); err != nil {
				break
			}
		}
		if err == nil {
			t.byNode[node] = append(t.byNode[node], p)
		}
	}
}
