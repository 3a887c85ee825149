package archive

import (
	"context"
	"slices"
	"strings"
	"time"

	"github.com/chronik-go/chronik/internal/backoff"
	"github.com/chronik-go/chronik/storage/bucket"
)

// Some S3 services ignore the condition of a write. Two clusters that both find a prefix free would then both
// write the owner object, and both read their own id back; the first would upload until its next check, and
// find its segments under another cluster's root. So each first writes a claim under a name of its own, and
// then lists the claims. Of two clusters that do so, at least one sees the other, and waits. The one with the
// higher id withdraws its claim meanwhile, so that they do not wait for each other.
const (
	infixClaim = ".claim-"
	// A claim that is not followed by its owner object within claimPolls is that of a cluster that has died.
	claimPolls        = 50
	claimPollInterval = 100 * time.Millisecond
)

// putOwner writes an owner object, unless another cluster is faster.
func (p *Prefix) putOwner(ctx context.Context, next Ownership) error {
	name := ownerName(next.Owner)
	if p.isFolder() { // It never replaces a file.
		return p.createOwner(ctx, next)
	}
	own := name + infixClaim + next.Cluster
	if err := putIfAbsent(ctx, p.bucket, own, ""); err != nil {
		return err
	}
	// A claim that stays only delays another cluster, and none once the owner object exists.
	withdraw := func() { _ = p.bucket.Remove(ctx, own) }
	defer withdraw()
	for polls, withdrawn := 0, false; polls < claimPolls; polls++ {
		objects, err := p.bucket.List(ctx, folderOwners)
		if newest, _ := newestOwner(objects); err != nil || newest >= next.Owner {
			return err
		}
		rival := slices.IndexFunc(objects, func(o bucket.Object) bool {
			return strings.HasPrefix(o.Name, name+infixClaim) && o.Name != own
		})
		if rival < 0 && !withdrawn {
			break
		}
		if !withdrawn && objects[rival].Name < own {
			withdraw()
			withdrawn = true
		}
		if err := backoff.Sleep(ctx, claimPollInterval); err != nil {
			return err
		}
	}
	return p.createOwner(ctx, next)
}

// createOwner writes an owner object. In an empty prefix the keyring and its fence come first, so that no
// node finds an owner and takes the prefix for a plain one.
func (p *Prefix) createOwner(ctx context.Context, next Ownership) error {
	if p.keys.bucket != nil && next.Owner == 1 {
		if err := p.keys.bucket.Create(ctx); err != nil {
			return err
		}
		if err := p.putFence(ctx); err != nil {
			return err
		}
	}
	return putIfAbsent(ctx, p.bucket, ownerName(next.Owner), formatOwner(next))
}
