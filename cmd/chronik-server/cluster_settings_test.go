package main

import (
	"fmt"
	"net/http"
	"os"
	"path/filepath"
	"strings"
	"testing"

	"github.com/chronik-go/chronik/actors/ops/admin"
	"github.com/chronik-go/chronik/internal/adminclient/nodeapi"
)

func TestSettingsOfTheClusterAreShownAndChanged(t *testing.T) {
	node := startNode(t, nil)
	sh, api := shell{t: t}.with("CHRONIK_CONFIG="+node.file), nodeapi.At("http://"+node.admin, "", nil)
	expect(t, asFields(sh.run(exitOK, "config get")), "log.retention_time 7d default")
	sh.run(exitOK, "config set log.retention.ms -1 -s "+node.kafka, `log.retention_time is "unlimited" (command), and was "7d" (default)`)
	sh.run(exitOK, "topic create orders deletion.protection=true")
	sh.run(exitOK, "write orders --json "+configFile(t, `{"value":"a","time":"2020-01-02T03:04:05.000Z"}`))
	for line, warning := range map[string]string{
		"unset log.retention_time": "This deletes at most 1 record", "set log.retention.hours=1 --json": "This deletes at most 1 record",
		"set groups.offsets_retention 1h": "offsets of idle groups", "set transactions.id_expiration 1h": "transactional ids",
		"set access.acls true": "locks out all clients",
	} {
		sh.run(exitUsage, "config "+line, warning, "--yes")
		sh.run(exitOK, "config "+line+" --dry-run --yes", warning)
	}
	_, err := api.ChangeSetting(t.Context(), admin.ChangeSetting{Key: "log.retention_time", Unset: true})
	if nodeapi.StatusOf(err) != http.StatusConflict {
		t.Errorf("without a confirmation: got %v", err)
	}

	cluster, err := api.Settings(t.Context())
	if err != nil {
		t.Fatal(err)
	}
	dir := t.TempDir()
	file := configFile(t, fmt.Sprintf("data_dir = %q\nbind.metrics = %q", dir, node.admin))
	for id, want := range map[string]string{cluster.ClusterID: `but the cluster applies "unlimited"`, "other": "may apply other values"} {
		if err := os.WriteFile(filepath.Join(dir, "meta.properties"), []byte("cluster.id="+id), 0o600); err != nil {
			t.Fatal(err)
		}
		sh.run(exitOK, "config show --changed -c "+file, want)
	}
	sh.run(exitOK, "config unset log.retention_time --yes", "This deletes at most 1 record", `is "7d" (default)`)
	sh.run(exitUsage, "config set log.retention_time", "KEY=VALUE")
	sh.run(exitUsage, "config get log.retention_tim", "did you mean log.retention_time?")
	sh.run(exitFailed, "config set admin.api_key hush", "belongs to each node")
	sh.run(exitFailed, "config set remote.url /bucket", "files of all nodes")

	sh.run(exitOK, "topic show orders", "protected against deletion")
	sh.run(exitFailed, "topic delete orders --yes", "protected against deletion")
	sh.run(exitOK, "topic set orders deletion.protection=false")
	sh.run(exitOK, "config set delete.topic.enable=false")
	expect(t, asFields(sh.run(exitOK, "config get delete.topic.enable")), "delete.topic.enable false command", "topics.protect_all true command")
	sh.run(exitFailed, "topic delete orders --yes", "disabled")
	sh.run(exitOK, "config unset delete.topic.enable")
	sh.run(exitOK, "topic delete orders --yes")
}

func TestATopicInheritsOrOverridesTheRacksOfLeaders(t *testing.T) {
	node := startNode(t, nil)
	sh := shell{t: t}.with("CHRONIK_CONFIG=" + node.file)
	shown := func() string {
		return strings.Join(strings.Fields(sh.run(exitOK, "topic show orders --all --json")), "")
	}
	sh.run(exitOK, "topic create orders")
	if text := shown(); strings.Contains(text, "leader.racks") {
		t.Errorf("the config is shown although it is not set:\n%s", text)
	}
	sh.run(exitOK, "config set topics.leader_racks west,East")
	expect(t, asFields(sh.run(exitOK, "config get leader.racks")), "topics.leader_racks East,west command")
	expect(t, shown(), `{"key":"leader.racks","value":"East,west","default":"East,west","set":false}`)
	for _, racks := range []string{"north", ""} {
		sh.run(exitOK, "topic set orders leader.racks="+racks)
		expect(t, shown(), `{"key":"leader.racks","value":"`+racks+`","default":"East,west","set":true}`)
	}
}
