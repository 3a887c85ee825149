package released

import (
	"errors"
	"fmt"
	"os/exec"

	"github.com/chronik-go/chronik/tests/harness/node"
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
	s.situation = "on the controller"
	s.scrape("/metrics", awaitedMetrics(s.t, "reconciler")...)

	s.situation = "in a cluster"
	second := s.start("B", "node_id = 2"+peersSettings)
	s.target = first
	s.run("cluster status --wait 3m")
	s.run("cluster ready --copies --wait 3m")
	s.run("topic create orders --partitions 2 --copies 2")
	s.call("GET /admin/status?node=2", "", settled...)
	s.call("GET /readyz?include=copies", "")
	s.scrape("/metrics", awaitedMetrics(s.t, "link")...)
	s.scrape("/metrics", awaitedMetrics(s.t, "health")...)
	s.run("cluster live --json")
	s.run("cluster can-stop --wait 3m --json")
	s.call("POST /admin/found", `{"without":[2]}`)
	s.call("POST /admin/rebalance", "")
	s.call("POST /admin/raise-copies", "")
	s.run("cluster rebalance")
	s.run("cluster raise-copies")
	playPlacement(s)
	s.run("cluster add-node 3 --kafka $C_KAFKA --raft $C_RAFT --wal $C_WAL")
	s.run("cluster remove-node 3")
	s.call("POST /admin/add-node", `{"node_id":4,"kafka_addr":"$D_KAFKA","raft_addr":"$D_RAFT","wal_addr":"$D_WAL"}`)
	s.call("POST /admin/add-node", `{}`)
	s.call("POST /admin/remove-node", `{"node_id":4,"force":true,"silence_ms":1,"fewer_copies":true}`)

	s.situation = "a node is down"
	second.Kill()
	s.call("GET /admin/status", "", `"alive":false`, `"consequences"`, `"isr":\[\d`)
	s.run("cluster status")
	s.run("cluster can-stop")

	s.situation = "all nodes are down"
	first.Kill()
	s.run("cluster status")
	s.run("topic list")
	s.run("recover --without 3 --yes")
	s.run("recover --without 2 --yes")
}

// playPlacement steers the reconciler, and leaves the cluster as it was.
func playPlacement(s *scenario) {
	s.variables["id"] = "2"
	s.run("cluster automatic-moves off --json")
	s.call("POST /admin/automatic-moves", `{"on":true}`)
	s.call("POST /admin/rebalance/keep-manual", "")
	s.run("cluster rebalance --keep-manual --json")
	s.call("POST /admin/add-replicas", `{"topics":["orders"]}`)
	s.run("cluster add-replicas --json")
	s.call("GET /admin/plan", "", `"moves":\[\]`)
	s.run("cluster plan --json")
	s.call("GET /admin/nodes/{id}", "")
	s.run("cluster status --wait 3m --json")
	s.run("cluster ready --replicas --healthy --wait 3m --json")
	s.run("cluster maintenance on 2 --json")
	s.call("POST /admin/maintenance", `{"node_id":2,"on":false}`)
	s.call("POST /admin/cancel-removal", `{"node_id":2}`)
	s.run("cluster remove-node 2 --cancel --json")
	s.run("kubernetes scale 2 --wait 1ms --service-account $DIR")
}

// playFiles runs the commands that only read and write files.
func playFiles(s *scenario) {
	writeFile(s.t, s.expand("$DIR/server.properties"), []byte("node.id=1\nnum.partitions=3\nnum.io.threads=8\n"))
	s.run("config from-kafka $DIR/server.properties --json")
	s.run("kubernetes zone $DIR/zone --label zone --zone east --service-account $DIR")
	s.run("profile add tests --server $A_KAFKA --json")
	s.run("profile use tests --json")
	s.run("profile list --json")
	s.run("profile use --none")
	s.run("profile remove tests --json")
	s.run("storage sort --json")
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
		"--version", "help topic create",
	} {
		s.run(line)
	}
	s.situation = "before the cluster is founded"
	s.await("GET /readyz", "", foundingHint)
	s.call("POST /admin/found", `{"without":[2]}`)
	s.must(started.Await(s.context()))

	s.situation = "the node runs already"
	s.run("storage sort --json")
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

	s.situation = ""
	playFiles(s)
}
