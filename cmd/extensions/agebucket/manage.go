package agebucket

import (
	"context"
	"fmt"
	"maps"
	"slices"
)

// State describes the keyring of a bucket. It has no secrets.
type State struct {
	Bucket       string     `json:"bucket"`
	Generation   uint32     `json:"generation"`
	Copies       int        `json:"copies"` // the intact ones in the bucket
	Identities   int        `json:"identities"`
	PlainObjects int        `json:"plain_objects"` // when the encryption began
	Keys         []KeyState `json:"keys"`
}

// KeyState describes one of the operator's keys.
type KeyState struct {
	ID      string  `json:"id"`
	Retired bool    `json:"retired"`
	Nodes   []int32 `json:"nodes"` // whose key files have it
}

// State returns the state for the owner with a number. Load must have found a keyring.
func (k *keeper) State(ctx context.Context, owner uint32) (state State, err error) {
	err = k.locked(ctx, func() error {
		if err := k.load(ctx); err != nil {
			return err
		}
		ring, holders := k.ring.Load(), k.holders(owner)
		state = State{
			Bucket: k.store.String(), Generation: ring.Generation, Identities: len(ring.Identities),
			PlainObjects: len(ring.Plain) / entryBytes,
		}
		for _, letter := range copies {
			name := fmt.Sprintf(copyFormat, ring.Generation, letter)
			if k.isListed(name) && !slices.Contains(k.damaged, name) {
				state.Copies++
			}
		}
		for _, id := range slices.Concat(ring.head().Keys, ring.Retired) {
			nodes := slices.AppendSeq([]int32{}, maps.Keys(holders))
			nodes = slices.DeleteFunc(nodes, func(node int32) bool { return !slices.Contains(holders[node], id) })
			slices.Sort(nodes)
			state.Keys = append(state.Keys, KeyState{id, !ring.has(id), nodes})
		}
		return nil
	})
	return state, err
}

// AddKeys wraps the keyring for the keys of a file too. Load must have found a keyring.
func (k *keeper) AddKeys(ctx context.Context, path string) error {
	keys, err := readKeyFile(path)
	if err != nil {
		return err
	}
	return k.change(ctx, func(c *content) (bool, error) {
		for _, one := range keys {
			if slices.Contains(c.Retired, one.ID) {
				return false, fmt.Errorf("key %s is retired for good; make a new one", one.ID)
			}
		}
		return c.add(keys), nil
	})
}

// Retire wraps the keyring again without a key, and starts a new identity. It refuses if the caller or a node
// of the owner would be left without a key, but for the nodes that are gone. Load must have found a keyring.
func (k *keeper) Retire(ctx context.Context, id string, owner uint32, gone []int32) error {
	return k.change(ctx, func(c *content) (bool, error) {
		if slices.Contains(c.Retired, id) {
			return false, k.removeListed(ctx, func(name string) bool {
				h, is := holderOf(name)
				return is && slices.Contains(gone, h.node)
			})
		}
		if !c.has(id) {
			return false, fmt.Errorf("the keyring has no key %q, only %q", id, c.head().Keys)
		}
		c.add(k.keys)
		c.Keys = slices.DeleteFunc(slices.Clone(c.Keys), func(m member) bool { return m.ID == id })
		if !c.admits(k.keys) {
			return false, fmt.Errorf("key %s is the only working one in %s; add another one to that file on all "+
				"nodes first", id, k.options.File)
		}
		holders := k.holders(owner)
		for _, node := range slices.Sorted(maps.Keys(holders)) {
			if !slices.ContainsFunc(holders[node], c.has) && !slices.Contains(gone, node) {
				return false, fmt.Errorf("node %d has no other key; add one to its file and wait a minute, or "+
					"pass --forget-node %d if the node is gone", node, node)
			}
		}
		c.Retired = append(slices.Clip(c.Retired), id)
		return true, c.startIdentity()
	})
}

func (k *keeper) change(ctx context.Context, change func(*content) (bool, error)) error {
	return k.locked(ctx, func() error {
		if err := k.update(ctx, change); err != nil {
			return err
		}
		if err := k.removeOlder(ctx); err != nil {
			return fmt.Errorf("the keyring is changed, but an older one is still there: %w", err)
		}
		return nil
	})
}
