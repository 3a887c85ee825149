package show

import (
	"bytes"
	"encoding/json"
	"fmt"
	"io"
)

// Terminal is a writer that a user watches. The command line wraps its output in one after it has detected a
// terminal. Other writers get no colours, no truncated columns and no progress line.
type Terminal interface {
	io.Writer
	// Columns returns the current width, or 0 if it is unknown.
	Columns() int
}

// Printer writes the result of an operation or a command.
type Printer struct {
	JSON bool // Results are to be printed with Value.

	out      io.Writer
	terminal bool
	colours  bool
	width    func() int
}

// NewPrinter returns a printer that writes to out. It uses colours only if colours is set, out is a Terminal
// and the output is not JSON.
func NewPrinter(out io.Writer, asJSON, colours bool) *Printer {
	p := &Printer{JSON: asJSON, out: out, width: func() int { return 0 }}
	if terminal, ok := out.(Terminal); ok {
		p.terminal, p.colours, p.width = true, colours && !asJSON, terminal.Columns
	}
	return p
}

// Terminal reports whether the output goes to a terminal.
func (p *Printer) Terminal() bool { return p.terminal }

// Wording returns forPeople on a terminal, and forScripts otherwise. Scripts count fields and look for
// titles, so their text never changes once it is released.
func (p *Printer) Wording(forScripts, forPeople string) string {
	if p.terminal {
		return forPeople
	}
	return forScripts
}

// Value writes value as one indented JSON document, with terminal control characters escaped.
func (p *Printer) Value(value any) error {
	var document bytes.Buffer
	encoder := json.NewEncoder(&document)
	encoder.SetEscapeHTML(false)
	encoder.SetIndent("", "  ")
	if err := encoder.Encode(value); err != nil {
		return err
	}
	_, err := p.out.Write(EscapeJSON(document.Bytes()))
	return err
}

// Line writes one formatted line. The caller must pass untrusted values through Text.
func (p *Printer) Line(format string, values ...any) error {
	_, err := fmt.Fprintf(p.out, format+"\n", values...)
	return err
}

// Write passes bytes on as they are.
func (p *Printer) Write(bytes []byte) (int, error) { return p.out.Write(bytes) }

// Colours of a terminal, by what they mean.
const (
	bold   = "\x1b[1m"
	red    = "\x1b[31m"
	yellow = "\x1b[33m"
	plain  = "\x1b[0m"
)

// Bad colours text as an error.
func (p *Printer) Bad(text string) string { return p.paint(red, text) }

// Odd colours text as a warning.
func (p *Printer) Odd(text string) string { return p.paint(yellow, text) }

// Title marks a heading.
func (p *Printer) Title(text string) string { return p.paint(bold, text) }

func (p *Printer) paint(colour, text string) string {
	if !p.colours || text == "" {
		return text
	}
	return colour + text + plain
}
