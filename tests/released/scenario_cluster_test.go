package released

import (
	"errors"
	"fmt"
	"os/exec"
	"slices"

	"github.com/chronik-go/chronik/tests/node"
)

const peersSettings = `
peers = [{ id = 1, kafka = "$A_KAFKA", raft = "$A_RAFT" }, { id = 2, kafka = "$B_KAFKA", raft = "$B_RAFT" }]
`

// foundingHint is in the answer of /readyz once a node waits for its peers, and can be told to do without them.
const foundingHint = "--without"

// playCluster founds a cluster of two nodes, changes its members, loses a node and recovers.
func playCluster(s *scenario) {
	first := s.launch("A", "node_id = 1"+peersSettings)
	s.situation = "before the cluster is founded"
	s.call("GET /readyz", "", foundingHint)
	s.call("GET /admin/health", "")
	s.run("cluster ready")
	s.run("cluster found --without 2")
	s.must(first.Await(s.context()))

	s.situation = "in a cluster"
	second := s.start("B", "node_id = 2"+peersSettings)
	s.target = first
	s.run("cluster status --wait 3m")
	s.run("cluster ready --copies --wait 3m")
	s.run("topic create orders --partitions 2 --copies 2")
	s.call("GET /admin/status?node=2", "", settled...)
	s.call("GET /readyz?include=copies", "")
	s.scrape("/metrics", slices.DeleteFunc(awaitedMetrics(s.t), func(name string) bool { return !isLinkMetric(name) })...)
	s.call("POST /admin/found", `{"without":[2]}`)
	s.call("POST /admin/rebalance", "")
	s.call("POST /admin/raise-copies", "")
	s.run("cluster rebalance")
	s.run("cluster raise-copies")
	s.run("cluster add-node 3 --kafka $C_KAFKA --raft $C_RAFT --wal $C_WAL")
	s.run("cluster remove-node 3")
	s.call("POST /admin/add-node", `{"node_id":4,"kafka_addr":"$D_KAFKA","raft_addr":"$D_RAFT","wal_addr":"$D_WAL"}`)
	s.call("POST /admin/add-node", `{}`)
	s.call("POST /admin/remove-node", `{"node_id":4,"force":true,"silence_ms":1,"fewer_copies":true}`)

	s.situation = "a node is down"
	second.Kill()
	s.call("GET /admin/status", "", `"alive":false`, `"isr":\[\d`)
	s.run("cluster status")

	s.situation = "all nodes are down"
	first.Kill()
	s.run("cluster status")
	s.run("topic list")
	s.run("recover --without 3")
	s.run("recover --without 2")
}

// playStart runs the commands that need no node, and starts and stops one.
func playStart(s *scenario) {
	s.configure("WRONG", "unknown = 1")
	s.situation = "with an unknown setting"
	s.run("start")
	s.run("cluster status")
	s.run("config check $WRONG_CONFIG --json")

	s.situation = ""
	started := s.launch("A", "node_id = 1"+peersSettings)
	for _, line := range []string{
		"version", "--help", "unknown", "version --unknown", "completion bash", "completion zsh", "completion fish",
	} {
		s.run(line)
	}
	s.situation = "before the cluster is founded"
	s.await("GET /readyz", "", foundingHint)
	s.call("POST /admin/found", `{"without":[2]}`)
	s.must(started.Await(s.context()))

	s.situation = "the node runs already"
	s.run("start")

	s.situation = "until SIGTERM"
	status := 0
	if err := started.Stop(node.Deadline); err != nil {
		exit, ended := errors.AsType[*exec.ExitError](err)
		if !ended {
			s.must(fmt.Errorf("stop: %w", err))
		}
		status = exit.ExitCode()
	}
	s.noteOutput("start", status, nil)
}
