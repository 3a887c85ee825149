package admin

import (
	"fmt"
	"net/http"
	"time"
)

// ScrubStatus describes the scrubber of one node. Its passes are numbered from 1.
type ScrubStatus struct {
	LastPass time.Time `json:"last_pass,omitzero"` // when the last full pass ended
	Pass     uint64    `json:"pass"`               // the last pass that has begun or is requested
	Ended    uint64    `json:"ended"`              // the last pass that has ended, even if it was not full
	Percent  int       `json:"percent,omitempty"`  // of the running pass
	Overdue  bool      `json:"overdue,omitempty"`
	TooSlow  bool      `json:"too_slow,omitempty"`
}

// Running reports whether a pass runs.
func (s *ScrubStatus) Running() bool { return s.Pass > s.Ended }

// ScrubReport is the response of /admin/scrub.
type ScrubReport struct {
	ScrubStatus
	Checking       bool     `json:"checking"` // Files are checked again, so Problems may change.
	DamagedRanges  int      `json:"damaged_ranges"`
	RepairProgress int64    `json:"repair_progress"` // It changes while a repair advances.
	Problems       []string `json:"problems"`        // what is damaged or could not be read
}

func hasScrub(o Options) bool { return o.Scrub != nil }

func describeScrub(o *Options, w http.ResponseWriter, _ *http.Request) {
	writeJSON(w, http.StatusOK, o.Scrub())
}

func startScrub(o *Options, w http.ResponseWriter, r *http.Request) {
	if r.ContentLength != 0 && !read(w, r, &struct{}{}) {
		return
	}
	o.StartScrub()
	o.Audit(auditCaller(r), audited("StartScrub", brokerResource(o.Status().NodeID)), nil)
	writeJSON(w, http.StatusOK, o.Scrub())
}

func (s *Status) scrubWarnings() (warnings []string) {
	for _, node := range s.Nodes {
		if node.Scrub != nil && node.Scrub.Overdue {
			warnings = append(warnings, fmt.Sprintf(
				"the scrub of node %d is overdue: no full pass has ended for twice storage.scrub_interval", node.ID))
		}
		if node.Scrub != nil && node.Scrub.TooSlow {
			warnings = append(warnings, fmt.Sprintf(
				"node %d cannot scrub its data within storage.scrub_interval; raise storage.scrub_rate", node.ID))
		}
	}
	return warnings
}
