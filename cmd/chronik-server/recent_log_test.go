package main

import (
	"bytes"
	"fmt"
	"testing"
)

// The last lines of the log are kept whole, in order, and in bounded memory.
func TestRecentLinesAreKept(t *testing.T) {
	var log recentLog
	fmt.Fprintln(&log, "first")
	if got := string(log.Lines()); got != "first\n" {
		t.Errorf("got %q", got)
	}
	const lines = 100_000
	for i := range lines {
		fmt.Fprintf(&log, "line %d\n", i)
	}
	got := bytes.Split(bytes.TrimSuffix(log.Lines(), []byte("\n")), []byte("\n"))
	if size := len(log.Lines()); size > recentBytes || size < recentBytes-20 || cap(log.lines) > 2*recentBytes {
		t.Errorf("got %d bytes in a buffer of %d", size, cap(log.lines))
	}
	for i, line := range got {
		if want := fmt.Sprintf("line %d", lines-len(got)+i); string(line) != want {
			t.Fatalf("got %q, want %q", line, want)
		}
	}
	long := bytes.Repeat([]byte("x"), 2*recentBytes)
	if n, err := log.Write(long); n != len(long) || err != nil || len(log.Lines()) > recentBytes {
		t.Errorf("a line that is too long: got %d, %v", n, err)
	}
}
