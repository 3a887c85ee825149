package schedule

import (
	"errors"
	"slices"
	"time"
)

// Choice is a fault that a step can inject. Users select faults by their kind K. I is the type of the
// function that injects the fault. Another name or weight gives the seeds another meaning.
type Choice[K ~string, I any] struct {
	Name   string
	Kind   K
	Weight int
	Inject I
}

// Kinds returns the kinds of some choices, each once, in the order of the choices.
func Kinds[K ~string, I any](choices []Choice[K, I]) (kinds []K) {
	for _, c := range choices {
		if !slices.Contains(kinds, c.Kind) {
			kinds = append(kinds, c.Kind)
		}
	}
	return kinds
}

// Without returns the choices that have none of the kinds.
func Without[K ~string, I any](choices []Choice[K, I], kinds ...K) []Choice[K, I] {
	isExcluded := func(c Choice[K, I]) bool { return slices.Contains(kinds, c.Kind) }
	return slices.DeleteFunc(slices.Clone(choices), isExcluded)
}

// ErrNoTarget is the usual error of a fault that is impossible at this moment.
var ErrNoTarget = errors.New("there is nothing that the fault could hit")

// InjectFirst injects the first of the seed's choices that is possible at this moment. It returns nil if none
// is. try injects a choice and says how long it should last, or returns an error if it is impossible.
func InjectFirst[K ~string, I any](c Chooser, choices []Choice[K, I],
	try func(Choice[K, I]) (Fault, time.Duration, error),
) (Fault, time.Duration) {
	for _, choice := range Rank(c, choices, func(c Choice[K, I]) (string, int) { return c.Name, c.Weight }) {
		if fault, lasts, err := try(choice); err == nil {
			return fault, lasts
		}
	}
	return nil, 0
}
