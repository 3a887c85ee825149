package replicamanager

import (
	"slices"

	"github.com/chronik-go/chronik/actors/kit"
	"github.com/chronik-go/chronik/actors/partition/mover"
)

// retireShards marks the surplus shards that have become empty. One with a stray directory stays.
func (a *Actor) retireShards(c *kit.Context) {
	for _, s := range a.options.Shards.All() {
		onIt := func(l *mover.Leftover) bool { return l.Shard == s }
		if !s.Surplus || s.Offline() != nil || a.countOn(s) > 0 || slices.ContainsFunc(a.leftovers(), onIt) {
			continue
		}
		a.guard(func() {
			if a.options.Shards.IsRetired(s) {
				return
			}
			if names, err := a.on(s).FS.List(s.Topics()); err == nil && len(names) == 0 {
				a.options.Shards.Retire(s)
				c.Log().Info().Str("shard", s.Path()).Msg("a surplus shard is empty; the next start removes it")
			}
		})
	}
}

// removeRetiredShards removes the shards that an earlier process has emptied.
func (a *Actor) removeRetiredShards(c *kit.Context) {
	for _, s := range a.options.Shards.All() {
		var err error
		if s.Offline() == nil {
			a.guard(func() { err = a.options.Shards.RemoveRetired(a.on(s).FS, s) })
		}
		if err != nil {
			c.Log().Warn().Err(err).Str("disk", s.Disk).Msg("cannot remove an empty shard; the next start tries again")
		}
	}
}
