package packages

import (
	"context"
	"fmt"
	"net"
	"os/exec"
	"path/filepath"
	"slices"
	"strings"
	"testing"

	"github.com/chronik-go/chronik/tests/harness/authority"
	"github.com/chronik-go/chronik/tests/harness/node"
)

// release runs the pods and the hook of the Helm chart as processes. Pod N has the address 127.0.0.N.
type release struct {
	*testing.T
	ctx               context.Context
	dir               string
	kafka, raft, http string // ports
	secret            string // peer_secret
	volumes           map[int]string
	pods              map[int]*node.Process
}

func newRelease(t *testing.T) *release {
	r := &release{T: t, ctx: bounded(t), dir: t.TempDir(), volumes: map[int]string{}, pods: map[int]*node.Process{}}
	r.secret = "the-secret-of-the-nodes"
	for _, port := range []*string{&r.kafka, &r.raft, &r.http} {
		_, *port, _ = net.SplitHostPort(free(t))
	}
	return r
}

func at(id any, port string) string { return fmt.Sprintf("127.0.0.%v:%s", id, port) }

// configure writes the ConfigMap.
func (r *release) configure(replicas int) {
	text := fmt.Appendf(nil, "kubernetes.pod_address = %q\nreconciler.maintenance_on_stop = true\n"+
		"peer_secret = %q\nstorage.reserve_bytes = 0\nstorage.wal_file_bytes = '4MiB'\n"+
		"limits.peer_silence = %q\n", at("{id}", r.raft), r.secret, node.Deadline)
	for id := 1; id <= replicas; id++ {
		text = fmt.Appendf(text, "[[peers]]\nid = %d\nkafka = %q\nraft = %q\n", id, at(id, r.kafka), at(id, r.raft))
	}
	authority.File(r, r.dir, "chronik.toml", text)
}

func (r *release) environment(id int) []string {
	return []string{
		"CHRONIK_CONFIG=" + filepath.Join(r.dir, "chronik.toml"), fmt.Sprint("CHRONIK_NODE_ID=", id),
		"CHRONIK_BIND_METRICS=" + at(id, r.http), "CHRONIK_BIND=" + at(id, r.kafka),
	}
}

// launch starts a pod, whose admin API needs a key that the hook lacks.
func (r *release) launch(id int) *node.Process {
	r.Helper()
	if r.volumes[id] == "" {
		r.volumes[id] = r.TempDir()
	}
	zone := authority.File(r, r.volumes[id], ".zone", fmt.Append(nil, "zone-", id))
	pod, err := node.Launch(node.Options{
		Binary: binary, Data: r.volumes[id], Address: at(id, r.kafka), HTTP: at(id, r.http),
		Env: append(r.environment(id), "CHRONIK_KUBERNETES_ZONE_FILE="+zone, apiKey),
	})
	if err != nil {
		r.Fatal(err)
	}
	r.Cleanup(pod.Kill)
	r.pods[id] = pod
	return pod
}

const apiKey = "CHRONIK_ADMIN_API_KEY=the-key-of-the-operators"

// run runs a command with the configuration of pod 1, and checks its exit status and a part of its output.
func (r *release) run(line string, status int, want string, variables ...string) string {
	r.Helper()
	command := exec.CommandContext(r.ctx, binary, strings.Fields(line)...)
	command.Env, command.Stdin = slices.Concat(r.environment(1), variables), strings.NewReader("hello\n")
	output, err := command.CombinedOutput()
	if command.ProcessState.ExitCode() != status || !strings.Contains(string(output), want) {
		r.Fatalf("%s: got %v, want status %d and %q in\n%s", line, err, status, want, output)
	}
	return string(output)
}

// healthy waits for a healthy cluster in which exactly that many nodes are active, each in its zone.
func (r *release) healthy(replicas int) {
	r.Helper()
	status := r.run(fmt.Sprint("cluster status --wait ", node.Deadline), 0, fmt.Sprint("zone-", replicas))
	if strings.Contains(status, at(replicas+1, r.raft)) || strings.Contains(status, "draining") {
		r.Fatalf("want %d nodes in\n%s", replicas, status)
	}
}

// exits waits for the end of a pod's process, and checks how many data directories it has set aside.
func (r *release) exits(id, setAside int) {
	r.Helper()
	select {
	case <-r.pods[id].Exited():
	case <-r.ctx.Done():
		r.Fatalf("pod %d still runs:\n%s", id, r.pods[id].Log())
	}
	if found, _ := filepath.Glob(r.volumes[id] + "/.removed-*/meta.properties"); len(found) != setAside {
		r.Fatalf("got %q, want %d:\n%s", found, setAside, r.pods[id].Log())
	}
}

// Each upgrade adds a pod, which has the next stage of the chart's peer secret, beside pods with the stage
// before. The hook runs before the upgrade, so it has the stage before too.
func TestPodsJoinWhileThePeerSecretIsIntroduced(t *testing.T) {
	t.Parallel()
	r := newRelease(t)
	secret := r.secret
	r.secret = "none"
	r.configure(2)
	r.launch(1)
	r.launch(2)
	r.healthy(2)
	for i, stage := range []string{secret + " none", secret} {
		replicas := 3 + i
		r.run(fmt.Sprint("kubernetes scale ", replicas), 0, fmt.Sprint("ready for ", replicas))
		r.secret = stage
		r.configure(replicas)
		for id := replicas; id >= 1; id-- {
			if pod := r.pods[id]; pod != nil {
				pod.Kill()
				r.exits(id, 0)
			}
			r.launch(id)
			r.healthy(replicas)
		}
	}
	r.run("kubernetes scale 5 --wait 0s", 1, "cannot scale", "CHRONIK_PEER_SECRET=none")
}

func TestTheHookScalesUpAndDownAndUpAgain(t *testing.T) {
	t.Parallel()
	r := newRelease(t)
	server := " --server " + at(1, r.kafka)
	r.configure(2)
	r.launch(1)
	r.launch(2)
	r.healthy(2)
	r.run("kubernetes scale 3 --wait 0s", 1, "cannot scale", "CHRONIK_PEER_SECRET=the-secret-of-other-nodes")
	r.run("kubernetes scale 5", 0, "ready for 5") // This upgrade is interrupted before it creates pods.
	r.run("kubernetes scale 4", 0, "ready for 4")
	r.configure(4)
	r.launch(3)
	r.launch(4)
	r.healthy(4)
	r.run("topic create orders --partitions 4"+server, 0, "")
	r.run("write orders"+server, 0, "")
	r.run("kubernetes scale 2", 1, "orders would lose replicas")
	r.healthy(4)

	r.run("kubernetes scale 3", 0, "ready for 3")
	r.exits(4, 0)
	r.launch(4) // Kubernetes restarts the container until Helm has changed the StatefulSet.
	r.exits(4, 0)
	r.run("kubernetes scale 3", 0, "ready for 3")
	r.healthy(3)

	r.run("kubernetes scale 4", 0, "ready for 4")
	r.launch(4)
	r.exits(4, 1)
	r.launch(4)
	r.healthy(4)
	r.run("read orders"+server, 0, "hello")
}

func TestTheFormerNumberCancelsADrain(t *testing.T) {
	t.Parallel()
	r := newRelease(t)
	r.configure(3)
	for id := range 3 {
		r.launch(id + 1)
	}
	r.healthy(3)
	r.run("topic create single --partitions 3 -r 1 --server "+at(1, r.kafka), 0, "")
	if err := r.pods[3].Stop(node.Deadline); err != nil { // Its drain cannot end without its only replica.
		t.Fatal(err)
	}
	hook := exec.CommandContext(r.ctx, binary, "kubernetes", "scale", "2")
	hook.Env = r.environment(1)
	progress, err := hook.StdoutPipe()
	if err == nil {
		err = hook.Start()
	}
	for word := ""; err == nil && !strings.HasPrefix(word, "leaving"); {
		_, err = fmt.Fscan(progress, &word)
	}
	if err != nil || hook.Process.Kill() != nil || hook.Wait() == nil {
		t.Fatalf("the hook did not wait for the drain: %v", err)
	}
	r.run("cluster status", 1, "draining")
	r.run("kubernetes scale 3", 0, "ready for 3")
	r.launch(3)
	r.healthy(3)
}

func TestTheHookNeedsAClusterOnlyForAnotherNumber(t *testing.T) {
	t.Parallel()
	r := newRelease(t)
	r.run("kubernetes scale 3", 0, "no cluster to scale")
	r.configure(3)
	r.run("kubernetes scale 3 --wait 0s", 0, "could not be checked")
	r.run("kubernetes scale 3", 0, "could not be checked", "CHRONIK_REPLICATION_FACTOR=many")
	r.run("kubernetes scale 2 --wait 0s", 1, "cannot scale to 2")
	r.run("kubernetes scale 0", 1, "between 1 and 100")
}
