package admin

import (
	"encoding/json"
	"net/http"
	"strings"
	"testing"
	"time"
)

// Who is connected is told only to those who may make changes.
func TestClientsAreShownToAdministratorsOnly(t *testing.T) {
	o := options()
	begun := time.Date(2026, 12, 24, 8, 0, 0, 0, time.UTC)
	o.Clients = func() []Client {
		return []Client{{User: "User:late", Since: begun.Add(time.Hour)}, {User: "User:<early>", Since: begun}}
	}
	open := Routes(o)
	o.APIKey = "secret"
	locked := Routes(o)
	for _, one := range []struct {
		handler     http.Handler
		remote, key string
		want        int
	}{
		{open, "127.0.0.1:5", "", http.StatusOK},
		{open, "10.0.0.1:5", "", http.StatusForbidden},
		{locked, "127.0.0.1:5", "", http.StatusUnauthorized},
		{locked, "10.0.0.1:5", "secret", http.StatusOK},
	} {
		w := call(one.handler, "GET", "/admin/clients", one.remote, one.key)
		if w.Code != one.want {
			t.Errorf("from %s with key %q: got %d, want %d", one.remote, one.key, w.Code, one.want)
		}
		if one.want != http.StatusOK {
			if strings.Contains(w.Body.String(), "User:") {
				t.Errorf("a refusal shows users: %s", w.Body)
			}
			continue
		}
		var got Clients
		if err := json.Unmarshal(w.Body.Bytes(), &got); err != nil {
			t.Fatal(err)
		}
		if got.NodeID != 7 || len(got.Clients) != 2 || got.Clients[0].User != "User:<early>" {
			t.Errorf("got %+v, want the oldest first", got)
		}
	}
}
