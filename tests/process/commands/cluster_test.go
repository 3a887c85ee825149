package commands

import (
	"fmt"
	"os"
	"path/filepath"
	"slices"
	"strings"
	"sync"
	"testing"
	"time"

	"github.com/twmb/franz-go/pkg/kgo"

	"github.com/chronik-go/chronik/tests/harness/node"
)

// three starts a cluster whose nodes have their HTTP listeners for their own machine, as by default, and returns
// the address of each node, the configuration of the first one, and the processes. A node counts as down only
// when its connections close, and not when the machine stalls.
func three(t *testing.T) (addresses []string, settings string, processes []*node.Process) {
	t.Helper()
	folder, peers := t.TempDir(), ""
	free := func() string {
		address, err := node.FreeAddress()
		if err != nil {
			t.Fatal(err)
		}
		return address
	}
	for id := range 3 {
		addresses = append(addresses, free())
		peers += fmt.Sprintf("[[peers]]\nid = %d\nkafka = %q\nraft = %q\n", id+1, addresses[id], free())
	}
	processes = make([]*node.Process, 3)
	var starting sync.WaitGroup
	for i := range processes {
		http, file := free(), filepath.Join(folder, fmt.Sprintf("%d.toml", i+1))
		text := fmt.Sprintf("node_id = %d\ndata_dir = %q\nbind = {metrics = %q}\nadmin.api_key = 'key %d'\n"+
			"limits.peer_silence = %q\n%s",
			i+1, filepath.Join(folder, fmt.Sprint(i+1)), http, i+1, node.Deadline, peers)
		if err := os.WriteFile(file, []byte(text), 0o600); err != nil {
			t.Fatal(err)
		}
		starting.Go(func() {
			process, err := node.Start(bounded(t), node.Options{Binary: program, Config: file, Address: addresses[i], HTTP: http})
			if process != nil {
				t.Cleanup(process.Kill)
			}
			if err != nil {
				t.Errorf("node %d: %v", i+1, err)
			}
			processes[i] = process
		})
	}
	if starting.Wait(); t.Failed() {
		t.FailNow()
	}
	return addresses, filepath.Join(folder, "1.toml"), processes
}

// Who has the configuration of one node sees the clients, the actors and the state of all, and is told of those that
// are missing.
func TestOneNodeTellsOfAll(t *testing.T) {
	t.Parallel()
	addresses, settings, processes := three(t)
	chronik(t, "cluster", "status", "-c", settings, "--wait", node.Deadline.String()).succeeds(t)
	for i, address := range addresses {
		client, err := kgo.NewClient(kgo.SeedBrokers(address), kgo.ClientID(fmt.Sprintf("visitor %d", i+1)),
			kgo.DisableClientMetrics(), kgo.ConnIdleTimeout(10*time.Minute))
		if err != nil {
			t.Fatal(err)
		}
		t.Cleanup(client.Close)
		if err := client.Ping(bounded(t)); err != nil {
			t.Fatal(err)
		}
	}
	type connection struct {
		Node   int    `json:"node_id"`
		Client string `json:"client_id"`
	}
	list := func(more ...string) (found []connection) {
		chronik(t, append([]string{"client", "list", "-c", settings, "--json"}, more...)...).with("CHRONIK_SERVER=").decodes(t, &found)
		return found
	}
	seen := map[connection]bool{}
	for _, one := range list() {
		seen[one] = true
	}
	for id := 1; id <= 3; id++ {
		if !seen[connection{id, fmt.Sprintf("visitor %d", id)}] {
			t.Errorf("got %v, want the visitor of node %d", seen, id)
		}
	}
	for _, one := range list("--node", "3") {
		if one.Node != 3 {
			t.Errorf("got %+v, want connections to node 3 only", one)
		}
	}
	if drawn := chronik(t, "tree", "-c", settings, "--node", "2").succeeds(t); !strings.Contains(drawn, "link-1") || strings.Contains(drawn, "link-2") {
		t.Errorf("got %s, want the tree of node 2", drawn)
	}
	archive := filepath.Join(t.TempDir(), "all.tar.gz")
	chronik(t, "debug", "bundle", "-c", settings, "--cpu", "0s", "-o", archive).with("CHRONIK_SERVER=").succeeds(t)
	files := unpack(t, archive)
	for id := 1; id <= 3; id++ {
		status, log := files[fmt.Sprintf("node-%d/status.json", id)], files[fmt.Sprintf("node-%d/log.txt", id)]
		if !strings.Contains(status, fmt.Sprintf(`"node_id": %d`, id)) || !strings.Contains(log, "chronik is ready") {
			t.Errorf("node %d: got status %.300s and log %.300s\n%s", id, status, log, files["README.txt"])
		}
	}
	if plan := files["node-1/plan.json"]; !strings.Contains(plan, `"automatic_moves": "on"`) {
		t.Errorf("got the plan %.300s\n%s", plan, files["README.txt"])
	}
	kill := func(more ...string) *call {
		return chronik(t, append([]string{"client", "kill", "-c", settings}, more...)...).with("CHRONIK_SERVER=")
	}
	kill().fails(t, 2, "select the connections")
	kill("--of=", "--address", "127.0.0.1").fails(t, 2, "--of is empty")
	var closed []connection
	kill("--client-id", "visitor 3", "--json").decodes(t, &closed)
	if third := (connection{3, "visitor 3"}); !slices.Contains(closed, third) || slices.Contains(list(), third) {
		t.Errorf("closed %v and left %v, want the client of node 3 closed", closed, list())
	}
	processes[2].Kill()
	eventually(t, "node 1 to miss node 3", func() bool { return chronik(t, "cluster", "status", "-c", settings).run(t).status != 0 })
	chronik(t, "cluster", "status", "-c", settings, "--wait", "1ms").fails(t, 1, "needs attention")
	got := chronik(t, "client", "list", "-c", settings).with("CHRONIK_SERVER=").run(t)
	if got.status != 0 || !strings.Contains(got.out, "visitor 2") || !strings.Contains(got.errors, "node 3 is") {
		t.Errorf("with a node that is down: got %+v", got)
	}
	if got := kill("--client-id", "visitor 2").run(t); got.status != 1 || !strings.Contains(got.out, "visitor 2") ||
		!strings.Contains(got.errors, "node 3 may still have") {
		t.Errorf("kill with a node that is down: got %+v", got)
	}
}
