package ops

import (
	"testing"
	"time"
)

// A point in time is understood in each way that people write it, and nonsense is refused.
func TestMoments(t *testing.T) {
	zone := time.FixedZone("here", 2*60*60)
	now := time.Date(2026, 12, 24, 12, 0, 0, 0, zone)
	for text, want := range map[string]time.Time{
		"10m":                       now.Add(-10 * time.Minute),
		" 1h30m ago ":               now.Add(-90 * time.Minute),
		"2d":                        now.Add(-48 * time.Hour),
		"2026-12-23":                time.Date(2026, 12, 23, 0, 0, 0, 0, zone),
		"2026-12-23 10:30":          time.Date(2026, 12, 23, 10, 30, 0, 0, zone),
		"2026-12-23T10:30:05.25":    time.Date(2026, 12, 23, 10, 30, 5, 250e6, zone),
		"2026-12-23t10:30z":         time.Date(2026, 12, 23, 10, 30, 0, 0, time.UTC),
		"1970-01-01":                time.UnixMilli(0),
		"40000d":                    time.UnixMilli(0),
		"2026-12-23 10:30:05-05:00": time.Date(2026, 12, 23, 15, 30, 5, 0, time.UTC),
	} {
		if got, err := ParseTime(text, now); err != nil || !got.Equal(want) {
			t.Errorf("%q: got %v and error %v, want %v", text, got, err, want)
		}
	}
	for _, text := range []string{"", "yesterday", "-1", "-5m", "0", "2026-13-01", "unlimited", "24.12.2026"} {
		if got, err := ParseTime(text, now); !IsMisuse(err) {
			t.Errorf("%q: got %v and error %v, want a misuse", text, got, err)
		}
	}
}
