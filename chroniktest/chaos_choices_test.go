package chroniktest

import (
	"fmt"
	"hash/crc32"
	"testing"
	"time"

	"github.com/chronik-go/chronik/internal/chaos/schedule"
)

// Users keep seeds that have found their bugs. The checksums are those of release 0.5.0, and cover the order
// in which each step tries the faults.
func TestSeedsKeepTheirMeaning(t *testing.T) {
	for want, p := range map[string]plan{
		"80665753": {},
		"970d9762": {with: []FaultKind{ProgramStops, SaveErrors}},
		"1c54d854": {with: []FaultKind{ProgramStops, SaveErrors}, without: []FaultKind{NodeKills, SaveErrors}},
	} {
		tried := crc32.NewIEEE()
		for i := range 200 * defaultFaults {
			choose := schedule.Chooser{Seed: 1 + i/defaultFaults, Step: 1 + i%defaultFaults}
			schedule.InjectFirst(choose, p.choices(), func(c choice) (schedule.Fault, time.Duration, error) {
				fmt.Fprintln(tried, c.Name)
				return nil, 0, schedule.ErrNoTarget
			})
		}
		if got := fmt.Sprintf("%08x", tried.Sum32()); got != want {
			t.Errorf("with %q, without %q: got %s, want %s", p.with, p.without, got, want)
		}
	}
}
