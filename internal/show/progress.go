package show

import (
	"fmt"
	"io"
	"strings"
	"sync"
	"sync/atomic"
	"time"
)

const (
	progressAfter = time.Second // what is quicker says nothing
	progressEvery = 200 * time.Millisecond
)

// Progress shows the amount done, the rate and the remaining time of a long task on one line of a Terminal.
// It writes nothing to other writers. Add is safe for concurrent use.
type Progress struct {
	what  string
	total int64 // 0: unknown
	unit  func(int64) string
	done  atomic.Int64
	began time.Time

	out   io.Writer // nil unless the output is a terminal
	width func() int
	end   chan struct{}
	ended sync.WaitGroup
}

// NewProgress begins to show a task, such as "read" with a total in bytes and Bytes as its unit. End has to
// be called before anything else is written to the terminal.
func NewProgress(w io.Writer, what string, total int64, unit func(int64) string) *Progress {
	p := &Progress{what: what, total: total, unit: unit, began: time.Now(), end: make(chan struct{})}
	if terminal, ok := w.(Terminal); ok {
		p.out, p.width = w, terminal.Columns
		p.ended.Go(p.draw)
	}
	return p
}

// Add counts what was done since the last call.
func (p *Progress) Add(more int64) { p.done.Add(more) }

// End removes the line.
func (p *Progress) End() {
	close(p.end)
	p.ended.Wait()
}

func (p *Progress) draw() {
	const eraseLine = "\r\x1b[K"
	tick := time.NewTicker(progressEvery)
	defer tick.Stop()
	drawn := false
	for {
		select {
		case <-p.end:
			if drawn {
				fmt.Fprint(p.out, eraseLine)
			}
			return
		case now := <-tick.C:
			if passed := now.Sub(p.began); passed >= progressAfter {
				fmt.Fprint(p.out, eraseLine+Cut(p.line(passed), max(p.width()-1, minColumnWidth)))
				drawn = true
			}
		}
	}
}

// line is what is shown after some time: "imported 1.2 GiB of 3.0 GiB, 80.0 MiB/s, 22s left".
func (p *Progress) line(passed time.Duration) string {
	done := p.done.Load()
	perSecond := float64(done) / passed.Seconds()
	parts := []string{p.what + " " + p.unit(done)}
	if p.total > 0 {
		parts[0] += " of " + p.unit(p.total)
	}
	parts = append(parts, p.unit(int64(perSecond))+"/s")
	if left := p.total - done; left > 0 && perSecond > 0 {
		seconds := min(float64(left)/perSecond, 1e9)
		parts = append(parts, Time(time.Duration(seconds)*time.Second)+" left")
	}
	return strings.Join(parts, ", ")
}
