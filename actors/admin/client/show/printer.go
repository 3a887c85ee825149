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

// Printer writes the answer of a command to standard output.
type Printer struct {
	JSON bool // the answer is for a program

	out      io.Writer
	terminal bool
	colours  bool
	width    func() int
}

// NewPrinter writes to out. Without colours a terminal gets none, as with NO_COLOR.
func NewPrinter(out io.Writer, asJSON, colours bool) *Printer {
	p := &Printer{JSON: asJSON, out: out, width: func() int { return 0 }}
	if terminal, ok := out.(Terminal); ok {
		p.terminal, p.colours, p.width = true, colours && !asJSON, terminal.Columns
	}
	return p
}

// Terminal tells whether a person is looking.
func (p *Printer) Terminal() bool { return p.terminal }

// Value writes a value as one JSON document, which is safe to look at too.
func (p *Printer) Value(value any) error {
	var document bytes.Buffer
	encoder := json.NewEncoder(&document)
	encoder.SetEscapeHTML(false)
	encoder.SetIndent("", "  ")
	if err := encoder.Encode(value); err != nil {
		return err
	}
	_, err := p.out.Write(inert(document.Bytes()))
	return err
}

// Line writes one line of text for people. Text of others goes through Text before.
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

// Bad marks what needs attention.
func (p *Printer) Bad(text string) string { return p.paint(red, text) }

// Odd marks what is worth a look.
func (p *Printer) Odd(text string) string { return p.paint(yellow, text) }

// Title marks a heading.
func (p *Printer) Title(text string) string { return p.paint(bold, text) }

func (p *Printer) paint(colour, text string) string {
	if !p.colours || text == "" {
		return text
	}
	return colour + text + plain
}
