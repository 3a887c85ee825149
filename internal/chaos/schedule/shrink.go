package schedule

import "slices"

// Shrink returns the fewest of the suspects with which a run still fails, in ascending order. The suspects
// are the numbers of the steps that have fired in a failed run, the likeliest cause first. fails makes a run
// with only the given steps, and returns false without one once the caller's budget is spent. The result is
// that of its last call that has returned true, if there was one.
//
// The short schedules come first, because one fault is the cause most of the time: no fault, and each fault
// alone. Then Shrink leaves out ever smaller parts of the schedule, as delta debugging does.
func Shrink(suspects []int, fails func(enabled []int) bool) []int {
	if fails(nil) {
		return nil
	}
	for _, number := range suspects {
		if fails([]int{number}) {
			return []int{number}
		}
	}
	shortest := slices.Sorted(slices.Values(suspects))
	for size := len(shortest) / 2; size > 0; size /= 2 {
		for at := 0; at < len(shortest) && len(shortest) > 2; {
			rest := slices.Delete(slices.Clone(shortest), at, min(at+size, len(shortest)))
			if len(rest) > 0 && fails(rest) {
				shortest = rest
			} else {
				at += size
			}
		}
	}
	return shortest
}
