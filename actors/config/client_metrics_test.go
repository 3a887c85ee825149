package config

import (
	"fmt"
	"strings"
	"testing"
)

func TestHeadersOfTheCollectorAreReadAsOpenTelemetryWritesThem(t *testing.T) {
	for text, want := range map[string]string{
		"authorization=Basic%20a+b==, x-org = 1%2C2,": "map[Authorization:[Basic a+b==] X-Org:[1,2]]",
		"\"Authorization=Bearer a\"\r":                "map[Authorization:[Bearer a]]",
		"Authorization: Basic hush==":                 "entry 1 is not NAME=VALUE",
		"a=b,hush":                                    "entry 2 is not NAME=VALUE",
		"a=hush%":                                     "wrong escape",
		"a=hush%0D%0A":                                "control character",
	} {
		c, _, err := Load(Source{Environ: []string{
			"CHRONIK_CLIENT_METRICS_ENDPOINT=https://collector.example", "CHRONIK_CLIENT_METRICS_HEADERS=" + text,
		}})
		headers, _ := c.ClientMetrics.ParseHeaders()
		if got := fmt.Sprint(headers, err); !strings.Contains(got, want) || strings.Contains(got, "hush") {
			t.Errorf("%q: got %s, want %s", text, got, want)
		}
	}
}
