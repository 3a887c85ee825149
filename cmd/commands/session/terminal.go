package session

import (
	"io"
	"os"

	"github.com/mattn/go-isatty"
	"golang.org/x/term"

	"github.com/chronik-go/chronik/actors/config"
	"github.com/chronik-go/chronik/internal/show"
)

// NewPrinter returns a printer for standard output. It uses colours on a terminal unless NO_COLOR is set.
func (w *World) NewPrinter(asJSON bool) *show.Printer {
	return show.NewPrinter(markTerminal(w.Stdout), asJSON, config.Variable(w.Environ, "NO_COLOR") == "")
}

// markTerminal returns w as a show.Terminal if it is a terminal, and unchanged otherwise.
func markTerminal(w io.Writer) io.Writer {
	if file, ok := w.(*os.File); ok && isatty.IsTerminal(file.Fd()) {
		return terminal{file}
	}
	return w
}

type terminal struct{ *os.File }

// Columns implements show.Terminal.
func (t terminal) Columns() int {
	columns, _, err := term.GetSize(int(t.Fd()))
	if err != nil {
		return 0
	}
	return columns
}
