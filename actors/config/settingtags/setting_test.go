package settingtags

import (
	"regexp"
	"slices"
	"strings"
	"testing"
)

// The compiler does not notice a misspelled tag.
func TestEveryTagIsKnown(t *testing.T) {
	known := strings.Fields("toml scope is default env flag help range zero kafka kafka_doc property " +
		"stricter separator guards keeps_all under grows")
	options := []string{"bool", "string", "list", "short", "int", "long"}
	tag := regexp.MustCompile(`(\w+):"([^"]*)"`)
	for _, s := range All {
		for _, match := range tag.FindAllStringSubmatch(string(s.Tag), -1) {
			name, value := match[1], match[2]
			switch {
			case !slices.Contains(known, name), name == "range" && !strings.Contains(value, ".."),
				name == "zero" && value != "default", (name == "guards" || name == "grows") && value != "true",
				name == "kafka" && !slices.Contains(options, s.KafkaType):
				t.Errorf("%s has the tag %s", s.Key, match[0])
			}
		}
	}
}

func TestValuesAreConvertedToKafkasUnits(t *testing.T) {
	for _, test := range []struct{ key, value, want string }{
		{"log.retention_time", "1h30m", "5400000"},
		{"log.retention_time", "unlimited", "-1"},
		{"groups.offsets_retention", "1d", "1440"},
		{"log.retention_bytes", "2MiB", "2097152"},
		{"log.retention_bytes", "unlimited", "-1"},
		{"topics.auto_create", "true", "true"},
		{"topics.protect_all", "true", "false"},
		{"rack", "unlimited", "unlimited"},
	} {
		s := All[slices.IndexFunc(All, func(s Setting) bool { return s.Key == test.key })]
		if got := s.ToKafka(test.value); got != test.want {
			t.Errorf("%s=%s: got %s, want %s", test.key, test.value, got, test.want)
		}
	}
}
