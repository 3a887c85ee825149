package settings

import (
	"os"
	"path/filepath"
	"strings"
	"testing"

	"github.com/chronik-go/chronik/actors/config"
)

// A check finds the files that would keep a node from starting, and only those: not what it does not use.
func TestFilesThatAStartNeeds(t *testing.T) {
	empty := filepath.Join(t.TempDir(), "keys.json")
	if err := os.WriteFile(empty, []byte(`{"keys": []}`), 0o600); err != nil {
		t.Fatal(err)
	}
	tokens := func(jwks string) string {
		return "[[listeners]]\nname = 'a'\nbind = '127.0.0.1:9094'\nsasl = 'OAUTHBEARER'\n" +
			"[oauth]\nissuer = 'i'\naudience = 'a'\njwks = '" + jwks + "'\n"
	}
	for text, want := range map[string]string{
		tokens("/no/such.json"):                                      "oauth.jwks",
		tokens(empty):                                                "oauth.jwks",
		tokens("https://127.0.0.1:1/keys"):                           "", // which may be down
		"admin.tls.cert = '/no/such.pem'\n":                          "admin.tls",
		"admin.tls.cert = '/no/such.pem'\n[bind]\nmetrics = 'off'\n": "",
		"[peer_tls]\ncert = '/no/such.pem'\nkey = '/no/such.pem'\nca = '/no/such.pem'\n":           "",
		"bind.raft = ':1'\n[peer_tls]\ncert = '/no/a.pem'\nkey = '/no/a.pem'\nca = '/no/such.pem'": "peer_tls",
	} {
		settings, _, err := config.Load(config.Source{Path: "a.toml", Text: []byte(text)})
		if err != nil {
			t.Fatalf("%s: %v", text, err)
		}
		var keys []string
		for _, one := range append(checkTLS(&settings).fatal, badIssuerFiles(&settings)...) {
			keys = append(keys, one.Key)
		}
		if got := strings.Join(keys, " "); got != want {
			t.Errorf("%s: got problems with %q, want %q", text, got, want)
		}
	}
}

// Two listeners of a node cannot have one port, unless each has it at an address of its own.
func TestPortsThatANodeHasTwice(t *testing.T) {
	for _, one := range []struct {
		a, b string
		want bool
	}{
		{"127.0.0.1:1", "127.0.0.1:1", true}, {"0.0.0.0:1", "127.0.0.1:1", true}, {"[::]:1", "127.0.0.1:1", true},
		{"[::1]:1", "[::]:1", true}, {"0.0.0.0:1", "node.example:1", true}, {"a:1", "a:1", true},
		{"0.0.0.0:1", "[::1]:1", false}, {"127.0.0.1:1", "127.0.0.2:1", false}, {"a:1", "b:1", false},
		{"127.0.0.1:1", "127.0.0.1:2", false}, {"127.0.0.1:0", "127.0.0.1:0", false}, {"off", "off", false}, {"", "", false},
	} {
		if overlap(one.a, one.b) != one.want || overlap(one.b, one.a) != one.want {
			t.Errorf("%s and %s: want %t", one.a, one.b, one.want)
		}
	}
}
