package config

import (
	"fmt"
	"math"
	"strconv"
	"strings"
	"time"

	"github.com/dustin/go-humanize"

	"github.com/chronik-go/chronik/internal/lazy"
)

// Size is a number of bytes, or Unlimited.
type Size int64

// Unlimited is the value of a Size or a duration that means no limit. It is -1, as in Kafka.
const Unlimited = -1

const unlimitedWord = "unlimited"

// sizeForm matches a number, which may have spaces between thousands as the commands print it, and a unit.
// It leaves out what humanize.ParseBytes would misread: 1,5GiB as 15GiB, and Java's 64M as 64 million.
var sizeForm = lazy.Regexp(
	`(?i)^\+?(\d{1,3}(?:\p{Zs}\d{3})+|[\d_.]+(e[+-]?\d+)?)[\s\p{Zs}]*((?:[KMGT]i?)?B)?$`)

// ParseSize parses a size such as "1048576", "64MiB", "1.5GiB" or "10MB". For "unlimited" and "-1" it
// returns Unlimited.
func ParseSize(text string) (Size, error) {
	text = strings.TrimSpace(text)
	if strings.EqualFold(text, unlimitedWord) || text == "-1" {
		return Unlimited, nil
	}
	if parts := sizeForm().FindStringSubmatch(text); parts != nil {
		number, exponent, unit := strings.ReplaceAll(parts[1], "_", ""), parts[2], parts[3]
		if value, err := strconv.ParseFloat(number, 64); err == nil && exponent != "" {
			number = strconv.FormatFloat(value, 'f', -1, 64)
		}
		size, err := humanize.ParseBytes(strings.Join(strings.Fields(number), "") + unit)
		if err == nil && size <= math.MaxInt64 {
			return Size(size), nil
		}
	}
	return 0, fmt.Errorf("%q is not a size; write 1048576, 64MiB or 10GB", text)
}

// String formats the size in the largest binary unit that divides it, such as "64MiB". ParseSize accepts the
// result.
func (s Size) String() string {
	if s == Unlimited {
		return unlimitedWord
	}
	for power := 4; power > 0 && s > 0; power-- {
		if unit := Size(1) << (10 * power); s%unit == 0 {
			return fmt.Sprintf("%d%ciB", s/unit, " KMGT"[power])
		}
	}
	return strconv.FormatInt(int64(s), 10)
}

const day = 24 * time.Hour

// daysOfUnit has the units that Go's notation lacks. A year is 365 days, as in Prometheus.
var daysOfUnit = map[byte]time.Duration{'d': 1, 'w': 7, 'y': 365}

var spaceAfterLongUnits = strings.NewReplacer("d", "d ", "w", "w ", "y", "y ")

// ParseDuration parses a duration in Go's notation ("90s", "1h30m"), in days, weeks or years ("1.5d", "2w",
// "1y"), or in several such parts ("3d 4h"). For "unlimited" and "-1" it returns Unlimited. Other negative
// durations are an error.
//
// Each part goes to time.ParseDuration. The parser of Prometheus has the long units, but refuses fractions
// and microseconds, and go-str2duration has no years.
func ParseDuration(text string) (time.Duration, error) {
	text = strings.TrimSpace(text)
	if strings.EqualFold(text, unlimitedWord) || text == "-1" {
		return Unlimited, nil
	}
	parts := strings.Fields(spaceAfterLongUnits.Replace(text))
	total, valid := time.Duration(0), len(parts) > 0
	for _, part := range parts {
		length, ok := parseDurationPart(part)
		total += length
		valid = valid && ok && total >= 0
	}
	if !valid {
		return 0, fmt.Errorf("%q is not a duration; write 500ms, 30s, 1h30m, 7d or 2w", text)
	}
	return total, nil
}

func parseDurationPart(text string) (time.Duration, bool) {
	if days, isLong := daysOfUnit[text[len(text)-1]]; isLong {
		number, factor := text[:len(text)-1], 24*days
		hours, err := time.ParseDuration(number + "h") // Unlike a float, this keeps a fraction exact.
		return hours * factor, err == nil && strings.Trim(number, "+.0123456789") == "" &&
			hours <= math.MaxInt64/factor
	}
	duration, err := time.ParseDuration(text)
	return duration, err == nil && duration >= 0
}
