package config

import (
	"os"
	"strings"
	"testing"
)

func TestAddressesOfAJoiningNode(t *testing.T) {
	machine, _ := os.Hostname()
	for text, want := range map[string]string{ // join, bind.raft, advertise.raft and advertise.kafka
		`join = "localhost"`:                                  "localhost:5001 127.0.0.1:5004 127.0.0.1:5004 127.0.0.1:9092",
		`join = " a, [::1]:7 a:5001,"`:                        "a:5001,[::1]:7 0.0.0.0:5001 " + machine + ":5001 " + machine + ":9092",
		"join = 'HTTP://a:7/'\nadvertise.kafka = 'd'":         "a:7 0.0.0.0:5001 d:5001 d:9092",
		"join = 'a'\nadvertise.raft = 'd:7'":                  "a:5001 0.0.0.0:5001 d:7 d:9092",
		"join = 'a'\nbind.kafka = 'd'":                        "a:5001 d:5001 d:5001 d:9092",
		"join = 'a'\nenabled = false\nreplication_factor = 3": "   127.0.0.1:9092",
	} {
		c, _, err := Load(Source{Path: "file", Text: []byte("node_id = 4\n" + text)})
		got := strings.Join([]string{c.Join, c.Bind.Raft, c.Advertise.Raft, c.Advertise.Kafka}, " ")
		if err != nil || got != want {
			t.Errorf("%s: got %q (%v), want %q", text, got, err, want)
		}
	}
}

func TestMistakesOfAJoiningNode(t *testing.T) {
	for text, want := range map[string]string{
		"join = 'a'":                                "node_id: is missing",
		"node_id = 4\njoin = ','":                   "join: has no address",
		"node_id = 4\njoin = ':5001'":               "is not the HOST:PORT",
		"node_id = 4\njoin = 'a:0'":                 "is not the HOST:PORT",
		"node_id = 4\njoin = 'a'\nbind.raft = ':0'": "bind.raft: port 0",
		"peer_tls.join_hosts = '[a'":                "is not a host",
	} {
		if _, _, err := Load(Source{Path: "file", Text: []byte(text)}); err == nil || !strings.Contains(err.Error(), want) {
			t.Errorf("%s: got %v, want %q", text, err, want)
		}
	}
}

func TestOnlyUnsetReplicationSettingsGrow(t *testing.T) {
	c, _, err := Load(Source{Environ: []string{
		"CHRONIK_JOIN=a", "CHRONIK_NODE_ID=4", "CHRONIK_MIN_INSYNC_REPLICAS=2",
		"CHRONIK_GROUPS_OFFSETS_REPLICATION_FACTOR=5",
	}})
	if err != nil {
		t.Fatal(err)
	}
	c.Transactions.StateReplication = 2
	if _, err := c.Complete(); err != nil {
		t.Fatal(err)
	}
	for _, s := range Settings() {
		if got := c.GrowsWithCluster(s.Key); got != (s.Key == "replication_factor") {
			t.Errorf("%s grows: %v", s.Key, got)
		}
	}
}

func TestAJoiningNodeTakesTheLoginOfTheCLI(t *testing.T) {
	c, _, err := Load(Source{Environ: []string{
		"CHRONIK_JOIN=a", "CHRONIK_NODE_ID=4", "CHRONIK_USER=ann", "CHRONIK_PASSWORD='quoted' \r",
	}})
	if want := (JoinLogin{User: "ann", Password: "'quoted' "}); err != nil || c.JoinLogin != want {
		t.Errorf("got %+v (%v), want %+v", c.JoinLogin, err, want)
	}
}

func TestListenersOfAJoiningNodeAdvertiseItsHost(t *testing.T) {
	const text = "node_id = 4\njoin = 'a'\nadvertise.raft = 'd'\n[[listeners]]\nname = 'apps'\nbind = ':9093'"
	c, _, err := Load(Source{Path: "file", Text: []byte(text)})
	if err != nil {
		t.Fatal(err)
	}
	if got := c.Listeners[0].Advertise; got != "d:9093" {
		t.Errorf("the listener advertises %s, want d:9093", got)
	}
}
