package jobs

import (
	"context"
	"crypto/sha256"
	"encoding/hex"
	"errors"
	"fmt"
	"maps"
	"slices"
	"time"

	"github.com/chronik-go/chronik/actors/metadata/image"
	"github.com/chronik-go/chronik/actors/ops/backup/chunks"
	"github.com/chronik-go/chronik/internal/backoff"
	"github.com/chronik-go/chronik/storage/archive"
)

// Orphans are the objects in the bucket that this cluster neither uses nor removes by itself.
type Orphans struct {
	Bucket  string   `json:"bucket"`
	Objects []Orphan `json:"objects"`
	Digest  string   `json:"digest"` // identifies this list in the request that removes it
	Removed bool     `json:"removed"`
}

// Orphan is one such object.
type Orphan struct {
	Name   string `json:"name"`
	Bytes  int64  `json:"bytes"`
	Reason string `json:"reason"`
}

// Orphans lists the orphans. With the digest of an earlier list it removes them, unless the list has changed:
// an object that has arrived since must not go unseen.
func (n *Node) Orphans(ctx context.Context, remove string, progress Progress) (*Orphans, error) {
	ownership, err := n.Store.acquire(ctx)
	if err != nil {
		return nil, err
	}
	i, err := n.current(ctx)
	if err != nil {
		return nil, err
	}
	backups, err := n.Store.list(ctx, ownership)
	if err != nil {
		return nil, err
	}
	found := &Orphans{Bucket: n.Store.String()}
	if found.Objects, err = n.findOrphans(ctx, ownership, backups); err != nil {
		return nil, err
	}
	digest, names := sha256.New(), make([]string, len(found.Objects))
	for at, one := range found.Objects {
		names[at] = one.Name
		fmt.Fprintln(digest, one.Name, one.Bytes)
	}
	switch found.Digest = hex.EncodeToString(digest.Sum(nil)); remove {
	case "":
		return found, nil
	case found.Digest:
	default:
		return nil, errors.New("the orphans have changed since they were listed; nothing was removed")
	}
	if err := n.checkIndependent(ctx, i, ownership, backups); err != nil {
		return nil, fmt.Errorf("nothing was removed: %w", err)
	}
	if err := n.awaitOriginal(ctx, found.Objects, progress); err != nil {
		return nil, fmt.Errorf("nothing was removed: %w", err)
	}
	progress("removing objects", 0, 0)
	found.Removed = true
	return found, n.Store.remove(ctx, names, 1)
}

// maxRefusalTime is twice the longest interval at which a node looks for its clones.
const maxRefusalTime = time.Minute

// awaitOriginal gives the original of this node the time to refuse it as a clone. To a clone, all that the
// original has uploaded since the copy looks abandoned.
func (n *Node) awaitOriginal(ctx context.Context, orphans []Orphan, progress Progress) error {
	if !slices.ContainsFunc(orphans, func(o Orphan) bool { return o.Reason == archive.ReasonAbandoned }) {
		return nil
	}
	wait := maxRefusalTime
	if grace := n.Grace(); grace >= 0 {
		wait = min(wait, grace)
	}
	progress("making sure that no other process uses the objects", 0, 0)
	if err := backoff.Sleep(ctx, wait); err != nil {
		return err
	}
	_, err := n.Store.prefix.Confirm(ctx)
	return err
}

// findOrphans returns the orphans in the order of their removal: what refers to an object goes before it.
func (n *Node) findOrphans(
	ctx context.Context, ownership archive.Ownership, backups []stored,
) ([]Orphan, error) {
	segments, err := archive.Orphans(ctx, n.Store.prefix.Bucket(), ownership, func(id [16]byte) bool {
		return n.Env.Image().TopicByID(id) != nil
	})
	if err != nil {
		return nil, err
	}
	found, needed := []Orphan{}, restoredFrom(n.Env.Image())
	for _, one := range segments {
		found = append(found, Orphan{one.Name, one.Bytes, one.Reason})
	}
	for _, one := range backups {
		if needed[one.Name] { // it would look whole without its chunks
			refers, err := n.Store.referencesOf(ctx, ownership.Root, one)
			needed[one.Name] = err != nil || len(refers.chunks) == 0
		}
		if one.name.Owner < ownership.Owner && !needed[one.Name] {
			found = append(found, Orphan{one.Name, one.Bytes, "a backup of an earlier cluster"})
		}
	}
	schemas, err := chunks.ListSchemas(ctx, n.Store.prefix.Bucket(), ownership.Root)
	if err != nil {
		return nil, err
	}
	for _, chunk := range schemas {
		if chunk.Owner < ownership.Owner {
			found = append(found, Orphan{chunk.Name, chunk.Bytes, "schemas of an earlier cluster"})
		}
	}
	listing, err := n.Store.listChunks(ctx, ownership.Root)
	for _, object := range slices.Sorted(maps.Keys(listing)) {
		if id, ok := chunks.Parse(object); ok && id.Owner < ownership.Owner {
			found = append(found, Orphan{object, listing[object], "records in the backups of an earlier cluster"})
		}
	}
	return found, err
}

// checkIndependent makes sure that this cluster can do without the backups of earlier ones.
func (n *Node) checkIndependent(
	ctx context.Context, i *image.Image, ownership archive.Ownership, backups []stored,
) error {
	if pending := Pending(i); len(pending) > 0 {
		return fmt.Errorf("the restore of these topics is not complete: %s", named(pending))
	}
	which, m, _, err := n.Store.newest(ctx, backups)
	if err != nil {
		return err
	}
	if m == nil || which.name.Owner != ownership.Owner || len(summaryOf(which, m).Unsaved) > 0 {
		return errors.New("this cluster has no complete backup of its own; run chronik-server backup first")
	}
	return nil
}
