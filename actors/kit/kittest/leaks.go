package kittest

import (
	"fmt"
	"os"
	"testing"
	"time"

	"go.uber.org/goleak"
)

// NoLeaks fails the test if any goroutine keeps running that the options do not exempt.
func NoLeaks(t testing.TB, options ...goleak.Option) {
	t.Helper()
	if err := leaks(options...); err != nil {
		t.Error(err)
	}
}

// VerifyMain runs the tests of a package and ends the process. They fail if they leave goroutines behind.
func VerifyMain(m *testing.M) {
	code := m.Run()
	if code == 0 {
		if err := leaks(); err != nil {
			fmt.Fprintln(os.Stderr, "after all tests:", err)
			code = 1
		}
	}
	os.Exit(code)
}

// leaks tries until the Deadline. goleak by itself waits for less than half a second, and on a busy machine a
// goroutine that has only to return may not run for as long.
func leaks(options ...goleak.Option) error {
	for until := time.Now().Add(Deadline); ; {
		if err := goleak.Find(options...); err == nil || time.Now().After(until) {
			return err
		}
	}
}
