package broker

import (
	"errors"
	"fmt"
	"strings"
	"time"

	"github.com/chronik-go/chronik/actors/kit"
	"github.com/chronik-go/chronik/actors/metadata/image"
	"github.com/chronik-go/chronik/raftactor/link"
	"github.com/chronik-go/chronik/storage/datadir"
)

// reportLosses hands the reports that wait in the data directory to the metadata, and returns whether that
// has stored them all, or cannot before an upgrade. The status lists them meanwhile. The image must have
// caught up.
func (a *Actor) reportLosses(c *kit.Context) (areStored bool) {
	dir, areStored := a.node.storage.home.Dir, true
	for _, text := range dir.Losses() {
		if !a.node.report.ReportLoss(a.node.child(nameMetadata), text) {
			areStored = false
		} else if err := dir.ForgetLoss(text); err != nil {
			c.Log().Warn().Err(err).Msg("cannot note that a report of loss is stored; retrying")
		}
	}
	return areStored || !a.node.current.Image().Reads(image.PolicyFormat)
}

// checkCopy adopts a copied data directory once the other nodes have had their say. The image must have
// caught up.
func (a *Actor) checkCopy(c *kit.Context) {
	dir := a.node.storage.home.Dir
	if !dir.Copied() {
		return
	}
	var err error
	mayAdopt, loss := a.node.report.CheckCopy()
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

// onPeerRefused stops a node whose data directory is an older copy than one that a peer has seen. Other
// refusals may be the fault of the peer.
//
// The advice for an older copy is to empty it, which loses what it has acknowledged meanwhile. The report of
// that stays in the directory, since a supervisor starts the node again and the last error is what is read.
func (a *Actor) onPeerRefused(c *kit.Context, m link.Refused) {
	if _, is := errors.AsType[*datadir.RefusedError](m.Err); !is {
		return
	}
	dir, err := a.node.storage.home.Dir, m.Err
	if a.phase == serving {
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
	a.onFatal(c, err)
}
