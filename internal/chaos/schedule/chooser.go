package schedule

import (
	"cmp"
	"fmt"
	"math"
	"slices"
	"time"

	"github.com/cespare/xxhash/v2"
)

// Chooser makes the random choices of one step of a schedule.
type Chooser struct{ Seed, Step int }

// Fraction returns a number between 0 and 1, exclusive.
func (c Chooser) Fraction(label string) float64 {
	hash := xxhash.Sum64String(fmt.Sprint(c.Seed, " ", c.Step, " ", label))
	return (float64(hash>>12) + 0.5) / (1 << 52)
}

// Number returns a number from least to most, inclusive.
func (c Chooser) Number(label string, least, most int) int {
	return least + int(c.Fraction(label)*float64(most-least+1))
}

// Duration returns a round duration from least to most.
func (c Chooser) Duration(label string, least, most time.Duration) time.Duration {
	const resolution = 10
	return (least + time.Duration(c.Fraction(label)*float64(most-least))).Round(least / resolution)
}

// TwoNodes chooses two of the ids from 1 to count, which differ unless count is 1.
func (c Chooser) TwoNodes(count int) (first, second int32) {
	index := c.Number("node", 0, count-1)
	other := (index + c.Number("other node", 1, max(count-1, 1))) % count
	return int32(index + 1), int32(other + 1)
}

// Rank sorts candidates by weighted rendezvous hashing. A candidate comes first with a probability in
// proportion to its weight, and the order of two candidates does not depend on which others there are.
func Rank[T any](c Chooser, candidates []T, describe func(T) (name string, weight int)) []T {
	score := func(candidate T) float64 {
		name, weight := describe(candidate)
		return -math.Log(c.Fraction("rank "+name)) / float64(weight)
	}
	byScore := func(a, b T) int { return cmp.Compare(score(a), score(b)) }
	return slices.SortedFunc(slices.Values(candidates), byScore)
}

// Choose returns one of the candidates, all of which are equally likely. ok is false if there is none.
func Choose[T any](c Chooser, candidates []T, name func(T) string) (chosen T, ok bool) {
	if len(candidates) == 0 {
		return chosen, false
	}
	return Rank(c, candidates, func(candidate T) (string, int) { return name(candidate), 1 })[0], true
}
