package disk

import (
	"context"
	"errors"
	"fmt"
	"time"

	"github.com/twmb/franz-go/pkg/kadm"

	"github.com/chronik-go/chronik/cmd/commands/session"
	"github.com/chronik-go/chronik/internal/backoff"
	"github.com/chronik-go/chronik/internal/show"
)

const (
	pollEvery = 500 * time.Millisecond
	// noteEvery is the least time between two lines of progress.
	noteEvery = 5 * time.Second
	// stallAfter is how long nothing may change before the user is told.
	stallAfter = time.Minute
)

// errStoppedWatching says that --within has passed, or that the command was interrupted.
var errStoppedWatching = errors.New("stopped watching")

// remainder is the work that a move or a drain has left.
type remainder struct {
	replicas int
	bytes    int64
}

// outcome is the JSON output of a drain or a move.
type outcome struct {
	NodeID  int32  `json:"node_id"`
	Path    string `json:"path"`
	Message string `json:"message"`
}

// report prints the result of a command.
func (n node) report(s *session.Session, dir, format string, values ...any) error {
	message := fmt.Sprintf(format, values...)
	if s.JSON {
		return s.Value(outcome{n.id, dir, message})
	}
	return s.Line("%s", show.Text(message))
}

// watch polls a node until no replica is left to move. It waits through a restart of the node.
func (n node) watch(
	s *session.Session, within time.Duration, left func(kadm.DescribedLogDirs) (remainder, error),
) error {
	ctx, cancel := context.WithTimeout(s.Context, within)
	defer cancel()
	var last remainder
	var notedAt time.Time
	noted, changedAt := "", time.Now()
	for {
		var text string
		if dirs, err := n.describe(ctx); err != nil {
			text = fmt.Sprintf("still trying: %v", err)
		} else if now, err := left(dirs); err != nil || now.replicas == 0 {
			return err
		} else {
			if now.replicas != last.replicas || now.bytes < last.bytes {
				changedAt = time.Now()
			}
			last = now
			text = fmt.Sprintf("%s left, %s to copy", show.Counted(now.replicas, "replica", "replicas"),
				show.Bytes(now.bytes))
			if time.Since(changedAt) > stallAfter {
				text = "no progress for a minute; cluster status names a move that cannot advance"
			}
		}
		if text != noted && time.Since(notedAt) >= noteEvery && ctx.Err() == nil {
			s.Note("%s", text)
			noted, notedAt = text, time.Now()
		}
		if backoff.Sleep(ctx, pollEvery) != nil {
			return errStoppedWatching
		}
	}
}
