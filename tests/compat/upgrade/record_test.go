package upgrade

import (
	"bytes"
	"context"
	"errors"
	"flag"
	"fmt"
	"io/fs"
	"os"
	"path/filepath"
	"slices"
	"strings"
	"syscall"
	"testing"
	"time"

	"github.com/chronik-go/chronik/tests/harness/lab"
	"github.com/chronik-go/chronik/tests/harness/node"
)

var record = flag.String("record", "", "a release whose server first writes new recordings into testdata")

// recordRelease has the server of a release write its recordings.
func recordRelease(t *testing.T, release string) {
	binary := serverOf(t, release)
	t.Run("record", func(t *testing.T) {
		for _, r := range []recorder{
			{nodes: 1, end: "stopped", walFileBytes: "1MiB"}, {nodes: 1, end: "killed", walFileBytes: "64MiB"},
			{nodes: 3, end: "stopped", walFileBytes: "1MiB"}, {nodes: 3, end: "killed", walFileBytes: "1MiB"},
			{nodes: joinedNode, end: "killed", walFileBytes: "1MiB"},
		} {
			r.binary, r.name = binary, fmt.Sprintf("%s-%d-%s-%s", release, r.nodes, r.end, r.walFileBytes)
			t.Run(r.name, func(t *testing.T) {
				t.Parallel()
				r.run(t)
			})
		}
	})
}

// recorder makes one recording with processes of an older version.
type recorder struct {
	binary, name      string
	nodes             int
	end, walFileBytes string
}

func (r recorder) run(t *testing.T) {
	path := filepath.Join("testdata", r.name)
	if _, err := os.Stat(path + archiveSuffix); err == nil {
		t.Fatalf("%s exists, and a recording never changes", path)
	}
	c, at, dir := r.start(t, r.nodes, append(earlyCheckpoints(), "CHRONIK_STORAGE_SORT_AFTER=1s")...)
	client, err := at.connect()
	must(t, err)
	defer client.Close()
	f := filler{cluster: c, endpoint: at, client: client, restart: func(env ...string) {
		stopAll(t, c)
		for _, n := range c.Nodes {
			n.Env = slices.Concat(settings(dir, r.walFileBytes), env, []string{slowMoves})
		}
		c.StartAll()
	}}
	must(t, f.fill(t.Context()))
	described := settledDescription(c, at, false)
	if r.nodes == joinedNode {
		beginDrain(c, at)
	}
	now := time.Now().UTC().Format(time.RFC3339Nano) + "\n"
	if r.end == "killed" {
		for _, n := range c.Nodes {
			n.Kill()
		}
	} else {
		stopAll(t, c)
	}
	restored := r.restoreCopy(t, bucketIn(dir))
	must(t, makeRelocatable(dir))
	must(t, pack(dir, path+archiveSuffix))
	must(t, os.WriteFile(path+describedSuffix, []byte(now+described), 0o644))
	must(t, os.WriteFile(path+restoredSuffix, []byte(now+restored), 0o644))
}

// start starts the initial nodes of a cluster, each with a SASL listener and a schema registry. It returns the
// directory that has the configuration files, the data directories and the bucket.
func (r recorder) start(t *testing.T, nodes int, env ...string) (c *lab.Cluster, at endpoint, dir string) {
	initial := min(nodes, joinedNode-1)
	c = lab.New(t, lab.Options{Binary: r.binary, Nodes: initial, Spare: nodes - initial, Warnings: []string{""}})
	at, dir = endpointOf(c), filepath.Dir(c.Node(1).Data)
	must(t, os.Mkdir(bucketIn(dir), 0o755))
	for _, n := range c.Nodes {
		sasl, saslErr := node.FreeAddress()
		registry, registryErr := node.FreeAddress()
		file := filepath.Join(dir, fmt.Sprintf("node%d.toml", n.ID))
		text, err := os.ReadFile(file)
		must(t, errors.Join(saslErr, registryErr, err))
		if n.ID == joinedNode {
			text, _, _ = bytes.Cut(text, []byte("\n[[peers]]"))
		}
		must(t, os.WriteFile(file, append(text, saslListener(sasl)+registryListener(registry)...), 0o600))
		n.Env = append(settings(dir, r.walFileBytes), env...)
		if n.ID == 1 {
			at.sasl, at.registry = sasl, registry
		}
	}
	c.StartAll()
	return c, at, dir
}

// restoreCopy has a new node restore a copy of the bucket, and returns the report and the node's description.
func (r recorder) restoreCopy(t *testing.T, bucket string) string {
	c, at, dir := r.start(t, 1)
	must(t, os.CopyFS(bucketIn(dir), os.DirFS(bucket)))
	ctx, cancel := context.WithTimeout(t.Context(), node.Deadline)
	defer cancel()
	report, err := restore(ctx, at, bucketIn(dir))
	must(t, err)
	return report + "\n\n" + settledDescription(c, at, true)
}

func endpointOf(c *lab.Cluster) endpoint {
	return endpoint{dial: c.Dial, kafka: c.Node(1).Kafka, http: c.Node(1).HTTP}
}

// settledDescription returns a description that has stayed the same for two rounds of retention and uploads. If it
// is taken too early all the same, the new recording fails its first test.
func settledDescription(c *lab.Cluster, at endpoint, restored bool) (text string) {
	var since time.Time
	c.Until(node.Deadline, "a description that stays the same", func(ctx context.Context) error {
		d, err := describe(ctx, at, restored)
		if err != nil {
			return err
		}
		if d.String() != text {
			text, since = d.String(), time.Now()
		}
		if time.Since(since) < 2*checkInterval {
			return fmt.Errorf("it has just changed to\n%s", text)
		}
		return nil
	})
	return text
}

// stopAll stops all nodes together, because the last one would have no quorum for an orderly stop.
func stopAll(t *testing.T, c *lab.Cluster) {
	t.Helper()
	for _, n := range c.Members() {
		must(t, syscall.Kill(n.PID(), syscall.SIGTERM))
	}
	for _, n := range c.Members() {
		n.AwaitEnd()
	}
}

// makeRelocatable makes the paths in the configuration files relative, puts dirVariable into the claims of the
// bucket, and fails if another file names the directory.
func makeRelocatable(dir string) error {
	return filepath.WalkDir(dir, func(path string, entry fs.DirEntry, err error) error {
		if err != nil || entry.IsDir() {
			return err
		}
		content, err := os.ReadFile(path)
		if err != nil || !bytes.Contains(content, []byte(dir)) {
			return err
		}
		if entry.Name() == claimFile {
			return os.WriteFile(path, bytes.ReplaceAll(content, []byte(dir), []byte(dirVariable)), 0o600)
		}
		if !strings.HasSuffix(path, ".toml") {
			return fmt.Errorf("%s contains the path of its directory", path)
		}
		return os.WriteFile(path, bytes.ReplaceAll(content, []byte(dir+"/"), nil), 0o600)
	})
}
