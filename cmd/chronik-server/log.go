package main

import (
	"bytes"
	"io"
	"os"
	"time"

	"github.com/mattn/go-isatty"
	"github.com/rs/zerolog"

	"github.com/chronik-go/chronik/internal/redact"
	"github.com/chronik-go/chronik/internal/show"
)

// newLogger writes readable lines if w is a terminal and JSON otherwise. The level is that of the whole
// process, so that it can be changed while the process runs. The recent log, which may be nil, gets JSON.
// Secrets in URLs reach neither of them, and nor do characters that a terminal would interpret.
func newLogger(w io.Writer, recent *recentLog, level string) zerolog.Logger {
	zerolog.SetGlobalLevel(mustParseLevel(level))
	return zerolog.New(logWriter(w, recent)).With().Timestamp().Logger()
}

func mustParseLevel(level string) zerolog.Level {
	parsed, err := zerolog.ParseLevel(level)
	if err != nil {
		panic("BUG: log level was validated: " + err.Error())
	}
	return parsed
}

func logWriter(w io.Writer, recent *recentLog) io.Writer {
	if file, ok := w.(*os.File); ok && isatty.IsTerminal(file.Fd()) {
		w = zerolog.ConsoleWriter{Out: w, TimeFormat: time.TimeOnly + ".000"}
	}
	if recent != nil {
		w = zerolog.MultiLevelWriter(w, recent)
	}
	return redact.Writer(escapingWriter{w})
}

// escapingWriter escapes the control and direction characters that zerolog leaves in JSON strings. Clients
// choose many of those strings, such as their ids.
type escapingWriter struct{ to io.Writer }

func (w escapingWriter) Write(line []byte) (int, error) {
	if _, err := w.to.Write(show.EscapeJSON(line)); err != nil {
		return 0, err
	}
	return len(line), nil
}

// maxLogWait is how long the command waits for each of its own log lines.
const maxLogWait = 3 * time.Second

// timeoutWriter keeps a log that hangs, on a full pipe or a hung disk, from holding up the exit. It reports
// no error, because zerolog would write that to the same standard error.
type timeoutWriter struct{ to io.Writer }

func (w timeoutWriter) Write(line []byte) (int, error) {
	line = bytes.Clone(line)
	written := make(chan struct{})
	go func() {
		defer close(written)
		_, _ = w.to.Write(line) // There is no other place for the error.
	}()
	select {
	case <-written:
	case <-time.After(maxLogWait):
	}
	return len(line), nil
}
