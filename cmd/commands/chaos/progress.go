package chaos

import (
	"fmt"
	"io"
	"os"
	"sync"

	"golang.org/x/term"

	"github.com/chronik-go/chronik/internal/chaos/schedule"
	"github.com/chronik-go/chronik/internal/show"
)

// progress shows what the runs are doing. On a terminal the latest event replaces the one before it.
type progress struct {
	out     io.Writer
	verbose bool
	columns int // is 0 unless out is a terminal

	mu sync.Mutex
}

func newProgress(out io.Writer, verbose bool) *progress {
	p := &progress{out: out, verbose: verbose}
	if file, is := out.(*os.File); is && !verbose {
		p.columns, _, _ = term.GetSize(int(file.Fd())) // It is 0 for a pipe or a file.
	}
	return p
}

const clearLine = "\r\x1b[K"

// line prints a line that stays.
func (p *progress) line(format string, values ...any) {
	text := show.Text(fmt.Sprintf(format, values...)) + "\n"
	if p.columns > 0 {
		text = clearLine + text
	}
	p.write(text)
}

func (p *progress) event(run string, line schedule.Line) {
	if p.verbose {
		p.line("%s %s", run, line)
	} else if p.columns > 0 && line.Source == "" {
		text := fmt.Sprintf("%s, %.0f s: %s", run, line.Seconds, line.Text)
		p.write(clearLine + show.Cut(show.Text(text), p.columns-1))
	}
}

func (p *progress) write(text string) {
	p.mu.Lock()
	defer p.mu.Unlock()
	_, _ = io.WriteString(p.out, text) // The report does not depend on it.
}
