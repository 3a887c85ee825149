package ops

import (
	"cmp"
	"errors"
	"strconv"
	"strings"
	"time"

	"github.com/chronik-go/chronik/actors/config"
	"github.com/chronik-go/chronik/internal/datetime"
	"github.com/chronik-go/chronik/internal/lazy"
)

// TimeHelp lists the main formats of ParseTime, for help texts and errors.
const TimeHelp = `"10m" or "2d" ago, "2026-12-24", "2026-12-24 10:30", "2026-12-24T10:30:05Z", ` +
	`or seconds or milliseconds since 1970`

// errNoTime is the cause for a text that resembles none of the formats.
var errNoTime = errors.New("write " + TimeHelp)

// ParseTime is ParseTimestamp for a time that is looked up in a log. The result is never before the Unix
// epoch, because negative timestamps have special meanings in Kafka's requests.
func ParseTime(text string, now time.Time) (time.Time, error) {
	found, err := ParseTimestamp(text, now)
	if first := time.UnixMilli(0); err == nil && found.Before(first) {
		return first, nil
	}
	return found, err
}

// ParseTimestamp parses a duration before now, a Unix time, or a date with an optional time and zone. A text
// without a zone is in the location of now. A text with more than one meaning is a *MisuseError that says so.
func ParseTimestamp(text string, now time.Time) (time.Time, error) {
	found, err := parseTime(text, now)
	if err != nil {
		return time.Time{}, Misuse("%.100q is no point in time: %v", text, err)
	}
	return found, nil
}

func parseTime(text string, now time.Time) (time.Time, error) {
	if len(text) > datetime.MaxBytes {
		return time.Time{}, errNoTime
	}
	// The common forms in files come before the regular expressions, which cost more than producing a record.
	if text != "" && strings.TrimLeft(text, "0123456789") == "" {
		return parseUnixTime(text, "", "")
	}
	if found, err := datetime.Parse(text, now.Location()); err == nil {
		return found, nil
	}
	text = normalizeSpaces(text)
	if parts := unixTime().FindStringSubmatch(ungroup(text)); parts != nil {
		return parseUnixTime(parts[1], parts[2], parts[3])
	}
	if strings.EqualFold(text, "now") {
		return now, nil
	}
	if ago, err := config.ParseDuration(shortUnits.Replace(strings.ToLower(text))); err == nil && ago >= 0 {
		if capitalM().MatchString(text) {
			return time.Time{}, errors.New("the unit M may mean months or minutes; write, for example, 30d or 10m")
		}
		return now.Add(-ago), nil
	}
	found, err := datetime.Parse(text, now.Location())
	if errors.Is(err, datetime.ErrUnknownSpelling) {
		err = errNoTime
	}
	return found, err
}

// shortUnits turns "2 hours ago" into "2h".
var shortUnits = strings.NewReplacer(" ago", "", " weeks", "w", " week", "w", " days", "d", " day", "d",
	" hours", "h", " hour", "h", " minutes", "m", " minute", "m", " seconds", "s", " second", "s")

var capitalM = lazy.Regexp(`\dM([^Ss]|$)`)

var unixTime = lazy.Regexp(`^@?(\d+)(?:[.,](\d+))?(?:[eE]\+?(\d\d?))?$`)

// A Unix time has the unit that puts it between 1980 and 2200. That holds for at most one unit, and for none
// if the digits are a date such as 20261224 or 202612241030.
const (
	minUnixSeconds = 315_532_800
	maxUnixSeconds = 7_258_118_400
)

// parseUnixTime takes the digits of a number. It avoids floating point, which would change the last digits.
func parseUnixTime(whole, fraction, exponent string) (time.Time, error) {
	const nanoDigits, minSignificant = 9, 9
	if exponent != "" && len(whole+fraction) < minSignificant {
		return time.Time{}, errors.New("the number was rounded, as spreadsheets do; save it with all digits")
	}
	shift := atoi(exponent)
	digits, point := whole+fraction+strings.Repeat("0", shift+nanoDigits), len(whole)+shift
	for at := point; at > 0 && at >= point-nanoDigits; at -= 3 {
		seconds, err := strconv.ParseInt(digits[:at], 10, 64)
		if err == nil && seconds >= minUnixSeconds && seconds < maxUnixSeconds {
			return time.Unix(seconds, int64(atoi(digits[at:at+nanoDigits]))), nil
		}
	}
	return time.Time{}, errors.New("its unit is unclear, since it is not between 1980 and 2200 in seconds, " +
		"milliseconds, microseconds or nanoseconds since 1970; write a date such as 2026-12-24T10:30:05Z")
}

// atoi converts up to nine digits that a regular expression has matched.
func atoi(digits string) int {
	number, _ := strconv.Atoi(cmp.Or(digits, "0")) // An optional part that is absent counts as 0.
	return number
}
