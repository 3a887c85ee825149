package mirrors

import (
	"encoding/json"
	"io"
	"net/http"
	"net/http/httptest"
	"strings"
	"sync/atomic"
	"testing"

	"github.com/alecthomas/kong"

	"github.com/chronik-go/chronik/actors/ops/admin"
	"github.com/chronik-go/chronik/actors/ops/mirror/api"
	"github.com/chronik-go/chronik/cmd/commands/session"
	"github.com/chronik-go/chronik/internal/adminclient/nodeapi"
)

// olderNode answers as release 0.5.0 does: it refuses unknown fields, and opens its topic without a check.
type olderNode struct{ opened atomic.Bool }

func (n *olderNode) ServeHTTP(w http.ResponseWriter, r *http.Request) {
	topics := []api.Topic{{Name: "orders", Promoted: n.opened.Load()}}
	var response any = api.Status{Mirrors: []api.Mirror{{Topics: topics}}}
	if r.Method == http.MethodPost {
		var change struct {
			Name, Action      string
			Fence, Consistent bool
			DryRun            bool `json:"dry_run"`
		}
		decoder := json.NewDecoder(r.Body)
		decoder.DisallowUnknownFields()
		response = api.Changed{Topics: []string{"orders"}}
		if err := decoder.Decode(&change); err != nil {
			w.WriteHeader(http.StatusBadRequest)
			response = admin.Changed{Message: "cannot use the request body: " + err.Error()}
		} else if !change.DryRun {
			n.opened.Store(true)
		}
	}
	_ = json.NewEncoder(w).Encode(response) // The command misses the response.
}

func TestAnOlderNodeOpensTopicsOnlyWithAFlag(t *testing.T) {
	for line, opens := range map[string]bool{
		"failover m": false, "failover m --as-is": true, "failover m --as-is --no-fence": true,
		"failover m --consistent": true, "remove m": false, "remove m --as-is": true,
	} {
		t.Run(line, func(t *testing.T) {
			var node olderNode
			server := httptest.NewServer(&node)
			defer server.Close()
			var command Command
			parsed, err := kong.Must(&command).Parse(strings.Fields(line + " --yes"))
			if err != nil {
				t.Fatal(err)
			}
			err = session.Run(session.World{
				Context: t.Context(), Stdin: strings.NewReader(""), Stdout: io.Discard, Stderr: io.Discard,
				Ask: func() (*nodeapi.Client, error) { return nodeapi.At(server.URL, "", nil), nil },
			}, &command.Flags, func(s *session.Session) error { return parsed.Run(s) })
			if node.opened.Load() != opens || (err == nil) != opens {
				t.Fatalf("got an open topic: %t (%v), want %t", node.opened.Load(), err, opens)
			}
			if want := line + " --as-is --yes`"; !opens && !strings.Contains(err.Error(), want) {
				t.Errorf("got %q, want it to offer %s", err, want)
			}
		})
	}
}
