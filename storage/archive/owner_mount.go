package archive

import (
	"context"
	"errors"
	"fmt"
	"sync/atomic"

	"github.com/chronik-go/chronik/storage/bucket"
	"github.com/chronik-go/chronik/storage/scrubio"
	"github.com/chronik-go/chronik/storage/vfs"
)

// reclaimName is the file by which an operator says that an empty folder replaces one that is lost.
const reclaimName = folderOwners + "/reclaim"

// maxRecordBytes bounds the file of RecordOwnershipIn, which has a cluster id and an escaped path.
const maxRecordBytes = 16 << 10

// ownershipRecord records that this node has seen an owner in its folder. Without it, the mount point of an
// unmounted volume looks like a new folder.
type ownershipRecord struct {
	fs      vfs.FS // nil if nothing is kept across restarts
	file    string
	saved   atomic.Bool // the file is up to date, or is being written
	written atomic.Bool // the file is up to date

	root      atomic.Pointer[string] // of the owner that is the marker; nil until this process has seen one
	elsewhere func() bool            // may be nil; see OwnedElsewhere
}

// RecordOwnershipIn names a local file in which the node records that its cluster owns the folder, so that it
// does not acquire an empty mount point after a restart. It must be called before p is used. The file has the
// lines "chronik-claim 1", "cluster ID" and "url URL"; it has no effect with another id or URL.
func (p *Prefix) RecordOwnershipIn(fs vfs.FS, file string) { p.record.fs, p.record.file = fs, file }

// OwnedElsewhere sets the function that reports whether another node has seen the cluster own its folder. An
// empty folder is then not the shared one, and is not acquired. It must be called before p is used.
func (p *Prefix) OwnedElsewhere(owned func() bool) { p.record.elsewhere = owned }

// ScrubOwnership writes the file of RecordOwnershipIn again if it is damaged.
func (p *Prefix) ScrubOwnership(disk *scrubio.Disk) {
	if p.record.written.Load() {
		disk.EnsureContent(p.record.file, []byte(p.recordText()))
	}
}

func (p *Prefix) isFolder() bool { return bucket.SchemeOf(p.bucket.String()) == "" }

func (p *Prefix) recordText() string {
	return fmt.Sprintf("chronik-claim 1\ncluster %s\nurl %s\n", p.cluster(), p.bucket)
}

// requireOwner confines writes and removals to the folder that holds the given owner object, or its root
// while that object is lost.
func (p *Prefix) requireOwner(found foundOwner) {
	if found.intact {
		p.bucket.RequireMarker(ownerName(found.Owner), []byte(formatOwner(found.Ownership)))
	} else {
		p.bucket.RequireMarker(found.Root, nil)
	}
}

// noteOwner is called with each owner that is found. Another cluster with another root never replaces an
// earlier one as the marker, because it may come from a wrong volume.
func (p *Prefix) noteOwner(found foundOwner) {
	if !p.isFolder() {
		return
	}
	own, root := found.Cluster == p.cluster(), p.record.root.Load()
	if root == nil || own || *root == found.Root {
		p.record.root.Store(&found.Root)
		p.requireOwner(found)
	}
	if own && p.record.fs != nil && !p.record.saved.Swap(true) {
		// A failure must not stop uploads, which relieve a full disk. The next ReadOwnership tries again.
		p.record.written.Store(vfs.WriteFileSync(p.record.fs, p.record.file, []byte(p.recordText())) == nil)
		p.record.saved.Store(p.record.written.Load())
	}
}

// wasOwned reports whether this node knows that the folder has had an owner.
func (p *Prefix) wasOwned() (bool, error) {
	seen := p.record.root.Load() != nil || p.isFolder() && p.record.elsewhere != nil && p.record.elsewhere()
	if seen || p.record.fs == nil {
		return seen, nil
	}
	text, err := vfs.ReadFile(p.record.fs, p.record.file, maxRecordBytes)
	if err != nil && !vfs.IsNotExist(err) {
		return false, fmt.Errorf("read whether %s was claimed before: %w", p.bucket, err)
	}
	return string(text) == p.recordText(), nil
}

// acquireEmpty takes ownership of a prefix without an owner. A folder that has had an owner needs the consent
// of the operator.
func (p *Prefix) acquireEmpty(ctx context.Context) (Ownership, error) {
	owned, err := p.wasOwned()
	if err != nil {
		return Ownership{}, err
	}
	if !owned {
		return p.writeNextOwner(ctx, Ownership{Root: p.cluster()})
	}
	consent, err := p.bucket.Read(ctx, reclaimName, maxOwnerBytes)
	if errors.Is(err, bucket.ErrMissing) {
		// Another goroutine may have acquired the prefix since the caller found it empty.
		ownership, err := p.Confirm(ctx)
		if errors.Is(err, ErrEmpty) {
			err = fmt.Errorf("%w, though it was claimed before; is it mounted, and shared among all "+
				"nodes? If its content is lost for good, create the file %s in it", err, reclaimName)
		}
		return ownership, err
	}
	if err != nil {
		return Ownership{}, err
	}
	p.bucket.RequireMarker(reclaimName, consent)
	ownership, err := p.writeNextOwner(ctx, Ownership{Root: p.cluster()})
	if err != nil {
		return Ownership{}, err
	}
	return ownership, p.bucket.Remove(ctx, reclaimName)
}
