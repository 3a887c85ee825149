package reconciler

import (
	"math"
	"time"
)

// progress estimates the time left from how fast the bytes left have decreased. Its keys are node ids.
type progress map[int32]*samples

// samples are two earlier values of the bytes left. Once the work has gone on for long enough, the older one
// is between one and two times progressWindow old.
type samples struct{ older, newer sample }

type sample struct {
	at    time.Time
	bytes int64
}

const (
	progressWindow = time.Minute
	// measurable is how long the configured rate stands in for a measured one.
	measurable = 10 * time.Second
)

// secondsLeft records the bytes that are left now, and returns the estimate, or -1 if they do not decrease.
func (p progress) secondsLeft(key int32, bytes, configuredRate int64, now time.Time) int64 {
	if bytes == 0 {
		delete(p, key)
		return 0
	}
	s, current := p[key], sample{now, bytes}
	switch {
	case s == nil || now.Before(s.newer.at):
		s = &samples{current, current}
		p[key] = s
	case now.Sub(s.newer.at) >= progressWindow:
		s.older, s.newer = s.newer, current
	}
	rate := float64(configuredRate)
	if elapsed := now.Sub(s.older.at); elapsed >= measurable {
		rate = float64(s.older.bytes-bytes) / elapsed.Seconds()
	}
	if rate <= 0 {
		return -1
	}
	return int64(math.Ceil(float64(bytes) / rate))
}
