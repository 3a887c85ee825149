package chroniktest

import (
	"fmt"
	"strings"
	"sync"
	"time"
)

// maxTimeline bounds the lines of a timeline. Later events are only counted.
const maxTimeline = 500

// timeline records what a test has done to its broker and its programs, for the report of a failure.
type timeline struct {
	begun time.Time

	mu      sync.Mutex
	events  []event
	omitted int
}

type event struct {
	at      time.Duration
	text    string
	repeats int // counts the equal events that have followed at once
}

func (l *timeline) add(format string, values ...any) {
	l.mu.Lock()
	defer l.mu.Unlock()
	text := fmt.Sprintf(format, values...)
	switch last := len(l.events) - 1; {
	case last >= 0 && l.events[last].text == text:
		l.events[last].repeats++
	case len(l.events) == maxTimeline:
		l.omitted++
	default:
		l.events = append(l.events, event{at: time.Since(l.begun), text: text})
	}
}

func (l *timeline) String() string {
	l.mu.Lock()
	defer l.mu.Unlock()
	var text strings.Builder
	for _, e := range l.events {
		fmt.Fprintf(&text, "%9.3fs  %s", e.at.Seconds(), e.text)
		if e.repeats > 0 {
			fmt.Fprintf(&text, " (%d times)", e.repeats+1)
		}
		text.WriteByte('\n')
	}
	if l.omitted > 0 {
		fmt.Fprintf(&text, "and %d later events\n", l.omitted)
	}
	return text.String()
}
