package pages

import (
	"math"

	"github.com/chronik-go/chronik/actors/console"
	"github.com/chronik-go/chronik/actors/console/history"
)

// summary returns the last sample of all topics and groups, and notes on the page what it lacks.
func (v *pageRequest) summary() history.Summary {
	summary := console.History(v.host, v.who).Summary(v.ctx)
	for _, text := range summary.Notes {
		v.note(text)
	}
	return summary
}

// sampled converts a figure of a summary. It returns nil if the figure is unknown.
func sampled[N quantity](figure float64) *N {
	if math.IsNaN(figure) {
		return nil
	}
	return new(N(figure))
}
