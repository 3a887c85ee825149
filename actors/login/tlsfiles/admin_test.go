package tlsfiles

import (
	"strings"
	"testing"
	"testing/synctest"
	"time"

	"github.com/chronik-go/chronik/actors/config"
	"github.com/chronik-go/chronik/actors/login/certs"
	"github.com/chronik-go/chronik/tests/harness/authority"
)

func TestARenewalKeepsTheKnownNamesOfTheHTTPListener(t *testing.T) {
	synctest.Test(t, func(t *testing.T) {
		for _, test := range []struct{ bind, before, after, lost string }{
			{"127.0.0.1:1", "localhost", "other", "localhost"},
			{"0.0.0.0:1", "127.0.0.1", "other", "127.0.0.1"},
			{"0.0.0.0:1", "*.nodes.example", "other", "a.nodes.example"},
			{"10.0.0.5:1", "10.0.0.5 console.example", "10.0.0.5", "console.example"},
			{"10.0.0.5:1", "10.0.0.5 localhost unused", "10.0.0.5", ""},
			{"0.0.0.0:1", "a.nodes.example", "*.nodes.example", ""},
		} {
			c, dir, ca := config.Default(), t.TempDir(), authority.New(t, "Root")
			c.Bind.Metrics, c.Advertise.Raft, c.Admin.ConsoleURL = test.bind, "a.nodes.example:2", "https://console.example"
			c.Admin.TLS.Cert, c.Admin.TLS.Key = ca.Issue(authority.Wish{Hosts: strings.Fields(test.before)}).Write(t, dir, "http")
			keeper, err := certs.Open(Admin(&c).Files, Admin(&c).Options)
			if err != nil {
				t.Fatal(err)
			}
			ca.Issue(authority.Wish{Hosts: strings.Fields(test.after)}).Write(t, dir, "http")
			time.Sleep(11 * time.Second)
			if got := keeper.Status().Refused; (got == "") != (test.lost == "") || !strings.Contains(got, test.lost) {
				t.Errorf("%+v: got the refusal %q", test, got)
			}
			keeper.Close()
		}
	})
}
