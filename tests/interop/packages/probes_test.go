package packages

import (
	"context"
	"os"
	"os/exec"
	"regexp"
	"strings"
	"testing"

	"github.com/chronik-go/chronik/tests/harness/authority"
	"github.com/chronik-go/chronik/tests/harness/node"
)

var binary string

func TestMain(m *testing.M) {
	if os.Getenv(crashing) != "" {
		panic("on purpose")
	}
	os.Exit(node.Main(&binary, m.Run))
}

// bounded returns a context that ends with the test, or after node.Deadline.
func bounded(t *testing.T) context.Context {
	ctx, cancel := context.WithTimeout(t.Context(), node.Deadline)
	t.Cleanup(cancel)
	return ctx
}

// Kubernetes has no certificate to show, and need not know whether the HTTP listener wants one: the commands of the
// chart succeed on a node that does. With an older image, Kubernetes asks only whether the port is open.
func TestProbesWorkWhateverTheHTTPListenerWants(t *testing.T) {
	t.Parallel()
	ctx := bounded(t)
	ca := authority.New(t, "Example")
	dir := t.TempDir()
	cert, key := ca.Issue(authority.Wish{Hosts: []string{"orders-1.orders-nodes.shop.svc"}}).Write(t, dir, "tls")
	address, err := node.FreeAddress()
	if err != nil {
		t.Fatal(err)
	}
	environment := []string{
		"CHRONIK_ADMIN_TLS_CERT=" + cert, "CHRONIK_ADMIN_TLS_KEY=" + key,
		"CHRONIK_ADMIN_TLS_CA=" + authority.File(t, dir, "ca.pem", ca.PEM()), "CHRONIK_ADMIN_TLS_CLIENTS=required",
	}
	one, err := node.Start(ctx, node.Options{Binary: binary, Data: t.TempDir(), Address: address, Env: environment})
	if err != nil {
		t.Fatal(err)
	}
	defer one.Kill()
	chart := strings.ReplaceAll(read(t, "helm/chronik/templates/nodes.yaml"), "{{ $stopWait }}", "60")
	commands := regexp.MustCompile(`command: \[/usr/bin/chronik-server, (.+)\]`).FindAllStringSubmatch(chart, -1)
	if len(commands) != 4 {
		t.Fatalf("the chart has commands %q, want three probes and the preStop hook", commands)
	}
	for _, found := range commands {
		command := exec.CommandContext(ctx, binary, strings.Split(found[1], ", ")...)
		command.Env = append(environment, "CHRONIK_BIND_METRICS="+one.HTTP)
		if output, err := command.CombinedOutput(); err != nil {
			t.Errorf("%s: %v\n%s", found[1], err, output)
		}
	}
	if strings.Contains(chart, "httpGet") {
		t.Error("a probe speaks HTTP, and has no certificate")
	}
}
