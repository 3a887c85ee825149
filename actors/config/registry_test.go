package config

import (
	"strings"
	"testing"
)

func TestRegistryAddressDefaultsToTheKafkaHostAndPort8081(t *testing.T) {
	for given, want := range map[string]string{
		"": Off, " OFF ": Off, "false": Off, "On": "127.0.0.2:8081", "true": "127.0.0.2:8081",
		"9000": "127.0.0.2:9000", ":9000": "127.0.0.2:9000", "0.0.0.0": "0.0.0.0:8081", "[::1]:0": "[::1]:0",
	} {
		c := Default()
		c.Bind.Kafka, c.Registry = "127.0.0.2", Registry{Bind: given}
		for range 2 {
			if _, err := c.Complete(); err != nil || c.Registry.Bind != want || c.Registry.IsOn() != (want != Off) {
				t.Errorf("%q: got %q and %v, want %q", given, c.Registry.Bind, err, want)
			}
		}
	}
}

func TestInvalidRegistrySettingsAreNamed(t *testing.T) {
	for variable, want := range map[string]string{
		"REGISTRY_BIND=http://a:8081":       "registry.bind",
		"REGISTRY_BIND=70000":               "registry.bind",
		"REGISTRY_COMPATIBILITY=sideways":   "registry.compatibility",
		"REGISTRY_SCHEMA_BYTES=17MiB":       "registry.schema_bytes",
		"REGISTRY_SCHEMA_DEPTH=-1":          "registry.schema_depth",
		"REGISTRY_TLS_KEY=key.pem":          "registry.tls.cert",
		"ADMIN_REGISTRY_USER=ann":           "admin.registry.url: is missing",
		"ADMIN_REGISTRY_URL=a:8081":         "is not a URL",
		"ADMIN_REGISTRY_URL=http://ann:x@a": "contains credentials",
	} {
		if _, _, err := Load(Source{Environ: []string{"CHRONIK_" + variable}}); err == nil || !strings.Contains(err.Error(), want) {
			t.Errorf("%s: got %v, want %q", variable, err, want)
		}
	}
}
