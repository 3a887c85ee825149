package config

import (
	"fmt"
	"strings"
	"testing"
)

func TestIssuersHaveTheKeysAndDefaultsOfOAuth(t *testing.T) {
	const keys = "issuer = 'https://id.example/realms/a'\nclient_id = 'c'\nclient_secret = '\"hush\"'\nca = '~/ca.pem'\n"
	want := Default().OAuth
	want.Issuer, want.Name, want.CA = "https://id.example/realms/a", "id.example", "/home/ann/ca.pem"
	want.ClientID, want.ClientSecret = "c", `"hush"`
	for _, header := range []string{"[oauth]\n", "[[issuers]]\n"} {
		c, _, err := loadText(header + keys)
		if got := c.TokenIssuers(); err != nil || len(got) != 1 || got[0] != want {
			t.Errorf("%sgot %+v, %v", header, got, err)
		}
		if !c.HasLogins() {
			t.Errorf("%ssingle sign-on does not count as a login", header)
		}
		values, _, err := InForce(Source{Path: "a.toml", Text: []byte(header + keys), Environ: []string{"HOME=/"}})
		if shown := fmt.Sprint(values); err != nil || strings.Contains(shown, "hush") || !strings.Contains(shown, "realms/a") {
			t.Errorf("%sshown as %s, %v", header, shown, err)
		}
	}
}

func TestMistakesInIssuers(t *testing.T) {
	const (
		first    = "[[issuers]]\nissuer = 'https://id.example/a'\n"
		second   = "[[issuers]]\nissuer = 'https://id.example/b'\n"
		audience = "audience = 'kafka'\n"
		client   = "client_id = 'c'\n"
		listener = "[[listeners]]\nname = 'a'\nbind = ':9094'\nsasl = 'OAUTHBEARER'\n"
	)
	for text, want := range map[string]string{
		first: "issuers.audience: entry 1",
		first + client + "required_claims = 'hd=a,b'":   "issuers.required_claims",
		"oauth.required_claims = 'hd= '":                "oauth.required_claims",
		"oauth.required_claims = '=a'":                  "oauth.required_claims",
		first + client + listener:                       "listeners.sasl",
		first + client + "name = 'a/b'":                 "issuers.name",
		first + audience + "client_secret = 's'":        "issuers.client_id",
		first + audience + "refresh = '1ms'":            "issuers.refresh",
		first + audience + first + audience:             "listed twice",
		first + client + second + client:                "name of two providers",
		first + audience + "[oauth]\nscope = 'kafka'":   "oauth.issuer",
		listener + "[oauth]\nissuer = 'i'\n" + audience: "oauth.jwks",
		"[oauth]\n" + client:                            "oauth.issuer",
		"admin.console_url = 'https://a.example/b'":     "admin.console_url",
	} {
		if _, _, err := loadText(text); err == nil || !strings.Contains(err.Error(), want) {
			t.Errorf("%s: got %v, want %s", text, err, want)
		}
	}
	for text, want := range map[string]string{
		"[oauth]\nissuer = 'i'":                         "[oauth] has no effect",
		first + "allow_no_audience = true\n" + listener: "without tls",
	} {
		if _, notes, err := loadText(text); err != nil || !strings.Contains(fmt.Sprint(notes), want) {
			t.Errorf("%s: got %q and %v, want the note %s", text, notes, err, want)
		}
	}
}
