package config

import (
	"fmt"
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

func TestTheEnvironmentDefinesListeners(t *testing.T) {
	const prefix = "CHRONIK_LISTENERS_FAR_AWAY_"
	environ := []string{
		"CHRONIK_ADMIN_REQUIRE_LOGIN=true",
		"\ufeff" + prefix + "BIND=':9094'\r", prefix + "NAME=far-away", prefix + "ADVERTISE=b.example",
		prefix + "SASL=plain, SCRAM-SHA-512", prefix + "TLS_CERT=/a.pem", prefix + `USERS=ann:hush, "bob:a,:b "`,
	}
	c, notes, err := Load(Source{Environ: environ})
	if err != nil || len(notes) > 0 || c.HasDefaultListener() || len(c.KafkaListeners()) != 1 {
		t.Fatalf("got %v, %q, %v", c.KafkaListeners(), notes, err)
	}
	l := c.Listeners[0]
	passwords, _ := l.Passwords()
	const want = "far-away b.example:9094 SASL_SSL [PLAIN SCRAM-SHA-512] map[ann:hush bob:a,:b ]\n"
	if got := fmt.Sprintln(l.Name, l.Advertise, l.Protocol(), l.SASL, passwords); got != want {
		t.Errorf("got %s, want %s", got, want)
	}
	if strings.Contains(fmt.Sprint(c.Values()), "hush") {
		t.Error("the values show a password")
	}
	for _, wrong := range []string{
		prefix + "MECHANISMS=PLAIN", "CHRONIK_LISTENERS_FARAWAY_SASL=PLAIN", prefix + "SASL=,", prefix + "NAME=near",
		prefix + `USERS="a:hush,b:hush"`, prefix + "USERS='a:hush,b:hush'", prefix + "USERS=a:hush,",
		prefix + "USERS=hush", prefix + "USERS=a:hush,a:b", prefix + `USERS=a:"hush`, "CHRONIK_ACCESS_FIRST_USER=ann:other",
	} {
		if _, _, err := Load(Source{Environ: append(environ, wrong)}); err == nil || strings.Contains(err.Error(), "hush") {
			t.Errorf("%s: got %v, want an error without the password", wrong, err)
		}
	}
}
