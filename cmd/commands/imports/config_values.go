package imports

import (
	"errors"
	"maps"
	"math"
	"slices"
	"strconv"
	"strings"
)

// numberRange is what Kafka 4 accepts for a numeric config. Older versions accept smaller numbers. Redpanda
// accepts larger ones, and reports -1 for a limit that is off.
type numberRange struct {
	least, most int64
	negative    int64 // replaces a negative number
}

const (
	timestampDifference = "message.timestamp.difference.max.ms"
	timestampBefore     = "message.timestamp.before.max.ms"
	timestampAfter      = "message.timestamp.after.max.ms"
)

var numberRanges = map[string]numberRange{
	retentionTime:           {0, unlimited, -1}, // A negative number of hours or minutes may come multiplied.
	retentionBytes:          {0, unlimited, -1},
	"delete.retention.ms":   {0, unlimited, unlimited},
	"min.compaction.lag.ms": {0, unlimited, 0},
	"max.compaction.lag.ms": {1, unlimited, unlimited},
	"segment.ms":            {1, unlimited, unlimited},
	"segment.bytes":         {1 << 20, math.MaxInt32, math.MaxInt32},
	"segment.index.bytes":   {4, math.MaxInt32, math.MaxInt32},
	"flush.messages":        {1, unlimited, unlimited},
	"flush.ms":              {0, unlimited, unlimited},
	maxMessageBytes:         {0, math.MaxInt32, math.MaxInt32},
	timestampBefore:         {0, unlimited, unlimited},
	timestampAfter:          {0, unlimited, unlimited},
}

// translateValue returns the value that means in Chronik what a value of a topic config means in the source.
// It returns a value that it does not understand as it is, for the new cluster to judge.
func translateValue(key, value string) string {
	text := strings.ToLower(strings.TrimSpace(value))
	switch {
	case key == policy && text == "none":
		return ""
	case key == policy:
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

// translation is a config of the source, and what the copy gets in its place. Both are "key=value".
type translation struct{ from, to string }

// translateConfigs rewrites the configs of the source's topics, and returns the topics of each translation.
func translateConfigs(all map[string]topicConfigs) map[translation][]string {
	topics := map[translation][]string{}
	for _, name := range slices.Sorted(maps.Keys(all)) {
		for _, done := range all[name].translate() {
			topics[done] = append(topics[done], name)
		}
	}
	return topics
}

func (t topicConfigs) translate() (done []translation) {
	// Kafka 3.6 has split one limit of timestamps in two. Until 4.0 it applies where those are not set.
	if difference, has := t.effective[timestampDifference]; has {
		for _, key := range []string{timestampBefore, timestampAfter} {
			if value, known := t.effective[key]; !known || value == strconv.FormatInt(unlimited, 10) {
				t.replace(key, difference)
			}
		}
		delete(t.changed, timestampDifference)
	}
	for key, value := range t.effective {
		if translated := translateValue(key, value); translated != value {
			t.replace(key, translated)
			done = append(done, translation{key + "=" + value, key + "=" + translated})
		}
	}
	return done
}

// replace changes the value of a config, and not where it comes from.
func (t topicConfigs) replace(key, value string) {
	t.effective[key] = value
	for _, configs := range []map[string]string{t.own, t.changed} {
		if _, set := configs[key]; set {
			configs[key] = value
		}
	}
}

// noteTranslations reports the translations that the copies get.
func (r *run) noteTranslations(translated map[translation][]string) {
	configs := map[string]map[string]string{}
	for _, topic := range r.Topics {
		configs[topic.Name] = topic.Configs
	}
	byText := func(a, b translation) int { return strings.Compare(a.from, b.from) }
	for _, done := range slices.SortedFunc(maps.Keys(translated), byText) {
		key, _, _ := strings.Cut(done.to, "=")
		names := filter(translated[done], func(name string) bool {
			_, set := configs[name][key]
			return set
		})
		if len(names) > 0 {
			r.note("The source's %s becomes %s for %s.", done.from, done.to, few(names))
		}
	}
}
