package broker

import (
	"testing"

	"github.com/chronik-go/chronik/actors/config"
	"github.com/chronik-go/chronik/internal/capacity"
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

// The counts are those at which release 0.4.0 passes its memory limit, in containers of 256 and 512 MiB.
func TestTheReplicasThatFittedAreStillAccepted(t *testing.T) {
	for limit, fitted := range map[int64]int64{154 << 20: 7_900, 307 << 20: 16_500} {
		if got := defaultStateMemory(limit) / capacity.ReplicaBytes; got < fitted {
			t.Errorf("%d MiB take %d replicas, want at least %d", limit>>20, got, fitted)
		}
	}
}
