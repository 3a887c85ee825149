package admin

import (
	"fmt"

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
		texts = append(texts, counted(s.LossesOmitted, "earlier report is", "earlier reports are")+" not kept")
	}
	for _, loss := range s.Losses {
		texts = append(texts, fmt.Sprintf("report %d: %s", loss.ID, loss.Text))
	}
	return texts
}

func (d *diagnosis) findLosses() {
	if reports := d.status.LossReports(); len(reports) > 0 {
		d.add(AlarmOf(events.DataLoss).Saying(ReportedKey+"loss", "data may have been lost")).Consequences = reports
	}
}
