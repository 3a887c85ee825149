package replicamanager

import (
	"github.com/chronik-go/chronik/actors/metadata/image"
	"github.com/chronik-go/chronik/actors/partition"
	"github.com/chronik-go/chronik/storage/wal"
)

// guard is kit.Context.Guard. A manager that hangs is replaced at once, so it guards its writes to files and
// tables, and also its reads of those parts of the tables that have no lock.
func (a *Actor) guard(effect func()) { a.context.Guard(effect) }

func (a *Actor) ledBy(node int32) (groups []wal.GroupID) {
	a.guard(func() { groups = a.options.Leaders.LedBy(node) })
	return groups
}

// witness returns the witness of a partition on this node, or nil.
func (a *Actor) witness(topic image.TopicID, index int32) (witness *partition.Witness) {
	a.guard(func() { witness = a.options.Table.Witnesses(topic)[index] })
	return witness
}
