package broker

import (
	"fmt"

	"github.com/chronik-go/chronik/actors/kit"
	"github.com/chronik-go/chronik/actors/metadata/image"
	"github.com/chronik-go/chronik/storage"
)

// explainRemoval adds the remedy if the cluster has refused a node that has set its damaged data aside. That
// data returns to its place when the node stops.
func (a *Actor) explainRemoval(err error) error {
	dir := a.node.storage.home.Dir
	if dir.Replaced() == "" || !dir.Fresh() {
		return err
	}
	return fmt.Errorf("data directory %s has a damaged write-ahead log: %s; the node has tried to copy its "+
		"data from the others instead, and was refused: %w", dir.Path(""), storage.SalvageAdvice, err)
}

// checkRecovery ends the precautions of a node that was salvaged, or still has damaged data.
func (a *Actor) checkRecovery(c *kit.Context) {
	if a.recovered || a.phase != serving {
		return
	}
	r := a.node
	var lost []string
	for _, s := range r.storage.shards.FailedAlone(r.storage.home.Disk) {
		lost = append(lost, s.ID())
	}
	switch dir := r.storage.home.Dir; {
	case r.storage.shards.Salvaged():
		if opened(r.table) && r.allInSync() {
			for _, s := range r.storage.shards.Working() {
				s.Janitor.Tell(storage.CaughtUp{}) // That is the address of the storage actor.
			}
		}
	case dir.Replaced() == "" && len(lost) == 0:
		a.recovered = true
	default:
		// After a forced removal the old files may be the last copy, until an operator acknowledges the loss.
		losses, _ := image.Losses(r.current.Image())
		if len(losses) == 0 && len(r.storage.shards.Damage()) == 0 && r.allInSync() {
			r.child(nameStorage).Tell(storage.Recovered{Shards: lost})
		}
	}
}
