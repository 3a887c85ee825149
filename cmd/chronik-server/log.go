package main

import (
	"io"
	"os"
	"time"

	"github.com/mattn/go-isatty"
	"github.com/rs/zerolog"

	"github.com/chronik-go/chronik/internal/redact"
)

// newLogger writes readable lines if w is a terminal and JSON otherwise. The level is that of the whole
// process, so that it can be changed while the process runs. The recent log, which may be nil, gets JSON.
// Secrets in URLs reach neither of them.
func newLogger(w io.Writer, recent *recentLog, level string) zerolog.Logger {
	parsed, err := zerolog.ParseLevel(level)
	if err != nil {
		panic("BUG: log level was validated: " + err.Error())
	}
	if file, ok := w.(*os.File); ok && isatty.IsTerminal(file.Fd()) {
		w = zerolog.ConsoleWriter{Out: w, TimeFormat: time.TimeOnly}
	}
	zerolog.SetGlobalLevel(parsed)
	if recent != nil {
		w = zerolog.MultiLevelWriter(w, recent)
	}
	return zerolog.New(redact.Writer(w)).With().Timestamp().Logger()
}
