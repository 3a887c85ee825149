package main

import (
	"strings"
	"testing"
)

func TestConfigCheckChecksTheDirectory(t *testing.T) {
	const directory = "[ldap]\nurl = 'ldaps://127.0.0.1'\nbind_dn = 'cn=a'\nuser_base = 'dc=example'\n"
	const password = "bind_password = 'hush'\n"
	for text, want := range map[string]string{
		password + "user_filter = '(a=b)'": "can be used",
		password + "user_filter = '(a=b'":  "ldap.user_filter",
		password:                           "everybody in the directory an administrator",
		"user_filter = '(a=b)'":            "ldap.bind_password",
	} {
		got := runWith(nil, nil, nil, "config", "check", configFile(t, directory+text))
		output := got.stdout.String() + got.stderr.String()
		if !strings.Contains(output, want) || (got.status == exitOK) != (want == "can be used") || strings.Contains(output, "hush") {
			t.Errorf("%s: got %d, %s; want %q", text, got.status, output, want)
		}
	}
}
