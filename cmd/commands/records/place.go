package records

import (
	"strconv"
	"strings"
	"time"

	"github.com/chronik-go/chronik/actors/admin/client/ops"
)

// place says where in each partition something begins or ends.
type place struct {
	kind   placeKind
	offset int64
	time   time.Time
}

type placeKind int

const (
	atDefault placeKind = iota // not given
	atStart
	atEnd
	atOffset
	atTime
)

// placeOf reads the value of a flag.
func placeOf(flag, text string, now time.Time) (place, error) {
	switch text = strings.TrimSpace(text); strings.ToLower(text) {
	case "":
		return place{}, nil
	case "start", "beginning", "earliest":
		return place{kind: atStart}, nil
	case "end", "latest", "now":
		return place{kind: atEnd}, nil
	}
	if offset, err := strconv.ParseInt(text, 10, 64); err == nil && offset >= 0 {
		return place{kind: atOffset, offset: offset}, nil
	}
	when, err := ops.Moment(text, now)
	if err != nil {
		return place{}, ops.Misuse("%s: %q is no place: write start, end, an offset, or a time: %s",
			flag, text, ops.MomentHelp)
	}
	return place{kind: atTime, time: when}, nil
}
