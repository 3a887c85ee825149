package config

import (
	"fmt"
	"slices"
	"strings"
	"testing"
)

// Each value comes with the last source that gave it, and secrets with nothing of their text.
func TestInForceSaysWhereValuesComeFrom(t *testing.T) {
	source := Source{
		Path: "a.toml",
		Text: []byte("log_level = 'warn'\nrack = 'r1'\nnode_id = 2\n[log]\nsegment_time = '36h'\nretention_time = '48h'\n" +
			"[access]\nfirst_user = 'ann:hush'\n[oauth]\njwks = 'https://me:hush@keys.example/'\nissuer = 'i'\naudience = 'a'\n" +
			"[[peers]]\nid = 1\nkafka = 'a:1'\nraft = 'a:2'\n[[peers]]\nid = 2\nkafka = 'b:1'\nraft = 'b:2'\n"),
		Environ: []string{"CHRONIK_RACK=r2", "CHRONIK_PEER_SECRET=hush-hush-hush-hush-hush", "CHRONIK_SERVER=a"},
		Flags:   map[string]string{"log_level": "debug"},
	}
	values, notes, err := InForce(source)
	if err != nil {
		t.Fatal(err)
	}
	for _, want := range []Value{
		{"log_level", "debug", "--log-level"},
		{"rack", "r2", "environment CHRONIK_RACK"},
		{"data_dir", "./data", ""},
		{"replication_factor", "2", ""},
		{"log.segment_time", "36h", "a.toml:5"},
		{"log.retention_time", "2d", "a.toml:6"},
		{"log.segment_bytes", "1GiB", ""},
		{"access.first_user", "(set)", "a.toml:8"},
		{"peer_secret", "(set)", "environment CHRONIK_PEER_SECRET"},
		{"oauth.jwks", "https://xxxxx@keys.example/", "a.toml:10"},
		{"peers", `{ id = 2, kafka = "b:1", raft = "b:2" }`, "a.toml:17"},
	} {
		if !slices.Contains(values, want) {
			t.Errorf("got %v, want %v among them", ofKey(values, want.Key), want)
		}
	}
	for _, value := range values {
		if strings.Contains(value.Text, "hush") {
			t.Errorf("a secret is shown: %v", value)
		}
	}
	if slices.ContainsFunc(notes, func(note string) bool { return strings.Contains(note, "CHRONIK_SERVER") }) {
		t.Errorf("a variable of the commands is taken for a slip: %q", notes)
	}
}

func ofKey(values []Value, key string) []Value {
	return slices.DeleteFunc(slices.Clone(values), func(value Value) bool { return value.Key != key })
}

// What is shown can be read again.
func TestDurationsAreWrittenAsTheyAreRead(t *testing.T) {
	for _, text := range []string{"500ms", "30s", "10m", "1h30m", "36h", "7d", "unlimited", "0s", "1h0m5s"} {
		length, err := ParseDuration(text)
		if got := durationText(length); err != nil || got != text {
			t.Errorf("%s: got %s, %v", text, got, err)
		}
	}
}

// 0 is an id like any other, and shown.
func TestTheFirstNodeMayBeZero(t *testing.T) {
	values, _, err := InForce(Source{Text: []byte("[[peers]]\nid = 0\nkafka = 'a:1'\n"), Path: "a.toml"})
	if want := (Value{"peers", `{ id = 0, kafka = "a:1" }`, "a.toml:1"}); err != nil || !slices.Contains(values, want) {
		t.Errorf("got %v and %v, want %v", ofKey(values, "peers"), err, want)
	}
}

// The test walks over all settings, so it covers those that are added later, and a URL given to the wrong one.
func TestNoSettingShowsTheSecretsOfAURL(t *testing.T) {
	for _, s := range Settings() {
		for _, address := range []string{
			"https://hush:hush@id.example/keys?token=hush#hush", "https://ann:hush %hush@id.example",
			"'https://hush@id.example", "https://id.example/?a=hush\thush",
		} {
			values, notes, err := InForce(Source{Environ: []string{s.Env[0] + "=" + address}})
			if strings.Contains(fmt.Sprint(values, notes, err), "hush") {
				t.Errorf("%s = %s: got %v, %q, %v", s.Key, address, ofKey(values, s.Key), notes, err)
			}
		}
	}
}
