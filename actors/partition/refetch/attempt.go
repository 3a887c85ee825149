package refetch

import (
	"errors"
	"fmt"
	"strings"

	"github.com/chronik-go/chronik/raftactor/link"
	"github.com/chronik-go/chronik/storage/partitionlog"
)

// A source of batches is the id of a node, or one of these.
const (
	ownDisk int32 = -1
	bucket  int32 = -2
)

func sourceName(source int32) string {
	switch source {
	case ownDisk:
		return "this node"
	case bucket:
		return "the bucket"
	}
	return fmt.Sprint("node ", source)
}

// attempt chooses the sources of one repair. It stays with a source until that fails, and then asks the next
// one for the same offset. If all fail there and a copy did not fit, the cause may be a batch that was taken
// before, so it starts over with another source first.
type attempt struct {
	sources        []int32 // ownDisk is the first
	first, current int
	failures       []error // at the current offset
	refusals       int     // how many of them are the answers of nodes
	misfit         bool
}

func (t *attempt) source() int32 { return t.sources[t.current] }

func (t *attempt) advanced() { t.failures, t.refusals = nil, 0 }

// failed moves on to the next source, and reports whether that was not yet asked for the offset.
func (t *attempt) failed(err error) bool {
	t.failures = append(t.failures, fmt.Errorf("from %s: %w", sourceName(t.source()), err))
	if refusal, is := errors.AsType[link.RemoteError](err); is {
		t.refusals++
		t.misfit = t.misfit || strings.Contains(refusal.Text, errTooLarge.Error())
	}
	t.misfit = t.misfit || errors.Is(err, partitionlog.ErrUnpatchable)
	t.current = (t.current + 1) % len(t.sources)
	return len(t.failures) < len(t.sources)
}

// startOver reports whether another order of the sources may help, and chooses it.
func (t *attempt) startOver() bool {
	if t.first = max(t.first, 1) + 1; !t.misfit || t.first >= len(t.sources) {
		return false
	}
	t.current = t.first
	t.advanced()
	return true
}

// refusedAttempts is how often all other replicas must refuse before that counts. They may have been opening
// the log, or repairing the same batches.
const refusedAttempts = 3
