package upgrade

import (
	"cmp"
	"context"
	"fmt"
	"os"
	"path/filepath"
	"strings"
	"testing"
	"testing/synctest"
	"time"

	"github.com/chronik-go/chronik/actors/config"
	"github.com/chronik-go/chronik/actors/memnet"
	"github.com/chronik-go/chronik/chroniktest/testcluster"
	"github.com/chronik-go/chronik/tests/harness/lab"
)

const (
	archiveSuffix   = ".tar.zst"
	describedSuffix = ".txt"
	// secondDisk, after the path of a data directory, gives that of the node's further disk.
	secondDisk = "-disk2"

	// virtualDeadline bounds a step in virtual time. It is shorter than the sessions of the members of groups.
	virtualDeadline = 30 * time.Second
	pollInterval    = 250 * time.Millisecond
	// checkInterval is the interval of retention and compaction, and the grace period of objects in the bucket.
	checkInterval = time.Second
)

// settings returns the environment with which recordings are written and opened in a directory.
func settings(dir, walFileBytes string) []string {
	interval := checkInterval.String()
	return []string{
		"CHRONIK_STORAGE_WAL_FILE_BYTES=" + walFileBytes, "CHRONIK_STORAGE_PLACE_BYTES=" + placed,
		"CHRONIK_STORAGE_RESERVE_BYTES=0",
		"CHRONIK_LOG_COMPACTION_CHECK_INTERVAL=" + interval, "CHRONIK_LOG_RETENTION_CHECK_INTERVAL=" + interval,
		"CHRONIK_GROUPS_OFFSETS_PARTITIONS=2", "CHRONIK_TRANSACTIONS_STATE_PARTITIONS=2",
		"CHRONIK_GROUPS_INITIAL_REBALANCE_DELAY=0s",
		"CHRONIK_ACCESS_ACLS=true", "CHRONIK_ACCESS_SUPER_USERS=User:ANONYMOUS",
		"CHRONIK_ACCESS_TOKEN_SECRET=of the upgrade tests", "CHRONIK_ADMIN_API_KEY=" + lab.APIKey,
		"CHRONIK_REMOTE_URL=" + bucketIn(dir), "CHRONIK_REMOTE_GRACE=" + interval,
		"CHRONIK_REMOTE_BACKUP_INTERVAL=unlimited",
	}
}

func bucketIn(dir string) string { return filepath.Join(dir, "bucket") }

// saslListener returns the section of a configuration file for the listener at which users log in.
func saslListener(address string) string {
	return fmt.Sprintf("\n[[listeners]]\nname = \"sasl\"\nbind = %q\nsasl = [\"SCRAM-SHA-256\", \"SCRAM-SHA-512\"]\n",
		address)
}

// recording is an unpacked archive of testdata.
type recording struct {
	dir          string
	walFileBytes string
	want         string // what the older version reported
	release      string
	env          []string        // in addition to settings
	sharded      bool            // Each node gets a second disk, and two shards on each disk.
	network      *memnet.Network // of another cluster, if the two have to reach each other
}

// extended reports whether the recording has what came with release 0.3.0: see the package comment.
func (r recording) extended() bool { return r.release != "0.1.0" && r.release != "0.2.0" }

// eachRecording runs a test for each general recording that has a text file with the suffix. The test runs in
// virtual time, which starts at the moment of the recording. So nothing has expired, whatever the date is, and no
// session times out on a slow machine.
func eachRecording(t *testing.T, suffix string, test func(*testing.T, recording)) {
	eachRecordingOf(t, "", suffix, test)
}

// eachRecordingOf is eachRecording for a folder of testdata.
func eachRecordingOf(t *testing.T, kind, suffix string, test func(*testing.T, recording)) {
	files, err := filepath.Glob(filepath.Join("testdata", kind, "*B"+suffix)) // Names end with a size, such as 1MiB.
	if err != nil || len(files) == 0 {
		t.Fatalf("got the recordings %v, %v", files, err)
	}
	for _, file := range files {
		name := strings.TrimSuffix(file, suffix)
		t.Run(filepath.Base(name), func(t *testing.T) {
			t.Parallel()
			r := recording{dir: t.TempDir(), walFileBytes: name[strings.LastIndex(name, "-")+1:]}
			r.release, _, _ = strings.Cut(filepath.Base(name), "-")
			must(t, unpack(name+archiveSuffix, r.dir))
			must(t, relocate(r.dir))
			must(t, os.MkdirAll(bucketIn(r.dir), 0o755)) // The oldest recordings have no bucket.
			text, err := os.ReadFile(file)
			must(t, err)
			firstLine, want, _ := strings.Cut(string(text), "\n")
			recorded, err := time.Parse(time.RFC3339, firstLine)
			must(t, err)
			r.want = want
			synctest.Test(t, func(t *testing.T) {
				<-time.After(time.Until(recorded))
				test(t, r)
			})
		})
	}
}

// cluster is a set of nodes of the working tree, which run in this process on a network in memory.
type cluster struct {
	*testcluster.Cluster
	t        *testing.T
	endpoint endpoint
	// drained says that replicas have moved since the recording, so that only their number can be compared.
	drained bool
}

// start starts a node for each configuration file. The nodes stop at the end of the test, or earlier by stop.
func (r recording) start(t *testing.T, files ...string) *cluster {
	t.Helper()
	c := &cluster{Cluster: testcluster.New(0), t: t, drained: r.hasDrain()}
	c.Network = cmp.Or(r.network, c.Network)
	t.Cleanup(func() { c.Log.PrintIfFailed(t) })
	c.StopAtEnd(t)
	for _, file := range files {
		n := c.Add(r.load(t, file))
		n.UseDirectory(n.Config.DataDir)
		n.Network, n.Timeout = c.Network, virtualDeadline // All recorded nodes were on one host.
		for _, listener := range n.Config.Listeners {
			c.endpoint.sasl = listener.Bind
		}
		c.endpoint.registry = n.Config.Registry.Bind
	}
	must(t, c.Start())
	first := c.Nodes[0].Running()
	c.endpoint.dial, c.endpoint.kafka, c.endpoint.http = c.Network.DialContext, first.Addr(), first.AdminAddr()
	return c
}

// load returns the settings of the node with a configuration file.
func (r recording) load(t *testing.T, file string) config.Config {
	text, err := os.ReadFile(file)
	must(t, err)
	env := append(settings(r.dir, r.walFileBytes), r.env...)
	loaded, _, err := config.Load(config.Source{Path: file, Text: text, Environ: env})
	must(t, err)
	loaded.DataDir = filepath.Join(r.dir, loaded.DataDir)
	if r.sharded {
		loaded.DataDirs, loaded.Storage.Shards = loaded.DataDir+secondDisk, 2
	}
	return loaded
}

func (c *cluster) stop() { must(c.t, c.Stop()) }

// awaitDescription returns when the cluster reports what is wanted. It asks again and again, because partitions
// elect their leaders one by one.
func (c *cluster) awaitDescription(want string, restored bool) (d *description) {
	c.t.Helper()
	c.until(func(ctx context.Context) (err error) {
		d, err = describe(ctx, c.endpoint, restored)
		got := d.String()
		if c.drained {
			got, want = withoutPlacement(got), withoutPlacement(want)
		}
		if err == nil && got != want {
			err = fmt.Errorf("the description differs:\n%s", difference(got, want))
		}
		return err
	})
	return d
}

// until repeats a check until it succeeds, and fails the test when virtualDeadline has passed.
func (c *cluster) until(check func(context.Context) error) {
	c.t.Helper()
	for end := time.Now().Add(virtualDeadline); ; <-time.After(pollInterval) {
		ctx, cancel := context.WithTimeout(c.t.Context(), virtualDeadline)
		err := check(ctx)
		cancel()
		if err == nil {
			return
		}
		if time.Now().After(end) {
			c.t.Fatal(err)
		}
	}
}

// difference shows the first line in which two texts differ, and all that follows it in each.
func difference(got, want string) string {
	gotLines, wantLines := strings.Split(got, "\n"), strings.Split(want, "\n")
	same := 0
	for same < min(len(gotLines), len(wantLines)) && gotLines[same] == wantLines[same] {
		same++
	}
	return fmt.Sprintf("after %d equal lines, got\n%s\nwant\n%s", same, strings.Join(gotLines[same:], "\n"),
		strings.Join(wantLines[same:], "\n"))
}

// filler returns a filler for the steps that need only a client.
func (c *cluster) filler() *filler {
	client, err := c.endpoint.connect()
	must(c.t, err)
	c.t.Cleanup(client.Close)
	ctx, cancel := context.WithTimeout(c.t.Context(), 10*virtualDeadline)
	c.t.Cleanup(cancel)
	return &filler{ctx: ctx, endpoint: c.endpoint, client: client}
}

// awaitLines returns when the description of the cluster has a line with each beginning.
func (c *cluster) awaitLines(beginnings ...string) {
	c.t.Helper()
	c.until(func(ctx context.Context) error { return c.endpoint.checkLines(ctx, beginnings...) })
}

func (e endpoint) checkLines(ctx context.Context, beginnings ...string) error {
	d, err := describe(ctx, e, false)
	return cmp.Or(err, checkLines(d.String(), beginnings...))
}

func checkLines(text string, beginnings ...string) error {
	for _, beginning := range beginnings {
		if !strings.Contains(text, "\n"+beginning) {
			return fmt.Errorf("no line begins with %q in\n%s", beginning, text)
		}
	}
	return nil
}
