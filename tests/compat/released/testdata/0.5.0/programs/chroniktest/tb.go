package chroniktest_test

import (
	"context"
	"fmt"
	"runtime"
	"slices"
	"strings"
	"testing"
	"time"
)

// run is a test inside a test, or inside an example, which has none.
type run struct {
	testing.TB
	context  context.Context
	cleanups []func()
	failed   bool
	output   []string
}

func (r *run) Helper() {}

func (r *run) Context() context.Context { return r.context }

func (r *run) Cleanup(f func()) { r.cleanups = append(r.cleanups, f) }

func (r *run) Failed() bool { return r.failed }

func (r *run) Skipped() bool { return false }

func (r *run) Logf(format string, values ...any) {
	r.output = append(r.output, fmt.Sprintf(format, values...))
}

func (r *run) Errorf(format string, values ...any) {
	r.Logf(format, values...)
	r.failed = true
}

func (r *run) Fatalf(format string, values ...any) {
	r.Errorf(format, values...)
	runtime.Goexit()
}

func (r *run) Fatal(values ...any) { r.Fatalf("%s", fmt.Sprintln(values...)) }

// tried runs a test as package testing does, and returns what became of it. The context of that test ends
// when patience has run out.
func tried(test func(t testing.TB)) *run {
	ctx, cancel := context.WithTimeout(context.Background(), patience)
	r := &run{context: ctx}
	done := make(chan struct{})
	go func() {
		defer close(done)
		defer func() {
			cancel()
			for _, f := range slices.Backward(r.cleanups) {
				f()
			}
		}()
		test(r)
	}()
	<-done
	return r
}

// inTest runs the test of an example, and prints why it has failed.
func inTest(test func(t testing.TB)) {
	if r := tried(test); r.failed {
		fmt.Println(strings.Join(r.output, "\n"))
	}
}

// patience is the deadline against hangs.
const patience = 3 * time.Minute

// receive returns the next value of a channel, or ends the test when patience has run out.
func receive[T any](t testing.TB, from <-chan T) (value T) {
	t.Helper()
	select {
	case value = <-from:
	case <-time.After(patience):
		t.Fatalf("got no %T within %v", value, patience)
	}
	return value
}
