package agebucket

import (
	"context"
	"errors"
	"fmt"
	"slices"
	"strings"

	"github.com/chronik-go/chronik/storage/archive"
	"github.com/chronik-go/chronik/storage/bucket"
)

const holderFormat = archive.FolderKeyring + "/node-%d-%d-%s"

// update writes generations until change finds nothing to change in the newest. The first copy is written
// conditionally, so one of two writers wins and the other starts again. A generation is used only after it
// has been read back, and it counts as soon as one copy exists, so any step may be the last.
func (k *keeper) update(ctx context.Context, change func(*content) (bool, error)) error {
	for range attempts {
		if err := k.load(ctx); err != nil {
			return err
		}
		var next content
		if ring := k.ring.Load(); ring != nil {
			next = ring.content
		}
		if changed, err := change(&next); err != nil {
			return err
		} else if !changed {
			return k.repair(ctx)
		}
		next.Generation++
		stored, err := next.seal()
		if err == nil {
			err = k.putIfAbsent(ctx, fmt.Sprintf(copyFormat, next.Generation, copies[0]), stored)
		}
		if err != nil {
			return err
		}
	}
	return errBusy
}

func (k *keeper) putIfAbsent(ctx context.Context, name string, data []byte) error {
	if k.isListed(name) {
		return nil
	}
	if err := k.store.Put(ctx, name, bucket.BodyOf(data)); err != nil && !errors.Is(err, bucket.ErrExists) {
		return err
	}
	k.listing = append(k.listing, bucket.Object{Name: name})
	return nil
}

func (k *keeper) isListed(name string) bool {
	return slices.ContainsFunc(k.listing, func(o bucket.Object) bool { return o.Name == name })
}

// removeListed removes the objects of the last listing that match.
func (k *keeper) removeListed(ctx context.Context, matches func(name string) bool) (err error) {
	k.listing = slices.DeleteFunc(k.listing, func(o bucket.Object) bool {
		if err != nil || !matches(o.Name) {
			return false
		}
		err = k.store.Remove(ctx, o.Name)
		return err == nil
	})
	return err
}

// repair writes the lost and damaged copies of the keyring again. Several nodes may do so at once, since all
// write the same bytes.
func (k *keeper) repair(ctx context.Context) error {
	ring := k.ring.Load()
	for _, letter := range copies {
		name := fmt.Sprintf(copyFormat, ring.Generation, letter)
		isDamaged := slices.Contains(k.damaged, name)
		err := k.removeListed(ctx, func(one string) bool { return one == name && isDamaged })
		if err == nil {
			err = k.putIfAbsent(ctx, name, ring.stored)
		}
		if err != nil {
			return fmt.Errorf("write a copy of the keyring: %w", err)
		}
	}
	k.damaged = nil
	return nil
}

// removeOlder removes the generations that retired keys can open. repair must have succeeded.
func (k *keeper) removeOlder(ctx context.Context) error {
	return k.removeListed(ctx, func(name string) bool {
		return 0 < generationOf(name) && generationOf(name) < k.ring.Load().Generation
	})
}

// Create implements archive.Encrypted.
func (k *keeper) Create(ctx context.Context) error { return k.create(ctx, nil) }

func (k *keeper) create(ctx context.Context, plain plainList) error {
	return k.locked(ctx, func() error {
		return k.update(ctx, func(c *content) (bool, error) {
			if c.Generation > 0 {
				return false, nil
			}
			c.Plain = plain
			return c.add(k.keys), c.startIdentity()
		})
	})
}

// Maintain implements archive.Encrypted.
func (k *keeper) Maintain(ctx context.Context, owner uint32) (encrypted bool, err error) {
	if k.ring.Load() == nil {
		if !k.acceptsPlain.Load() || !k.options.MayBegin() || k.beginning.Swap(true) {
			return false, nil
		}
		defer k.beginning.Store(false)
		plain, err := listPlain(ctx, k.store)
		if err == nil {
			err = k.create(ctx, plain)
		}
		if err != nil {
			return false, fmt.Errorf("begin to encrypt %s: %w", k.store, err)
		}
	}
	return true, k.locked(ctx, func() (err error) {
		// After a failed load, the listing and the keys may be ones that this node must not act on.
		if next := k.ring.Load().content; next.add(k.keys) || k.loaded.Load() == nil {
			err = k.update(ctx, func(c *content) (bool, error) { return c.add(k.keys), nil })
		} else {
			err = k.repair(ctx)
		}
		if err == nil {
			// A bucket may be full or forbid removals, and the node works without these steps.
			_, _ = k.announce(ctx, owner), k.removeOlder(ctx)
		}
		return err
	})
}

// announce shows which keys this node has, so that its last one is not retired.
func (k *keeper) announce(ctx context.Context, owner uint32) error {
	var names []string
	for _, one := range k.keys {
		names = append(names, fmt.Sprintf(holderFormat, owner, k.options.Node, one.ID))
		if err := k.putIfAbsent(ctx, names[len(names)-1], nil); err != nil {
			return err
		}
	}
	return k.removeListed(ctx, func(name string) bool {
		h, is := holderOf(name)
		isOwn := h.owner == owner && h.node == k.options.Node
		return is && (h.owner < owner || isOwn && !slices.Contains(names, name))
	})
}

// holder says that a node of an owner has a key.
type holder struct {
	owner uint32
	node  int32
	key   string
}

func holderOf(name string) (h holder, is bool) {
	_, err := fmt.Sscanf(name, holderFormat, &h.owner, &h.node, &h.key)
	return h, err == nil && !strings.Contains(h.key, ".") // That would be a half-written file.
}

// holders returns the keys of each node of an owner.
func (k *keeper) holders(owner uint32) map[int32][]string {
	keys := map[int32][]string{}
	for _, object := range k.listing {
		if h, is := holderOf(object.Name); is && h.owner == owner {
			keys[h.node] = append(keys[h.node], h.key)
		}
	}
	return keys
}
