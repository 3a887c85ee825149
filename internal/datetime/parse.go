package datetime

import (
	"cmp"
	"errors"
	"fmt"
	"slices"
	"strconv"
	"strings"
	"time"

	"github.com/chronik-go/chronik/internal/lazy"
)

// ErrUnknownSpelling is returned for a text that resembles no date. The caller says what it expects.
var ErrUnknownSpelling = errors.New("it is no date such as 2026-12-24 or 2026-12-24 10:30")

// MaxBytes is more than any spelling of a time needs.
const MaxBytes = 200

// The date and the time of day go to time.Parse, and the zone is resolved here. Package time takes an unknown
// zone abbreviation for UTC, and picks one reading of an ambiguous local time. The library dateparse does the
// same, and refuses 24.12.2026.
var (
	dateTime = lazy.Regexp(`^(.+?)[ T](\d\d?:\d\d)(:\d\d(?:[.,]\d+)?)?(?: ?([AP]M)\b)?(.*?)( \d{4})?$`)
	basicISO = lazy.Regexp(`^(\d{4})(\d\d)(\d\d)T(\d\d)(\d\d)(\d\d)`)
	weekday  = lazy.Regexp(`^(MON|TUE|WED|THU|FRI|SAT|SUN)[A-Z]* `)
	yearLast = lazy.Regexp(`^(\d\d?)([./-])(\d\d?)[./-](\d\d|\d{4})$`)
	// Java, JavaScript and Go print the name of the zone after its offset.
	zoneOffset = lazy.Regexp(
		`^(?:Z|(?:UTC|GMT)?([+-])([01]?\d|2[0-3])(?::?([0-5]\d))?)(?:\[.+\]| \(.+\)| [A-Z]{3,5})?$`)
)

var dateLayouts = []string{
	"2006-1-2", "2006/1/2", "2006.1.2", "2 Jan 2006", "Jan 2 2006", "2 January 2006", "January 2 2006",
	"2-Jan-2006",
}

// zoneHours has the abbreviations with one common meaning. CST, IST and BST each have several.
var zoneHours = map[string]time.Duration{
	"UTC": 0, "UT": 0, "GMT": 0, "WET": 0, "WEST": 1, "CET": 1, "CEST": 2, "EET": 2, "EEST": 3, "JST": 9,
	"KST": 9, "AEST": 10, "AEDT": 11, "EST": -5, "EDT": -4, "MST": -7, "MDT": -6, "PST": -8, "PDT": -7,
}

// Parse parses a date with an optional time of day and zone. A text without a zone is in the location local.
// If that is nil, the text must have no zone, and the result shows its date and time in UTC.
func Parse(text string, local *time.Location) (time.Time, error) {
	if len(text) > MaxBytes {
		return time.Time{}, ErrUnknownSpelling
	}
	allowsZone := local != nil
	local = cmp.Or(local, time.UTC)
	// The most common form in files avoids the regular expressions, which cost more than producing a record.
	if wall, err := time.Parse(time.DateTime, strings.Replace(text, "T", " ", 1)); err == nil {
		return inZone(wall, "", local)
	}
	text = strings.ToUpper(strings.Join(strings.Fields(text), " "))
	parts := dateTime().FindStringSubmatch(basicISO().ReplaceAllString(text, "$1-$2-$3 $4:$5:$6"))
	if parts == nil {
		day, err := parseDate(text)
		if err != nil {
			return time.Time{}, err
		}
		// Where daylight saving time changes at midnight, a day has two midnights or begins at one o'clock.
		if midnights := localReadings(day, "", local); len(midnights) > 0 {
			return midnights[0], nil
		}
		return inZone(day.Add(time.Hour), "", local)
	}
	day, err := parseDate(parts[1] + parts[6]) // The command date prints the year last.
	if err != nil {
		return time.Time{}, err
	}
	layout := "15:04:05"
	if parts[4] != "" {
		layout = "3:04:05PM"
	}
	clock, err := time.Parse(layout, parts[2]+cmp.Or(parts[3], ":00")+parts[4])
	if err != nil {
		return time.Time{}, errors.New("there is no such time of day")
	}
	wall := clock.AddDate(day.Year(), int(day.Month())-1, day.Day()-1) // The clock is on 1 January of year 0.
	zone := strings.TrimSpace(parts[5])
	if zone != "" && !allowsZone {
		return time.Time{}, errors.New("it must have no zone")
	}
	return inZone(wall, zone, local)
}

// parseDate returns the start of a day in UTC.
func parseDate(text string) (time.Time, error) {
	text = weekday().ReplaceAllString(strings.ReplaceAll(text, ",", ""), "")
	if parts := yearLast().FindStringSubmatch(text); parts != nil {
		day, month, year := atoi(parts[1]), atoi(parts[3]), parts[4]
		switch {
		case len(year) == 2:
			return time.Time{}, errors.New("a year of two digits is ambiguous; write YYYY-MM-DD")
		case parts[2] == ".": // Dates with points have the day first.
		case month > 12:
			day, month = month, day
		case day <= 12 && day != month:
			return time.Time{}, errors.New("the order of day and month is ambiguous; write YYYY-MM-DD")
		}
		text = fmt.Sprintf("%s-%d-%d", year, month, day)
	}
	for _, layout := range dateLayouts {
		day, err := time.Parse(layout, text)
		if err == nil {
			return day, nil
		}
		if strings.HasSuffix(err.Error(), "out of range") {
			return time.Time{}, errors.New("there is no such date")
		}
	}
	return time.Time{}, ErrUnknownSpelling
}

// inZone returns the instant at which the clocks of a zone show what wall shows in UTC. An empty zone is the
// local one, whose own abbreviations are known too.
func inZone(wall time.Time, zone string, local *time.Location) (time.Time, error) {
	if parts := zoneOffset().FindStringSubmatch(zone); parts != nil {
		offset := time.Duration(60*atoi(parts[2])+atoi(parts[3])) * time.Minute
		if parts[1] == "-" {
			offset = -offset
		}
		return wall.Add(-offset), nil
	}
	const advice = "write the offset from UTC, such as +01:00"
	readings := localReadings(wall, zone, local)
	switch hours, known := zoneHours[zone]; {
	case len(readings) == 1:
		return readings[0], nil
	case known:
		return wall.Add(-hours * time.Hour), nil
	case zone != "":
		return time.Time{}, fmt.Errorf("the zone %q is unknown or ambiguous; %s", zone, advice)
	case len(readings) == 0:
		return time.Time{}, errors.New("local clocks skip it when daylight saving time begins; " + advice)
	}
	return time.Time{}, errors.New("local clocks show it twice when daylight saving time ends; " + advice)
}

// localReadings returns the instants at which local clocks show wall, under an abbreviation if one is given.
func localReadings(wall time.Time, abbreviation string, local *time.Location) []time.Time {
	var readings []time.Time
	for _, days := range []int{-1, 1} {
		_, offset := wall.AddDate(0, 0, days).In(local).Zone()
		reading := wall.Add(-time.Duration(offset) * time.Second).In(local)
		if name, actual := reading.Zone(); actual == offset && (abbreviation == "" || abbreviation == name) {
			readings = append(readings, reading)
		}
	}
	return slices.CompactFunc(readings, time.Time.Equal)
}

// atoi converts the digits that a regular expression has matched. An optional part that is absent is 0.
func atoi(digits string) int {
	number, _ := strconv.Atoi(digits) // It fails only for an empty text.
	return number
}
