package config

import (
	"fmt"
	"strings"
	"testing"
)

func TestANodeListensOnLoopbackUnlessAnotherHostIsNamed(t *testing.T) {
	peers := func(kafka, raft string) string {
		return fmt.Sprintf("node_id = 1\npeers = [{id = 1, kafka = 'localhost:1', raft = '%s:2'}, "+
			"{id = 2, kafka = '%s:3', raft = '%s:4'}]\n", raft, kafka, raft)
	}
	const image, joins = defaultHostVariable + "=0.0.0.0", "node_id = 4\njoin = "
	for _, test := range []struct {
		text, variable string
		want           string // the addresses of Kafka, the registry and Raft, and whether the last is refused
	}{
		{"", "", "127.0.0.1:9092 127.0.0.1:8081  false"},
		{"bind.kafka = ':1'", "", "127.0.0.1:1 127.0.0.1:8081  false"},
		{"bind.kafka = '0.0.0.0'", "", "0.0.0.0:9092 0.0.0.0:8081  false"},
		{"advertise.kafka = 'LocalHost:1'", "", "127.0.0.1:9092 127.0.0.1:8081  false"},
		{"advertise.kafka = '::1'", "", "[::1]:9092 [::1]:8081  false"},
		{"advertise.kafka = 'a'", "", "0.0.0.0:9092 0.0.0.0:8081  false"},
		{"", image, "0.0.0.0:9092 0.0.0.0:8081  false"},
		{"bind.kafka = '127.0.0.1'", image, "127.0.0.1:9092 127.0.0.1:8081  false"},
		{"listeners = [{name = 'a', bind = '127.0.0.1:1'}]", image, "off 127.0.0.1:8081  false"},

		{peers("localhost", "127.0.0.2"), "", "127.0.0.1:1 127.0.0.1:8081 127.0.0.2:2 false"},
		{peers("localhost", "localhost"), image, "0.0.0.0:1 0.0.0.0:8081 127.0.0.1:2 false"},
		{peers("b", "localhost"), "", "0.0.0.0:1 0.0.0.0:8081 127.0.0.1:2 false"},
		{peers("localhost", "b"), "", "0.0.0.0:1 0.0.0.0:8081 0.0.0.0:2 true"},
		{peers("b", "b"), "CHRONIK_PEER_SECRET=none", "0.0.0.0:1 0.0.0.0:8081 0.0.0.0:2 false"},
		{peers("b", "b") + "peer_tls = {cert = 'a', key = 'a', ca = 'a'}", "", "0.0.0.0:1 0.0.0.0:8081 0.0.0.0:2 false"},
		{
			peers("b", "b") + "peer_tls = {cert = 'a', key = 'a', ca = 'a', allow_plaintext = true}", "",
			"0.0.0.0:1 0.0.0.0:8081 0.0.0.0:2 true",
		},
		{peers("localhost", "localhost") + "bind.raft = '0.0.0.0'", "", "127.0.0.1:1 127.0.0.1:8081 0.0.0.0:2 true"},
		{peers("b", "b") + "enabled = false", "", "127.0.0.1:9092 127.0.0.1:8081  false"},
		{joins + "'localhost'", "CHRONIK_BIND=0.0.0.0", "0.0.0.0:9092 0.0.0.0:8081 127.0.0.1:5004 false"},
		{joins + "'localhost'", "CHRONIK_ADVERTISE=d", "0.0.0.0:9092 0.0.0.0:8081 0.0.0.0:5004 true"},
		{joins + "'a'", "", "0.0.0.0:9092 0.0.0.0:8081 0.0.0.0:5001 true"},
		{"bind.raft = ':2'", "CHRONIK_ADVERTISE_RAFT=a", "0.0.0.0:9092 0.0.0.0:8081 0.0.0.0:2 true"},
	} {
		text := "registry.bind = 'on'\n" + test.text
		c, notes, err := Load(Source{Path: "a.toml", Text: []byte(text), Environ: []string{test.variable}})
		for range 2 { // A second Complete changes nothing.
			got := fmt.Sprintf("%s %s %s %t", c.Bind.Kafka, c.Registry.Bind, c.Bind.Raft, len(c.Exposures()) > 0)
			if err != nil || got != test.want || strings.Contains(fmt.Sprint(notes), "not a setting") {
				t.Errorf("%s %s: got %s, %q, %v, want %s", test.text, test.variable, got, notes, err, test.want)
			}
			_, err = c.Complete()
		}
	}
}
