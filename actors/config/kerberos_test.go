package config

import (
	"fmt"
	"strings"
	"testing"
)

func TestKerberosSettingsAreChecked(t *testing.T) {
	const listener = "listeners = [{name = 'a', bind = 'a:1', sasl = ['gssapi']}]\n"
	const keytab, issuer = "kerberos.keytab = 'k'\n", "oauth = {issuer = 'https://a.example', audience = 'b'}\n"
	for text, want := range map[string]string{
		listener:          "kerberos.keytab: is missing",
		keytab:            "[kerberos] has no effect",
		listener + keytab: "[] <nil> [] logins=true passwords=false",
		listener + keytab + "kerberos.service_name = 'kafka/a'":      "before the slash",
		listener + keytab + issuer:                                   "could act as the users of Kerberos",
		listener + keytab + "kerberos.share_names = true\n" + issuer: "[] <nil> []",
	} {
		c, notes, err := Load(Source{Path: "file", Text: []byte(text)})
		got := fmt.Sprintf("%v %v %v logins=%t passwords=%t", notes, err, c.Exposures(), c.HasLogins(), c.NeedsPasswords())
		if !strings.Contains(got, want) {
			t.Errorf("%s: got %s, want %s", text, got, want)
		}
	}
}
