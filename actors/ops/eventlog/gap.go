package eventlog

import (
	"errors"
	"fmt"
	"path"
	"time"

	"github.com/chronik-go/chronik/internal/events"
	"github.com/chronik-go/chronik/storage/vfs"
)

// gapFormat is the name of the empty file that holds a gap. It changes by a rename, which needs neither a
// free byte nor a free inode.
const gapFormat = "gap-%d-%d-%d.v1"

// gap says which events a node could not write. The fields are Unix milliseconds, or 0 for none.
type gap struct {
	from, until int64 // Events are lost in this time. Several losses in a week count as one.
	unwritten   int64 // The oldest event that is only in memory has this time.
}

func (g gap) name() string { return fmt.Sprintf(gapFormat, g.from, g.until, g.unwritten) }

// lose adds a time in which events were lost.
func (g *gap) lose(from, until int64) {
	if g.until == 0 || from-g.until > retention.Milliseconds() {
		g.from, g.until = from, from
	}
	g.from, g.until = min(g.from, from), max(g.until, until)
}

// report adds the lost time to a report, if the query covers a part of it.
func (g gap) report(to *events.Report, query *events.Query, now time.Time) {
	from, until := time.UnixMilli(g.from).UTC(), time.UnixMilli(g.until).UTC()
	if now.Sub(until) > retention || until.Before(query.Since) {
		return
	}
	if query.Until.IsZero() || !from.After(query.Until) {
		to.Gaps = append(to.Gaps, fmt.Sprintf("could not write some events to its disk between %s and %s",
			from.Format(time.RFC3339), until.Format(time.RFC3339)))
	}
}

// loadGap returns nil if the folder has no file for the gap yet.
func (s store) loadGap() *gap {
	names, _ := s.fs.List(s.dir) // A reader is told if the folder cannot be listed.
	for _, name := range names {
		var g gap
		if _, err := fmt.Sscanf(name, gapFormat, &g.from, &g.until, &g.unwritten); err == nil && g.name() == name {
			return &g
		}
	}
	return nil
}

// saveGap replaces the stored gap. If there is none, it creates the files that a full disk only renames.
func (s store) saveGap(stored *gap, g gap) error {
	name := path.Join(s.dir, g.name())
	if stored != nil {
		if err := s.fs.Rename(path.Join(s.dir, stored.name()), name); !vfs.IsNotExist(err) {
			return errors.Join(err, s.fs.SyncDir(s.dir))
		}
	}
	if err := s.ensureDir(); err != nil {
		return err
	}
	if err := s.createEmpty(g.name()); err != nil {
		return err
	}
	return s.createEmpty(runningName)
}
