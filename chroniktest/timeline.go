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
	lines   []string
	omitted int
}

func (l *timeline) add(format string, values ...any) {
	l.mu.Lock()
	defer l.mu.Unlock()
	if len(l.lines) == maxTimeline {
		l.omitted++
		return
	}
	event := fmt.Sprintf(format, values...)
	l.lines = append(l.lines, fmt.Sprintf("%9.3fs  %s\n", time.Since(l.begun).Seconds(), event))
}

func (l *timeline) String() string {
	l.mu.Lock()
	defer l.mu.Unlock()
	text := strings.Join(l.lines, "")
	if l.omitted > 0 {
		text += fmt.Sprintf("and %d later events\n", l.omitted)
	}
	return text
}
