package statustext

import (
	"fmt"
	"time"

	"github.com/chronik-go/chronik/actors/ops/admin"
	"github.com/chronik-go/chronik/internal/show"
)

// Scrubbed returns the age of a node's last full scrub pass, and the progress of a running one. The status is
// nil if the node has not reported it.
func Scrubbed(status *admin.ScrubStatus) string {
	if status == nil {
		return "-"
	}
	text := "never"
	if !status.LastPass.IsZero() {
		text = show.Time(max(0, time.Since(status.LastPass)).Round(time.Second)) + " ago"
	}
	if status.Running() {
		text += fmt.Sprintf(", now at %d%%", status.Percent)
	}
	return text
}
