package nodeapi

import (
	"io"
	"net/http"
	"net/http/httptest"
	"testing"

	"github.com/chronik-go/chronik/actors/config"
)

func TestHealthyReadsTheStatusOnlyOfAnOlderNode(t *testing.T) {
	const well, unwell = `{"ready": true, "problems": []}`, `{"ready": true, "problems": ["node 2 is down"]}`
	for _, c := range []struct {
		readyz  int
		status  string
		healthy bool
	}{{200, unwell, true}, {503, well, false}, {400, well, true}, {400, unwell, false}} {
		node := httptest.NewServer(http.HandlerFunc(func(w http.ResponseWriter, r *http.Request) {
			if r.URL.Path == "/readyz" {
				w.WriteHeader(c.readyz)
			}
			_, _ = io.WriteString(w, c.status)
		}))
		t.Cleanup(node.Close)
		client, err := New(config.Config{Bind: config.Bind{Metrics: node.Listener.Addr().String()}})
		if err != nil {
			t.Fatal(err)
		}
		if err := client.Healthy(t.Context()); (err == nil) != c.healthy {
			t.Errorf("%+v: got %v", c, err)
		}
	}
}
