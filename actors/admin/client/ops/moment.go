package ops

import (
	"strings"
	"time"

	"github.com/chronik-go/chronik/actors/config"
)

// MomentHelp says what Moment understands, for the help of flags.
const MomentHelp = `"10m" or "2d" ago, "2026-12-24", "2026-12-24 10:30" or "2026-12-24T10:30:05Z"`

// moments are the ways to write a point in time. Without a zone it is that of this machine.
var moments = []string{
	time.RFC3339Nano, "2006-01-02T15:04Z07:00",
	"2006-01-02T15:04:05.999999999", "2006-01-02T15:04", time.DateOnly,
}

// Moment reads a point in time that a person wrote: how long ago it is, or its date and time. It is never
// before 1970 in UTC, as midnight then is further east: Kafka gives such times other meanings.
func Moment(text string, now time.Time) (time.Time, error) {
	found, err := moment(text, now)
	if first := time.UnixMilli(0); err == nil && found.Before(first) {
		return first, nil
	}
	return found, err
}

func moment(text string, now time.Time) (time.Time, error) {
	text = strings.TrimSuffix(strings.TrimSpace(text), " ago")
	if ago, err := config.ParseDuration(text); err == nil && ago >= 0 && text != "0" && text != "unlimited" {
		return now.Add(-ago), nil
	}
	dated := strings.ToUpper(strings.Replace(text, " ", "T", 1))
	if zoneless, is := strings.CutSuffix(dated, " UTC"); is { // as commands print it
		dated = zoneless + "Z"
	}
	for _, layout := range moments {
		if found, err := time.ParseInLocation(layout, dated, now.Location()); err == nil {
			return found, nil
		}
	}
	return time.Time{}, Misuse("%q is no point in time: write %s", text, MomentHelp)
}
