package sharedlogtest

import (
	"math/rand/v2"
	"time"

	"github.com/chronik-go/chronik/actors/config"
)

// Settings returns storage.sort_after and storage.sort_rate for a seed. The delays range from sorting at once
// to sorting on demand. At the lowest rate, a pass lasts long enough for faults to interrupt it.
func Settings(seed uint64) (after time.Duration, rate config.Size) {
	random := rand.New(rand.NewPCG(seed, 0x5027))
	delays := []time.Duration{time.Nanosecond, time.Second, 10 * time.Second, 0}
	rates := []config.Size{8 << 10, 1 << 20, config.Unlimited}
	return delays[random.IntN(len(delays))], rates[random.IntN(len(rates))]
}
