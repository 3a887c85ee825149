package chaos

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
	for want, flags := range map[string]struct {
		without []string
		hasOwn  bool
	}{
		"33d54c7d": {nil, false}, "2671f63a": {nil, true}, "848e8ef8": {[]string{"Nodes", "kills"}, true},
	} {
		allowed, err := choicesWithout(flags.without, flags.hasOwn)
		if err != nil {
			t.Fatal(err)
		}
		tried := crc32.NewIEEE()
		for i := range 200 * 12 {
			choose := schedule.Chooser{Seed: 1 + i/12, Step: 1 + i%12}
			schedule.InjectFirst(choose, allowed, func(c choice) (schedule.Fault, time.Duration, error) {
				fmt.Fprintln(tried, c.Name)
				return nil, 0, schedule.ErrNoTarget
			})
		}
		if got := fmt.Sprintf("%08x", tried.Sum32()); got != want {
			t.Errorf("%+v: got %s, want %s", flags, got, want)
		}
	}
}
