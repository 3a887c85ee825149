package config

import (
	"fmt"
	"strings"
	"testing"
)

const directory = "[ldap]\nurl = 'ldaps://a.example, ldap://[::1]:389/'\nuser_dn = 'uid={user},dc=example'\n"

func TestMistakesInLDAP(t *testing.T) {
	for text, want := range map[string]string{
		"ldap.user_base = 'dc=example'":                          "ldap.url: is missing",
		"ldap.url = 'ldaps://a.example'":                         "needs either bind_dn",
		"ldap.url = 'ldapi://a.example'":                         "takes ldaps://",
		"ldap.url = 'ldaps://ann:hush@a.example'":                "takes ldaps://",
		"ldap.url = 'ldaps://a.example/dc=example'":              "takes ldaps://",
		"ldap = { url = 'ldap://a.example', user_dn = 'uid=a' }": "lacks {user}",
		directory + "bind_dn = 'cn=a'":                           "ldap.user_dn",
		directory + "user_filter = '(uid={user})'":               "ldap.user_filter",
		directory + "group_filter = '(member={dn})'":             "ldap.group_base",
		directory + "group_base = 'o=a'\ngroup_filter = '(a=b)'": "ldap.group_filter",
		directory + "login_time = 'unlimited'":                   "ldap.login_time",
	} {
		if _, _, err := loadText(text); err == nil || !strings.Contains(err.Error(), want) || strings.Contains(err.Error(), "hush") {
			t.Errorf("%s: got %v, want %q", text, err, want)
		}
	}
}

func TestADirectoryLetsNobodyInByAccident(t *testing.T) {
	const acls, issuer = "access.acls = true\n", "[oauth]\nissuer = 'https://id.example'\naudience = 'kafka'\n"
	for text, want := range map[string]string{
		directory: "ldap.url",
		acls + "access.open_unruled = true\n" + directory: "ldap.url",
		acls + directory:                               "",
		directory + "user_filter='(a=b)'":              "",
		acls + directory + issuer:                      "oauth.user_prefix",
		acls + directory + issuer + "user_prefix = ''": "",
		acls + directory + "group_base = 'o=a'\n" + issuer + "user_prefix = 'a/'\ngroups_claim = 'g'": "oauth.group_prefix",
	} {
		c, _, err := loadText(text)
		got := ""
		for _, problem := range c.Exposures() {
			got += problem.Key
		}
		if err != nil || got != want || !c.HasLogins() {
			t.Errorf("%s: got %q, %v; want %q, and logins", text, got, err, want)
		}
	}
}

func TestADirectoryHasUsersOnlyForPlain(t *testing.T) {
	for mechanism, want := range map[string]bool{Plain: false, ScramSHA512: true} {
		c, _, err := loadText(fmt.Sprintf("[[listeners]]\nname = 'a'\nbind = ':9094'\nsasl = %q\n", mechanism) + directory)
		if err != nil || c.NeedsPasswords() != want {
			t.Errorf("%s: got %v, want NeedsPasswords to be %v", mechanism, err, want)
		}
	}
}
