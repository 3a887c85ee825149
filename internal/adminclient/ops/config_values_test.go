package ops

import (
	"errors"
	"strings"
	"testing"

	"github.com/twmb/franz-go/pkg/kerr"

	"github.com/chronik-go/chronik/actors/metadata/image/kafkaconfig"
)

// Times and sizes may be typed with units, and are shown with them; all else stays as it is.
func TestConfigsHaveUnitsForPeople(t *testing.T) {
	for typed, want := range map[string]string{
		"retention.ms=2w":                 "1209600000 (14d 0h)",
		"retention.ms=2 weeks":            "1209600000 (14d 0h)",
		"retention.ms=1.5d":               "129600000 (1d 12h)",
		"retention.ms=unlimited":          "-1 (unlimited)",
		"retention.bytes=1GiB":            "1073741824 (1.0 GiB)",
		"retention.bytes=1e9":             "1000000000 (953.7 MiB)",
		"retention.bytes=1048576.0":       "1048576 (1.0 MiB)",
		"retention.ms=1.0005s":            "1000 (1s)",
		"local.retention.ms=-2":           "-2 (as retention.ms)",
		"local.retention.bytes=unlimited": "-1 (unlimited)",
		"max.compaction.lag.ms=unlimited": "9223372036854775807 (unlimited)",
		"segment.bytes=unlimited":         "2147483647 (2.0 GiB)",
		"segment.ms=-1":                   "-1",
		"min.insync.replicas=2":           "2",
		"cleanup.policy=compact,delete":   "compact,delete",
		"of.another.broker.ms=1s":         "1000 (1s)",
		"of.another.broker.ms=soon":       "soon",
	} {
		key, value, _ := strings.Cut(typed, "=")
		sent, err := ParseConfig(kafkaconfig.Topic, key, value)
		if got := ReadableConfig(key, sent); err != nil || got != want {
			t.Errorf("%s: got %s, %v, want %s", typed, got, err, want)
		}
		if again, err := ParseConfig(kafkaconfig.Topic, key, want); err != nil || again != sent {
			t.Errorf("%s=%s: got %s, %v, want %s", key, want, again, err, sent)
		}
	}
}

func TestAWrongTimeOrSizeNamesTheConfigAndTheForms(t *testing.T) {
	for typed, want := range map[string]string{
		"retention.ms=soon": "7d, 2w", "retention.ms=": "7d, 2w", "retention.ms=1.5": "7d, 2w",
		"retention.ms=500us": "7d, 2w", "retention.ms=1M": "7d, 2w", "retention.ms=1GiB": "7d, 2w",
		"retention.ms=99999999999999999999": "7d, 2w", "retention.bytes=1.500": "64MiB",
		"retention.bytes=2.000": "64MiB", "retention.bytes=7d": "64MiB",
		"segment.bytes=4GiB": "the limit is 2147483647 (2.0 GiB)",
	} {
		key, value, _ := strings.Cut(typed, "=")
		_, err := ParseConfig(kafkaconfig.Topic, key, value)
		if IsMisuse(err) || !errors.Is(err, kerr.InvalidConfig) || !strings.HasPrefix(err.Error(), key) ||
			!strings.Contains(err.Error(), want) {
			t.Errorf("%s: got %v, want an error with %q", typed, err, want)
		}
	}
}

// The names tell times and sizes from other configs, so a new config must not have its unit elsewhere.
func TestEveryTimeAndSizeTakesAUnit(t *testing.T) {
	for _, table := range []*kafkaconfig.Table{kafkaconfig.Topic, kafkaconfig.Group} {
		for _, definition := range table.All() {
			for part := range strings.SplitSeq(definition.Name, ".") {
				typed, want := "1s", "1000"
				switch part {
				case "ms", "seconds", "minutes", "hours":
				case "bytes":
					typed, want = "1KiB", "1024"
				default:
					continue
				}
				if got, err := ParseConfig(table, definition.Name, typed); err != nil || got != want {
					t.Errorf("%s=%s: got %s, %v, want %s", definition.Name, typed, got, err, want)
				}
			}
		}
	}
}
