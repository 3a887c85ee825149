package admin

import (
	"errors"
	"fmt"
	"net/http"

	"github.com/chronik-go/chronik/actors/events"
)

// Acknowledge removes reports of loss. It names the last one that the caller has read, so that none goes
// unseen.
type Acknowledge struct {
	Through uint64 `json:"through"`
}

func (m Acknowledge) check() error {
	if m.Through == 0 {
		return errors.New("through: is missing; it is the id of a report in the losses of /admin/status")
	}
	return nil
}

func acknowledge(o Options) http.HandlerFunc {
	return func(w http.ResponseWriter, r *http.Request) {
		var request Acknowledge
		if read(w, r, &request) {
			o.answer(w, r, request, nil, fmt.Sprintf("the reports of loss up to %d are acknowledged", request.Through))
		}
	}
}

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
