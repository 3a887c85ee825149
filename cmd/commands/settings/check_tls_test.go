package settings

import (
	"fmt"
	"strings"
	"testing"
	"time"

	"github.com/chronik-go/chronik/actors/config"
	"github.com/chronik-go/chronik/tests/harness/authority"
)

func TestCertificatesAreCheckedAgainstTheSettings(t *testing.T) {
	dir, ca, past := t.TempDir(), authority.New(t, "Root"), authority.Wish{End: time.Now().Add(-time.Minute)}
	cert, key := ca.Issue(authority.Wish{Hosts: []string{"two"}}).Write(t, dir, "node")
	text := fmt.Appendf(nil, `node_id = 1
peers = [{ id = 1, kafka = "one:1", raft = "one:2" }, { id = 2, kafka = "two:1", raft = "two:2" }]
peer_tls = { cert = %q, key = %q, ca = %q }
remote = { url = "s3://bucket", endpoint = "https://127.0.0.1:1", ca = %q }
client_metrics = { endpoint = "https://127.0.0.1:1", ca = %[4]q }
oauth = { issuer = "https://127.0.0.1:1/a", audience = "a", ca = %[4]q }
issuers = [{ issuer = "https://127.0.0.1:1/b", audience = "a", ca = %[4]q }]
listeners = [{ name = "a", bind = ":1", tls = { cert = %[1]q, key = %[2]q } }]`,
		cert, key, authority.File(t, dir, "ca.pem", ca.PEM()), authority.File(t, dir, "old.pem", ca.Reissue(ca, past).PEM()))
	settings, _, err := config.Load(config.Source{Path: "a.toml", Text: text})
	if err != nil {
		t.Fatal(err)
	}
	found := checkTLS(&settings)
	for _, one := range []struct {
		got         any
		key, reason string
	}{
		{found.problems, "peer_tls", "does not name the advertised host one"},
		{found.problems, "remote.ca", "has expired"},
		{found.problems, "client_metrics.ca", "has expired"},
		{found.problems, "oauth.ca", "has expired"},
		{found.problems, "issuers.1.ca", "has expired"},
		{found.notes, "listener a", "does not name the advertised host one"},
	} {
		if got := fmt.Sprint(one.got); !strings.Contains(got, one.key) || !strings.Contains(got, one.reason) {
			t.Errorf("got %s, want %s: %s", got, one.key, one.reason)
		}
	}
}
