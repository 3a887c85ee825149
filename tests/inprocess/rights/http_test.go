package rights

import (
	"cmp"
	"crypto/tls"
	"encoding/base64"
	"io"
	"net/http"
	"slices"
	"strings"
	"testing"
	"testing/synctest"

	"github.com/twmb/franz-go/pkg/kmsg"

	"github.com/chronik-go/chronik/actors/config"
	"github.com/chronik-go/chronik/actors/console/pages"
	"github.com/chronik-go/chronik/chroniktest/testcluster"
)

const (
	httpAddress = "localhost:10001"
	ann         = "User:ann" // her password is her name
	remote      = "192.0.2.7"
)

func withHTTP(c *config.Config) {
	withTokens(c)
	c.Bind.Metrics, c.Admin.Pprof, c.Admin.Faults = httpAddress, true, true
	c.Admin.RequireLogin, c.Admin.RequireTLS = false, false // The tests turn them on one by one.
}

func requireLogin(c *config.Config) { c.Admin.RequireLogin = true }

// onHTTPNode runs a test against a node that serves every route and has the user ann.
func onHTTPNode(t *testing.T, change func(*config.Config), test func(*node, *nodeLog)) {
	synctest.Test(t, func(t *testing.T) {
		n := startWith(t, configure(withHTTP, change), func(n *testcluster.Node) {
			n.Pages, n.Recent = pages.New, func() []byte { return []byte("a line of the log") }
		})
		if len(n.Config.Listeners) > 0 {
			_ = n.member("ann").conn.Close() // only the user is needed
		}
		test(n, &nodeLog{&n.Cluster.Log, t})
	})
}

type nodeLog struct {
	*testcluster.Log
	t *testing.T
}

// expect checks whether the log has a line with all the parts.
func (l *nodeLog) expect(want bool, parts ...string) {
	l.t.Helper()
	synctest.Wait()
	if got := l.Has(parts...); got != want {
		l.t.Errorf("a line with %q is in the log: got %v, want %v", parts, got, want)
	}
}

// caller sends requests over the network in memory. The zero value is anonymous and on loopback.
type caller struct {
	from    string
	to      string   // the listener; empty for httpAddress
	headers []string // names and values
	tls     *tls.Config
}

func (c caller) with(name, value string) caller {
	c.headers = append(slices.Clone(c.headers), name, value)
	return c
}

func (c caller) as(user, password string) caller {
	return c.with("Authorization", "Basic "+base64.StdEncoding.EncodeToString([]byte(user+":"+password)))
}

var (
	local   = caller{}
	distant = caller{from: remote}
	proxied = local.with("X-Forwarded-For", remote)
)

// send makes a request such as "GET /metrics", and follows no redirect.
func (n *node) send(c caller, request, body string) (*http.Response, string) {
	n.t.Helper()
	method, path, _ := strings.Cut(request, " ")
	scheme := "http://"
	if c.tls != nil {
		scheme = "https://"
	}
	r, err := http.NewRequestWithContext(n.t.Context(), method, scheme+cmp.Or(c.to, httpAddress)+path, strings.NewReader(body))
	if err != nil {
		n.t.Fatal(err)
	}
	for pair := range slices.Chunk(c.headers, 2) {
		r.Header.Set(pair[0], pair[1])
	}
	r.Host = cmp.Or(r.Header.Get("Host"), r.Host)
	client := http.Client{
		Timeout: patience, CheckRedirect: func(*http.Request, []*http.Request) error { return http.ErrUseLastResponse },
		Transport: &http.Transport{
			DialContext:     n.Cluster.Network.Host(cmp.Or(c.from, "127.0.0.1")).DialContext,
			TLSClientConfig: c.tls, DisableKeepAlives: true, DisableCompression: true,
		},
	}
	response, err := client.Do(r)
	if err != nil {
		n.t.Fatal(err)
	}
	defer response.Body.Close()
	text, err := io.ReadAll(response.Body)
	if err != nil {
		n.t.Fatal(err)
	}
	return response, string(text)
}

// expect checks the status of a request and returns the body of the answer.
func (n *node) expect(c caller, request, body string, want int) string {
	n.t.Helper()
	response, text := n.send(c, request, body)
	if response.StatusCode != want {
		shown := text[max(strings.Index(text, "<main"), 0):]
		n.t.Errorf("%s %s by %.60q %s: got %d, want %d: %.400s", request, body, c.headers, c.from, response.StatusCode, want, shown)
	}
	return text
}

// permit gives a principal exactly these rights, except for those that are denied.
func (n *node) permit(principal string, rights []right, denied ...right) {
	n.t.Helper()
	var acls []kmsg.CreateACLsRequestCreation
	for _, one := range rights {
		acls = append(acls, one.binding("", kmsg.ACLPermissionTypeAllow))
	}
	for _, one := range denied {
		acls = append(acls, one.binding("", kmsg.ACLPermissionTypeDeny))
	}
	n.ruleFor(principal, acls...)
}
