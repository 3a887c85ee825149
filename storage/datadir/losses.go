package datadir

import (
	"fmt"
	"slices"
	"strings"
)

// A loss can be found while the metadata takes no change: in a salvage, or just before the node stops. Its
// report waits in meta.properties.

const (
	// MaxLossBytes bounds the text of a report.
	MaxLossBytes = 4 << 10
	// maxLosses bounds the reports that wait. Beyond it, the newest takes the place of the one before.
	maxLosses     = 8
	lossSeparator = "|"
)

// Losses returns the reports of loss that wait for the metadata, the oldest first. It waits for no disk, and
// the caller must not change the result.
func (d *Dir) Losses() []string { return d.identity().losses }

// NoteLoss durably adds a report to Losses, unless it is there. The text is one line without a "|".
func (d *Dir) NoteLoss(text string) error {
	if text == "" || len(text) > MaxLossBytes || strings.ContainsAny(text, lossSeparator+"\r\n") ||
		strings.TrimSpace(text) != text {
		return fmt.Errorf("%.100q cannot be a report of loss", text)
	}
	return d.set(func(m *meta) {
		if !slices.Contains(m.losses, text) {
			m.losses = slices.Concat(m.losses[:min(len(m.losses), maxLosses-1)], []string{text})
		}
	})
}

// ForgetLoss durably removes a report that the metadata has stored.
func (d *Dir) ForgetLoss(text string) error {
	return d.set(func(m *meta) {
		m.losses = slices.DeleteFunc(slices.Clone(m.losses), func(noted string) bool { return noted == text })
	})
}
