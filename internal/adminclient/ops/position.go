package ops

import (
	"errors"
	"strings"
	"time"
)

// Position is a place in the logs of one or more partitions, as a user names it.
type Position struct {
	Kind   PositionKind
	Offset int64
	Time   time.Time // With AtOffset, it is the number read as a Unix time, or zero if that is implausible.
}

// PositionKind says how a Position is given.
type PositionKind int

// The kinds of positions. AtDefault stands for an empty text.
const (
	AtDefault PositionKind = iota
	AtStart
	AtEnd
	AtOffset
	AtTime
)

// firstPlausibleYear keeps round numbers such as 1000000000, which users give as "far beyond the end", from
// being taken for times.
const firstPlausibleYear = 2010

// ParsePosition parses start, end, an offset or a time. A whole number is an offset until Resolve is called,
// and with a leading @ it is a Unix time. The error is a *MisuseError.
func ParsePosition(text string, now time.Time) (Position, error) {
	switch strings.ToLower(normalizeSpaces(text)) {
	case "":
		return Position{}, nil
	case "start", "beginning", "earliest":
		return Position{Kind: AtStart}, nil
	case "end", "latest", "now":
		return Position{Kind: AtEnd}, nil
	}
	when, noTime := ParseTime(text, now)
	if offset, err := ParseNumber(text); err == nil && offset >= 0 {
		if when.Year() < firstPlausibleYear || when.After(now.AddDate(1, 0, 0)) {
			when = time.Time{}
		}
		return Position{Kind: AtOffset, Offset: offset, Time: when}, nil
	}
	if noTime == nil {
		return Position{Kind: AtTime, Time: when}, nil
	}
	if _, cause := parseTime(text, now); errors.Is(cause, errNoTime) {
		return Position{}, Misuse("%.100q is no place: write start, end, an offset, or a time: %s", text, TimeHelp)
	}
	return Position{}, noTime
}

// Resolve turns an offset into a time if it is a plausible Unix time and more than twice highestEnd, the
// highest end offset of the partitions. A number closer to the end may be a mistaken offset, and stays one.
func (p Position) Resolve(highestEnd int64) Position {
	if p.Kind == AtOffset && !p.Time.IsZero() && p.Offset/2 > highestEnd {
		return Position{Kind: AtTime, Time: p.Time}
	}
	return p
}
