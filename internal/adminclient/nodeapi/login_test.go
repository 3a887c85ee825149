package nodeapi

import (
	"fmt"
	"io"
	"net/http"
	"net/http/httptest"
	"strings"
	"testing"

	"github.com/chronik-go/chronik/actors/ops/admin"
)

// mock answers in place of the network.
type mock http.HandlerFunc

func (m mock) RoundTrip(r *http.Request) (*http.Response, error) {
	w := httptest.NewRecorder()
	m(w, r)
	return w.Result(), nil
}

func mocked(base string, answer mock) *Client {
	client := At(base, "", nil)
	client.http.Transport = answer
	return client
}

func TestAPasswordNeverCrossesTheNetworkUnencrypted(t *testing.T) {
	for base, want := range map[string]bool{
		"http://127.0.0.1:1": true, "http://[::1]:1": true, "http://localhost:1": true, "https://node.example:1": true,
		"http://203.0.113.77:1": false, "http://node.example:1": false, "http://localhost.example:1": false,
	} {
		for _, preemptive := range []bool{false, true} {
			prompts := 0
			client := mocked(base, func(w http.ResponseWriter, r *http.Request) {
				if r.Header.Get("Authorization") == "" {
					w.Header().Set("WWW-Authenticate", "Basic")
					w.WriteHeader(http.StatusUnauthorized)
				}
				fmt.Fprint(w, "{}")
			})
			client.LogIn(func() (string, error) { prompts++; return "Basic x", nil }, preemptive)
			for range 2 {
				_, err := client.Status(t.Context())
				notSent := IsDenied(err) && strings.Contains(err.Error(), "was not sent") && prompts == 0
				if want && (err != nil || prompts != 1) || !want && !notSent {
					t.Errorf("%s: got %v after %d prompts, want a login: %v", base, err, prompts, want)
				}
			}
		}
	}
}

func TestRedirectsAreNotFollowed(t *testing.T) {
	requests := 0
	client := mocked("https://node.example", func(w http.ResponseWriter, r *http.Request) {
		requests++
		http.Redirect(w, r, "http://node.example/", http.StatusTemporaryRedirect)
	})
	if _, err := client.Status(t.Context()); err == nil || requests != 1 {
		t.Errorf("got %v after %d requests, want an error after one", err, requests)
	}
}

func TestAChangeForAnotherNodeFailsUnlessItWasRelayed(t *testing.T) {
	for _, test := range []struct {
		status int
		node   string
	}{{200, "3"}, {200, ""}, {202, ""}, {404, ""}} {
		client := mocked("http://localhost:1", func(w http.ResponseWriter, r *http.Request) {
			if body, _ := io.ReadAll(r.Body); r.URL.RawQuery != "node=3" || string(body) != "7" {
				t.Errorf("got %s with the body %s", r.URL, body)
			}
			w.Header().Set(admin.NodeHeader, test.node)
			w.WriteHeader(test.status)
			fmt.Fprint(w, "{}")
		})
		_, err := client.Of(3).Do(t.Context(), http.MethodPost, "/admin/some", 7)
		if (err == nil) != (test.node != "") || err != nil && !strings.Contains(err.Error(), admin.NodeHeader) {
			t.Errorf("%+v: got %v", test, err)
		}
	}
}

func TestTheAPIKeyNeverCrossesTheNetworkUnencrypted(t *testing.T) {
	for base, want := range map[string]bool{"http://127.0.0.1:1": true, "https://node.example": true, "http://node.example": false} {
		client := At(base, "key", nil)
		client.http.Transport = mock(func(w http.ResponseWriter, r *http.Request) {
			if r.Header.Get(admin.APIKeyHeader) == "" {
				w.WriteHeader(http.StatusUnauthorized)
			}
			fmt.Fprint(w, "{}")
		})
		if _, err := client.Status(t.Context()); (err == nil) != want || !want && !strings.Contains(err.Error(), "key was not sent") {
			t.Errorf("%s: got %v, want the key to be sent: %v", base, err, want)
		}
	}
}
