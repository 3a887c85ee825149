package config

import (
	"reflect"
	"strings"
	"testing"
)

const twoListeners = `
[bind]
kafka = ":9092"

[[listeners]]
name = "outside"
bind = "0.0.0.0:9094"
advertise = "kafka.example"
tls = { cert = "~/server.pem", key = "/etc/server.key", clients = "Required", ca = "ca.pem" }
sasl = ["scram-sha-512", "PLAIN", "plain"]

[[listeners]]
name = "inside"
bind = "127.0.0.1:9095"
sasl = "SCRAM-SHA-256, SCRAM-SHA-512"
`

func loadText(text string) (Config, []string, error) {
	return Load(Source{Path: "chronik.toml", Text: []byte(text), Environ: []string{"HOME=/home/ann"}})
}

func TestListeners(t *testing.T) {
	c, _, err := loadText(twoListeners)
	if err != nil {
		t.Fatal(err)
	}
	want := []Listener{
		{Name: "kafka", Bind: "127.0.0.1:9092", Advertise: "127.0.0.1:9092"},
		{
			Name: "outside", Bind: "0.0.0.0:9094", Advertise: "kafka.example:9094",
			TLS:  ListenerTLS{Cert: "/home/ann/server.pem", Key: "/etc/server.key", Clients: "required", CA: "ca.pem"},
			SASL: []string{ScramSHA512, Plain},
		},
		{Name: "inside", Bind: "127.0.0.1:9095", Advertise: "127.0.0.1:9095", SASL: []string{ScramSHA256, ScramSHA512}},
	}
	if got := c.KafkaListeners(); !reflect.DeepEqual(got, want) {
		t.Errorf("got  %+v\nwant %+v", got, want)
	}
	for i, protocol := range []string{"PLAINTEXT", "SASL_SSL", "SASL_PLAINTEXT"} {
		if got := want[i].Protocol(); got != protocol {
			t.Errorf("%s: got %s, want %s", want[i].Name, got, protocol)
		}
	}
	again := c
	if _, err := again.Complete(); err != nil || !reflect.DeepEqual(again, c) {
		t.Errorf("a second Complete changes something: %v", err)
	}
}

func TestKeysOfTokensAreAFileOrAURL(t *testing.T) {
	for given, want := range map[string]string{
		"~/keys.json": "/home/ann/keys.json", "https://login.example/~keys": "https://login.example/~keys",
	} {
		if c, _, err := loadText("oauth.jwks = \"" + given + "\""); err != nil || c.OAuth.JWKS != want {
			t.Errorf("%s: got %s, %v", given, c.OAuth.JWKS, err)
		}
	}
}

// TestListedListenersReplaceTheDefault: nobody who lists a safe one expects an open one beside it.
func TestListedListenersReplaceTheDefault(t *testing.T) {
	c, _, err := loadText("listeners = [{name = \"safe\", bind = \"[::1]:9094\", sasl = [\"PLAIN\"]}]")
	if err != nil || len(c.KafkaListeners()) != 1 || c.Advertise.Kafka != "[::1]:9094" {
		t.Errorf("got %+v, advertised as %s, %v", c.KafkaListeners(), c.Advertise.Kafka, err)
	}
}

func TestListenersThatCannotBe(t *testing.T) {
	entry := func(rest string) string { return "[[listeners]]\nname = \"a\"\nbind = \":9094\"\n" + rest }
	for text, want := range map[string]string{
		"[listeners]\nname = \"a\"":                                   "is a list; begin each entry with [[listeners]]",
		"[[listeners]]\nbind = \":9094\"":                             `entry 1: "" is no name`,
		"[[listeners]]\nname = \"::1\"\nbind = \":9094\"":             `entry 1: "::1" is no name`,
		"[[listeners]]\nname = \"a\"":                                 "listeners.bind: a: is missing",
		"[[listeners]]\nname = \"a\"\nbind = \"host\"":                `"host" is not HOST:PORT`,
		entry("") + "\n" + entry(""):                                  `"a" is the name of two listeners`,
		entry("sasl = [\"DIGEST\"]"):                                  `"DIGEST" is not one of PLAIN, SCRAM-SHA-256`,
		entry("sasl = [1]"):                                           "takes texts",
		entry("sals = [\"PLAIN\"]"):                                   "did you mean listeners.sasl?",
		entry("tls = { key = \"a.pem\" }"):                            "listeners.tls.cert: a: is missing",
		entry("[listeners.tls]\ncret = \"a.pem\""):                    "did you mean listeners.tls.cert?",
		entry("tls = \"a.pem\""):                                      "is a table; write tls = { ... }",
		entry("tls = {cert=\"a\", key=\"b\", clients=\"all\"}"):       `"all" is not one of none, requested, required`,
		entry("tls = {cert=\"a\", key=\"b\", clients=\"requested\"}"): "tls.ca: a: is missing",
		entry("tls = {cert=\"a\", ca=\"b\"}"):                         "clients need none here: set clients",
		"[bind]\nkafka = \"0.0.0.0:9094\"\n" + entry(""):              ":9094 is the address of bind.kafka too",
		"access.first_user = '\"admin:secret\"'":                      "leave out the quotes",
		entry("advertise = \"0.0.0.0\""):                              "clients need one they can connect to",
	} {
		if _, _, err := loadText(text); err == nil || !strings.Contains(err.Error(), want) {
			t.Errorf("%s\ngot %v, want %s", text, err, want)
		}
	}
}

func TestPasswordsInTheClearAreNoted(t *testing.T) {
	_, notes, err := loadText(twoListeners + "\n[[listeners]]\nname=\"c\"\nbind=\":9096\"\nsasl=[\"PLAIN\"]")
	if err != nil || !strings.Contains(strings.Join(notes, "\n"), "listener c has PLAIN without tls") {
		t.Errorf("got %q, %v", notes, err)
	}
}

// TestListenersAdvertiseWhatClientsCanReach: a wildcard says nothing, and [[peers]] may know.
func TestListenersAdvertiseWhatClientsCanReach(t *testing.T) {
	text := "[advertise]\nkafka = \"public\"\n[[listeners]]\nname = \"safe\"\nbind = \":9094\"\n"
	c, notes, err := loadText(text)
	joined := strings.Join(notes, "\n")
	if err != nil || c.Listeners[0].Advertise != "localhost:9094" ||
		!strings.Contains(joined, "clients of listener safe are told localhost") ||
		!strings.Contains(joined, "advertise.kafka has no effect") {
		t.Errorf("alone: got %+v, %q, %v", c.Listeners, notes, err)
	}
	c, notes, err = loadText(text + "[[peers]]\nid = 1\nkafka = \"a.example:9092\"")
	if err != nil || c.Listeners[0].Advertise != "a.example:9094" || strings.Contains(strings.Join(notes, ""), "localhost") {
		t.Errorf("with peers: got %+v, %q, %v", c.Listeners, notes, err)
	}
}

// TestSectionsThatProgramsSetAsAWhole may lack what was added since the program was written.
func TestSectionsThatProgramsSetAsAWhole(t *testing.T) {
	c := Default()
	c.Access, c.Admin = Access{ACLs: true}, Admin{Pprof: true}
	if _, err := c.Complete(); err != nil || c.Access.Reauthenticate != Unlimited {
		t.Errorf("got %v", err)
	}
}

func TestALowestVersionAndARevocationListAreChecked(t *testing.T) {
	for _, table := range []string{"[[listeners]]\nname = 'a'\nbind = ':1'\n[listeners.tls]", "[admin.tls]", "[registry.tls]"} {
		for lines, want := range map[string]string{
			"cert = 'a'\nmin_version = '1.1'": "neither 1.2 nor 1.3", "min_version = '1.3'": "is missing",
			"cert = 'a'\ncrl = 'b'": "set clients",
		} {
			_, _, err := Load(Source{Path: "a.toml", Text: []byte(table + "\n" + lines)})
			if err == nil || !strings.Contains(err.Error(), want) {
				t.Errorf("%s %s: got %v, want %s", table, lines, err, want)
			}
		}
	}
}
