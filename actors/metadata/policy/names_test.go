package policy

import (
	"strings"
	"testing"
)

func TestKafkasNamesTakeKafkasValues(t *testing.T) {
	for typed, want := range map[string]string{
		"delete.topic.enable=false":      "topics.protect_all=true",
		"Delete.Topic.Enable= 'FALSE'\r": "topics.protect_all=true",
		"delete.topic.enable=true":       "topics.protect_all=false",
		`log.retention.ms="3600000"`:     "log.retention_time=1h",
		"log.retention.ms=2w":            "log.retention_time=14d",
		"log.segment.bytes=1GiB":         "log.segment_bytes=1GiB",
		"log.retention.hours=5":          "log.retention_time=5h",
		"log.retention.minutes=-1":       "log.retention_time=unlimited",
		"super.users=User:CN=a":          "access.super_users=User:CN=a",
	} {
		name, value, _ := strings.Cut(typed, "=")
		if key, converted := SettingOf(name, value); key+"="+converted != want {
			t.Errorf("%q: got %s=%s, want %s", typed, key, converted, want)
		}
	}
}
