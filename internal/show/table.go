package show

import (
	"bytes"
	"fmt"
	"slices"
	"strings"
)

// gap is between two columns.
const gap = 2

// minColumnWidth is how narrow a column may become to make a table fit the terminal.
const minColumnWidth = 12

// Table collects rows and writes them in aligned columns, with numbers right-aligned. On a terminal that is
// too narrow, the widest columns are truncated. Other output is never truncated.
//
// Package tabwriter mismeasures wide characters. go-pretty aligns whole columns, not cells, and fits a table
// to a width by cutting off its last columns, so only the padding in line could be left to it.
type Table struct {
	printer *Printer
	titles  []string
	rows    [][]Cell
}

// Cell is one value of a table.
type Cell struct {
	text   string
	number bool
	mark   func(string) string // colours it
}

// Marked returns a cell in a colour: Marked("down", printer.Bad).
func Marked(value any, mark func(string) string) Cell {
	cell := cellOf(value)
	cell.mark = mark
	return cell
}

// Table begins a table with titles such as "TOPIC".
func (p *Printer) Table(titles ...string) *Table { return &Table{printer: p, titles: titles} }

// Row adds a row. Its values may be of any type; text is made safe for the terminal.
func (t *Table) Row(values ...any) {
	if len(values) != len(t.titles) {
		panic(fmt.Sprintf("BUG: a row has %d values, want %d", len(values), len(t.titles)))
	}
	row := make([]Cell, len(values))
	for i, value := range values {
		row[i] = cellOf(value)
	}
	t.rows = append(t.rows, row)
}

func cellOf(value any) Cell {
	switch value := value.(type) {
	case Cell:
		return value
	case int, int16, int32, int64, uint64, float64:
		return Cell{text: fmt.Sprint(value), number: true}
	}
	return Cell{text: Text(fmt.Sprint(value))}
}

// Right returns a right-aligned cell, for a formatted size or duration.
func Right(text string) Cell { return Cell{text: Text(text), number: true} }

// Optional returns a right-aligned cell with the formatted value, or with the placeholder if value is nil.
func Optional[T any](value *T, format func(T) string, placeholder string) Cell {
	if value == nil {
		return Right(placeholder)
	}
	return Right(format(*value))
}

// End writes the table.
func (t *Table) End() error {
	widths := t.widths()
	titles := make([]Cell, len(t.titles))
	for i, title := range t.titles {
		titles[i] = Cell{text: title, number: len(t.rows) > 0 && t.rows[0][i].number, mark: t.printer.Title}
	}
	var page bytes.Buffer // written at once, so that a table that is drawn again and again does not flicker
	for _, row := range append([][]Cell{titles}, t.rows...) {
		page.WriteString(line(row, widths))
		page.WriteByte('\n')
	}
	_, err := t.printer.out.Write(page.Bytes())
	return err
}

func line(row []Cell, widths []int) string {
	var b strings.Builder
	for i, cell := range row {
		text := Cut(cell.text, widths[i])
		blank := strings.Repeat(" ", widths[i]-Width(text))
		if cell.mark != nil {
			text = cell.mark(text)
		}
		switch last := i == len(row)-1; {
		case cell.number:
			b.WriteString(blank + text)
		case last:
			b.WriteString(text)
		default:
			b.WriteString(text + blank)
		}
		if i < len(row)-1 {
			b.WriteString(strings.Repeat(" ", gap))
		}
	}
	return strings.TrimRight(b.String(), " ")
}

// widths returns the columns that each value may take.
func (t *Table) widths() []int {
	widths, total := make([]int, len(t.titles)), -gap
	for i, title := range t.titles {
		widths[i] = Width(title)
		for _, row := range t.rows {
			widths[i] = max(widths[i], Width(row[i].text))
		}
		total += widths[i] + gap
	}
	available := t.printer.width()
	if available == 0 {
		return widths
	}
	for ; total > available; total-- {
		widest := slices.Index(widths, slices.Max(widths))
		if widths[widest] <= minColumnWidth {
			break // it stays too wide: the terminal wraps it
		}
		widths[widest]--
	}
	return widths
}
