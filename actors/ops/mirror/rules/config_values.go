package rules

import (
	"errors"
	"math"
	"slices"
	"strconv"
	"strings"

	"github.com/chronik-go/chronik/actors/metadata/image/kafkaconfig"
)

// numberRange is what Kafka 4 accepts for a numeric config. Older versions accept smaller numbers. Redpanda
// accepts larger ones, and reports -1 for a limit that is off.
type numberRange struct {
	least, most int64
	negative    int64 // replaces a negative number
}

const (
	unlimited = math.MaxInt64

	timestampDifference = "message.timestamp.difference.max.ms"
	timestampBefore     = "message.timestamp.before.max.ms"
	timestampAfter      = "message.timestamp.after.max.ms"
)

var numberRanges = map[string]numberRange{
	"retention.ms":          {0, unlimited, -1}, // A negative number of hours or minutes may come multiplied.
	"retention.bytes":       {0, unlimited, -1},
	"delete.retention.ms":   {0, unlimited, unlimited},
	"min.compaction.lag.ms": {0, unlimited, 0},
	"max.compaction.lag.ms": {1, unlimited, unlimited},
	"segment.ms":            {1, unlimited, unlimited},
	"segment.bytes":         {1 << 20, math.MaxInt32, math.MaxInt32},
	"segment.index.bytes":   {4, math.MaxInt32, math.MaxInt32},
	"flush.messages":        {1, unlimited, unlimited},
	"flush.ms":              {0, unlimited, unlimited},
	"max.message.bytes":     {0, math.MaxInt32, math.MaxInt32},
	timestampBefore:         {0, unlimited, unlimited},
	timestampAfter:          {0, unlimited, unlimited},
}

// translateValue returns the value that means in Chronik what a value of a topic config means in the source.
// It returns a value that it does not understand as it is, for the new cluster to judge.
func translateValue(key, value string) string {
	text := strings.ToLower(strings.TrimSpace(value))
	switch {
	case key == kafkaconfig.CleanupPolicy && text == "none":
		return ""
	case key == kafkaconfig.CleanupPolicy:
		var policies []string
		for name := range strings.SplitSeq(text, ",") {
			if name = strings.TrimSpace(name); !slices.Contains(policies, name) {
				policies = append(policies, name)
			}
		}
		return strings.Join(policies, ",")
	case key == "compression.type" && text == "none": // Redpanda stores batches as they come.
		return "producer"
	case key == "min.cleanable.dirty.ratio" && strings.HasPrefix(text, "-"):
		return "0"
	}
	accepted, numeric := numberRanges[key]
	number, err := strconv.ParseInt(text, 10, 64)
	if !numeric || err != nil && !errors.Is(err, strconv.ErrRange) {
		return value
	}
	if number < 0 {
		return strconv.FormatInt(accepted.negative, 10)
	}
	return strconv.FormatInt(min(max(number, accepted.least), accepted.most), 10)
}

// Translation is a config of the source, and what the copy gets in its place. Both are "key=value".
type Translation struct{ From, To string }

// Translate rewrites the configs of a topic of the source, and returns what it has changed.
func (t Configs) Translate() (done []Translation) {
	// Kafka 3.6 has split one limit of timestamps in two. Until 4.0 it applies where those are not set.
	if difference, has := t.Effective[timestampDifference]; has {
		for _, key := range []string{timestampBefore, timestampAfter} {
			if value, known := t.Effective[key]; !known || value == strconv.FormatInt(unlimited, 10) {
				t.replace(key, difference)
			}
		}
		delete(t.Changed, timestampDifference)
	}
	for key, value := range t.Effective {
		if translated := translateValue(key, value); translated != value {
			t.replace(key, translated)
			done = append(done, Translation{key + "=" + value, key + "=" + translated})
		}
	}
	return done
}

// replace changes the value of a config, and not where it comes from.
func (t Configs) replace(key, value string) {
	t.Effective[key] = value
	for _, configs := range []map[string]string{t.Own, t.Changed} {
		if _, set := configs[key]; set {
			configs[key] = value
		}
	}
}
