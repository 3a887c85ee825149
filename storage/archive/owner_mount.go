package archive

import (
	"context"
	"errors"
	"fmt"
	"strings"
	"sync/atomic"

	"github.com/chronik-go/chronik/storage/bucket"
	"github.com/chronik-go/chronik/storage/vfs"
)

// reclaimName is the file by which an operator says that an empty folder replaces one that is lost.
const reclaimName = folderOwners + "/reclaim"

// maxRecordBytes bounds the file of RecordClaimIn, which has a cluster id and an escaped path.
const maxRecordBytes = 16 << 10

// claimRecord is what a node knows of earlier claims of its folder. Without it, a mount point whose volume is
// away looks like a new folder.
type claimRecord struct {
	fs    vfs.FS // nil if nothing is kept across restarts
	file  string
	seen  atomic.Bool // this process has seen a claim, of whichever cluster
	saved atomic.Bool // the file is up to date, or is being written
}

// RecordClaimIn names a local file in which the node records that its cluster has claimed the folder, so that
// it does not claim a bare mount point after a restart. It must be called before the place is used. The file
// has the lines "chronik-claim 1", "cluster ID" and "url URL"; it has no effect with another id or URL.
func (p *Place) RecordClaimIn(fs vfs.FS, file string) { p.record.fs, p.record.file = fs, file }

func (p *Place) isFolder() bool { return !strings.HasPrefix(p.bucket.String(), "s3://") }

func (p *Place) recordText() string {
	return fmt.Sprintf("chronik-claim 1\ncluster %s\nurl %s\n", p.cluster(), p.bucket)
}

// requireClaim confines writes and removals to the folder that holds claim.
func (p *Place) requireClaim(claim Claim) {
	p.bucket.RequireMarker(ownerName(claim.Owner), []byte(formatOwner(claim)))
}

// noteClaim is called with each claim that is read. The claim of another cluster never replaces an earlier
// one as the marker, because it may be that of a wrong volume.
func (p *Place) noteClaim(claim Claim) {
	if !p.isFolder() {
		return
	}
	own := claim.Cluster == p.cluster()
	if first := !p.record.seen.Swap(true); first || own {
		p.requireClaim(claim)
	}
	if own && p.record.fs != nil && !p.record.saved.Swap(true) {
		// A failure must not stop uploads, which relieve a full disk. The next Look tries again.
		p.record.saved.Store(vfs.WriteFileSync(p.record.fs, p.record.file, []byte(p.recordText())) == nil)
	}
}

// wasClaimed reports whether this node knows that the folder has had a claim.
func (p *Place) wasClaimed() (bool, error) {
	if seen := p.record.seen.Load(); seen || p.record.fs == nil {
		return seen, nil
	}
	text, err := vfs.ReadFile(p.record.fs, p.record.file, maxRecordBytes)
	if err != nil && !vfs.IsNotExist(err) {
		return false, fmt.Errorf("read whether %s was claimed before: %w", p.bucket, err)
	}
	return string(text) == p.recordText(), nil
}

// claimEmpty claims a prefix that has no owner. A folder that has had one needs the consent of the operator.
func (p *Place) claimEmpty(ctx context.Context) (Claim, error) {
	claimed, err := p.wasClaimed()
	if err != nil {
		return Claim{}, err
	}
	if !claimed {
		return p.succeed(ctx, Claim{Root: p.cluster()})
	}
	consent, err := p.bucket.Read(ctx, reclaimName, maxOwnerBytes)
	if errors.Is(err, bucket.ErrMissing) {
		// Another goroutine may have made the first claim since the caller found none.
		claim, err := p.Confirm(ctx)
		if errors.Is(err, ErrEmpty) {
			err = fmt.Errorf("%w, though it was claimed before; is it mounted? If its content is lost for "+
				"good, create the file %s in it", err, reclaimName)
		}
		return claim, err
	}
	if err != nil {
		return Claim{}, err
	}
	p.bucket.RequireMarker(reclaimName, consent)
	claim, err := p.succeed(ctx, Claim{Root: p.cluster()})
	if err != nil {
		return Claim{}, err
	}
	return claim, p.bucket.Remove(ctx, reclaimName)
}
