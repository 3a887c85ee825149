package released

import (
	"bytes"
	"os"

	"github.com/chronik-go/chronik/tests/harness/node"
)

const disksSettings = `data_dirs = ["$DIR/disk2"]`

// playDisks moves replicas between the disks of a node, salvages a damaged record, and replaces a lost disk.
func playDisks(s *scenario) {
	s.situation = "with two disks"
	s.must(node.FormatDisk(s.expand("$DIR/disk2")))
	s.start("A", disksSettings)
	s.run("topic create orders clicks --partitions 1")
	s.run("write orders", "to be damaged")
	s.run("write orders", "intact")
	s.run("write clicks", "to be lost")
	s.run("disk drain 1 $DIR/disk2 --json")
	s.run("disk drain 1 $DIR/disk2 --cancel --json")
	s.run("disk move 1 clicks-0 $DIR/disk2 --json")
	s.run("disk list --json")
	s.scrape("/metrics", awaitedMetrics(s.t, "dir")...)
	s.run("storage scrub --wait --json")
	s.call("GET /admin/scrub", "", `"last_pass"`)
	s.call("POST /admin/scrub", "")
	s.must(s.target.Stop(node.Deadline))
	s.run("storage sort")
	s.run("storage verify --json")

	s.situation = "a record is damaged"
	for _, segment := range glob(s.t, s.expand("$DIR/A/topics/orders-0/*.log")) {
		writeFile(s.t, segment, bytes.ReplaceAll(readFile(s.t, segment), []byte("damaged"), []byte("DAMAGED")))
	}
	s.run("storage verify --json")
	s.run("storage salvage --yes --json")

	s.situation = "a disk is lost"
	s.must(os.RemoveAll(s.expand("$DIR/disk2")))
	s.must(os.Mkdir(s.expand("$DIR/disk2"), 0o755))
	s.start("A", disksSettings)
	s.await("GET /admin/status", "", `disk2`)
	s.call("POST /admin/disks/give-up", `{"dir":"$DIR/disk2"}`)
	s.run("disk give-up 1 $DIR/disk2 --force --json --yes")
	s.await("GET /admin/status", "", `"losses":\[[^\]]*clicks`)
	s.run("cluster acknowledge --json")
	s.call("POST /admin/acknowledge", `{"through":1}`)
	s.run("disk format $DIR/disk2 --force --json")
}
