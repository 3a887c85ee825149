package testcluster

import (
	"bytes"
	"slices"
	"strings"
	"sync"
	"testing"

	"github.com/rs/zerolog"
)

// Log collects output that a test can read while it is written. The zero value is ready for use.
type Log struct {
	// Limit bounds the log in bytes, by dropping the oldest lines. Zero keeps all lines, for tests that
	// search or count them.
	Limit int

	mu    sync.Mutex
	lines []byte
	cut   bool // the beginning is missing
}

// Write implements io.Writer.
func (l *Log) Write(line []byte) (int, error) {
	l.mu.Lock()
	defer l.mu.Unlock()
	if l.Limit > 0 && len(l.lines)+len(line) > l.Limit {
		half := l.lines[len(l.lines)/2:]
		l.lines, l.cut = bytes.Clone(half[bytes.IndexByte(half, '\n')+1:]), true
	}
	l.lines = append(l.lines, line...)
	return len(line), nil
}

// String returns the log as it was written.
func (l *Log) String() string {
	l.mu.Lock()
	defer l.mu.Unlock()
	return string(l.lines)
}

// Lines returns the lines that contain all of the parts.
func (l *Log) Lines(parts ...string) (found []string) {
	for line := range strings.Lines(l.String()) {
		if !slices.ContainsFunc(parts, func(part string) bool { return !strings.Contains(line, part) }) {
			found = append(found, strings.TrimSpace(line))
		}
	}
	return found
}

// Has reports whether a line contains all of the parts.
func (l *Log) Has(parts ...string) bool { return len(l.Lines(parts...)) > 0 }

// PrintIfFailed prints the log in a human-readable format if the test has failed.
func (l *Log) PrintIfFailed(t testing.TB) {
	l.mu.Lock()
	defer l.mu.Unlock()
	if !t.Failed() || len(l.lines) == 0 {
		return
	}
	var text strings.Builder
	if l.cut {
		text.WriteString("(the beginning is left out)\n")
	}
	console := zerolog.ConsoleWriter{Out: &text, NoColor: true, TimeFormat: "15:04:05.000"}
	for line := range bytes.Lines(l.lines) {
		if _, err := console.Write(line); err != nil {
			text.Write(line)
		}
	}
	t.Logf("the log of the broker:\n%s", &text)
}
