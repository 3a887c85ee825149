package haul

import (
	"bytes"
	"context"
	"crypto/tls"
	"crypto/x509/pkix"
	"encoding/json"
	"fmt"
	"os"
	"os/exec"
	"path/filepath"
	"slices"
	"strings"
	"testing"

	"github.com/twmb/franz-go/pkg/kgo"
	"github.com/twmb/franz-go/pkg/sasl/scram"

	"github.com/chronik-go/chronik/internal/chaos/localcluster"
	"github.com/chronik-go/chronik/tests/harness/authority"
	"github.com/chronik-go/chronik/tests/harness/lab"
	"github.com/chronik-go/chronik/tests/harness/node"
)

const (
	// The users have the same password. The workers and the feed log in as application.
	administrator, application, password = "admin", "application", "password-of-the-haul"

	feedTopic  = "haul-feed"
	partitions = 3
	shards     = 2
)

var racks = []string{"a", "b", "c"}

// settings turn the features on. They shorten the intervals, so that an hour has many of each, and shrink the
// caches, so that they are full within ten minutes. GOGC removes the ballast, which would hide a leak.
var settings = []string{
	"CHRONIK_BIND=off", "CHRONIK_LISTENERS_CLIENTS_SASL=SCRAM-SHA-512", "CHRONIK_PEER_TLS_JOIN_HOSTS=127.0.0.1",
	"CHRONIK_ACCESS_ACLS=true", "CHRONIK_ACCESS_SUPER_USERS=User:" + administrator, "CHRONIK_AUDIT_TOPIC=true",
	"CHRONIK_ACCESS_FIRST_USER=" + administrator + ":" + password,
	"CHRONIK_ADMIN_API_KEY=" + lab.APIKey, "CHRONIK_ADMIN_REQUIRE_LOGIN=true", "CHRONIK_ADMIN_PPROF=true",
	fmt.Sprint("CHRONIK_STORAGE_SHARDS=", shards), "CHRONIK_STORAGE_WAL_FILE_BYTES=1MiB", "GOGC=100",
	"CHRONIK_STORAGE_CHECKPOINT_BYTES=2MiB", "CHRONIK_LIMITS_RAFT_TAIL_MEMORY=8MiB", "CHRONIK_STORAGE_SORT_AFTER=1m",
	"CHRONIK_STORAGE_SCRUB_INTERVAL=1m", "CHRONIK_REMOTE_BACKUP_INTERVAL=1m", "CHRONIK_REMOTE_BACKUP_TOPICS=all",
	"CHRONIK_LOG_RETENTION_CHECK_INTERVAL=10s", "CHRONIK_RECONCILER_REPAIR_AFTER=30s",
	"CHRONIK_GROUPS_OFFSETS_PARTITIONS=4", "CHRONIK_TRANSACTIONS_STATE_PARTITIONS=4",
}

// allowedLines are what the nodes may log. A warning says that the node has coped, and an error asks for an
// operator.
var allowedLines = []string{`"level":"warn"`}

// deployment is a cluster and its standby.
type deployment struct {
	source, standby *lab.Cluster

	t         *testing.T
	dir       string
	authority *authority.Authority
	ca        string // is the path of the authority's certificate
}

// deploy starts both clusters, and creates the users, the topics and the mirror.
func deploy(t *testing.T, spare int) *deployment {
	d := &deployment{t: t, dir: t.TempDir(), authority: authority.New(t, "haul")}
	d.ca = authority.File(t, d.dir, "ca.pem", d.authority.PEM())
	d.source, d.standby = d.newCluster("source", len(racks), spare), d.newCluster("standby", 1, 0)
	credentials := fmt.Sprintf("[source]\nhosts = [\"127.0.0.1\"]\nca = %q\nmechanism = \"SCRAM-SHA-512\"\n"+
		"user = %q\npassword = %q\n", d.ca, administrator, password)
	standby := d.standby.Node(1)
	standby.Env = append(standby.Env,
		"CHRONIK_MIRROR_CREDENTIALS_FILE="+authority.File(t, d.dir, "mirrors.toml", []byte(credentials)))
	d.source.StartAll()
	d.standby.StartAll()
	d.furnish(d.source.Node(1))
	d.operate(standby, "mirror add source --credentials source --yes --from", strings.Join(d.source.Seeds(), ","))
	return d
}

func (d *deployment) newCluster(name string, nodes, spare int) *lab.Cluster {
	c := lab.New(d.t, lab.Options{Binary: server, Nodes: nodes, Spare: spare, Lines: allowedLines})
	bucket := d.t.TempDir()
	for i, n := range c.Nodes {
		host := fmt.Sprint(name, "-", n.ID)
		wish := authority.Wish{Subject: pkix.Name{CommonName: host}, Hosts: []string{"127.0.0.1"}}
		cert, key := d.authority.Issue(wish).Write(d.t, d.dir, host)
		n.Env = append(slices.Clone(settings),
			"CHRONIK_RACK="+racks[i%len(racks)], "CHRONIK_DATA_DIRS="+secondDisk(n), "CHRONIK_REMOTE_URL="+bucket,
			"CHRONIK_LISTENERS_CLIENTS_BIND="+n.Kafka,
			"CHRONIK_LISTENERS_CLIENTS_TLS_CERT="+cert, "CHRONIK_LISTENERS_CLIENTS_TLS_KEY="+key,
			"CHRONIK_PEER_TLS_CERT="+cert, "CHRONIK_PEER_TLS_KEY="+key, "CHRONIK_PEER_TLS_CA="+d.ca)
		d.emptyDir(secondDisk(n))
	}
	return c
}

func secondDisk(n *lab.Node) string { return filepath.Clean(n.Data) + "-second" }

func (d *deployment) emptyDir(path string) {
	if err := os.RemoveAll(path); err != nil {
		d.t.Fatal(err)
	}
	if err := node.FormatDisk(path); err != nil {
		d.t.Fatal(err)
	}
}

func (d *deployment) furnish(n *lab.Node) {
	d.operate(n, "cluster status")
	d.operate(n, "user set", application, "--new-password-file", authority.File(d.t, d.dir, "password", []byte(password)))
	for _, right := range []string{
		"read haul-* --group haul-*", "write haul-* --transaction haul-*", "create haul-*", "describe-configs haul-*",
	} {
		d.operate(n, "acl allow --yes "+application+" "+right)
	}
	d.operate(n, fmt.Sprint("topic create remote.storage.enable=true segment.ms=1m local.retention.ms=30s",
		" --if-missing --partitions ", partitions), topicNames()...)
	for _, w := range workers {
		if w.kind == "share" {
			d.operate(n, "group config", w.name, "share.auto.offset.reset=earliest", "share.delivery.count.limit=10")
		}
	}
}

// members returns the nodes of both clusters, without those that join.
func (d *deployment) members() []*lab.Node {
	return slices.Concat(d.source.Members(), d.standby.Members())
}

func (d *deployment) name(n *lab.Node) string {
	if n == d.standby.Node(1) {
		return "standby"
	}
	return fmt.Sprint("node ", n.ID)
}

// command runs a command as the administrator, with the configuration of a node, and returns its output.
func (d *deployment) command(ctx context.Context, n *lab.Node, arguments ...string) ([]byte, error) {
	command := exec.CommandContext(ctx, server, slices.Concat(arguments, []string{"--config", n.Config, "--ca", d.ca})...)
	command.Env = slices.Concat(localcluster.Inherited(), n.Env,
		[]string{"CHRONIK_USER=" + administrator, "CHRONIK_PASSWORD=" + password})
	var complaint bytes.Buffer
	command.Stderr = &complaint
	output, err := command.Output()
	if err != nil {
		return nil, fmt.Errorf("%s: %q: %w\n%s%s", d.name(n), arguments, err, output, &complaint)
	}
	return output, nil
}

// query runs a command with --json, and decodes its output.
func (d *deployment) query(ctx context.Context, n *lab.Node, words string, result any) error {
	output, err := d.command(ctx, n, append(strings.Fields(words), "--json")...)
	if err != nil {
		return err
	}
	return json.Unmarshal(output, result)
}

// operate repeats a command until it succeeds, since the controller may change at any time.
func (d *deployment) operate(n *lab.Node, words string, arguments ...string) {
	d.t.Helper()
	d.source.Until(patience, words, func(ctx context.Context) error {
		_, err := d.command(ctx, n, append(strings.Fields(words), arguments...)...)
		if err != nil {
			d.t.Log(err)
			lab.Pass(ctx, retryPause)
		}
		return err
	})
}

// client returns a client that logs in as application. The standby knows that user only through its mirror.
func (d *deployment) client(c *lab.Cluster, options ...kgo.Opt) *kgo.Client {
	client, err := kgo.NewClient(append([]kgo.Opt{
		kgo.SeedBrokers(c.Seeds()...), kgo.DialTLSConfig(&tls.Config{RootCAs: d.authority.Pool()}), kgo.AlwaysRetryEOF(),
		kgo.SASL(scram.Auth{User: application, Pass: password}.AsSha512Mechanism()),
	}, options...)...)
	if err != nil {
		d.t.Fatal(err)
	}
	d.t.Cleanup(client.Close)
	return client
}
