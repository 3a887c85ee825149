package config

import (
	"fmt"
	"math"
	"regexp"
	"strconv"
	"strings"
	"time"
)

// Size is a number of bytes, or Unlimited.
type Size int64

// Unlimited is the value of a Size or a duration that means no limit. It is -1, as in Kafka.
const Unlimited = -1

const unlimitedWord = "unlimited"

var sizeUnits = []struct {
	suffix string
	bytes  int64
}{ // Longest suffixes first: "B" ends them all.
	{"KiB", 1 << 10}, {"MiB", 1 << 20}, {"GiB", 1 << 30}, {"TiB", 1 << 40},
	{"KB", 1e3}, {"MB", 1e6}, {"GB", 1e9}, {"TB", 1e12}, {"B", 1},
}

// groupedDigits matches a number with spaces between thousands, as the commands print it.
var groupedDigits = regexp.MustCompile(`^\d{1,3}(\p{Zs}\d{3})+$`)

// ParseSize parses a size such as "1048576", "64MiB", "1.5GiB" or "10MB". For "unlimited" and "-1" it
// returns Unlimited.
func ParseSize(text string) (Size, error) {
	text = strings.TrimSpace(text)
	if strings.EqualFold(text, unlimitedWord) || text == "-1" {
		return Unlimited, nil
	}
	number, unit := text, int64(1)
	for _, u := range sizeUnits {
		if rest, found := strings.CutSuffix(strings.ToLower(text), strings.ToLower(u.suffix)); found {
			number, unit = strings.TrimSpace(rest), u.bytes
			break
		}
	}
	if groupedDigits.MatchString(number) {
		number = strings.Join(strings.Fields(number), "")
	}
	if whole, err := strconv.ParseInt(strings.ReplaceAll(number, "_", ""), 10, 64); err == nil {
		if whole < 0 || whole > math.MaxInt64/unit {
			return 0, fmt.Errorf("%q is not between 0 and %d bytes", text, int64(math.MaxInt64))
		}
		return Size(whole * unit), nil
	}
	part, err := strconv.ParseFloat(number, 64)
	if err != nil || math.IsNaN(part) || part < 0 || part*float64(unit) >= math.MaxInt64 {
		return 0, fmt.Errorf("%q is not a size; write 1048576, 64MiB or 10GB", text)
	}
	return Size(part * float64(unit)), nil
}

// String formats the size in the largest binary unit that divides it, such as "64MiB". ParseSize accepts the
// result.
func (s Size) String() string {
	if s == Unlimited {
		return unlimitedWord
	}
	for _, u := range []string{"TiB", "GiB", "MiB", "KiB"} {
		for _, unit := range sizeUnits {
			if unit.suffix == u && s > 0 && int64(s)%unit.bytes == 0 {
				return fmt.Sprintf("%d%s", int64(s)/unit.bytes, u)
			}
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
