package bundle

import (
	"context"
	"errors"
	"fmt"
	"net/http"
	"net/http/httptest"
	"strings"
	"testing"

	"github.com/chronik-go/chronik/actors/config"
	"github.com/chronik-go/chronik/internal/adminclient/nodeapi"
)

// No secret of a configuration is in the text of its settings, or is left in another text.
func TestSecretsAreLeftOut(t *testing.T) {
	source := config.Source{Path: "node.toml", Text: []byte(`peer_secret = "old-peer-secret-of-32-characters new-peer-secret-of-32-characters"
access = {first_user = "ann:the pass:word", token_secret = "token-secret"}
admin.api_key = "api-key"
oauth.jwks = "https://bob:url-p@s5w0rd@keys.example/jwks"`)}
	text, err := settingsText(source)
	if err != nil {
		t.Fatal(err)
	}
	for _, secret := range []string{"peer-secret", "pass:word", "token-secret", "api-key\n", "url-p", "s5w0rd"} {
		if strings.Contains(string(text), secret) {
			t.Errorf("the settings show %q", secret)
		}
	}
	for _, want := range []string{"admin.api_key = (set)  # node.toml:3\n", "node_id = 1  # default\n", "log.segment_bytes = 1GiB", "@keys.example"} {
		if !strings.Contains(string(text), want) {
			t.Errorf("the settings lack %q:\n%s", want, text)
		}
	}
	settings, _, err := config.Load(source)
	if err != nil {
		t.Fatal(err)
	}
	var hidden secrets
	hidden.add(&settings)
	const leaked = `{"error":"a the pass:word b old-peer-secret-of-32-characters c url-p@s5w0rd d token-secret ` +
		`e https://of-another-node@keys.example/?key=hush failed"}`
	const want = `{"error":"a (secret) b (secret) c (secret) d (secret) e https://xxxxx@keys.example/?xxxxx failed"}`
	for _, name := range []string{"node-1/log.txt", "node-1/status.json", "node-1/metrics.txt"} {
		got := file{name, []byte(leaked), errors.New(leaked)}
		if hidden.removeFrom(&got); string(got.text) != want || got.err.Error() != want {
			t.Errorf("%s: got %s and the error %v, want %s", name, got.text, got.err, want)
		}
	}
}

// Two nodes that say they are the same one are both in the archive. One that was found through another gives way to
// its own configuration.
func TestNoNodeTakesTheFolderOfAnother(t *testing.T) {
	var nodes members
	nodes.add(member{id: 1, source: new(config.Source)})
	nodes.add(member{id: 2})
	nodes.add(member{id: 1})
	nodes.add(member{id: 1, source: new(config.Source)})
	nodes.add(member{id: 2, source: new(config.Source)})
	nodes.add(member{id: 1, source: new(config.Source)})
	var got []string
	for _, one := range nodes {
		got = append(got, fmt.Sprintf("%s%t", one.folder, one.source != nil))
	}
	if want := "node-1/true node-2/true node-1-again-1/true node-1-again-2/true"; strings.Join(got, " ") != want {
		t.Errorf("got %v, want %s", got, want)
	}
}

// A part that panics, or that has more than is read, is told with what there is and stops no other.
func TestPartsThatFailAreTold(t *testing.T) {
	node := httptest.NewServer(http.HandlerFunc(func(w http.ResponseWriter, _ *http.Request) {
		_, _ = w.Write(make([]byte, nodeapi.MaxResponseBytes+1))
	}))
	defer node.Close()
	settings := config.Default()
	settings.Bind.Metrics = node.Listener.Addr().String()
	client, err := nodeapi.New(settings)
	if err != nil {
		t.Fatal(err)
	}
	files := collect(t.Context(), []part{
		{"broken", func(context.Context) ([]byte, error) { panic("oh") }},
		{"long", func(ctx context.Context) ([]byte, error) { return ask(ctx, client, "/", "") }},
		{"whole", func(context.Context) ([]byte, error) { return []byte("text"), nil }},
	}, func() {})
	if files[0].err == nil || files[1].err == nil || len(files[1].text) != nodeapi.MaxResponseBytes {
		t.Errorf("got errors %v and %v, and %d bytes", files[0].err, files[1].err, len(files[1].text))
	}
	if files[2].err != nil || string(files[2].text) != "text" {
		t.Errorf("got %q, %v", files[2].text, files[2].err)
	}
}
