package jobs

import (
	"context"
	"errors"

	"github.com/chronik-go/chronik/actors/ops/backup/manifest"
	"github.com/chronik-go/chronik/storage/archive"
	"github.com/chronik-go/chronik/storage/bucket"
)

// List summarizes all backups in the bucket, including those of other clusters.
func (n *Node) List(ctx context.Context) (*Listing, error) {
	listing := &Listing{Bucket: n.Store.String(), Backups: []Summary{}}
	ownership, err := n.Store.prefix.ReadOwnership(ctx)
	if errors.Is(err, archive.ErrEmpty) {
		return listing, nil
	}
	if err != nil {
		return nil, err
	}
	all, err := n.Store.list(ctx, ownership)
	if err != nil {
		return nil, err
	}
	for _, one := range all { // not at once: each may be large
		m, err := n.Store.open(ctx, one)
		switch {
		case err == nil:
			listing.Backups = append(listing.Backups, summaryOf(one, m))
		case errors.Is(err, manifest.ErrDamaged) || errors.Is(err, manifest.ErrNewer):
			listing.Backups = append(listing.Backups,
				Summary{Name: one.name.String(), Bytes: one.Bytes, Problem: err.Error()})
		case !errors.Is(err, bucket.ErrMissing):
			return nil, err
		}
	}
	return listing, nil
}

// Newest returns the newest backup as this node sees the bucket, nil if there is none. It fails if the bucket
// cannot be read or is not this cluster's, and if that backup is damaged. It does not read a known backup
// again.
func (n *Node) Newest(ctx context.Context, known *Written) (*Written, error) {
	ownership, err := n.Store.settled(n.Store.prefix.Confirm(ctx))
	if errors.Is(err, archive.ErrEmpty) && known == nil {
		return nil, nil
	}
	if err != nil {
		return known, err
	}
	all, err := n.Store.list(ctx, ownership)
	switch {
	case err != nil:
		return known, err
	case len(all) == 0:
		return nil, nil
	case known == nil || known.Name != all[0].name.String() || known.Bytes != all[0].Bytes:
		m, err := n.Store.open(ctx, all[0])
		if err != nil {
			return known, err
		}
		known = n.Store.writtenOf(all[0], m)
	}
	if known.sample != "" {
		err = n.Store.prefix.Bucket().ReadAt(ctx, known.sample, make([]byte, 1), 0)
	}
	return known, err
}
