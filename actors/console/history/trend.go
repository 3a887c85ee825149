package history

import (
	"math"
	"time"
)

const (
	// minTrendPoints is how many points a trend needs.
	minTrendPoints = 5
	// maxForecast bounds the times that are predicted from a trend.
	maxForecast = 365 * 24 * time.Hour
)

// regression fits a line to points by least squares. Its sums are relative to the first point, so that large
// values lose no precision.
type regression struct {
	firstX, firstY, span float64
	n, x, y, xx, xy, yy  float64
}

// add takes the points in the order of x, and skips an unknown y.
func (r *regression) add(x, y float64) {
	if math.IsNaN(y) {
		return
	}
	if r.n == 0 {
		r.firstX, r.firstY = x, y
	}
	x, y = x-r.firstX, y-r.firstY
	r.n, r.span = r.n+1, x
	r.x, r.y, r.xx, r.xy, r.yy = r.x+x, r.y+y, r.xx+x*x, r.xy+x*y, r.yy+y*y
}

// mean returns the mean of y, or NaN without points.
func (r *regression) mean() float64 { return r.firstY + r.y/r.n }

// trend returns the slope of the line, or NaN with too few points. It is 0 if the line changes by less than
// twice the scatter around it, as with the sawtooth of periodic commits or of retention.
func (r *regression) trend() float64 {
	if r.n < minTrendPoints {
		return unknown
	}
	xx, xy, yy := r.xx-r.x*r.x/r.n, r.xy-r.x*r.y/r.n, r.yy-r.y*r.y/r.n
	slope := xy / xx
	if scatter := math.Sqrt(max(yy-slope*xy, 0) / (r.n - 2)); math.Abs(slope*r.span) <= 2*scatter {
		return 0
	}
	return slope
}

// timeToUseUp returns how long an amount lasts at a rate per second, or 0 if that is unknown, never or later
// than maxForecast.
func timeToUseUp(amount, rate float64) time.Duration {
	if amount > 0 && rate > 0 && amount/rate <= maxForecast.Seconds() {
		return time.Duration(math.Ceil(amount/rate)) * time.Second
	}
	return 0
}
