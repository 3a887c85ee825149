package jq

import (
	"context"
	"errors"
	"time"
)

// Limits bound the evaluation of all expressions for one record.
type Limits struct {
	Bytes int64         // The budget for memory and work; see the package comment. At most 1 GiB.
	Time  time.Duration // The time of the evaluation, without its pauses.
}

// ErrLimit is the result of an evaluation that has exceeded its Limits. Other records may still succeed.
var ErrLimit = errors.New("the evaluation exceeds its limit of time or memory")

const (
	instructionBytes = 96 // An instruction may add an entry to the stacks of gojq, which grow by copying.
	clockInterval    = 8  // The clock is read after this many instructions.
	// minIntervals is how many slow intervals it takes to exceed the time, so that one stall of the process
	// fails no record.
	minIntervals = 4
)

// meter keeps the budget of one record. It is the context of gojq, which calls Done before each instruction.
type meter struct {
	context.Context
	limits Limits
	pause  func() // It may be nil.
	closed chan struct{}

	bytesLeft    int64
	timeLeft     time.Duration
	clock        time.Time
	instructions int
	err          error // Once it is set, no instruction runs, so an expression cannot catch it.
}

func newMeter(limits Limits, pause func()) *meter {
	m := &meter{Context: context.Background(), limits: limits, pause: pause, closed: make(chan struct{})}
	close(m.closed)
	return m
}

// reset begins the budget of the next record.
func (m *meter) reset() {
	m.bytesLeft, m.timeLeft, m.clock, m.instructions, m.err = m.limits.Bytes, m.limits.Time, time.Now(), 0, nil
}

// Done charges one instruction, and returns a closed channel if the evaluation must end.
func (m *meter) Done() <-chan struct{} {
	if m.instructions++; m.instructions%clockInterval == 0 {
		m.readClock()
	}
	if m.charge(instructionBytes) != nil {
		return m.closed
	}
	return nil
}

// Err returns why the evaluation must end, or nil.
func (m *meter) Err() error { return m.err }

func (m *meter) readClock() {
	now := time.Now()
	if m.timeLeft -= min(now.Sub(m.clock), m.limits.Time/minIntervals); m.timeLeft <= 0 {
		m.fail(ErrLimit)
	}
	if m.clock = now; m.pause != nil {
		m.pause()
		m.clock = time.Now()
	}
}

// charge takes bytes from the budget. It returns the error that has ended the evaluation, if any. Estimates
// are floating-point numbers so that their products cannot overflow.
func (m *meter) charge(bytes float64) error {
	if bytes <= float64(m.bytesLeft) {
		m.bytesLeft -= int64(bytes)
	} else {
		m.fail(ErrLimit)
	}
	return m.err
}

func (m *meter) fail(err error) {
	if m.err == nil {
		m.err = err
	}
}
