package ops

import (
	"strings"
	"testing"
	"time"
	_ "time/tzdata"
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
	for _, text := range []string{"", "yesterday", "-1", "-5m", "0", "2026-13-01", "unlimited"} {
		if got, err := ParseTime(text, now); !IsMisuse(err) {
			t.Errorf("%q: got %v and error %v, want a misuse", text, got, err)
		}
	}
}

func berlinNow(t *testing.T) time.Time {
	zone, err := time.LoadLocation("Europe/Berlin")
	if err != nil {
		t.Fatal(err)
	}
	return time.Date(2026, 12, 24, 12, 0, 0, 0, zone)
}

func TestSpellingsOfTimes(t *testing.T) {
	for want, texts := range map[string][]string{
		"2026-12-24T10:30:00Z": {
			"1798108200", "@1798108200", "1 798 108 200 000", "1798108200000000", "29m 60s ago", "30 Minutes AGO", "0.5H",
			"2026-12-24 10:30:00+00", "2026-12-24T10:30:00+0000", "2026-12-24 16:00 +05:30", "2026-12-24 10:30:00 UTC",
			"2026-12-24T11:30+01:00[Europe/Berlin]", "2026-12-24 11:30:00 +0100 CET", "20261224T103000Z",
			"Thu, 24 Dec 2026 10:30:00 GMT", "Thu Dec 24 02:30:00 PST 2026", "Thu Dec 24 11:30:00 2026",
			"Thu Dec 24 07:30:00 PM JST 2026", "Thu Dec 24 2026 11:30:00 GMT+0100 (Central European Time)",
			"Dec 24, 2026, 11:30:00\u202fAM", "24.12.2026 11:30", "12/24/2026 11:30", "24/12/2026 12:30 am -10",
		},
		"2026-12-24T10:30:00.123Z": {
			"1798108200.123", "1798108200123", "1798108200123000000", "1.798108200123E9", "2026-12-24 11:30:00,123",
		},
		"2026-10-25T00:30:00Z": {"2026-10-25 02:30 CEST"},
		"2026-10-25T02:30:00Z": {"2026-10-25 03:30"},
	} {
		for _, text := range texts {
			if got, err := ParseTime(text, berlinNow(t)); err != nil || got.UTC().Format(time.RFC3339Nano) != want {
				t.Errorf("%q: got %v, %v, want %s", text, got, err, want)
			}
		}
	}
}

func TestAmbiguousTimesAreRefusedWithTheCause(t *testing.T) {
	for text, want := range map[string]string{
		"01/02/2026": "day and month", "24.12.26": "two digits", "2026-12-24 10:30 IST": `zone "IST"`,
		"2026-03-29 02:30": "skip", "2026-10-25 02:30": "twice", "20261224": "unit", "202612241030": "unit",
		"20261224103000": "unit", "46380.4375": "unit", "1.79811E+12": "rounded", "2026-02-30": "no such date",
		"2026-12-24 25:00": "time of day", "6M": "months",
	} {
		if got, err := ParseTime(text, berlinNow(t)); !IsMisuse(err) || !strings.Contains(err.Error(), want) {
			t.Errorf("%q: got %v, %v, want %q", text, got, err, want)
		}
	}
}

func TestADateIsTheStartOfItsDayWhenClocksChangeAtMidnight(t *testing.T) {
	zone, err := time.LoadLocation("America/Havana")
	if err != nil {
		t.Fatal(err)
	}
	for text, want := range map[string]string{"2023-03-12": "12 01:00 -04", "2023-11-05": "05 00:00 -04"} {
		if got, err := ParseTime(text, time.Now().In(zone)); err != nil || got.Format("02 15:04 -07") != want {
			t.Errorf("%s: got %v, %v, want %s", text, got, err, want)
		}
	}
}

func TestNumbersAsTheyArePrinted(t *testing.T) {
	for text, want := range map[string]int64{"2 131": 2131, " 2\u202f131\r": 2131, "-1\u00a0000": -1000, "+5": 5} {
		if got, err := ParseNumber(text); err != nil || got != want {
			t.Errorf("%q: got %d, %v", text, got, err)
		}
	}
	for _, text := range []string{"", "1 2", "2,131", "2.131", "99999999999999999999"} {
		if got, err := ParseNumber(text); !IsMisuse(err) {
			t.Errorf("%q: got %d, %v", text, got, err)
		}
	}
}

func TestANumberIsATimeOnlyFarBeyondTheLog(t *testing.T) {
	for _, c := range []struct {
		text string
		end  int64
		want PositionKind
	}{
		{"1798108200", 10, AtTime}, {"1798108200", 1798108199, AtOffset}, {"@1798108200", 1 << 40, AtTime},
		{"1000000000", 10, AtOffset}, {"5000000000", 10, AtOffset}, {"2 131", 10, AtOffset},
	} {
		if got, err := ParsePosition(c.text, berlinNow(t)); err != nil || got.Resolve(c.end).Kind != c.want {
			t.Errorf("%+v: got %+v, %v", c, got.Resolve(c.end), err)
		}
	}
}
