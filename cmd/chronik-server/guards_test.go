package main

import (
	"fmt"
	"net/http"
	"os"
	"path/filepath"
	"regexp"
	"strings"
	"testing"

	"github.com/twmb/franz-go/pkg/kadm"
	"github.com/twmb/franz-go/pkg/kerr"
	"github.com/twmb/franz-go/pkg/kgo"

	"github.com/chronik-go/chronik/actors/config"
	"github.com/chronik-go/chronik/actors/metadata/image/systemtopics"
	"github.com/chronik-go/chronik/chroniktest/testcluster"
)

const oldRecord = `{"key":"k","value":"a","time":"2020-01-02T03:04:05.000Z"}`

func TestTopicToolsLeaveTheSchemasAlone(t *testing.T) {
	node := startNode(t, func(c *config.Config) { c.Registry.Bind = "127.0.0.1:0" })
	sh := shell{t: t}.with("CHRONIK_SERVER=" + node.kafka)
	sh.run(exitOK, "topic create orders")
	for _, wrong := range []string{"", " cleanup.policy=compact -p 2"} {
		sh.run(exitFailed, "topic create _schemas"+wrong, "belongs to the schema registry")
	}
	sh.run(exitOK, "schema add orders-value --type avro "+configFile(t, `"int"`))
	for _, line := range []string{
		"set * --partitions 3", "set * cleanup.policy=delete", "set * deletion.protection=false", "trim * --all --yes", "delete * --yes",
	} {
		sh.run(exitOK, "topic "+line, "topic _schemas is left out, because it is in use by the schema registry")
	}
	sh.run(exitOK, "topic set * segment.ms=1d", "_schemas: segment.ms is")
	for _, line := range []string{"set _schemas -p 3", "set _schemas --reset cleanup.policy", "delete _schemas --yes"} {
		sh.run(exitFailed, "topic "+line, systemtopics.Advice("_schemas"))
	}
	for _, record := range []string{`{"value":"a"}`, `{"key":"{\"keytype\":\"SCHEMA\",\"subject\":\"orders-value\",\"version\":1,\"magic\":1}","value":null}`} {
		sh.run(exitFailed, "write _schemas --json "+configFile(t, record), systemtopics.Advice("_schemas"))
	}
	sh.run(exitFailed, "topic delete _* --yes", "only guarded topics match")
	sh.run(exitOK, "schema add next-value --type avro "+configFile(t, `"long"`))

	sh.run(exitOK, "topic set _schemas deletion.protection=false", "Warning: Topic _schemas loses its guard")
	sh.run(exitOK, "topic set _schemas cleanup.policy=delete")
	sh.run(exitOK, "topic set _schemas --reset deletion.protection")
	client, err := kgo.NewClient(kgo.SeedBrokers(node.kafka))
	if err != nil {
		t.Fatal(err)
	}
	defer client.Close()
	trimmed, err := kadm.NewClient(client).DeleteRecords(t.Context(), kadm.OffsetsList{{Topic: "_schemas", At: 1}}.Offsets())
	if got, _ := trimmed.Lookup("_schemas", 0); err != nil || got.Err != kerr.PolicyViolation {
		t.Errorf("DeleteRecords: got %v and %v", got.Err, err)
	}
	sh.run(exitOK, "topic set _schemas deletion.protection=false")
	sh.run(exitOK, "topic delete _schemas --yes")
}

func TestSystemTopicsAreGuardedOnlyWhileTheirFeatureIsOn(t *testing.T) {
	sh := shell{t: t}.with("CHRONIK_CONFIG=" + startNode(t, nil).file)
	sh.run(exitOK, "topic create _schemas __chronik_audit")
	sh.run(exitOK, "config set audit.topic true")
	sh.run(exitOK, "topic delete * --yes", "1 topic deleted")
	sh.run(exitFailed, "topic delete __chronik_audit --yes", "in use by the audit log")
	sh.run(exitOK, "config set audit.topic false", "Warning: Audit events")
	sh.run(exitOK, "topic delete __chronik_audit --yes")
}

func TestTheManualListsTheSystemTopics(t *testing.T) {
	page, err := os.ReadFile("../../docs/reference/guards.md")
	if err != nil {
		t.Fatal(err)
	}
	for _, system := range systemtopics.All {
		expect(t, string(page), "| `"+system.Name+"` |")
	}
}

func TestAScriptNeedsYesToDeleteRecordsAndIsWarnedOfOtherHarms(t *testing.T) {
	node := startNode(t, func(c *config.Config) { c.Remote.URL = t.TempDir() })
	sh, record := shell{t: t}.with("CHRONIK_CONFIG="+node.file), configFile(t, oldRecord)
	const kept, compacted, tiered = "retention.ms=-1", "cleanup.policy=compact", "retention.ms=-1 remote.storage.enable=true"
	for i, test := range []struct{ has, change, want string }{
		{kept, "retention.ms=7", "loses its records that are older than 7 ms: at most 1 record now"},
		{kept, "--reset retention.ms --json", "older than 7d"},
		{kept, "retention.bytes=10", "loses the oldest records of each partition above 10 B"},
		{kept, compacted, "loses all records but the newest of each key"},
		{compacted, "cleanup.policy=delete", "at most 1 record now"},
		{compacted, "delete.retention.ms=1", "can lose its tombstones"},
		{compacted + " min.compaction.lag.ms=1d", "--reset min.compaction.lag.ms", "can lose its replaced records"},
		{tiered, "remote.storage.enable=false remote.log.delete.on.disable=true", "only in the bucket"},
		{tiered, "remote.log.copy.disable=true", "no longer copies"},
		{kept, "remote.backup.enable=false", "no records in the next backups"},
		{kept + " remote.backup.enable=true", "--reset remote.backup.enable", "only if remote.backup_topics"},
		{kept + " deletion.protection=true", "--reset deletion.protection", "no longer protected"},
		{kept, "retention.ms=90y retention.bytes=1GiB segment.ms=1h --partitions 2", ""},
		{compacted, "retention.ms=7", ""},
	} {
		topic := fmt.Sprint("t", i)
		sh.run(exitOK, "topic create "+topic+" "+test.has)
		sh.run(exitOK, "write "+topic+" --json "+record)
		line := "topic set " + topic + " " + test.change
		if regexp.MustCompile(`loses? |at most|older than|only in the bucket`).MatchString(test.want) {
			before := sh.run(exitOK, "topic show "+topic)
			if sh.run(exitUsage, line, "needs --yes"); sh.run(exitOK, "topic show "+topic) != before {
				t.Errorf("%s is refused, but has changed the topic", line)
			}
			line += " --yes"
		}
		got := runWith(nil, nil, sh.environ, strings.Fields(line)...)
		warns := strings.Contains(got.stderr.String(), "Warning: Topic "+topic)
		if got.status != exitOK || warns != (test.want != "") || !strings.Contains(got.stderr.String(), test.want) {
			t.Errorf("%s, then %s: got %d and %q, want %q", test.has, test.change, got.status, got.stderr.String(), test.want)
		}
	}
	sh.run(exitOK, "topic create empty value.schema.validation=payload")
	sh.run(exitOK, "topic set empty retention.ms=604800", "loses each record once it is older than")
	sh.run(exitOK, "topic set empty value.schema.validation=id", "accepts records that its schema validation refuses")
}

func TestTheProductionCheckSeesWhatTheClusterStores(t *testing.T) {
	dir := t.TempDir()
	node := testcluster.Start(t, 1, func(n *testcluster.Node) {
		n.UseLoopback()
		n.UseDirectory(filepath.Join(dir, "data"))
		n.Config.Bind.Metrics, n.Config.Admin.APIKey, n.Config.Access.DisconnectRevoked = "127.0.0.1:0", "the-key-of-the-admin-api", true
	}).Nodes[0]
	address := node.Running().AdminAddr()
	text := fmt.Sprintf("node_id = 1\ndata_dir = %q\nbind.metrics = %q\naccess = {acls = true, disconnect_revoked = true}\n", node.Config.DataDir, address)
	withKey := configFile(t, text+`admin.api_key = "the-key-of-the-admin-api"`)
	withoutKey, sh := configFile(t, text), shell{t: t}
	sh.run(exitOK, "cluster ready --wait 1m -c "+withKey)
	sh.run(exitUsage, "config set access.disconnect_revoked false -c "+withKey, "Deleted users", "needs --yes")
	sh.run(exitOK, "config set access.disconnect_revoked false --yes -c "+withKey)
	sh.run(exitOK, "config set audit.topic true -c "+withKey)
	if response, err := http.Get("http://" + address + "/admin/settings"); err != nil || response.StatusCode == http.StatusOK {
		t.Fatalf("the settings need no key: %v", err)
	} else {
		response.Body.Close()
	}
	check := func(file string) {
		t.Helper()
		got := sh.run(exitFailed, "config check --production --json "+file, "keeps its open connections", "config unset")
		if strings.Contains(got, "access.acls") || strings.Contains(got, "audit.topic") { // The edited file, and a command.
			t.Errorf("a stricter value does not count: %s", got)
		}
	}
	check(withKey)
	check(withoutKey)
	if err := node.Stop(); err != nil {
		t.Fatal(err)
	}
	check(withKey)
}
