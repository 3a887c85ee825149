package ops

import (
	"strings"
	"time"

	"github.com/chronik-go/chronik/actors/config"
)

// TimeHelp lists the formats of ParseTime, for help texts and errors.
const TimeHelp = `"10m" or "2d" ago, "2026-12-24", "2026-12-24 10:30" or "2026-12-24T10:30:05Z"`

// timeLayouts are the accepted formats. A time without a zone is local time.
var timeLayouts = []string{
	time.RFC3339Nano, "2006-01-02T15:04Z07:00",
	"2006-01-02T15:04:05.999999999", "2006-01-02T15:04", time.DateOnly,
}

// ParseTime parses a point in time, given as a duration before now or as a date and time. The result is never
// before the Unix epoch, because negative timestamps have special meanings in Kafka.
func ParseTime(text string, now time.Time) (time.Time, error) {
	found, err := parseTime(text, now)
	if first := time.UnixMilli(0); err == nil && found.Before(first) {
		return first, nil
	}
	return found, err
}

func parseTime(text string, now time.Time) (time.Time, error) {
	text = strings.TrimSuffix(strings.TrimSpace(text), " ago")
	if ago, err := config.ParseDuration(text); err == nil && ago >= 0 && text != "0" && text != "unlimited" {
		return now.Add(-ago), nil
	}
	dated := strings.ToUpper(strings.Replace(text, " ", "T", 1))
	if zoneless, is := strings.CutSuffix(dated, " UTC"); is { // as commands print it
		dated = zoneless + "Z"
	}
	for _, layout := range timeLayouts {
		if found, err := time.ParseInLocation(layout, dated, now.Location()); err == nil {
			return found, nil
		}
	}
	return time.Time{}, Misuse("%q is no point in time: write %s", text, TimeHelp)
}
