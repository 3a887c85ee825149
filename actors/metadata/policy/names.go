package policy

import (
	"slices"
	"strconv"
	"strings"

	"github.com/chronik-go/chronik/internal/textfile"
)

// synonyms are Kafka's further names for settings, with the unit of their numbers.
var synonyms = map[string]struct{ key, unit string }{
	"log.retention.hours":            {"log.retention_time", "h"},
	"log.retention.minutes":          {"log.retention_time", "m"},
	"log.roll.hours":                 {"log.segment_time", "h"},
	"super.users":                    {key: keySuperUsers},
	"allow.everyone.if.no.acl.found": {key: keyOpenUnruled},
}

// SettingOf translates a name and a value as an operator types them, which may be Kafka's, into those of a
// file. It checks neither.
func SettingOf(name, value string) (key, converted string) {
	name = strings.ToLower(strings.TrimSpace(name))
	// Config.Set removes quotes too, but only after a value would have had to be inverted or given its unit.
	bare := strings.Trim(textfile.TrimMark(value), " \t\r\n\"'")
	if key, converted = KeyOf(name, bare); key != "" {
		return key, converted
	}
	synonym, known := synonyms[name]
	switch number, err := strconv.ParseInt(bare, 10, 64); {
	case !known:
		return name, value
	case err != nil || synonym.unit == "":
		return synonym.key, value
	case number < 0:
		return synonym.key, "unlimited"
	}
	return synonym.key, bare + synonym.unit
}

// SettableNames returns the keys that a Change can have, and the names of their broker configs, sorted.
func SettableNames() (names []string) {
	for key, r := range rules {
		if names = append(names, key); r.kafka != "" {
			names = append(names, r.kafka)
		}
	}
	slices.Sort(names)
	return names
}

// KafkaValue returns the value of the broker config Entry.Kafka, or "" if there is none.
func (e Entry) KafkaValue() string {
	if e.Kafka == "" {
		return ""
	}
	return rules[e.Key].toKafka(e.Value)
}
