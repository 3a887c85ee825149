package broker

import (
	"bytes"
	"fmt"
	"strings"
	"sync"
	"testing"
	"testing/synctest"
	"time"

	"github.com/rs/zerolog"

	"github.com/chronik-go/chronik/actors/config"
	"github.com/chronik-go/chronik/actors/memnet"
)

func TestDifferentSettingsAreNamedAndDelayNoRestart(t *testing.T) {
	synctest.Test(t, func(t *testing.T) {
		network, disks, nodes := memnet.New(), []disk{memoryDisk(), memoryDisk(), memoryDisk()}, make([]*node, 3)
		start := func(i int, change func(*config.Config)) {
			host := fmt.Sprint("node", i+1)
			nodes[i] = &node{t: t, network: network, running: embedded(t, disks[i], network, host, func(o *Options) {
				c := &o.Config
				for id := int32(1); id <= 3; id++ {
					c.Peers = append(c.Peers, config.Peer{ID: id, Kafka: fmt.Sprintf("node%d:9092", id), Raft: fmt.Sprintf("node%d:5001", id)})
				}
				c.NodeID, c.Bind.Raft, c.Bind.Metrics, c.Admin.APIKey = int32(i+1), host+":5001", host+":10001", "the key"
				c.Access.ACLs, c.Access.SuperUsers, c.Admin.RequireLogin = true, "User:a;User:b", false
				c.Listeners = []config.Listener{{Name: "safe", Bind: host + ":9094", SASL: []string{config.ScramSHA256}}}
				change(c)
			})}
		}
		var initialVoters sync.WaitGroup
		for i := range nodes {
			initialVoters.Go(func() { start(i, func(*config.Config) {}) })
			defer func() { nodes[i].stop() }()
		}
		initialVoters.Wait()
		only := func(got []string, want string) bool {
			return len(got) == 0 && want == "" || len(got) == 1 && want != "" && strings.Contains(got[0], want)
		}
		for _, test := range []struct {
			problem, warning string
			change           func(c *config.Config)
		}{
			{`access.acls is "false" on node 3 and "true" on nodes 1, 2`, "", func(c *config.Config) { c.Access.ACLs = false }},
			{"access.open_unruled", "", func(c *config.Config) { c.Access.OpenUnruled = true }},
			{"a list of 1 on node 3 and a list of 2 on nodes 1, 2", "", func(c *config.Config) { c.Access.SuperUsers = "User:a" }},
			{"", `automatic_moves is "on" on node 3, and the cluster applies ""`, func(c *config.Config) { c.Reconciler.AutomaticMoves = "Yes" }},
			{"", "reconciler.repair_after", func(c *config.Config) { c.Reconciler.RepairAfter = time.Minute }},
			{"node 3 gets no leaders", "sasl of listener safe", func(c *config.Config) { c.Listeners[0].SASL[0] = config.ScramSHA512 }},
			{"", "", func(c *config.Config) { c.Topics.ProtectAll = true }}, // The others inherit it.
			{"", "", func(c *config.Config) { c.Access.SuperUsers = "User:b; User:a;User:b" }},
		} {
			nodes[2].stop()
			start(2, test.change)
			time.Sleep(5 * time.Second)
			for _, n := range nodes {
				if got := n.status(bounded(t)); !only(got.Problems, test.problem) || !only(got.Warnings, test.warning) {
					t.Errorf("node %d: got %q and %q, want %q and %q", got.NodeID, got.Problems, got.Warnings, test.problem, test.warning)
				}
				if _, err := n.get(bounded(t), "/readyz?include=copies&include=cluster"); err != nil {
					t.Errorf("%s%s: %v", test.problem, test.warning, err)
				}
			}
		}
	})
}

func TestAClusterThatAdmitsNobodyWarns(t *testing.T) {
	synctest.Test(t, func(t *testing.T) {
		for first, want := range map[string]bool{"": true, "admin:secret": false} {
			var log bytes.Buffer
			n := startNodeOn(t, memoryDisk(), memnet.New(), func(o *Options) {
				o.Log, o.Config.Bind.Kafka, o.Config.Access.FirstUser = zerolog.New(zerolog.SyncWriter(&log)), config.Off, first
				o.Config.Admin.RequireLogin = false
				o.Config.Listeners = []config.Listener{{Name: "safe", Bind: "127.0.0.1:0", SASL: []string{config.ScramSHA256}}}
			})
			warnings := fmt.Sprint(n.status(bounded(t)).Warnings)
			n.stop()
			for _, got := range []string{warnings, log.String()} {
				if strings.Contains(got, "no Kafka client can log in") != want {
					t.Errorf("first user %q: got %s", first, got)
				}
			}
		}
	})
}
