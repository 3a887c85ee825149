package cluster

import (
	"context"
	"errors"
	"fmt"
	"time"

	"github.com/chronik-go/chronik/internal/adminclient/nodeapi"
	"github.com/chronik-go/chronik/internal/backoff"
	"github.com/chronik-go/chronik/internal/show"
)

// errStoppedWatching says that --within has passed, or that the command was interrupted.
var errStoppedWatching = errors.New("stopped watching")

// quietFailures is how many polls in a row may fail before that is reported. An election is shorter.
const quietFailures = 4

// watch polls work that goes on in the cluster until it is done. It waits through temporary errors, such as
// those of a node that restarts.
func watch(
	ctx context.Context, out *show.Printer, within time.Duration, poll func() (done bool, err error),
) error {
	waiting, cancel := context.WithTimeout(ctx, within)
	defer cancel()
	policy := backoff.Policy{Min: statusEvery, Max: changeEvery}
	for failures, polls := 0, 0; ; polls++ {
		done, err := poll()
		switch {
		case done:
			return err
		case err == nil:
			failures = 0
		case !nodeapi.IsTemporary(err):
			return fmt.Errorf("the work goes on, but cannot be watched: %w", err)
		default:
			if failures++; failures == quietFailures {
				printLine(out, "still trying: %v", err)
			}
		}
		if backoff.Sleep(waiting, policy.Pause(polls)) != nil {
			return errStoppedWatching
		}
	}
}

// news prints the lines that the previous poll did not have.
type news map[string]bool

func (n *news) print(out *show.Printer, lines ...string) {
	current := news{}
	for _, line := range lines {
		if current[line] = true; !(*n)[line] {
			printLine(out, "%s", line)
		}
	}
	*n = current
}
