package schedule

import (
	"slices"
	"testing"
)

func TestShrinkFindsTheFaultsThatAreNeeded(t *testing.T) {
	for _, needed := range [][]int{nil, {7}, {1, 10}, {2, 5, 9}} {
		got := Shrink([]int{4, 1, 2, 3, 5, 6, 7, 8, 9, 10}, func(enabled []int) bool {
			return !slices.ContainsFunc(needed, func(number int) bool { return !slices.Contains(enabled, number) })
		})
		if !slices.Equal(got, needed) {
			t.Errorf("got %v, want %v", got, needed)
		}
	}
}
