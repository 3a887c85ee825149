package schedule

import (
	"fmt"
	"slices"
	"strings"
	"sync"
	"time"
)

const (
	// maxEvents bounds the events of a timeline. Later ones are only counted.
	maxEvents = 500
	// Of the output between two events, a timeline keeps the first and the last lines. The last ones have room
	// for a stack trace.
	firstLines, lastLines = 3, 12
)

// Timeline records what a run has done to the cluster and the programs, beside what the programs have
// printed. It is safe for concurrent use.
type Timeline struct {
	Begun time.Time
	// OnLine, if set, hears every line, also those that the timeline does not keep.
	OnLine func(Line)

	mu      sync.Mutex
	lines   []Line
	events  int
	output  int // counts the lines that are kept since the last event
	omitted int // counts the events past maxEvents
}

// Line is an event, or a line of a program's output.
type Line struct {
	Seconds float64 `json:"seconds"`
	Source  string  `json:"source,omitempty"` // has printed the text; empty for an event
	Text    string  `json:"text"`
	Repeats int     `json:"repeats,omitempty"` // counts the equal lines that have followed at once
	Skipped int     `json:"skipped,omitempty"` // counts the lines of output that are left out after this one
}

// String formats the line without a final line break.
func (l Line) String() string {
	text := fmt.Sprintf("%9.3fs  %s", l.Seconds, l.Text)
	if l.Source != "" {
		text = fmt.Sprintf("%9.3fs      %s | %s", l.Seconds, l.Source, l.Text)
	}
	if l.Repeats > 0 {
		text += fmt.Sprintf(" (%d times)", l.Repeats+1)
	}
	if l.Skipped > 0 {
		text += fmt.Sprintf("\n%16s... %d more lines", "", l.Skipped)
	}
	return text
}

// Add records an event.
func (t *Timeline) Add(format string, values ...any) {
	t.add(Line{Text: fmt.Sprintf(format, values...)})
}

// Output records a line that source has printed.
func (t *Timeline) Output(source, text string) { t.add(Line{Source: source, Text: text}) }

func (t *Timeline) add(line Line) {
	line.Seconds = time.Since(t.Begun).Round(time.Millisecond).Seconds()
	if t.OnLine != nil {
		t.OnLine(line)
	}
	t.mu.Lock()
	defer t.mu.Unlock()
	switch last := len(t.lines) - 1; {
	case last >= 0 && t.lines[last].Source == line.Source && t.lines[last].Text == line.Text:
		t.lines[last].Repeats++
	case line.Source != "" && t.output == firstLines+lastLines:
		oldest := len(t.lines) - lastLines
		t.lines[oldest-1].Skipped += 1 + t.lines[oldest].Repeats
		t.lines = append(slices.Delete(t.lines, oldest, oldest+1), line)
	case line.Source != "":
		t.lines, t.output = append(t.lines, line), t.output+1
	case t.events == maxEvents:
		t.omitted++
	default:
		t.lines, t.events, t.output = append(t.lines, line), t.events+1, 0
	}
}

// Lines returns a copy of the lines.
func (t *Timeline) Lines() []Line {
	t.mu.Lock()
	defer t.mu.Unlock()
	lines := slices.Clone(t.lines)
	if t.omitted > 0 {
		last := lines[len(lines)-1]
		lines = append(lines, Line{Seconds: last.Seconds, Text: fmt.Sprintf("and %d later events", t.omitted)})
	}
	return lines
}

// String formats the lines, each with a line break.
func (t *Timeline) String() string {
	var text strings.Builder
	for _, line := range t.Lines() {
		fmt.Fprintln(&text, line)
	}
	return text.String()
}
