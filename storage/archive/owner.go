package archive

import (
	"context"
	"errors"
	"fmt"
	"hash/crc32"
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
	Cluster string // id of the owning cluster
	Settled bool   // false until the owner has finished restoring the data of earlier owners
}

// Prefix is the part of a bucket that one cluster uses. It is safe for concurrent use.
type Prefix struct {
	bucket  bucket.Bucket
	cluster func() string
	inUse   func() bool
	root    atomic.Pointer[string]
	record  ownershipRecord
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
	ownership, err := p.ReadOwnership(ctx)
	switch {
	case errors.Is(err, ErrEmpty) && p.inUse():
		return Ownership{}, fmt.Errorf("%w, though partitions have segments there: check remote.url, or give "+
			"them up with remote.storage.enable=false and remote.log.delete.on.disable=true", err)
	case errors.Is(err, ErrEmpty):
		return p.acquireEmpty(ctx)
	case err != nil:
		return Ownership{}, err
	}
	return p.own(ownership)
}

// Confirm is like Acquire, but returns ErrEmpty for an empty prefix instead of taking ownership.
func (p *Prefix) Confirm(ctx context.Context) (Ownership, error) {
	ownership, err := p.ReadOwnership(ctx)
	if err != nil {
		return Ownership{}, err
	}
	return p.own(ownership)
}

// TakeOver makes this cluster the owner in the place of the one before, unless it is that already. Errors:
// ErrEmpty, ErrForeign if a third cluster was faster, and those of the bucket.
func (p *Prefix) TakeOver(ctx context.Context) (Ownership, error) {
	ownership, err := p.ReadOwnership(ctx)
	if err != nil || ownership.Cluster == p.cluster() {
		return ownership, err
	}
	p.requireOwner(ownership)
	return p.writeNextOwner(ctx, ownership)
}

// Settle notes that this cluster has all topics of the owners before it. From then on it may remove what it
// does not refer to.
func (p *Prefix) Settle(ctx context.Context, ownership Ownership) error {
	if ownership.Settled {
		return nil
	}
	err := p.bucket.Put(ctx, ownerName(ownership.Owner)+suffixSettled,
		bucket.BodyOf([]byte(ownership.Cluster+"\n")))
	if errors.Is(err, bucket.ErrExists) {
		return nil
	}
	return err
}

// Root returns the folder of the segments, for reading. It asks the bucket only the first time.
func (p *Prefix) Root(ctx context.Context) (string, error) {
	if root := p.root.Load(); root != nil {
		return *root, nil
	}
	ownership, err := p.ReadOwnership(ctx)
	return ownership.Root, err
}

// ReadOwnership returns who owns the prefix. Errors: ErrEmpty, and those of the bucket.
func (p *Prefix) ReadOwnership(ctx context.Context) (Ownership, error) {
	objects, err := p.bucket.List(ctx, folderOwners)
	if err != nil {
		return Ownership{}, err
	}
	newest, settled := newestOwner(objects)
	if newest == 0 {
		return Ownership{}, fmt.Errorf("%s %w", p.bucket, ErrEmpty)
	}
	text, err := p.bucket.Read(ctx, ownerName(newest), maxOwnerBytes)
	if err != nil {
		return Ownership{}, err
	}
	ownership, ok := parseOwner(string(text))
	if !ok {
		return Ownership{}, fmt.Errorf("%s in %s is damaged, or of a newer version", ownerName(newest), p.bucket)
	}
	ownership.Owner, ownership.Settled = newest, settled
	p.root.Store(&ownership.Root)
	p.noteOwner(ownership)
	return ownership, nil
}

// writeNextOwner tries to create the owner object that follows before, and then checks which cluster has won.
func (p *Prefix) writeNextOwner(ctx context.Context, before Ownership) (Ownership, error) {
	next := Ownership{Root: before.Root, Owner: before.Owner + 1, Cluster: p.cluster()}
	if next.Cluster == "" {
		return Ownership{}, fmt.Errorf("cannot claim %s before the cluster is formed", p.bucket)
	}
	err := p.bucket.Put(ctx, ownerName(next.Owner), bucket.BodyOf([]byte(formatOwner(next))))
	if err != nil && !errors.Is(err, bucket.ErrExists) {
		return Ownership{}, err
	}
	return p.Confirm(ctx)
}

// own returns ErrForeign if the owner is another cluster.
func (p *Prefix) own(ownership Ownership) (Ownership, error) {
	if ownership.Cluster == p.cluster() {
		return ownership, nil
	}
	return Ownership{}, fmt.Errorf("%s %w, %s: give this one a prefix of its own in remote.url, or let it take "+
		"the other one's place with chronik-server restore", p.bucket, ErrForeign, ownership.Cluster)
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
		switch {
		case err != nil || name != ownerName(uint32(number)):
		case marks:
			done[uint32(number)] = true
		default:
			newest = max(newest, uint32(number))
		}
	}
	return newest, done[newest]
}

var castagnoli = crc32.MakeTable(crc32.Castagnoli)

const ownerLines = "chronik-owner 1\ncluster %s\nroot %s\n"

func formatOwner(c Ownership) string {
	lines := fmt.Sprintf(ownerLines, c.Cluster, c.Root)
	return fmt.Sprintf("%scrc32c %08x\n", lines, crc32.Checksum([]byte(lines), castagnoli))
}

// parseOwner reads what formatOwner writes. The root becomes a part of names, so it must be one folder.
func parseOwner(text string) (c Ownership, ok bool) {
	if _, err := fmt.Sscanf(text, ownerLines, &c.Cluster, &c.Root); err != nil {
		return Ownership{}, false
	}
	return c, formatOwner(c) == text && !strings.ContainsAny(c.Root, `/\.`)
}
