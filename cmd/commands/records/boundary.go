package records

import (
	"strconv"
	"strings"
	"time"

	"github.com/chronik-go/chronik/actors/admin/client/ops"
)

// boundary is the start or the end of a read, as given with --from or --to.
type boundary struct {
	kind   boundaryKind
	offset int64
	time   time.Time
}

type boundaryKind int

const (
	atDefault boundaryKind = iota // not given
	atStart
	atEnd
	atOffset
	atTime
)

// parseBoundary reads the value of a flag.
func parseBoundary(flag, text string, now time.Time) (boundary, error) {
	switch text = strings.TrimSpace(text); strings.ToLower(text) {
	case "":
		return boundary{}, nil
	case "start", "beginning", "earliest":
		return boundary{kind: atStart}, nil
	case "end", "latest", "now":
		return boundary{kind: atEnd}, nil
	}
	if offset, err := strconv.ParseInt(text, 10, 64); err == nil && offset >= 0 {
		return boundary{kind: atOffset, offset: offset}, nil
	}
	when, err := ops.ParseTime(text, now)
	if err != nil {
		return boundary{}, ops.Misuse("%s: %q is no place: write start, end, an offset, or a time: %s",
			flag, text, ops.TimeHelp)
	}
	return boundary{kind: atTime, time: when}, nil
}
