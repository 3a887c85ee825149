package jobs

import (
	"context"
	"errors"

	"github.com/chronik-go/chronik/actors/ops/backup/manifest"
	"github.com/chronik-go/chronik/storage/archive"
	"github.com/chronik-go/chronik/storage/bucket"
	"github.com/chronik-go/chronik/storage/partitionlog"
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
	found, err := n.Store.readFindings(ctx, ownership)
	if err != nil {
		return nil, err
	}
	listing.Verification = found.verification()
	for _, one := range all { // not at once: each may be large
		m, err := n.Store.open(ctx, one)
		switch {
		case err == nil:
			summary := summaryOf(one, m)
			if len(found.Chunks) > 0 {
				summary.Damage, _ = found.damageOf(n.Store.noteReferences(ownership.Root, one, m))
			}
			listing.Backups = append(listing.Backups, summary)
		case isUnreadable(err) || errors.Is(err, manifest.ErrNewer):
			listing.Backups = append(listing.Backups,
				Summary{Name: one.name.String(), Bytes: one.Bytes, Problem: err.Error()})
		case !errors.Is(err, bucket.ErrMissing):
			return nil, err
		}
	}
	return listing, nil
}

// State is what a node sees of the backups in the bucket. It is immutable.
type State struct {
	Newest       *Written      // nil if there is no backup
	Verification *Verification // the last one by this cluster; nil if there was none
	// Findings names the stored findings that the state includes. It is zero if there are none.
	Findings manifest.Name

	Damage        string   // what is known to be wrong with the chunks of Newest
	DamagedChunks []string // some of those chunks
}

// Probe returns the state of the backups. It fails if the bucket cannot be read or is not this cluster's, and
// if the newest backup is damaged; the state is then as far as it is known. It reads a known backup again
// only after a verification.
func (n *Node) Probe(ctx context.Context, known State) (State, error) {
	ownership, err := n.Store.acquire(ctx)
	if errors.Is(err, archive.ErrEmpty) && known.Newest == nil {
		return State{}, nil
	}
	if err != nil {
		return known, err
	}
	all, err := n.Store.list(ctx, ownership)
	if err != nil {
		return known, err
	}
	if len(all) == 0 {
		return State{}, nil
	}
	found, err := n.Store.readFindings(ctx, ownership)
	if err != nil {
		return known, err
	}
	state := State{Newest: known.Newest, Verification: found.of(ownership).verification(), Findings: found.name}
	isKnown := state.Newest != nil && state.Newest.Name == all[0].name.String() &&
		state.Newest.Bytes == all[0].Bytes
	if !isKnown || known.Findings != found.name {
		m, err := n.Store.open(ctx, all[0])
		if err != nil {
			return known, err
		}
		if !isKnown {
			state.Newest = n.Store.writtenOf(all[0], m)
		}
	}
	if len(found.Chunks) > 0 {
		needed, err := n.Store.referencesOf(ctx, ownership.Root, all[0])
		if err != nil {
			return known, err
		}
		state.Damage, state.DamagedChunks = found.damageOf(needed)
	}
	if sample := state.Newest.sample; sample != "" {
		err = n.Store.prefix.Bucket().ReadAt(ctx, sample, make([]byte, 1), 0)
	}
	if errors.Is(err, partitionlog.ErrChanged) { // The bucket works, and damage is left to verifications.
		err = nil
	}
	return state, err
}
