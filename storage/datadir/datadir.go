package datadir

import (
	"bytes"
	"crypto/rand"
	"encoding/base64"
	"errors"
	"fmt"
	"io"
	"os"
	"slices"
	"strconv"
	"strings"
	"sync"
	"sync/atomic"

	"github.com/chronik-go/chronik/internal/liveness"
	"github.com/chronik-go/chronik/storage/vfs"
)

const lockName = ".lock"

// Dir is a data directory that this process holds. Any goroutine may use it.
type Dir struct {
	folder folder
	lock   vfs.File
	peerTable

	home    atomic.Pointer[Dir]           // see TrackList
	durable atomic.Pointer[atomic.Uint64] // see Follow

	mu      liveness.Mutex // also held while meta is written, so that no change of it gets lost
	metaMu  sync.Mutex     // suffices to read meta, and is never held while the disk works
	meta    meta
	history historyFile

	addressesMu liveness.Mutex // held while the file of addresses is used
	addresses   []byte         // its content, or nil

	shardsMu liveness.Mutex // held while the files about shards are used
	shards   []byte         // the content of the list, or nil
	marks    []byte         // the same for the positions

	discarded sync.Map // has the ids of the shards that DiscardShards has deleted
}

// RefusedError says why a data directory must not be used, and what to do.
type RefusedError struct {
	Dir, Reason string
	// Transient is set if the cause may pass without a change to the directory: another process holds a lock,
	// or a volume is not mounted yet.
	Transient bool
}

// Error implements error.
func (e *RefusedError) Error() string { return fmt.Sprintf("data directory %s %s", e.Dir, e.Reason) }

// Open locks a data directory and checks whom it belongs to. A directory that is missing or empty becomes
// that of nodeID. An unusable one is refused with a *[RefusedError]; other errors come from the file system.
func Open(fsys vfs.FS, dir string, nodeID int32) (*Dir, error) {
	return Parent{}.Open(fsys, dir, nodeID)
}

// Open is like the function Open, for a directory with this parent.
func (p Parent) Open(fsys vfs.FS, dir string, nodeID int32) (*Dir, error) {
	d, err := p.OpenUnrestored(fsys, dir, nodeID)
	if err != nil {
		return nil, err
	}
	if err = d.restore(); err == nil && (p.Used || p.IsDisk) {
		err = d.folder.removeFormatted()
	}
	if err != nil {
		_ = d.Close() // the error worth telling is err
		return nil, err
	}
	return d, nil
}

// OpenUnrestored is like Open, but leaves the files in [Dir.Damage] as they are.
func (p Parent) OpenUnrestored(fsys vfs.FS, dir string, nodeID int32) (*Dir, error) {
	d := &Dir{folder: folder{fsys: fsys, path: dir, outdated: map[string]bool{}}}
	d.history.dir, d.peerTable.dir = &d.folder, &d.folder
	if err := d.folder.checkMounted(p); err != nil {
		return nil, err
	}
	if err := vfs.MkdirAllSync(fsys, dir); err != nil {
		return nil, fmt.Errorf("make data directory: %w", err)
	}
	var err error
	if d.lock, err = d.folder.takeLock(); err != nil {
		return nil, err
	}
	// A process that died may have replaced files without the names being durable. The node relies on what it
	// reads now, so a power failure after that must not undo it.
	err = fsys.SyncDir(dir)
	if err == nil {
		d.meta, err = d.folder.loadMeta(nodeID, p)
	}
	if err == nil {
		err = d.MaybeUndoReplacement()
	}
	if err == nil {
		err = d.history.load()
	}
	if err != nil {
		_ = d.lock.Close() // the error worth telling is err
		return nil, err
	}
	d.loadPeers()
	_, _, _ = d.folder.readTwice(addressesName) // Addresses reports the error.
	_, _, _ = d.folder.readTwice(shardsName)    // So does Shards.
	return d, nil
}

// Path returns the path of a name in the directory; of the directory itself if name is empty.
func (d *Dir) Path(name string) string { return d.folder.join(name) }

// NodeID returns the node that the directory belongs to.
func (d *Dir) NodeID() int32 { return d.identity().nodeID }

// ID returns the id of the directory, in Kafka's form of a UUID: 22 characters of URL-safe base64.
func (d *Dir) ID() string { return d.identity().directoryID }

// ClusterID returns the cluster that the directory belongs to; empty if it never was part of one.
func (d *Dir) ClusterID() string { return d.identity().clusterID }

// InitialVoters returns the initial voters of the cluster that this node decided to bootstrap, including
// itself, or nil if it never did. They are the nodes that had empty directories then. Such a node may take
// part in bootstrapping that cluster, and no other.
func (d *Dir) InitialVoters() []InitialVoter { return slices.Clone(d.identity().voters) }

// Incarnation returns which incarnation of the node's replica of the metadata this directory holds, 0 if that
// is not known yet.
func (d *Dir) Incarnation() uint32 { return d.identity().incarnation }

// Fresh reports whether the directory has never belonged to a cluster: it has no initial voters, no cluster
// id and no metadata replica.
func (d *Dir) Fresh() bool {
	m := d.identity()
	return m.clusterID == "" && len(m.voters) == 0 && m.incarnation == 0
}

// Heard returns the cluster members that this node has seen while it was not a member itself.
func (d *Dir) Heard() []int32 { return slices.Clone(d.identity().heard) }

// Hear durably records the nodes that have reported that they belong to a cluster while this node does not.
// This node's disk may just not be mounted, so it must not bootstrap another cluster, even if those nodes
// disappear later.
func (d *Dir) Hear(nodes []int32) error {
	return d.set(func(m *meta) { m.heard = slices.Clone(nodes) })
}

// LogDir returns the folder in which the write-ahead log was found last; empty if that is in this directory.
func (d *Dir) LogDir() string { return d.identity().logDir }

// SetLogDir records the folder of the WAL. The record only improves the error message for an operator who has
// changed the setting without moving the files, so a full disk is not an error.
func (d *Dir) SetLogDir(dir string) error {
	if strings.ContainsAny(dir, "\r\n") || strings.TrimSpace(dir) != dir {
		return fmt.Errorf("a folder cannot be called %q", dir)
	}
	return unlessNoSpace(d.set(func(m *meta) { m.logDir = dir }))
}

// Salvaged reports whether the WAL may have lost all traces of some Raft groups.
func (d *Dir) Salvaged() bool { return d.identity().salvaged }

// SetSalvaged durably sets the result of Salvaged.
func (d *Dir) SetSalvaged(salvaged bool) error {
	return d.set(func(m *meta) { m.salvaged = salvaged })
}

// identity answers while the disk hangs.
func (d *Dir) identity() meta {
	d.metaMu.Lock()
	defer d.metaMu.Unlock()
	return d.meta
}

// setIdentity publishes an identity that is durable. The caller holds mu.
func (d *Dir) setIdentity(m meta) {
	d.metaMu.Lock()
	defer d.metaMu.Unlock()
	d.meta = m
}

// JoinCluster notes, durably, that the directory belongs to a cluster from now on. It is refused with a
// *[RefusedError] if it belongs to another one.
func (d *Dir) JoinCluster(id string) error {
	if id == "" || strings.ContainsAny(id, "\r\n") || strings.TrimSpace(id) != id {
		return fmt.Errorf("cluster id %q is not valid", id)
	}
	return d.change(func(m *meta) error {
		if m.clusterID != "" && m.clusterID != id {
			return d.folder.refuse("belongs to cluster %s, this node is to join cluster %s; "+
				"use another directory, or configure the peers of the right cluster", m.clusterID, id)
		}
		m.clusterID, m.heard = id, nil
		return nil
	})
}

// SetInitialVoters durably records the initial voters with which this node bootstraps a cluster. It must
// precede any other step that could create a cluster. It returns a *[RefusedError] if the directory belongs
// to a cluster, or has recorded other initial voters, since that bootstrap may have succeeded.
func (d *Dir) SetInitialVoters(voters []InitialVoter) error {
	if err := checkVoters(voters); err != nil {
		return fmt.Errorf("bootstrap a cluster: %w", err)
	}
	return d.change(func(m *meta) error {
		switch {
		case slices.Equal(m.voters, voters):
			return nil
		case m.clusterID != "":
			return d.folder.refuse("belongs to cluster %s and cannot bootstrap another one; use an empty directory",
				m.clusterID)
		case len(m.voters) > 0:
			return d.folder.refuse("was to bootstrap a cluster with the nodes %s, and cannot bootstrap one with %s; "+
				"bring these nodes back, or use an empty directory",
				formatVoters(m.voters), formatVoters(voters))
		case m.incarnation != 0 || m.replaces != "":
			return d.folder.refuse("is to join a cluster that exists and cannot bootstrap one; use an empty directory")
		}
		m.voters, m.heard = slices.Clone(voters), nil
		return nil
	})
}

// SetIncarnation notes, durably, which incarnation of the node's metadata replica this directory holds. It
// never changes: what one incarnation has promised another one must not forget. Another number is refused
// with a *[RefusedError].
func (d *Dir) SetIncarnation(incarnation uint32) error {
	if incarnation == 0 {
		return errors.New("incarnation must not be 0")
	}
	return d.change(func(m *meta) error {
		if m.incarnation != 0 && m.incarnation != incarnation {
			return d.folder.refuse("holds incarnation %d of node %d, the cluster knows it as incarnation %d; "+
				"use an empty directory", m.incarnation, m.nodeID, incarnation)
		}
		m.incarnation, m.heard = incarnation, nil
		return nil
	})
}

// change applies edit to the identity and rewrites meta.properties if anything has changed.
func (d *Dir) change(edit func(m *meta) error) error {
	d.mu.Lock()
	defer d.mu.Unlock()
	next := d.meta
	if err := edit(&next); err != nil {
		return err
	}
	if bytes.Equal(next.encode(), d.meta.encode()) {
		return nil
	}
	if err := d.folder.writeMeta(next); err != nil {
		return err
	}
	d.setIdentity(next)
	return nil
}

// set is change for an edit that cannot be refused.
func (d *Dir) set(edit func(m *meta)) error {
	return d.change(func(m *meta) error {
		edit(m)
		return nil
	})
}

// Close releases the lock. The lock file stays: removing it would let two processes lock different files.
func (d *Dir) Close() error {
	d.history.close()
	return d.lock.Close()
}

// takeLock locks the directory and leaves the process id for others to find.
func (f *folder) takeLock() (vfs.File, error) {
	name := f.join(lockName)
	lock, err := f.fsys.Lock(name)
	if errors.Is(err, vfs.ErrLocked) {
		reason := fmt.Sprintf("is in use by %s; stop it first, or use another directory", f.holder())
		return nil, &RefusedError{Dir: f.path, Reason: reason, Transient: true}
	}
	if err != nil {
		return nil, fmt.Errorf("lock data directory: %w", err)
	}
	// The id is only information for operators; a full disk must not keep the node from starting.
	if err := lock.Truncate(0); err == nil {
		_, _ = lock.WriteAt([]byte(strconv.Itoa(os.Getpid())+"\n"), 0)
	}
	return lock, nil
}

// holder describes the process that has the lock.
func (f *folder) holder() string {
	const unknown = "another process"
	file, err := f.fsys.Open(f.join(lockName))
	if err != nil {
		return unknown
	}
	defer file.Close()
	var b [20]byte
	n, err := file.ReadAt(b[:], 0)
	if err != nil && err != io.EOF {
		return unknown
	}
	pid, err := strconv.ParseUint(strings.TrimSpace(string(b[:n])), 10, 32)
	if err != nil {
		return unknown
	}
	return fmt.Sprintf("process %d", pid)
}

// loadMeta reads meta.properties, or writes it in a directory that is empty.
func (f *folder) loadMeta(nodeID int32, parent Parent) (m meta, err error) {
	values, from, err := f.readTwice(metaName)
	if vfs.IsNotExist(err) {
		return f.createMeta(nodeID, parent)
	}
	if isOwnFault(err) {
		return m, err
	}
	if err == nil || claimsNewerVersion(values) {
		m, err = parseMeta(values)
	}
	if foreign, ok := errors.AsType[errForeign](err); ok {
		return m, f.refuse("was written by another program (%v in %s); use an empty directory",
			foreign, metaName)
	}
	if newer, ok := errors.AsType[errNewer](err); ok {
		return m, f.refuse("was written by a newer version of this program (%v); "+
			"start that version or a later one", newer)
	}
	if err != nil {
		return m, f.refuse("has a damaged %s: %v; restore the file from a backup, "+
			"or use an empty directory and let the node catch up from its peers", metaName, err)
	}
	if m.nodeID != nodeID {
		return m, f.refuse("belongs to node %d, this is node %d; "+
			"set the node id to %d, or use another directory", m.nodeID, nodeID, m.nodeID)
	}
	if err := f.checkParent(m, parent); err != nil {
		return m, err
	}
	birth, err := birthOf(f.fsys.Open, f.join(from))
	if err != nil {
		return m, err
	}
	m.copied = m.birth != "" && birth != "" && m.birth != birth
	return m, nil
}

func (f *folder) createMeta(nodeID int32, parent Parent) (meta, error) {
	names, err := f.fsys.List(f.path)
	if err != nil {
		return meta{}, fmt.Errorf("list data directory: %w", err)
	}
	for _, name := range names {
		if !harmless(name) {
			return meta{}, f.refuse("contains %q but no %s, so it is not known whose data this is; "+
				"use an empty directory, or restore %s", name, metaName, metaName)
		}
	}
	m := meta{nodeID: nodeID, directoryID: newID(), shardOf: parent.Owner}
	if m.shardOf != "" {
		m.version = shardedVersion
	}
	return m, f.writeMeta(m)
}

// harmless reports whether a file may be in a directory that is used for the first time: files of an
// interrupted first start, files that file systems put into their root, and hidden files.
func harmless(name string) bool {
	return name == "lost+found" || name == metaName+".tmp" || name == metaName+copySuffix+".tmp" ||
		strings.HasPrefix(name, ".")
}

// writeMeta replaces both copies of meta.properties. In a copied directory they keep the birth that is not
// their own.
func (f *folder) writeMeta(m meta) (err error) {
	for _, name := range []string{metaName + copySuffix, metaName} {
		if !m.copied {
			m.birth, err = birthOf(f.fsys.Create, f.join(name+".tmp")) // which is filled and renamed next
		}
		if err == nil {
			err = f.writeProperties(name, m.encode())
		}
		if err != nil {
			return fmt.Errorf("write identity of data directory: %w", err)
		}
	}
	return nil
}

// newID returns a random UUID in Kafka's form. Kafka avoids a leading dash, which looks like an option on
// command lines.
func newID() string {
	for {
		var b [16]byte
		_, _ = rand.Read(b[:])  // documented never to fail
		b[6] = b[6]&0x0f | 0x40 // version 4
		b[8] = b[8]&0x3f | 0x80 // variant
		id := base64.RawURLEncoding.EncodeToString(b[:])
		if id[0] != '-' {
			return id
		}
	}
}
