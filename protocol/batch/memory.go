package batch

import (
	"runtime"
	"runtime/debug"
	"sync"
	"time"

	"github.com/chronik-go/chronik/internal/liveness"
)

// A few bytes of a batch can ask for megabytes: a codec's window or block, a record, its headers. All readers
// of a process take that memory from one budget, which follows from the memory limit of the process.
//
//	a reader takes up to   if
//	freeBytes              it needs them
//	sharedBytes            it has one of a few turns
//	the whole budget       it also has the only large turn
//
// A reader keeps its turns until it ends, and the one with the large turn waits for nothing, so readers
// cannot block each other for good. The turns are channels, and not a semaphore with weights, because
// goroutines in different testing/synctest bubbles must not wake each other in any other way.
const (
	freeBytes   = 1 << 20
	sharedBytes = 12 << 20
	maxTurns    = 256
	maxBudget   = 1 << 30

	// These divisors give the large turn, and all shared turns together, their part of the memory limit.
	largePart  = 4
	sharedPart = 8
)

var (
	// Produce requests have turns of their own, because the callbacks of other readers may be slow.
	producerTurns = make(chan struct{}, maxTurns)
	readerTurns   = make(chan struct{}, maxTurns)
	largeTurn     = make(chan struct{}, 1)
)

// budget reads the memory limit when the first batch needs it, and takes away the turns that do not fit.
var budget = sync.OnceValue(func() int {
	limit := debug.SetMemoryLimit(-1) // A negative value only reads it.
	turns := min(max(limit/sharedPart/sharedBytes/2, 2), int64(2*runtime.GOMAXPROCS(0)), maxTurns)
	for range maxTurns - turns {
		producerTurns <- struct{}{}
		readerTurns <- struct{}{}
	}
	return int(min(max(limit/largePart, 2*sharedBytes), maxBudget))
})

// allowance is the memory that one reader has taken.
type allowance struct {
	turns         chan struct{}
	bytes         int
	shared, large bool // It has such a turn.
}

// take adds some bytes, and may wait for a turn. It returns false if they would exceed the budget.
func (a *allowance) take(bytes int) bool {
	total := a.bytes + bytes
	if total > freeBytes && total > budget() {
		return false
	}
	if total > freeBytes && !a.shared {
		a.shared = awaitTurn(a.turns)
	}
	if total > sharedBytes && !a.large {
		a.large = awaitTurn(largeTurn)
	}
	a.bytes = total
	return true
}

// grow is take for a buffer that needs more bytes than were taken for it so far.
func (a *allowance) grow(taken *int, need int) bool {
	if need > *taken {
		if !a.take(need - *taken) {
			return false
		}
		*taken = need
	}
	return true
}

func (a *allowance) release() {
	if a.large {
		<-largeTurn
	}
	if a.shared {
		<-a.turns
	}
	a.bytes, a.shared, a.large = 0, false, false
}

// awaitTurn returns true once the caller has a turn. The wait is no hang, since other readers are working.
func awaitTurn(turns chan struct{}) bool {
	select {
	case turns <- struct{}{}:
		return true
	default:
	}
	for tick := time.Tick(time.Second); ; liveness.Advance() {
		select {
		case turns <- struct{}{}:
			return true
		case <-tick:
		}
	}
}
