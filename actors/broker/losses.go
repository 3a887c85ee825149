package broker

import (
	"github.com/chronik-go/chronik/actors/kit"
)

// reportLosses hands the reports that wait in the data directory to the metadata, and returns whether that
// has stored them all. The status lists them meanwhile. The image must have caught up.
func (a *Actor) reportLosses(c *kit.Context) (areStored bool) {
	dir, areStored := a.node.storage.Dir, true
	for _, text := range dir.Losses() {
		if !a.node.report.ReportLoss(a.node.child(nameMetadata), text) {
			areStored = false
		} else if err := dir.ForgetLoss(text); err != nil {
			c.Log().Warn().Err(err).Msg("cannot note that a report of loss is stored; retrying")
		}
	}
	return areStored
}
