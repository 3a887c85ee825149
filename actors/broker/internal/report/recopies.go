package report

import (
	"fmt"

	"github.com/chronik-go/chronik/actors/ops/admin"
	"github.com/chronik-go/chronik/internal/events"
)

// maxNamedRecopies is how many replicas in repair the status names.
const maxNamedRecopies = 10

// recopyAlarms lists the replicas of this node that are being copied again.
func (r *Reporter) recopyAlarms() []admin.Alarm {
	var texts []string
	running := r.Recopies.Running()
	for _, recopy := range running[:min(len(running), maxNamedRecopies)] {
		text := fmt.Sprintf("node %d is copying its damaged replica of %s again", r.Node, recopy.Name)
		if recopy.Unreadable != nil {
			text += fmt.Sprintf(" (%v)", recopy.Unreadable)
		}
		if recopy.Err != nil {
			text += fmt.Sprintf("; the last attempt failed: %v", recopy.Err)
		}
		texts = append(texts, text)
	}
	if more := len(running) - len(texts); more > 0 {
		texts = append(texts, fmt.Sprintf("node %d is copying %d more again", r.Node, more))
	}
	return append(r.stallAlarms(), admin.AlarmOf(events.Recopy, r.Node).For(texts...)...)
}

// stallAlarms lists the first replicas of this node that have no leader because entries are lost.
func (r *Reporter) stallAlarms() []admin.Alarm {
	var texts []string
	stalled := r.Recopies.Stalled()
	for _, text := range stalled[:min(len(stalled), maxNamedRecopies)] {
		texts = append(texts, fmt.Sprintf("node %d %s", r.Node, text))
	}
	return admin.AlarmOf(events.EntriesLost, r.Node).For(texts...)
}
