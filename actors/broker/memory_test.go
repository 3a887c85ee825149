package broker

import (
	"testing"

	"github.com/chronik-go/chronik/actors/config"
)

func TestRequestsTakeAPartOfTheMemory(t *testing.T) {
	defaults := config.Default().Limits
	for _, limit := range []config.Size{64 << 20, 307 << 20, 600 << 20, 1 << 30, 16 << 30} {
		got := fitLimits(defaults, limit)
		if most := got.RequestMemory + got.RequestMemory/2 + 2*got.RequestBytes; most > limit*3/4 {
			t.Errorf("requests may hold %s of %s", most, limit)
		}
		if got.RequestBytes > got.RequestMemory || got.ConnectionMemory > got.RequestMemory {
			t.Errorf("with %s the limits contradict each other: %+v", limit, got)
		}
		if limit >= 1<<30 && got != defaults {
			t.Errorf("%s are enough for the defaults: got %+v", limit, got)
		}
	}
}
