package exporter

import (
	"bufio"
	"io"
	"strconv"
	"strings"
	"unicode/utf8"
)

// text writes metrics in the text format of Prometheus, line by line. All of them are gauges. A failed write
// is reported by flush. The Prometheus library would allocate twenty times as much for a large scrape: see
// BenchmarkLibrary.
type text struct {
	to   *bufio.Writer
	name string // of the family that is being written
	line []byte
}

func newText(to io.Writer) *text { return &text{to: bufio.NewWriterSize(to, 64<<10)} }

// family begins a metric.
func (t *text) family(name, help string) {
	t.name = name
	t.line = append(append(append(append(t.line[:0], "# HELP "...), name...), ' '), help...)
	t.line = append(append(append(t.line, "\n# TYPE "...), name...), " gauge\n"...)
	t.write()
}

// series begins a line.
func (t *text) series() { t.line = append(append(t.line[:0], t.name...), '{') }

// label adds a label. Its value has been escaped.
func (t *text) label(name, value string) {
	t.begin(name)
	t.line = append(append(t.line, value...), '"')
}

// number adds a label that is a number.
func (t *text) number(name string, value int32) {
	t.begin(name)
	t.line = append(strconv.AppendInt(t.line, int64(value), 10), '"')
}

func (t *text) begin(label string) {
	if t.line[len(t.line)-1] != '{' {
		t.line = append(t.line, ',')
	}
	t.line = append(append(t.line, label...), '=', '"')
}

// is ends the line with its value.
func (t *text) is(value int64) {
	if last := len(t.line) - 1; t.line[last] == '{' {
		t.line = t.line[:last]
	} else {
		t.line = append(t.line, '}')
	}
	t.line = append(strconv.AppendInt(append(t.line, ' '), value, 10), '\n')
	t.write()
}

// seconds ends the line with a time that is given in milliseconds.
func (t *text) seconds(ms int64) {
	t.line = append(strconv.AppendFloat(append(t.line, '}', ' '), float64(ms)/1000, 'f', -1, 64), '\n')
	t.write()
}

func (t *text) write() { _, _ = t.to.Write(t.line) } // the writer keeps the error for flush

func (t *text) flush() error { return t.to.Flush() }

var escapes = strings.NewReplacer(`\`, `\\`, `"`, `\"`, "\n", `\n`)

// escaped returns a name as the value of a label. Prometheus refuses a whole page for one byte that is no
// UTF-8, and clients may call their groups as they like; such a byte is shown as \xff.
func escaped(name string) string {
	if utf8.ValidString(name) {
		return escapes.Replace(name)
	}
	var b strings.Builder
	for len(name) > 0 {
		r, size := utf8.DecodeRuneInString(name)
		if r == utf8.RuneError && size == 1 {
			b.WriteString(`\\x` + strconv.FormatUint(uint64(name[0]), 16))
		} else {
			b.WriteString(escapes.Replace(name[:size]))
		}
		name = name[size:]
	}
	return b.String()
}
