package chroniktest

import (
	"cmp"
	"fmt"
	"math"
	"slices"
	"time"

	"github.com/cespare/xxhash/v2"
)

// chooser makes the random choices of one step of a schedule. Each choice is a hash of the seed, the step and
// a label, and not the next number of a generator. So it stays the same when other steps are left out.
type chooser struct{ seed, step int }

// fraction returns a number between 0 and 1, exclusive.
func (c chooser) fraction(label string) float64 {
	hash := xxhash.Sum64String(fmt.Sprint(c.seed, " ", c.step, " ", label))
	return (float64(hash>>12) + 0.5) / (1 << 52)
}

// number returns a number from least to most, inclusive.
func (c chooser) number(label string, least, most int) int {
	return least + int(c.fraction(label)*float64(most-least+1))
}

// duration returns a round duration from least to most.
func (c chooser) duration(label string, least, most time.Duration) time.Duration {
	const resolution = 10
	return (least + time.Duration(c.fraction(label)*float64(most-least))).Round(least / resolution)
}

// rank sorts candidates by weighted rendezvous hashing. A candidate comes first with a probability in
// proportion to its weight, and the order of two candidates does not depend on which others there are.
func rank[T any](c chooser, candidates []T, describe func(T) (name string, weight int)) []T {
	score := func(candidate T) float64 {
		name, weight := describe(candidate)
		return -math.Log(c.fraction("rank "+name)) / float64(weight)
	}
	byScore := func(a, b T) int { return cmp.Compare(score(a), score(b)) }
	return slices.SortedFunc(slices.Values(candidates), byScore)
}

// choose returns one of the candidates, all of which are equally likely. ok is false if there is none.
func choose[T any](c chooser, candidates []T, name func(T) string) (chosen T, ok bool) {
	if len(candidates) == 0 {
		return chosen, false
	}
	return rank(c, candidates, func(candidate T) (string, int) { return name(candidate), 1 })[0], true
}
