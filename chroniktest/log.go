package chroniktest

import (
	"bytes"
	"strings"
	"sync"
	"sync/atomic"

	"github.com/rs/zerolog"
)

// logLimit bounds the buffered log, in bytes. The oldest lines are dropped.
const logLimit = 1 << 20

// logBuffer keeps the log of all nodes until the test has failed or passed.
type logBuffer struct {
	mu    sync.Mutex
	lines []byte
	cut   bool // the beginning is missing
}

// logWriter writes the log of one run of a node, and discards it once the node is killed.
type logWriter struct {
	logBuffer *logBuffer
	ended     atomic.Bool
}

// Write implements io.Writer.
func (p *logWriter) Write(line []byte) (int, error) {
	if !p.ended.Load() {
		p.logBuffer.add(line)
	}
	return len(line), nil
}

func (j *logBuffer) add(line []byte) {
	j.mu.Lock()
	defer j.mu.Unlock()
	if len(j.lines)+len(line) > logLimit {
		half := j.lines[len(j.lines)/2:]
		j.lines = append([]byte(nil), half[bytes.IndexByte(half, '\n')+1:]...)
		j.cut = true
	}
	j.lines = append(j.lines, line...)
}

// text returns the log in a human-readable format.
func (j *logBuffer) text() string {
	j.mu.Lock()
	defer j.mu.Unlock()
	var text strings.Builder
	if j.cut {
		text.WriteString("(the beginning is left out)\n")
	}
	console := zerolog.ConsoleWriter{Out: &text, NoColor: true, TimeFormat: "15:04:05.000"}
	for line := range bytes.Lines(j.lines) {
		if _, err := console.Write(line); err != nil {
			text.Write(line)
		}
	}
	return text.String()
}

// logger returns a node's logger. The default level is info.
func (p *logWriter) logger(node int32, level string) zerolog.Logger {
	known, err := zerolog.ParseLevel(level)
	if err != nil || level == "" {
		known = zerolog.InfoLevel
	}
	return zerolog.New(p).Level(known).With().Timestamp().Int32("node", node).Logger()
}
