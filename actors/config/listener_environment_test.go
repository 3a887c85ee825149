package config

import (
	"strings"
	"testing"
)

func TestTheEnvironmentSetsTheAdvertisedAddressOfAListener(t *testing.T) {
	for text, want := range map[string]string{
		"":                               "file.example:9094",
		"b.example\r":                    "b.example:9094",
		"1=a.example:1, 2 = b.example:2": "b.example:2",
		"2=[192.0.2.1]:30002":            "192.0.2.1:30002",
		"2=[2001:db8::1]:30002":          "[2001:db8::1]:30002",
		"1=a.example":                    "has 0 addresses for node 2; give it one",
		"2=a.example,2=b.example":        "has 2 addresses for node 2; give it one",
		"2=a.example,b.example":          "is not ID=HOST:PORT",
	} {
		c, notes, err := Load(Source{
			Path:    "a.toml",
			Text:    []byte("node_id = 2\n[[listeners]]\nname = 'far-away'\nbind = ':9094'\nadvertise = 'file.example'"),
			Environ: []string{"CHRONIK_LISTENERS_FAR_AWAY_ADVERTISE=" + text},
		})
		got := c.Listeners[0].Advertise
		if err != nil {
			got = err.Error()
		}
		if !strings.HasSuffix(got, want) || len(notes) > 0 {
			t.Errorf("%q: got %s and the notes %q, want %s", text, got, notes, want)
		}
	}
}
