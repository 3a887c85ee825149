package broker

import (
	"errors"
	"fmt"
	"strings"
	"time"

	"github.com/chronik-go/chronik/actors/broker/internal/report"
	"github.com/chronik-go/chronik/actors/kit"
	"github.com/chronik-go/chronik/actors/metadata/image"
	"github.com/chronik-go/chronik/raftactor/link"
	"github.com/chronik-go/chronik/storage"
	"github.com/chronik-go/chronik/storage/datadir"
)

// dataRecovery deals with a data directory that is damaged, salvaged or a copy. A report of loss stays in the
// directory until the metadata has stored it, and damaged files stay until no loss is left to acknowledge.
type dataRecovery struct {
	view      *clusterView
	report    *report.Reporter
	storage   *nodeStorage
	recovered bool // nothing is left to do after a damaged WAL
}

// reportLosses hands the reports that wait in the data directory to the metadata, and returns whether that
// has stored them all. The status lists them meanwhile. The image must have caught up.
func (r *dataRecovery) reportLosses(c *kit.Context) (areStored bool) {
	dir, areStored := r.storage.home.Dir, true
	for _, text := range dir.Losses() {
		if !r.report.ReportLoss(c.Self().Child(nameMetadata), text) {
			areStored = false
		} else if err := dir.ForgetLoss(text); err != nil {
			c.Log().Warn().Err(err).Msg("cannot note that a report of loss is stored; retrying")
		}
	}
	return areStored
}

// suspension returns the deletions that have to wait. All do until the image has caught up, since it may lack
// a report.
//
// A copied directory gets its report before it is adopted, and forgets that once the metadata has it. So the
// three are read in this order.
func (v *clusterView) suspension(dir *datadir.Dir) image.Suspension {
	isBehind, isCopied, unstored := !v.current.CaughtUp(), dir.Copied(), dir.Losses()
	s := image.SuspensionOf(v.current.Image(), unstored...)
	s.Retention, s.Bucket = s.Retention || isBehind, s.Bucket || isBehind || isCopied
	return s
}

// checkCopy adopts a copied data directory once the other nodes have had their say. The image must have
// caught up.
func (r *dataRecovery) checkCopy(c *kit.Context) {
	dir := r.storage.home.Dir
	if !dir.Copied() {
		return
	}
	var err error
	mayAdopt, loss := r.report.CheckCopy()
	if loss != "" {
		err = dir.NoteLoss(loss)
	}
	if mayAdopt && err == nil {
		err = dir.Adopt()
	}
	if err != nil {
		c.Log().Warn().Err(err).Msg("cannot note that the copied data directory is in use; retrying")
	}
}

// onPeerRefused returns a fatal error for a node whose data directory is an older copy than one that a
// peer has seen. Other refusals may be the fault of the peer.
//
// The advice for an older copy is to empty it, which loses what it has acknowledged meanwhile. The report of
// that stays in the directory, since a supervisor starts the node again and the last error is what is read.
func (r *dataRecovery) onPeerRefused(c *kit.Context, m link.Refused, isServing bool) error {
	if _, is := errors.AsType[*datadir.RefusedError](m.Err); !is {
		return nil
	}
	dir, err := r.storage.home.Dir, m.Err
	if isServing {
		text := fmt.Sprintf("node %d has served clients on an older copy of its data directory until %s, so that "+
			"copy and the nodes with newer data may each have records that the other lacks",
			dir.NodeID(), c.Now().UTC().Format(time.RFC3339))
		if failure := dir.NoteLoss(text); failure != nil {
			c.Log().Error().Err(failure).Str("report", text).Msg("cannot store a report of loss")
		}
	}
	if losses := dir.Losses(); len(losses) > 0 {
		err = fmt.Errorf("%w; keep a copy of the directory: %s", err, strings.Join(losses, "; "))
	}
	return err
}

// explainRemoval adds the remedy if the cluster has refused a node that has set its damaged data aside. That
// data returns to its place when the node stops.
func (r *dataRecovery) explainRemoval(err error) error {
	dir := r.storage.home.Dir
	if dir.Replaced() == "" || !dir.Fresh() {
		return err
	}
	return fmt.Errorf("data directory %s has a damaged write-ahead log: %s; the node has tried to copy its "+
		"data from the others instead, and was refused: %w", dir.Path(""), storage.SalvageAdvice, err)
}

// checkRecovered ends the precautions of a node that was salvaged, or still has damaged data.
func (r *dataRecovery) checkRecovered(c *kit.Context) {
	if r.recovered {
		return
	}
	var lost []string
	for _, s := range r.storage.shards.FailedAlone(r.storage.home.Disk) {
		lost = append(lost, s.ID())
	}
	switch dir := r.storage.home.Dir; {
	case r.storage.shards.Salvaged():
		if opened(r.view.table) && r.view.allInSync() {
			for _, s := range r.storage.shards.Working() {
				s.Janitor.Tell(storage.CaughtUp{}) // That is the address of the storage actor.
			}
		}
	case dir.Replaced() == "" && len(lost) == 0:
		r.recovered = true
	default:
		// After a forced removal the old files may be the last copy, until an operator acknowledges the loss.
		losses, _ := image.Losses(r.view.current.Image())
		if len(losses) == 0 && len(r.storage.shards.Damage()) == 0 && r.view.allInSync() {
			c.Self().Child(nameStorage).Tell(storage.Recovered{Shards: lost})
		}
	}
}
