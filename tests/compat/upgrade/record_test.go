package upgrade

import (
	"bytes"
	"context"
	"errors"
	"flag"
	"fmt"
	"os"
	"path/filepath"
	"slices"
	"syscall"
	"testing"
	"time"

	"github.com/chronik-go/chronik/tests/harness/lab"
	"github.com/chronik-go/chronik/tests/harness/node"
)

var record = flag.String("record", "", "a release whose server first writes new recordings into testdata")

// recordRelease has the server of the release that -record names write recordings. It does nothing without that flag.
func recordRelease(t *testing.T, write func(recorder, *testing.T), recorders ...recorder) {
	if *record == "" {
		return
	}
	binary := serverOf(t, *record)
	t.Run("record", func(t *testing.T) {
		for _, r := range recorders {
			name := fmt.Sprintf("%s-%d-%s-%s", *record, r.nodes, r.end, r.walFileBytes)
			r.binary, r.path = binary, filepath.Join("testdata", r.kind, name)
			t.Run(name, func(t *testing.T) {
				t.Parallel()
				if _, err := os.Stat(r.path + archiveSuffix); err == nil {
					t.Skipf("%s exists, and a recording never changes", r.path)
				}
				write(r, t)
			})
		}
	})
}

// recorder makes one recording with processes of an older version.
type recorder struct {
	binary, path      string
	kind              string // the folder in testdata; empty for a general recording
	nodes             int
	end, walFileBytes string
}

func (r recorder) writeGeneral(t *testing.T) {
	f := r.newFiller(t, r.nodes, append(earlyCheckpoints(), "CHRONIK_STORAGE_SORT_AFTER=1s", removedSetting)...)
	must(t, f.fill(t.Context()))
	described := settledDescription(f.cluster, f.endpoint, false)
	if r.nodes == joinedNode {
		beginDrain(f.cluster, f.endpoint)
	}
	now, files := r.endNodes(t, f.cluster), t.TempDir()
	must(t, copyRelocatable(f.dir, files))
	restored := r.restoreCopy(t, bucketIn(f.dir))
	r.save(t, files, now+described)
	must(t, os.WriteFile(r.path+restoredSuffix, []byte(now+restored), 0o644))
}

// newFiller starts a cluster. The settings in env apply until its first restart.
func (r recorder) newFiller(t *testing.T, nodes int, env ...string) *filler {
	c, at, dir := r.start(t, nodes, env...)
	client, err := at.connect()
	must(t, err)
	t.Cleanup(client.Close)
	return &filler{ctx: t.Context(), cluster: c, dir: dir, endpoint: at, client: client, restart: func(env ...string) {
		stopAll(t, c)
		for _, n := range c.Nodes {
			n.Env = slices.Concat(settings(dir, r.walFileBytes), env, []string{slowMoves})
		}
		c.StartAll()
	}}
}

// endNodes kills or stops all nodes, and returns the line with the time of the recording.
func (r recorder) endNodes(t *testing.T, c *lab.Cluster) string {
	if r.end == "killed" {
		for _, n := range c.Nodes {
			n.Kill()
		}
	} else {
		stopAll(t, c)
	}
	return time.Now().UTC().Format(time.RFC3339Nano) + "\n"
}

func (r recorder) save(t *testing.T, files, described string) {
	must(t, os.MkdirAll(filepath.Dir(r.path), 0o755))
	must(t, pack(files, r.path+archiveSuffix))
	must(t, os.WriteFile(r.path+describedSuffix, []byte(described), 0o644))
}

// start starts the initial nodes of a cluster, each with a SASL listener and a schema registry. It returns the
// directory that has the configuration files, the data directories and the bucket.
func (r recorder) start(t *testing.T, nodes int, env ...string) (c *lab.Cluster, at endpoint, dir string) {
	initial := min(nodes, joinedNode-1)
	c = lab.New(t, lab.Options{
		Binary: r.binary, Nodes: initial, Spare: nodes - initial, Warnings: []string{""},
		Env: []string{"CHRONIK_LIMITS_HANG_TIME=3m", "CHRONIK_LIMITS_PEER_SILENCE=3m", "CHRONIK_LIMITS_REQUEST_TIME=3m"},
	})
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
		text = fmt.Appendf(nil, "admin.api_key = %q\n%s", lab.APIKey, text) // Commands read only the file.
		if r.kind == storageKind {
			must(t, node.FormatDisk(n.Data+secondDisk))
			text = fmt.Appendf(nil, "data_dirs = [%q]\nstorage.shards = 2\n%s", n.Data+secondDisk, text)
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
	running := c.Running()
	for _, n := range running {
		must(t, syscall.Kill(n.PID(), syscall.SIGTERM))
	}
	for _, n := range running {
		n.AwaitEnd()
	}
}
