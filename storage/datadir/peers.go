package datadir

import (
	"cmp"
	"fmt"
	"maps"
	"slices"
	"strconv"
	"strings"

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

// Seen returns what this node remembers of the directory of another one.
func (d *Dir) Seen(node int32, directory string) Mark {
	d.peersMu.Lock()
	defer d.peersMu.Unlock()
	if i := find(d.peers[node], directory); i >= 0 {
		return d.peers[node][i].mark
	}
	return Mark{}
}

// AllSeen returns what Seen does for all directories of other nodes, by directory id. It is never nil.
func (d *Dir) AllSeen() map[string]Mark {
	d.peersMu.Lock()
	defer d.peersMu.Unlock()
	marks := make(map[string]Mark)
	for _, directories := range d.peers {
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
func (d *Dir) Note(node int32, directory string, m Mark) {
	if d.remember(node, directory, m) {
		d.FlushPeers()
	}
}

// remember returns whether the progress is a start that was not known.
func (d *Dir) remember(node int32, directory string, m Mark) (started bool) {
	d.peersMu.Lock()
	defer d.peersMu.Unlock()
	all, known := d.peers[node]
	if m.Starts == 0 || !known && len(d.peers) >= maxPeers || strings.ContainsAny(directory, ",=\r\n ") {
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
	if d.peers == nil {
		d.peers = map[int32][]peer{}
	}
	d.peers[node], d.dirty = slices.Concat([]peer{{directory, m}}, all[:max(i, 0)], all[i+1:]), true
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
func (d *Dir) FlushPeers() {
	d.flushMu.Lock()
	defer d.flushMu.Unlock()
	d.peersMu.Lock()
	peers, dirty := maps.Clone(d.peers), d.dirty
	d.dirty = false
	d.peersMu.Unlock()
	if dirty && d.writeProperties(peersName, encodePeers(peers)) != nil {
		d.peersMu.Lock()
		d.dirty = true
		d.peersMu.Unlock()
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
func (d *Dir) loadPeers() {
	values, err := readProperties(d.fsys, d.Path(peersName))
	if err != nil {
		if !vfs.IsNotExist(err) {
			d.noteDamage(peersName, err)
		}
		return
	}
	d.peers = map[int32][]peer{}
	for _, key := range slices.Sorted(maps.Keys(values)) {
		id, _, _ := strings.Cut(key, ".")
		node, err := parseNodeID(id)
		fields := strings.Split(values[key], ",")
		if err != nil || len(fields) != 4 || len(d.peers[node]) == maxDirectories {
			continue
		}
		p := peer{directory: fields[0]}
		for i, field := range []*uint64{&p.mark.Starts, &p.mark.ID, &p.mark.Frame} {
			if *field, err = strconv.ParseUint(fields[i+1], 10, 64); err != nil {
				break
			}
		}
		if err == nil {
			d.peers[node] = append(d.peers[node], p)
		}
	}
}
