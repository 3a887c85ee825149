package archive

import (
	"context"
	"errors"
	"fmt"
	"hash/crc32"
	"slices"
	"strconv"
	"strings"
	"sync/atomic"

	"github.com/chronik-go/chronik/storage/bucket"
)

var (
	// ErrForeign says that another cluster owns the prefix. Nothing may be written or removed there.
	ErrForeign = errors.New("belongs to another cluster")
	// ErrEmpty says that no cluster has ever written to the prefix, or that it was emptied.
	ErrEmpty = errors.New("holds nothing of a cluster")
)

// Ownership describes which cluster owns a prefix.
type Ownership struct {
	Root    string // folder of everything but the owners
	Owner   uint32 // counts the owners, from 1
	Cluster string // id of the owning cluster, or unknownCluster
	Settled bool   // false until the owner has finished restoring the data of earlier owners
}

// Prefix is the part of a bucket that one cluster uses. It is safe for concurrent use.
type Prefix struct {
	bucket  bucket.Bucket
	cluster func() string
	inUse   func() bool
	root    atomic.Pointer[string]
	owned   atomic.Pointer[Ownership] // as last read, if this cluster was the owner
	record  ownershipRecord
	process process
	keys    encryption

	sighting atomic.Pointer[sighting] // of the heartbeats of another owner

	writerOf func(ctx context.Context, b bucket.Bucket, backup string) (cluster string) // may be nil
}

// NewPrefix returns the Prefix of a cluster in b. cluster returns the cluster id, or "" while that is
// unknown. inUse, which may be nil, reports whether any partition has segments in the bucket.
func NewPrefix(b bucket.Bucket, cluster func() string, inUse func() bool) *Prefix {
	if inUse == nil {
		inUse = func() bool { return false }
	}
	return &Prefix{bucket: b, cluster: cluster, inUse: inUse}
}

// Bucket returns where the objects are.
func (p *Prefix) Bucket() bucket.Bucket { return p.bucket }

// Acquire verifies that this cluster owns the prefix, and takes ownership of an empty prefix. It returns
// ErrForeign if another cluster is the owner. It returns ErrEmpty if the prefix is empty although partitions
// have segments there or this node has seen an owner in the folder, because an unmounted folder and a
// mistyped URL look empty too. Other errors come from the bucket.
func (p *Prefix) Acquire(ctx context.Context) (Ownership, error) {
	ownership, err := p.Confirm(ctx)
	switch {
	case !errors.Is(err, ErrEmpty):
		return ownership, err
	case !p.inUse():
		return p.acquireEmpty(ctx)
	}
	// Another task may have claimed the prefix and uploaded the first segment since it was read.
	if ownership, err = p.Confirm(ctx); errors.Is(err, ErrEmpty) {
		return Ownership{}, fmt.Errorf("%w, though partitions have segments there: check remote.url, or give "+
			"them up with remote.storage.enable=false and remote.log.delete.on.disable=true", err)
	}
	return ownership, err
}

// Confirm is like Acquire, but returns ErrEmpty for an empty prefix instead of taking ownership. Both
// write the objects of this cluster in owners/ again if they are lost, and return ErrClone in a clone.
func (p *Prefix) Confirm(ctx context.Context) (Ownership, error) {
	found, err := p.findOwner(ctx)
	if err != nil {
		return Ownership{}, err
	}
	if found.Cluster != p.cluster() {
		return Ownership{}, fmt.Errorf("%s %w, %s: give this one a prefix of its own in remote.url, or let it "+
			"take the other one's place with chronik-server restore", p.bucket, ErrForeign, found.Cluster)
	}
	if err := p.repair(ctx, found); err != nil {
		return Ownership{}, fmt.Errorf("repair %s: %w", ownerName(found.Owner), err)
	}
	if err := p.checkProcess(ctx, found.Ownership); err != nil {
		return Ownership{}, err
	}
	if err := p.maintainKeys(ctx, found); err != nil {
		return Ownership{}, err
	}
	return found.Ownership, nil
}

// TakeOver makes this cluster the owner in the place of the one before, unless it is that already. Errors:
// ErrEmpty, ErrForeign if a third cluster was faster, and those of the bucket.
func (p *Prefix) TakeOver(ctx context.Context) (Ownership, error) {
	found, err := p.findOwner(ctx)
	if err != nil || found.Cluster == p.cluster() {
		return found.Ownership, err
	}
	p.requireOwner(found)
	traces, err := readTraces(ctx, p.bucket, found.Root)
	if err != nil {
		return Ownership{}, err
	}
	found.Owner = max(found.Owner, traces.owner) // The number of a lost owner object is not used again.
	return p.writeNextOwner(ctx, found.Ownership)
}

// Settle notes that this cluster has all topics of the owners before it. From then on it may remove what it
// does not refer to.
func (p *Prefix) Settle(ctx context.Context, ownership Ownership) error {
	if ownership.Settled {
		return nil
	}
	return putIfAbsent(ctx, p.bucket, ownerName(ownership.Owner)+suffixSettled, ownership.Cluster+"\n")
}

func putIfAbsent(ctx context.Context, b bucket.Bucket, name, text string) error {
	if err := b.Put(ctx, name, bucket.BodyOf([]byte(text))); !errors.Is(err, bucket.ErrExists) {
		return err
	}
	return nil
}

// Root returns the folder of the segments, for reading. It asks the bucket only the first time.
func (p *Prefix) Root(ctx context.Context) (string, error) {
	if root := p.root.Load(); root != nil {
		return *root, nil
	}
	ownership, err := p.ReadOwnership(ctx)
	return ownership.Root, err
}

// ReadOwnership returns who owns the prefix, and writes nothing. Errors: ErrEmpty, and those of the bucket.
func (p *Prefix) ReadOwnership(ctx context.Context) (Ownership, error) {
	found, err := p.findOwner(ctx)
	return found.Ownership, err
}

// findOwner reads the newest owner object, and infers from the rest of the prefix what is lost in owners/.
func (p *Prefix) findOwner(ctx context.Context) (foundOwner, error) {
	found, err := p.readOwner(ctx)
	fenced := found.fenced
	if err == nil {
		err = p.checkKeys(ctx, fenced)
	}
	if err == nil {
		found, err = p.infer(ctx, found)
	}
	if err == nil && p.keys.bucket != nil {
		err = p.keys.bucket.CheckPlain(found.Cluster == p.cluster())
	}
	if err != nil {
		return foundOwner{}, err
	}
	found.fenced = fenced
	p.noteOwner(found)
	p.root.Store(&found.Root)
	if found.Cluster == p.cluster() {
		p.owned.Store(&found.Ownership)
	}
	return found, nil
}

// readOwner returns what the objects in owners/ say. Root and Cluster are set only if the owner is intact.
func (p *Prefix) readOwner(ctx context.Context) (found foundOwner, err error) {
	objects, err := p.bucket.List(ctx, folderOwners)
	if err != nil {
		return found, err
	}
	found.Owner, found.Settled = newestOwner(objects)
	found.fenced = slices.ContainsFunc(objects, func(o bucket.Object) bool { return o.Name == fenceName })
	name := ownerName(found.Owner)
	at := slices.IndexFunc(objects, func(object bucket.Object) bool { return object.Name == name })
	if at < 0 {
		return found, nil
	}
	var text []byte
	if objects[at].Bytes <= maxOwnerBytes {
		text, err = p.bucket.Read(ctx, name, maxOwnerBytes)
	}
	switch ownership, ok := parseOwner(string(text)); {
	case errors.Is(err, bucket.ErrMissing): // Another node is repairing it.
	case err != nil && !errors.Is(err, bucket.ErrArchived):
		return found, err
	case ok:
		found.Root, found.Cluster, found.intact = ownership.Root, ownership.Cluster, true
	case hasChecksum(text):
		return found, fmt.Errorf("%s in %s was written by a newer version", name, p.bucket)
	default:
		found.damaged = true
	}
	return found, nil
}

// writeNextOwner tries to create the owner object that follows before, and then checks which cluster has won.
func (p *Prefix) writeNextOwner(ctx context.Context, before Ownership) (Ownership, error) {
	next := Ownership{Root: before.Root, Owner: before.Owner + 1, Cluster: p.cluster()}
	if next.Cluster == "" {
		return Ownership{}, fmt.Errorf("cannot claim %s before the cluster is formed", p.bucket)
	}
	if err := p.putOwner(ctx, next); err != nil {
		return Ownership{}, err
	}
	return p.Confirm(ctx)
}

const (
	folderOwners  = "owners"
	suffixSettled = ".settled"
	maxOwnerBytes = 4096
)

func ownerName(number uint32) string { return fmt.Sprintf("%s/%010d", folderOwners, number) }

// newestOwner returns the highest number among the objects of the owners, 0 if there is none. The first owner
// has nothing to restore.
func newestOwner(objects []bucket.Object) (newest uint32, settled bool) {
	done := map[uint32]bool{1: true}
	for _, object := range objects {
		name, marks := strings.CutSuffix(object.Name, suffixSettled)
		number, err := strconv.ParseUint(strings.TrimPrefix(name, folderOwners+"/"), 10, 32)
		if err == nil && name == ownerName(uint32(number)) && name != fenceName {
			newest, done[uint32(number)] = max(newest, uint32(number)), done[uint32(number)] || marks
		}
	}
	return newest, done[newest]
}

var castagnoli = crc32.MakeTable(crc32.Castagnoli)

const ownerLines = "chronik-owner 1\ncluster %s\nroot %s\n"

func formatOwner(c Ownership) string { return withChecksum(fmt.Sprintf(ownerLines, c.Cluster, c.Root)) }

func withChecksum(lines string) string {
	return fmt.Sprintf("%scrc32c %08x\n", lines, crc32.Checksum([]byte(lines), castagnoli))
}

// hasChecksum reports whether a text ends with the checksum of its other lines, as in every version.
func hasChecksum(text []byte) bool {
	lines := text[:max(0, len(text)-len("crc32c 12345678\n"))]
	return string(text[len(lines):]) == fmt.Sprintf("crc32c %08x\n", crc32.Checksum(lines, castagnoli))
}

// parseOwner reads what formatOwner writes. The root becomes a part of names, so it must be one folder.
func parseOwner(text string) (c Ownership, ok bool) {
	if _, err := fmt.Sscanf(text, ownerLines, &c.Cluster, &c.Root); err != nil {
		return Ownership{}, false
	}
	return c, formatOwner(c) == text && !strings.ContainsAny(c.Root, `/\.`)
}
