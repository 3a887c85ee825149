package pages_test

import (
	"net/http"
	"strings"
	"testing"

	"github.com/chronik-go/chronik/tests/interop/console/stage"
)

// TestPagesOfOthersCannotAct: a form that another site sends in the name of somebody who has logged in does
// nothing.
func TestPagesOfOthersCannotAct(t *testing.T) {
	withLogins(t, func(t *testing.T, c *cluster) {
		b := c.browse(1).as(stage.Admin, stage.Password)
		for name, value := range map[string]string{"Sec-Fetch-Site": "cross-site", "Origin": "http://elsewhere.example"} {
			request := b.request(http.MethodPost, "/topics", formOf("do", "create", "name", "forged").Encode())
			request.Header.Del("Sec-Fetch-Site")
			request.Header.Set(name, value)
			if status, text := b.send(request); status != http.StatusForbidden {
				t.Errorf("%s %s: got %d %s, want 403", name, value, status, text)
			}
		}
		if _, text := b.get("/topics"); strings.Contains(text, "forged") {
			t.Error("the topic was created")
		}
	})
}

// TestWithoutLoginsOnlyThisMachineIsLetIn: a name of the world outside that points here, and a proxy, get
// nothing. The addresses are those of real sockets here.
func TestWithoutLoginsOnlyThisMachineIsLetIn(t *testing.T) {
	nodes, err := stage.Start(stage.Options{})
	if err != nil {
		t.Fatal(err)
	}
	defer nodes.Stop()
	b := browse(t, nodes.Console(1))
	for _, test := range []struct {
		host, header string
		want         int
	}{
		{"localhost:10001", "", http.StatusOK},
		{"[::1]:10001", "", http.StatusOK},
		{"chronik.elsewhere.example", "", http.StatusForbidden},
		{"192.0.2.7:10001", "", http.StatusForbidden},
		{"localhost", "X-Forwarded-For", http.StatusForbidden},
	} {
		request := b.request(http.MethodGet, "/topics", "")
		request.Host = test.host
		if test.header != "" {
			request.Header.Set(test.header, "198.51.100.1")
		}
		if status, text := b.send(request); status != test.want {
			t.Errorf("%+v: got %d %s", test, status, text)
		}
	}
}

// TestPagesSayWhatTheyMayDo: no script, style or frame of others has a place in a page, and the cookie is for
// the server alone.
func TestPagesSayWhatTheyMayDo(t *testing.T) {
	withLogins(t, func(t *testing.T, c *cluster) {
		b := c.browse(1)
		b.CheckRedirect = func(*http.Request, []*http.Request) error { return http.ErrUseLastResponse }
		response, err := b.Do(b.request(http.MethodPost, "/login", formOf("user", stage.Admin, "password", stage.Password,
			"to", "//elsewhere.example/").Encode()))
		if err != nil {
			t.Fatal(err)
		}
		defer response.Body.Close()
		if to := response.Header.Get("Location"); to != "/" {
			t.Errorf("the login leads to %q, want /", to)
		}
		cookie := response.Header.Get("Set-Cookie")
		for _, want := range []string{"HttpOnly", "SameSite=Strict", "Path=/"} {
			if !strings.Contains(cookie, want) {
				t.Errorf("got the cookie %s, want %s in it", cookie, want)
			}
		}
		policy := response.Header.Get("Content-Security-Policy")
		for _, want := range []string{"default-src 'none'", "script-src 'self'", "frame-ancestors 'none'"} {
			if !strings.Contains(policy, want) || strings.Contains(policy, "unsafe") {
				t.Errorf("got the policy %s, want %s in it", policy, want)
			}
		}
	})
}

// TestRoutesGoOnAsTheyWere: programs get the routes, also the list of them at /, and files have a tag.
func TestRoutesGoOnAsTheyWere(t *testing.T) {
	withPublicStatus(t, func(t *testing.T, c *cluster) {
		b := c.browse(1)
		for path, want := range map[string]string{
			"/": "/metrics\n", "/healthz": "ok", "/metrics": "chronik_connections", "/admin/status": `"cluster_id"`,
		} {
			request := b.request(http.MethodGet, path, "")
			request.Header.Set("Accept", "*/*")
			if status, text := b.send(request); status != http.StatusOK || !strings.Contains(text, want) {
				t.Errorf("GET %s: got %d %.300s, want %s", path, status, text, want)
			}
		}
		response, err := b.Do(b.request(http.MethodGet, "/static/console.css", ""))
		if err != nil {
			t.Fatal(err)
		}
		defer response.Body.Close()
		again := b.request(http.MethodGet, "/static/console.css", "")
		again.Header.Set("If-None-Match", response.Header.Get("ETag"))
		if status, _ := b.send(again); status != http.StatusNotModified {
			t.Errorf("the same style again: got %d, want 304", status)
		}
	})
}
