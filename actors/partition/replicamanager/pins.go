package replicamanager

import (
	"maps"
	"slices"

	"github.com/chronik-go/chronik/actors/kit"
	"github.com/chronik-go/chronik/actors/metadata/image"
	"github.com/chronik-go/chronik/storage/datadir"
	"github.com/chronik-go/chronik/storage/shard"
	"github.com/chronik-go/chronik/storage/vfs"
)

// A replica is pinned once a client has named its directory, and the planner leaves it there. The pin ends
// with the replica, or with a rebalance that releases what was placed by hand.

// pins is the manager's state about pinned replicas.
type pins struct {
	datadir.Pins      // Partitions is replaced, never changed, since it is published.
	unsaved      bool // they differ from the file
}

// loadPins reads the file. Without one, any replica of a node that has used further disks may have been
// placed by hand. Those replicas move only off a disk that is too full.
func (a *Actor) loadPins(c *kit.Context) {
	shards := a.options.Shards
	stored, err := shards.Home().Dir.Pins()
	if a.moves.pins = (pins{stored, err != nil}); err == nil {
		return
	}
	if !vfs.IsNotExist(err) {
		c.Log().Warn().Err(err).Msg("cannot read which replicas were placed by hand; all stay until a rebalance")
	}
	inUse := func(s *shard.Shard) bool { return s.Disk != shards.Home().Disk && a.countOn(s) > 0 }
	if !vfs.IsNotExist(err) || slices.ContainsFunc(slices.Concat(shards.All(), shards.Unopened()), inUse) {
		a.guard(func() { a.moves.pins.UnknownThrough = uint64(slices.Max(append(shards.Placed(), 0))) })
	}
	a.savePins(c)
}

// savePins makes the pins durable, and reports whether that has worked.
func (a *Actor) savePins(c *kit.Context) bool {
	if !a.moves.pins.unsaved {
		return true
	}
	var err error
	if a.guard(func() { err = a.options.Shards.Home().Dir.SetPins(a.moves.pins.Pins) }); err != nil {
		c.Log().Warn().Err(err).Msg("cannot record which replicas were placed by hand")
	}
	a.moves.pins.unsaved = err != nil
	return err == nil
}

// set pins or releases the replicas with some names.
func (p *pins) set(pinned bool, names ...string) {
	if !slices.ContainsFunc(names, func(name string) bool { return p.Partitions[name] != pinned }) {
		return
	}
	p.Partitions, p.unsaved = maps.Clone(p.Partitions), true
	for _, name := range names {
		if delete(p.Partitions, name); pinned {
			p.Partitions[name] = true
		}
	}
}

// releasePins follows the events of an image. A replica that is still on its way stays pinned.
func (a *Actor) releasePins(events []image.Event) {
	if !a.hasShards() || !slices.Contains(events, image.Event(image.PlacementAltered{Unpinned: true})) {
		return
	}
	a.moves.pins = pins{datadir.Pins{Partitions: map[string]bool{}}, true}
	a.moves.pins.set(true, slices.Collect(maps.Keys(a.moves.requested))...)
}
