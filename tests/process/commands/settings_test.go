package commands

import (
	"encoding/json"
	"fmt"
	"os"
	"path/filepath"
	"strings"
	"testing"
)

// written puts a configuration into a file of its own.
func written(t *testing.T, text string) string {
	t.Helper()
	path := filepath.Join(t.TempDir(), "chronik.toml")
	if err := os.WriteFile(path, []byte(text), 0o600); err != nil {
		t.Fatal(err)
	}
	return path
}

// Each setting is shown with its source, as the start would read it, and no secret is.
func TestSettingsSayWhereTheyComeFrom(t *testing.T) {
	t.Parallel()
	file := written(t, "\ufeffrack = 'größe'\r\n[log]\r\nretention_time = '2d'\r\n[access]\r\nfirst_user = 'ann:hush hush'\r\n")
	show := func(more ...string) *call {
		return chronik(t, append([]string{"config", "show", "-c", file}, more...)...).with("CHRONIK_LIMITS_PIPELINE=7")
	}
	var settings []struct{ Key, Value, From string }
	show("--changed", "--json", "--node-id", "4", "-l", "debug").decodes(t, &settings)
	got := map[string]string{}
	for _, one := range settings {
		got[one.Key] = one.Value + " from " + one.From
	}
	for key, want := range map[string]string{
		"rack": "größe from " + file + ":1", "log.retention_time": "2d from " + file + ":3",
		"access.first_user": "(set) from " + file + ":5", "limits.pipeline": "7 from environment CHRONIK_LIMITS_PIPELINE",
		"node_id": "4 from --node-id", "log_level": "debug from --log-level",
	} {
		if got[key] != want {
			t.Errorf("%s: got %q, want %q", key, got[key], want)
		}
	}
	if len(got) != 6 {
		t.Errorf("got %v, want only what is no default", got)
	}
	all := show().succeeds(t)
	if !strings.Contains(all, "bind.metrics") || !strings.Contains(all, "127.0.0.1:10001") || strings.Contains(all, "hush") {
		t.Errorf("got %s", all)
	}
	show("-s", open).fails(t, 2, "--node ID")
	chronik(t, "config", "show", "-c", "/no/such").fails(t, 2, "/no/such")
}

// A running node tells its configs by Kafka's names, to those who may know.
func TestConfigsOfARunningNode(t *testing.T) {
	t.Parallel()
	got := chronik(t, "config", "show", "--node", "1", "--changed").succeeds(t)
	if !strings.Contains(got, "set for all nodes") || strings.Contains(got, " default\n") {
		t.Errorf("got %s", got)
	}
	chronik(t, "config", "show", "--node", "9").fails(t, 1, "node 9")
	chronik(t, "config", "show", "--node", "1").as("curious", joined(t, "curious")).fails(t, 1, "CLUSTER_AUTHORIZATION_FAILED")
}

// A check finds all problems with their lines, what a start would note, and ends as the start would.
func TestACheckFindsWhatAStartWould(t *testing.T) {
	t.Parallel()
	good := written(t, "bind = {kafka = '0.0.0.0'}\n")
	checked := chronik(t, "config", "check", good).run(t)
	if checked.status != 0 || checked.out != good+" can be used\n" || !strings.Contains(checked.errors, "clients are told localhost") {
		t.Errorf("got %+v", checked)
	}
	bad := written(t, "node_idd = 1\n\n[log]\nsegment_time = 'soon'\n")
	chronik(t, "config", "check", bad).fails(t, 2, "cannot be used:\n", bad+":1: node_idd: is not a setting; did you mean node_id?",
		bad+":4: log.segment_time")
	started := chronik(t, "start", "-c", bad).run(t)
	if asked := chronik(t, "config", "check", "-c", bad).run(t); asked != started {
		t.Errorf("a check says %+v, a start %+v", asked, started)
	}
	strange := written(t, "a\x1b[2J = 1\n")
	if got := chronik(t, "config", "check", strange).run(t); got.status != 2 || strings.Contains(got.errors, "\x1b") {
		t.Errorf("got %+v", got)
	}
	listener := written(t, "data_dir = '"+t.TempDir()+"'\nbind.metrics = 'off'\n[[listeners]]\nname = 'safe'\nbind = '127.0.0.1:0'\ntls = {cert = '/no/such.pem'}\n")
	chronik(t, "config", "check", listener).fails(t, 1, "listener safe", "/no/such.pem")
	started = chronik(t, "start", "-c", listener).run(t)
	if started.status != 1 || !strings.Contains(started.errors, "/no/such.pem") {
		t.Errorf("a start ends otherwise: %+v", started)
	}
	var result struct {
		Usable   bool
		Problems []struct{ Origin, Key, Reason string }
	}
	got := chronik(t, "config", "check", "--json", bad).run(t)
	if decode(t, got.out, &result); got.status != 2 || result.Usable || len(result.Problems) != 2 || result.Problems[1].Key != "log.segment_time" {
		t.Errorf("got %+v", result)
	}
	chronik(t, "config", "check").fails(t, 2, "no file is named")
	chronik(t, "config", "check").with("CHRONIK_LOG_SEGMENT_BYTES=much").fails(t, 2, "CHRONIK_LOG_SEGMENT_BYTES")
}

func decode(t *testing.T, text string, into any) {
	t.Helper()
	if err := json.Unmarshal([]byte(text), into); err != nil {
		t.Fatalf("%v in %q", err, text)
	}
}

// What a start refuses although each setting is right by itself, a check refuses too, with the same status.
func TestACheckRefusesWhatAStartRefuses(t *testing.T) {
	t.Parallel()
	folder := t.TempDir()
	strange := filepath.Join(folder, "of-node-7")
	if err := os.Mkdir(strange, 0o700); err != nil {
		t.Fatal(err)
	}
	identity := "format=chronik\nversion=1\nnode.id=7\ndirectory.id=AAAAAAAAAAAAAAAAAAAAAA\n"
	if err := os.WriteFile(filepath.Join(strange, "meta.properties"), []byte(identity), 0o600); err != nil {
		t.Fatal(err)
	}
	port := open[strings.LastIndex(open, ":"):]
	for i, one := range []struct{ text, want string }{
		{"access.first_user = '" + strings.Repeat("x", 2000) + ":secret'\n", "longer than 1024 bytes"},
		{"data_dir = '" + strange + "'\n", "belongs to node 7"},
		{"log.segment_bytes = 14\n", "log.segment.bytes"},
		{"transactions.max_time = '1000h'\n", "transaction.max.timeout.ms"},
		{"data_dir = '" + config + "'\n", "is no folder"},
		{"[[listeners]]\nname = 'a'\nbind = '0.0.0.0" + port + "'\n[[listeners]]\nname = 'b'\nbind = '127.0.0.1" + port + "'\n",
			"takes the port of listener a"},
	} {
		if !strings.Contains(one.text, "data_dir") {
			one.text = fmt.Sprintf("data_dir = '%s/%d'\n", folder, i) + one.text
		}
		file := written(t, "bind.metrics = 'off'\n"+one.text)
		if !strings.Contains(one.text, "listeners") {
			file = written(t, "bind = {kafka = '127.0.0.1:0', metrics = 'off'}\n"+one.text)
		}
		chronik(t, "config", "check", file).fails(t, 1, one.want)
		if started := chronik(t, "start", "-c", file).run(t); started.status != 1 {
			t.Errorf("%s: a start ends otherwise: %+v", one.want, started)
		}
	}
}

func TestProductionCheckRefusesAnOpenNode(t *testing.T) {
	t.Parallel()
	file := written(t, "")
	chronik(t, "config", "check", file).succeeds(t)
	chronik(t, "config", "check", "--production", file).fails(t, 1, "access.acls")
	got := chronik(t, "config", "check", "--production", "--json", file).run(t)
	if got.status != 1 || !strings.Contains(got.out, "rule listeners") {
		t.Errorf("got %+v, want status 1 and the broken rules as JSON", got)
	}
}
