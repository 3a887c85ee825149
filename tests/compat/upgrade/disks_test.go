package upgrade

import (
	"context"
	"errors"
	"maps"
	"os"
	"os/exec"
	"path/filepath"
	"strings"
	"testing"
	"testing/synctest"

	"github.com/twmb/franz-go/pkg/kgo"

	"github.com/chronik-go/chronik/chroniktest/testcluster"
	"github.com/chronik-go/chronik/storage/datadir"
	"github.com/chronik-go/chronik/storage/vfs"
	"github.com/chronik-go/chronik/tests/harness/node"
	"github.com/chronik-go/chronik/tests/harness/topics"
)

// TestDirectoriesOpenWholeWithFurtherDisks adds a disk and a shard for each disk to the recorded nodes. With
// -short it takes only the clusters that were killed.
func TestDirectoriesOpenWholeWithFurtherDisks(t *testing.T) {
	eachRecording(t, describedSuffix, func(t *testing.T, r recording) {
		if r.hasDrain() || testing.Short() && !strings.Contains(t.Name(), "-3-killed") {
			t.Skip("other recordings cover this release")
		}
		files, err := filepath.Glob(filepath.Join(r.dir, "node*.toml"))
		must(t, err)
		r.sharded = true
		for _, file := range files {
			must(t, node.FormatDisk(r.load(t, file).DataDirs))
		}
		c := r.start(t, files...)
		described := c.awaitDescription(r.want, false)
		client, err := c.endpoint.connect()
		must(t, err)
		defer client.Close()
		must(t, topics.CreateReplicated(t.Context(), client, "spread", 4, int16(len(files)), nil))
		c.resume(described)
		must(t, client.ProduceSync(t.Context(), &kgo.Record{Topic: "spread", Value: []byte("more")}).FirstErr())
		c.stop()
		for _, n := range c.Nodes {
			if replicasOn(t, n, n.Config.DataDirs) == 0 {
				t.Errorf("node %d has no new replica on its new disk", n.Config.NodeID)
			}
		}
		c = r.start(t, files...)
		c.until(func(ctx context.Context) error {
			after, err := describe(ctx, c.endpoint, false)
			return errors.Join(err, checkCommitted(after.String()))
		})
	})
}

// replicasOn returns how many replicas a stopped node lists for a further disk.
func replicasOn(t *testing.T, n *testcluster.Node, disk string) (count int) {
	dir, err := datadir.Open(vfs.OS(), n.Config.DataDir, n.Config.NodeID)
	must(t, err)
	shards, err := dir.Shards()
	must(t, errors.Join(err, dir.Close()))
	for _, shard := range shards {
		if shard.Disk == disk {
			count += len(shard.Replicas)
		}
	}
	return count
}

// TestTheLastReleaseWithOneDirectoryRefusesReplicasElsewhere matters because that release would take the
// replicas on other disks for new ones, which have forgotten their votes.
func TestTheLastReleaseWithOneDirectoryRefusesReplicasElsewhere(t *testing.T) {
	t.Parallel()
	dir := filepath.Join(t.TempDir(), "data")
	must(t, node.FormatDisk(dir+"-disk2"))
	synctest.Test(t, func(t *testing.T) {
		c := testcluster.Start(t, 1, func(n *testcluster.Node) {
			n.UseDirectory(dir)
			n.Config.DataDirs = dir + "-disk2"
		})
		client := c.Client(t)
		must(t, topics.CreateReplicated(t.Context(), client, "spread", 1, 1, nil))
		must(t, client.ProduceSync(t.Context(), &kgo.Record{Topic: "spread", Value: []byte("kept")}).FirstErr())
	})
	server, before := serverOf(t, "0.3.0"), contentsOf(t, dir)
	ctx, cancel := context.WithTimeout(t.Context(), node.Deadline)
	defer cancel()
	command := exec.CommandContext(ctx, server, "start", "--data-dir", dir, "--bind", "127.0.0.1:0")
	command.Env = []string{"CHRONIK_BIND_METRICS=off"}
	output, err := command.CombinedOutput()
	if err == nil || !strings.Contains(string(output), "was written by a newer version") {
		t.Errorf("got %v, with the output %s", err, output)
	}
	if !maps.Equal(contentsOf(t, dir), before) {
		t.Error("the refusal has changed the directory")
	}
}

// contentsOf returns all files below a directory but its lock.
func contentsOf(t *testing.T, dir string) map[string]string {
	contents := map[string]string{}
	must(t, filepath.WalkDir(dir, func(name string, entry os.DirEntry, err error) error {
		if err != nil || entry.IsDir() || entry.Name() == ".lock" {
			return err
		}
		content, err := os.ReadFile(name)
		contents[name] = string(content)
		return err
	}))
	return contents
}
