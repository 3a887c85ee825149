package config

import (
	"reflect"
	"strings"
	"testing"
	"time"
)

func TestSizes(t *testing.T) {
	for text, want := range map[string]Size{
		"0": 0, "1048588": 1048588, "1_000": 1000, "64MiB": 64 << 20, "1.5GiB": 3 << 29, "10MB": 10e6, "7 KiB": 7 << 10,
		"1 048\u202f576": 1 << 20, "64mib": 64 << 20, "UNLIMITED": Unlimited, "12B": 12, "unlimited": Unlimited, "-1": Unlimited, "2TiB": 2 << 40,
		"1KB": 1000, "1kb": 1000, "1e9": 1e9, "1.5E+3KB": 15e5, "+5": 5, ".5KiB": 512, "9223372036854775807": 1<<63 - 1, "9007199254740993B": 1<<53 + 1,
	} {
		if got, err := ParseSize(text); err != nil || got != want {
			t.Errorf("%q: got %d, %v, want %d", text, got, err, want)
		}
	}
	for _, text := range []string{"", "x", "-5", "9999999999GiB", "NaN", "1e300MiB", "MiB", "1,5GiB", "1,000", "64M", "64Mi", "1 5MiB", "1e999", "1.2.3", "9223372036854775808", "8388608TiB"} {
		if got, err := ParseSize(text); err == nil {
			t.Errorf("%q: got %d", text, got)
		}
	}
}

func TestSizesAreWrittenAsTheyAreRead(t *testing.T) {
	for _, size := range []Size{0, 1, 1023, 1024, 1 << 20, 3 << 29, 1048588, Unlimited} {
		if got, err := ParseSize(size.String()); err != nil || got != size {
			t.Errorf("%d is written %q, read %d, %v", int64(size), size, int64(got), err)
		}
	}
}

func TestDurations(t *testing.T) {
	for text, want := range map[string]time.Duration{
		"3d 4h": 76 * time.Hour, "1d12h": 36 * time.Hour, "0s": 0, "500ms": 500 * time.Millisecond, "1h30m": 90 * time.Minute, "7d": 168 * time.Hour, "unlimited": Unlimited,
		"2w": 14 * day, "1w2d3h": 219 * time.Hour, "1.5d": 36 * time.Hour, "1y": 365 * day,
	} {
		if got, err := ParseDuration(text); err != nil || got != want {
			t.Errorf("%q: got %s, %v, want %s", text, got, err, want)
		}
	}
	for _, text := range []string{"", "5", "-5s", "-2d", "1 5s", "1d -1h", "100000d 100000d", "999999999d", "d", "w", "1h2d", "-1w", "300y", "1e3d", "1M"} {
		if got, err := ParseDuration(text); err == nil {
			t.Errorf("%q: got %s", text, got)
		}
	}
}

func TestKeywordsInAnyCase(t *testing.T) {
	for level, want := range map[string]string{"INFO": "info", "Warn": "warn", "WARNING": "warn"} {
		c, _, err := Load(Source{Path: "a.toml", Text: []byte("log_level = '" + level + "'\n" +
			"groups = {consumer_assignors = 'Range, UNIFORM', consumer_migration_policy = 'UPGRADE'}")})
		if err != nil || c.LogLevel != want || c.Groups.ConsumerAssignors != "range,uniform" || c.Groups.ConsumerMigration != "upgrade" {
			t.Errorf("%s: got %q, %+v, %v", level, c.LogLevel, c.Groups, err)
		}
	}
}

func TestUnlimitedIsOfferedWhereItIsAccepted(t *testing.T) {
	for _, s := range Settings() {
		if s.Kind != "size" && s.Kind != "duration" {
			continue
		}
		_, _, hint := Load(Source{Environ: []string{s.Env[0] + "=x"}})
		_, _, refusal := Load(Source{Environ: []string{s.Env[0] + "=unlimited"}})
		if hint == nil || strings.Contains(hint.Error(), "unlimited") && refusal != nil {
			t.Errorf("%s: the hint is %v, and unlimited gives %v", s.Key, hint, refusal)
		}
	}
}

func TestEverySettingIsDescribed(t *testing.T) {
	seen := make(map[string]string)
	for _, s := range Settings() {
		if s.Help == "" || s.Key == "" || strings.HasSuffix(s.Key, ".") || strings.Contains(s.Help, "|") {
			t.Errorf("%+v is not described", s)
		}
		for _, name := range append([]string{s.Key}, s.Env...) {
			if other, taken := seen[name]; taken {
				t.Errorf("%s names both %s and %s", name, other, s.Key)
			}
			seen[name] = s.Key
		}
	}
	if rows := strings.Count(Reference(), "\n"); rows != len(Settings())+2 {
		t.Errorf("the reference has %d lines for %d settings", rows, len(Settings()))
	}
}

// FuzzLoad hands any text to the loader: it may refuse it, but neither panic nor accept a configuration
// that changes when it is completed again.
func FuzzLoad(f *testing.F) {
	f.Add("node_id = 1\n[bind]\nkafka = '127.0.0.1'\n[[peers]]\nid = 1\n")
	f.Add("enabled = false\nreplication_factor = 3\nbind.metrics = 'off'\n" + three)
	f.Add("peers = [{id = 1}, 3]\nbind = {kafka = 'x', raft = {}}\n")
	f.Add("[log]\nretention_time = 'unlimited'\nsegment_bytes = '1.5MiB'\n")
	f.Fuzz(func(t *testing.T, text string) {
		c, _, err := Load(Source{Path: "fuzz.toml", Text: []byte(text)})
		if err != nil {
			return
		}
		again := c
		if notes, err := again.Complete(); err != nil || len(notes) > 0 || !reflect.DeepEqual(again, c) {
			t.Errorf("completed again: %v, notes %q\n%+v\n%+v", err, notes, c, again)
		}
	})
}
