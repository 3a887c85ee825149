package main

import (
	"encoding/json"
	"fmt"
	"regexp"
	"strings"
	"testing"

	"github.com/chronik-go/chronik/actors/config"
	"github.com/chronik-go/chronik/cmd/commands/completion"
	testnode "github.com/chronik-go/chronik/tests/harness/node"
)

// Every command has the connection flags and goes to the address that they select, unless it is listed here.
func TestEveryCommandSelectsItsClusterByOneRule(t *testing.T) {
	local := regexp.MustCompile(`^(init|dev|chaos|start|recover|disk format|storage (sort|verify|salvage)|kubernetes (zone|scale)|completion|version|help|profile \w+|cert \S+|encryption \S+|config (check|from-kafka))$`)
	closed, err := testnode.FreeAddress()
	if err != nil {
		t.Fatal(err)
	}
	other, file := startNode(t, nil), configFile(t, "line\n")
	arguments := map[string]string{
		"topic set": "a retention.ms=1", "topic trim": "a --all", "group seek": "a --to end", "client kill": "--of a",
		"debug bundle": "-o -", "acl allow": "a read b", "acl deny": "a read b", "acl explain": "a read b",
		"quota set": "user=a --write 1MB", "quota delete": "user=a", "config show": "--node 1", "write": "a " + file,
		"import": "--from " + other.kafka, "cluster add-node": "2 --raft " + closed, "cluster bootstrap": "--without 2",
		"cluster maintenance": "on", "cluster automatic-moves": "on", "restore": "--topic a", "fault clock": "--by 1s",
		"config set": "a b", "read": "a", "topic create": "a", "topic delete": "a", "topic show": "a",
		"schema show": "a", "schema add": "a " + file, "schema check": "a " + file, "disk move": "1 a-0 /b",
		"copy": "a b", "tenant set": "a --prefix a-", "queue create": "a --group b", "group delete-offsets": "a --topic b",
		"mirror add": "a --from " + other.kafka, "mirror reverse": "a --from " + other.kafka, "mirror limit": "a 1MiB",
	}
	for _, leaf := range parserOf(t).Model.Leaves(false) {
		name := pathOf(leaf)
		if local.MatchString(name) {
			continue
		}
		for _, flag := range whereFlags(t) {
			expect(t, name+": "+strings.Join(wordsAt(leaf), " "), strings.Join(completion.Spellings(flag), " "))
		}
		line := name + " " + arguments[name]
		for _, argument := range leaf.Positional {
			if argument.Required && arguments[name] == "" {
				line += " 2"
			}
		}
		for flag, variable := range map[string]string{"": closed, " -s " + closed: other.kafka} {
			got := runWith(nil, nil, []string{"CHRONIK_SERVER=" + variable, "CHRONIK_CONFIG=" + other.file}, strings.Fields(line+flag)...)
			expect(t, line+flag+": "+got.stderr.String(), "nothing listens at "+closed)
		}
	}
}

func TestKafkaAndHTTPCommandsReachTheSameCluster(t *testing.T) {
	meant, other := startNode(t, nil), startNode(t, nil)
	sh := shell{t: t}
	sh.run(exitOK, "topic create meant -c "+meant.file)
	id, _, _ := strings.Cut(sh.run(exitOK, "cluster status --wait 1m -c "+meant.file), ",")
	sh.run(exitOK, "storage scrub --wait -c "+meant.file, "no damage remains")
	profiles := func(use string) string {
		return "CHRONIK_PROFILES=" + configFile(t, fmt.Sprintf("use = %q\nprofile.meant.server = %q\nprofile.other.server = %q", use, meant.kafka, other.kafka))
	}
	check := func(sh shell, flags string) {
		t.Helper()
		sh.run(exitOK, "topic list "+flags, "meant")
		sh.run(exitOK, "cluster status --wait 1m "+flags, id)
	}
	// Each source names the cluster while all weaker ones name the other.
	check(sh.with("CHRONIK_BIND="+meant.kafka, "CHRONIK_BIND_METRICS="+meant.admin), "")
	check(sh.with(profiles("meant"), "CHRONIK_BIND="+other.kafka, "CHRONIK_BIND_METRICS="+other.admin), "")
	sh = sh.with(profiles("other"))
	check(sh.with("CHRONIK_CONFIG="+meant.file), "")
	sh = sh.with("CHRONIK_CONFIG=" + other.file)
	check(sh.with("CHRONIK_PROFILE=meant"), "")
	sh = sh.with("CHRONIK_PROFILE=other")
	check(sh.with("CHRONIK_SERVER="+meant.kafka), "")
	check(sh, "--admin-url http://"+meant.admin)
	sh = sh.with("CHRONIK_SERVER=" + other.kafka)
	for _, flags := range []string{"-s " + meant.kafka, "-c " + meant.file, "--profile meant", "-F " + configFile(t, "bootstrap.servers="+meant.kafka)} {
		check(sh, flags)
	}
	sh.run(exitFailed, "topic list --admin-url http://"+meant.admin, "belongs to "+id)
	for line, key := range map[string]string{"cluster status --wait 1m": "cluster_id", "cluster ready": "messages", "tree": "actors"} {
		var value map[string]any
		if err := json.Unmarshal([]byte(sh.run(exitOK, line+" --json")), &value); err != nil || value[key] == nil {
			t.Errorf("%s --json: got %v and %v, want the key %s", line, value, err, key)
		}
	}
}

func TestHooksNeedNoKafkaLoginForTheirOwnNode(t *testing.T) {
	own := startNode(t, func(c *config.Config) {
		c.Bind.Kafka, c.Admin.APIKey = config.Off, testKey
		c.Listeners = []config.Listener{{Name: "safe", Bind: "127.0.0.1:0", SASL: []string{config.ScramSHA256}}}
	})
	sh := shell{t: t}.with("CHRONIK_CONFIG="+own.file, "CHRONIK_SERVER="+own.kafka)
	sh.run(exitOK, "cluster ready", "ready")
	sh.run(exitOK, "client list")
}

func TestANodeWithoutAnHTTPListenerSaysSo(t *testing.T) {
	bare := startNode(t, func(c *config.Config) { c.Bind.Metrics = config.Off })
	shell{t: t}.run(exitFailed, "cluster status -s "+bare.kafka, "bind.metrics of node 1", "is off")
}

func TestCommandsAboutOneNodeTakeNoOtherInItsPlace(t *testing.T) {
	running := startNode(t, nil)
	closed, err := testnode.FreeAddress()
	if err != nil {
		t.Fatal(err)
	}
	sh := shell{t: t}.with("CHRONIK_SERVER=" + running.kafka)
	sh.run(exitUsage, "cluster maintenance on", "maintenance on ID")
	sh.run(exitUsage, "cluster maintenance off -s "+closed+","+running.kafka, "maintenance off ID")
	sh.run(exitFailed, "tree -s "+closed+","+closed, "none of "+closed)
	const answer = "is a cluster of its own" // A single node refuses the request, so it has received it.
	sh.run(exitFailed, "cluster maintenance off 1", answer)
	sh.run(exitFailed, "cluster maintenance off -s "+running.kafka, answer)
	sh.with("CHRONIK_CONFIG="+running.file).run(exitFailed, "cluster maintenance off", answer)

	sh = sh.with("CHRONIK_NODE_ID=2", "CHRONIK_BIND_METRICS="+closed)
	sh.run(exitFailed, "cluster ready --json", `"ok": false`, "node 2 does not answer")
	sh.run(exitOK, "cluster status --wait 1m", "as node 1 sees it")
}
