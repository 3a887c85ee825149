package settings

import (
	"slices"
	"strings"
	"testing"

	"github.com/chronik-go/chronik/actors/config"
)

// closedDefault is a default that can stop a cluster or its clients. The entries of a configuration are
// separated by bars, and are variables if they begin with a capital.
type closedDefault struct {
	when    string // a configuration that it concerns
	refuses bool   // It stops the start.
	names   string // what the check calls it
	step    string // what the check advises
	after   string // entries with which the check no longer names it
}

const (
	twoIssuers = "issuers = [{issuer = 'https://a.example', audience = 'k', user_prefix = ''}]|"
	issuer     = "oauth.issuer = 'https://b.example'|oauth.audience = 'k'|oauth.groups_claim = 'groups'"
	acls       = "access.acls = true|"
)

var closedDefaults = []closedDefault{
	{"", false, "bind.kafka is 127.0.0.1:9092", "advertise.kafka", "advertise.kafka = 'a.example'"},
	{"registry.bind = 'on'", false, "host of the schema registry", "bind.kafka", "bind.kafka = '0.0.0.0'"},
	{"join = 'a.example'|node_id = 2", true, "peer_secret: is missing", `"SECRET none"`, "peer_secret = 'none'"},
	{acls, false, "admin.require_login", "admin.api_key", "admin.require_login = false"},
	{acls + "bind.metrics = '0.0.0.0:1'", false, "to the HTTP listener", "admin.tls.cert", "admin.tls.cert = 'a'"},
	{acls + "registry.bind = '0.0.0.0:2'", false, "to the schema registry", "registry.tls.cert", "registry.tls.cert = 'a'"},
	{"listeners = [{name = 'a', bind = ':3', sasl = 'PLAIN'}]", false, "access.disconnect_revoked", "second user",
		"access.disconnect_revoked = true"},
	{"", false, "admin.hosts", "list that name", "admin.hosts = 'proxy.example'"},
	{"remote.url = '/mnt/backups'", false, "remote.backup_topics is all", "remote.backup.enable=false",
		"remote.backup_topics = 'all'"},
	{"CHRONIK_ACCESS_ACL=true", true, "CHRONIK_ACCESS_ACL:", "CHRONIK_ACCESS_ACLS?", ""},
	{"KAFKA_LISTENERS=SASL_SSL://:1", true, "environment KAFKA_LISTENERS", "CHRONIK_KAFKA_ENV=true", "CHRONIK_KAFKA_ENV=false"},
	{issuer, false, "no user_prefix", `user_prefix = ""`, "oauth.user_prefix = ''"},
	{issuer, false, "no group_prefix", `group_prefix = ""`, `CHRONIK_OAUTH_GROUP_PREFIX=""`},
	{twoIssuers + issuer, true, "issuers.user_prefix", "give one of them a prefix", "oauth.user_prefix = ''"},
	{issuer + "|oauth.client_id = 'c'", true, "oauth.client_id", "access.acls", "oauth.required_claims = 'hd=a'"},
}

// findings returns the problems and the notes of a check.
func findings(t *testing.T, configuration string) (problems, notes []string) {
	t.Helper()
	source := config.Source{Path: "a.toml"}
	for _, entry := range slices.Compact(slices.Sorted(strings.SplitSeq(configuration, "|"))) {
		if entry != "" && entry[0] <= 'Z' {
			source.Environ = append(source.Environ, entry)
		} else {
			source.Text = append(source.Text, entry+"\n"...)
		}
	}
	settings, _, wrong := startable(source, false)
	if settings == nil {
		t.Fatalf("%s: %v", configuration, wrong)
	}
	for _, one := range wrong {
		problems = append(problems, one.String())
	}
	return problems, closedByDefault(settings)
}

func (d closedDefault) finding(t *testing.T, configuration string) string {
	t.Helper()
	problems, lines := findings(t, configuration)
	if d.refuses {
		lines = problems
	}
	if at := slices.IndexFunc(lines, func(line string) bool { return strings.Contains(line, d.names) }); at >= 0 {
		return lines[at]
	}
	return ""
}

func TestACheckNamesEachClosedDefaultWithItsStep(t *testing.T) {
	for _, d := range closedDefaults {
		if got := d.finding(t, d.when); !strings.Contains(got, d.step) {
			t.Errorf("%s: got %q about %s, want the step %s", d.when, got, d.names, d.step)
		}
		if got := d.finding(t, d.when+"|"+d.after); d.after != "" && got != "" {
			t.Errorf("%s with %s: still got %q", d.when, d.after, got)
		}
	}
}

func TestOneRefusalHidesNoOther(t *testing.T) {
	refusing := slices.DeleteFunc(slices.Clone(closedDefaults), func(d closedDefault) bool { return !d.refuses })
	var all string
	for _, d := range refusing {
		all += d.when + "|"
	}
	for _, d := range refusing {
		if d.finding(t, all) == "" {
			t.Errorf("the check does not name %s", d.names)
		}
	}
}
