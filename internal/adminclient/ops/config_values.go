package ops

import (
	"fmt"
	"math"
	"strconv"
	"strings"
	"time"

	"github.com/twmb/franz-go/pkg/kerr"

	"github.com/chronik-go/chronik/actors/config"
	"github.com/chronik-go/chronik/actors/metadata/image/kafkaconfig"
	"github.com/chronik-go/chronik/internal/lazy"
	"github.com/chronik-go/chronik/internal/show"
)

// followsRetention is the value with which local.retention.ms and local.retention.bytes follow the retention.
const followsRetention = -2

// ReadableConfig appends the meaning of a duration or a size to the value of a Kafka config, such as
// "604800000 (7d 0h)". It returns any other value unchanged.
func ReadableConfig(key, value string) string {
	number, err := strconv.ParseInt(value, 10, 64)
	isTime, isSize := strings.HasSuffix(key, ".ms"), strings.HasSuffix(key, ".bytes")
	switch {
	case err != nil || !isTime && !isSize:
		return value
	case number == math.MaxInt64, number == config.Unlimited && strings.Contains(key, "retention."):
		return value + " (unlimited)"
	case number == followsRetention && strings.HasPrefix(key, "local.retention."):
		return value + " (as " + strings.TrimPrefix(key, "local.") + ")"
	case isTime && number >= 1000 && number <= math.MaxInt64/int64(time.Millisecond):
		return value + " (" + show.Time(time.Duration(number)*time.Millisecond) + ")"
	case isSize && number >= 1024:
		return value + " (" + show.Bytes(number) + ")"
	}
	return value
}

// ConfigText is ReadableConfig for the output about a topic. Scripts get the largest number and the special
// values of the local retention without their meaning.
func (s *Session) ConfigText(key, value string) string {
	isLocalSpecial := strings.HasPrefix(key, "local.") && strings.HasPrefix(value, "-")
	if isLocalSpecial || value == strconv.FormatInt(math.MaxInt64, 10) {
		return s.Wording(value, ReadableConfig(key, value))
	}
	return ReadableConfig(key, value)
}

// ParseConfig converts a typed value of a Kafka config, such as 2w or 1GiB, to milliseconds or bytes. It also
// takes what ReadableConfig returns. If known has the config as a time or a size and the value is none, the
// error has the accepted forms. It is INVALID_CONFIG, as from the broker, which makes all other checks: a
// script gets the same exit status whichever side refuses a value.
func ParseConfig(known *kafkaconfig.Table, key, value string) (string, error) {
	if number, _, _ := strings.Cut(value, " "); ReadableConfig(key, number) == value {
		value = number
	}
	number, err := ParseNumber(value)
	valid, forms := err == nil, ""
	switch {
	case valid:
	case strings.HasSuffix(key, ".ms"):
		forms = "a time: write whole milliseconds, or a duration such as 500ms, 30s, 10m, 12h, 7d, 2w or 1y"
		number, valid = parseMillis(value)
	case strings.HasSuffix(key, ".bytes"):
		forms = "a size: write whole bytes, or a size such as 512KiB, 64MiB, 1.5GiB or 10GB"
		number, err = ParseBytes(value)
		valid = err == nil
	}
	definition := known.Lookup(key)
	switch {
	case !valid && (definition == nil || forms == ""):
		return value, nil
	case !valid:
		return "", invalidConfig("%s: %.100q is not %s, or unlimited", key, value, forms)
	case definition == nil:
	case forms != "" && number == config.Unlimited:
		number = unlimitedValue(definition)
	case definition.Type == kafkaconfig.Int && number > math.MaxInt32:
		return "", invalidConfig("%s: %.100q is too large; the limit is %s", key, value,
			ReadableConfig(key, strconv.Itoa(math.MaxInt32)))
	}
	return strconv.FormatInt(number, 10), nil
}

func invalidConfig(format string, values ...any) error {
	return Refused(kerr.InvalidConfig, fmt.Sprintf(format, values...))
}

// NoteIgnoredConfig tells the user if Chronik only stores the config. Apache Kafka may act on it.
func (s *Session) NoteIgnoredConfig(known *kafkaconfig.Table, key string) {
	if definition := known.Lookup(key); definition != nil && definition.Effect == kafkaconfig.Inert {
		s.Note("Note: %s has no effect on Chronik, which only stores it. %s", key, definition.Doc)
	}
}

// parseMillis refuses less than a millisecond: a retention that was rounded to 0 would delete everything.
func parseMillis(text string) (millis int64, valid bool) {
	length, err := config.ParseDuration(shortUnits.Replace(normalizeSpaces(text)))
	if length == config.Unlimited {
		return config.Unlimited, true
	}
	return length.Milliseconds(), err == nil && (length == 0 || length >= time.Millisecond)
}

// pointedThousands matches 2.000, which is two thousand in some countries.
var pointedThousands = lazy.Regexp(`^\d{1,3}\.000$`)

// ParseBytes is config.ParseSize for commands. It refuses a fraction without a unit, such as 1.5, whose unit
// was probably forgotten. It takes whole numbers as programs print them: 1e9 and 1048576.0.
func ParseBytes(text string) (int64, error) {
	number, err := strconv.ParseFloat(text, 64)
	if err == nil && number != math.Trunc(number) || pointedThousands().MatchString(text) {
		return 0, fmt.Errorf("%.100q is not a size; write whole bytes, or add a unit as in 1.5MiB", text)
	}
	size, err := config.ParseSize(text)
	return int64(size), err
}

// unlimitedValue returns -1 if the config takes it, and otherwise the largest number of its type.
func unlimitedValue(definition *kafkaconfig.Definition) int64 {
	switch {
	case definition.Check(strconv.Itoa(config.Unlimited)) == "":
		return config.Unlimited
	case definition.Type == kafkaconfig.Int:
		return math.MaxInt32
	}
	return math.MaxInt64
}
