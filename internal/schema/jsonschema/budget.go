package jsonschema

import (
	"fmt"

	"github.com/chronik-go/chronik/internal/schema"
)

// Work is counted in steps and not in time, so that all machines reach the same verdict. A step is about one
// map lookup.
const (
	validationSteps        = 20_000
	validationStepsPerByte = 50
	maxAlternativeSteps    = 5_000_000
	comparisonSteps        = 5_000_000
	comparisonStepsPerByte = 20
	bytesPerStep           = 16 // of a string that is hashed or scanned
	maxPayloadDepth        = 1000
	maxRecursion           = 10_000
)

var errTooComplex = fmt.Errorf("%w: the schema requires too many steps", schema.ErrLimit)

// budget bounds one validation or comparison. Once err is set, all results are meaningless, and the entry
// point reports err instead.
type budget struct {
	steps int
	depth int
	err   error
}

// validationBudget is linear in the payload. Up to a limit, it also lets each part of the payload be tried
// against each part of the schema, as a long list of alternatives requires.
func validationBudget(schemaBytes, payloadBytes int) *budget {
	alternatives := min(int64(schemaBytes)*int64(payloadBytes), maxAlternativeSteps)
	steps := validationSteps + alternatives + validationStepsPerByte*int64(payloadBytes)
	return &budget{steps: int(min(steps, unlimited))}
}

// spend takes steps from the budget, and reports whether the work may continue.
func (b *budget) spend(steps int) bool {
	b.steps -= steps
	if b.err == nil && (b.steps < 0 || b.depth > maxRecursion) {
		b.err = errTooComplex
	}
	return b.err == nil
}

func (b *budget) spendOn(text string) bool { return b.spend(1 + len(text)/bytesPerStep) }

// enter begins a recursive call. The caller calls leave whatever the result.
func (b *budget) enter() bool {
	b.depth++
	return b.spend(2)
}

func (b *budget) leave() { b.depth-- }
