package chroniktest

import (
	"fmt"
	"slices"
	"testing"
)

// maxShrinkRuns bounds the runs that look for a shorter schedule.
const maxShrinkRuns = 60

// shrink returns the failed run with the fewest faults that it finds. Each failed run prints the test's
// errors again, so the short schedules come first: no fault, and each fault alone. Then it leaves out ever
// smaller parts of the schedule, as delta debugging does.
func (c *campaign) shrink(t *testing.T, failed outcome) outcome {
	t.Helper()
	if variable(faultsVariable) != "" { // The user has chosen the faults.
		return failed
	}
	runs := 0
	fails := func(enabled []int) bool {
		if runs++; runs > maxShrinkRuns {
			return false
		}
		name := fmt.Sprintf("seed=%d,faults=%s", failed.seed, formatFaults(enabled))
		result := c.run(t, name, &chaosRun{seed: failed.seed, enabled: enabled, shrinking: true})
		if result.failed {
			failed = result
		}
		return result.failed
	}
	if fails(nil) {
		return failed
	}
	failed.enabled = failed.firedNumbers()
	if !slices.ContainsFunc(failed.enabled, func(number int) bool { return fails([]int{number}) }) {
		for size := len(failed.enabled) / 2; size > 0; size /= 2 {
			for at := 0; at < len(failed.enabled) && len(failed.enabled) > 2; {
				rest := slices.Delete(slices.Clone(failed.enabled), at, min(at+size, len(failed.enabled)))
				if len(rest) == 0 || !fails(rest) {
					at += size
				}
			}
		}
	}
	return failed
}

func (o outcome) firedNumbers() (numbers []int) {
	for _, step := range o.fired {
		numbers = append(numbers, step.number)
	}
	return numbers
}
