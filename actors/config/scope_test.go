package config

import (
	"testing"
)

func TestEverySettingHasAScope(t *testing.T) {
	for _, s := range Settings() {
		if s.Scope != NodeScope && s.Scope != ClusterScope {
			t.Errorf("%s has the scope %q, want node or cluster", s.Key, s.Scope)
		}
		if (s.isSecret || s.isPath) && s.Scope != NodeScope {
			t.Errorf("%s is a secret or a path, which must stay on the node", s.Key)
		}
	}
}

func TestADefaultOfClusterScopeCanBeNamed(t *testing.T) {
	const key = "log.retention_time"
	for name, source := range map[string]Source{
		"nothing":     {},
		"file":        {Path: "a.toml", Text: []byte("\ufeff[log]\r\nretention_time = '7d'\r\n")},
		"environment": {Environ: []string{"CHRONIK_LOG_RETENTION_TIME=168h"}},
		"converted":   {Converted: []Value{{Key: key, Text: "7d", Origin: "KAFKA_LOG_RETENTION_HOURS"}}},
	} {
		c, _, err := Load(source)
		if err != nil {
			t.Fatal(err)
		}
		for _, s := range Settings() {
			if want := s.Key == key && name != "nothing"; s.Scope == ClusterScope && c.Names(s.Key) != want {
				t.Errorf("%s names %s: got %v", name, s.Key, !want)
			}
		}
	}
}
