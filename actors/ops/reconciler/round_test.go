package reconciler

import (
	"testing"
	"time"

	"github.com/chronik-go/chronik/actors/metadata/image"
	"github.com/chronik-go/chronik/actors/metadata/placement"
)

func TestALastingGrowthObstacleSlowsTheRounds(t *testing.T) {
	a := &Actor{report: Report{Obstacles: []placement.Obstacle{{Node: -1, Growth: true}}}}
	a.usage.told = a.report
	for quiet, want := range map[time.Duration]time.Duration{
		0: 3 * time.Second, 12 * time.Second: 12 * time.Second, time.Hour: 30 * time.Second,
	} {
		if got := a.pause(placement.Input{Image: image.New()}, a.changed.Add(quiet)); got != want {
			t.Errorf("%v after a change: got %v, want %v", quiet, got, want)
		}
	}
}
