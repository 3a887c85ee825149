package admin

import (
	"fmt"
	"slices"

	"github.com/chronik-go/chronik/actors/metadata/image"
	"github.com/chronik-go/chronik/internal/events"
)

// LastLoss returns the id of the newest report of loss, or 0 if there is none.
func (s *Status) LastLoss() uint64 {
	if len(s.Losses) == 0 {
		return 0
	}
	return s.Losses[len(s.Losses)-1].ID
}

// LossReports returns a sentence for each report of loss.
func (s *Status) LossReports() (texts []string) {
	if s.LossesOmitted > 0 {
		omitted := counted(s.LossesOmitted, "earlier report is", "earlier reports are") + " not kept"
		texts = append(texts, image.Report(omitted, image.RetentionClause, image.BucketClause))
	}
	for _, loss := range s.Losses {
		texts = append(texts, fmt.Sprintf("report %d: %s", loss.ID, loss.Text))
	}
	return texts
}

func (d *diagnosis) findLosses() {
	isLoss := func(report image.Loss) bool { return !report.OnlySuspends() }
	switch reports := d.status.LossReports(); {
	case d.status.LossesOmitted > 0 || slices.ContainsFunc(d.status.Losses, isLoss):
		d.add(AlarmOf(events.DataLoss).Saying(ReportedKey+"loss", "data may have been lost")).Consequences = reports
	case len(reports) > 0:
		suspended := AlarmOf(events.Suspended).Saying(ReportedKey+"suspended", "deletions are suspended")
		d.add(suspended).Consequences = reports
	}
}
