package packages

import (
	"encoding/pem"
	"fmt"
	"net"
	"net/http"
	"net/http/httptest"
	"os"
	"os/exec"
	"path/filepath"
	"strings"
	"testing"

	"github.com/chronik-go/chronik/tests/harness/authority"
)

// serveNodes is a mock of the Kubernetes API. The machine a has the label zone, and b has no labels.
func serveNodes(w http.ResponseWriter, r *http.Request) {
	switch query := r.URL.Query(); {
	case r.Header.Get("Authorization") != "Bearer bound":
		http.Error(w, `{"message": "nodes is forbidden"}`, http.StatusForbidden)
	case r.URL.Path == "/api/v1/nodes/a":
		fmt.Fprint(w, `{"metadata": {"labels": {"zone": "east"}}}`)
	case r.URL.Path == "/api/v1/nodes/b":
		fmt.Fprint(w, `{"metadata": {}}`)
	case r.URL.Path != "/api/v1/nodes":
		http.NotFound(w, r)
	case !query.Has("continue"):
		fmt.Fprint(w, `{"metadata": {"continue": "next"}, "items": []}`)
	case query.Get("labelSelector") == "zone,zone!=":
		fmt.Fprint(w, `{"items": [{"metadata": {"name": "a"}}]}`)
	default:
		fmt.Fprint(w, `{"items": []}`)
	}
}

func TestAPodLacksAZoneOnlyWhereNoMachineHasOne(t *testing.T) {
	t.Parallel()
	api := httptest.NewTLSServer(http.HandlerFunc(serveNodes))
	defer api.Close()
	host, port, _ := net.SplitHostPort(api.Listener.Addr().String())
	for _, c := range []struct{ flags, token, zone, refusal string }{
		{"--label=zone --machine=a", "bound", "east", ""},
		{"--label=other --machine=b", "bound", "", ""},
		{"--label=zone --zone=west", "", "west", ""},
		{"--label=zone --machine=b", "bound", "", "b lacks the label zone, which a has"},
		{"--label=zone --machine=c", "bound", "", "404"},
		{"--label=zone --machine=a", "unbound", "", "nodes is forbidden"},
		{"--label=zone --zone=", "", "", "needs Kubernetes 1.35"},
	} {
		dir := t.TempDir()
		authority.File(t, dir, "token", []byte(c.token))
		authority.File(t, dir, "ca.crt", pem.EncodeToMemory(&pem.Block{Type: "CERTIFICATE", Bytes: api.Certificate().Raw}))
		file := filepath.Join(dir, "zone")
		command := exec.CommandContext(bounded(t), binary, "kubernetes", "zone", file, "--service-account", dir)
		command.Args = append(command.Args, strings.Fields(c.flags)...)
		command.Env = []string{"KUBERNETES_SERVICE_HOST=" + host, "KUBERNETES_SERVICE_PORT=" + port}
		output, err := command.CombinedOutput()
		zone, missing := os.ReadFile(file)
		if refused := c.refusal != ""; (err != nil) != refused || (missing != nil) != refused ||
			string(zone) != c.zone || !strings.Contains(string(output), c.refusal) {
			t.Errorf("%+v: got %q (%v), %v: %s", c, zone, missing, err, output)
		}
	}
}
