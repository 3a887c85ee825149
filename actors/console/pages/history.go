package pages

import (
	"sync"
	"time"
)

// Limits of the history.
const (
	maxSeries       = 20_000
	maxPoints       = 120
	sampleInterval  = time.Second      // values that come faster than this are not kept
	seriesRetention = 10 * time.Minute // without a look
)

// history keeps recent samples of the values that pages show, for rates and sparklines. It needs no
// authorization: a caller supplies the newest value, and so is allowed to see the series.
type history struct {
	mu  sync.Mutex
	all map[string]*series
}

type series struct {
	points []point
}

type point struct {
	at    time.Time
	value float64
}

func newHistory() *history { return &history{all: make(map[string]*series)} }

// note adds a value and returns those of the last minutes, the oldest first.
func (t *history) note(name string, value float64) []point {
	t.mu.Lock()
	defer t.mu.Unlock()
	now := time.Now()
	one := t.all[name]
	if one == nil || now.Sub(one.points[len(one.points)-1].at) > seriesRetention {
		if len(t.all) >= maxSeries {
			t.forget(now)
		}
		one = &series{}
		t.all[name] = one
	}
	if last := len(one.points) - 1; last < 0 || now.Sub(one.points[last].at) >= sampleInterval {
		if len(one.points) >= maxPoints {
			one.points = append(one.points[:0:0], one.points[1:]...)
		}
		one.points = append(one.points, point{now, value})
	}
	return one.points[:len(one.points):len(one.points)]
}

// forget removes what nobody has looked at for a while, and everything if that is not enough. The lock is
// held.
func (t *history) forget(now time.Time) {
	for name, one := range t.all {
		if now.Sub(one.points[len(one.points)-1].at) > seriesRetention {
			delete(t.all, name)
		}
	}
	if len(t.all) >= maxSeries {
		clear(t.all)
	}
}

// curve returns the values of the last minutes with this one, for the function spark of templates.
func (v *pageRequest) curve(name string, value float64) []float64 {
	points := v.history.note(name, value)
	values := make([]float64, len(points))
	for i, one := range points {
		values[i] = one.value
	}
	return values
}

// rate returns how fast a total grows for each second, and how fast it did in the last minutes. It is nil
// until there are two values, and when the total is unknown.
func (v *pageRequest) rate(name string, total *int64) (now *float64, before []float64) {
	if total == nil {
		return nil, nil
	}
	points := v.history.note(name, float64(*total))
	for i := 1; i < len(points); i++ {
		seconds := points[i].at.Sub(points[i-1].at).Seconds()
		before = append(before, max(0, points[i].value-points[i-1].value)/seconds) // a restart counts anew
	}
	if len(before) == 0 {
		return nil, nil
	}
	return &before[len(before)-1], before
}
