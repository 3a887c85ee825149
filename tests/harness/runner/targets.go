package main

import (
	"maps"
	"slices"
	"strings"
)

// target is a target of the Makefile that make verify runs.
type target struct {
	name string
	lane lane
	// paths names the files and directories of the suite. The target depends on them, on the Makefile, on the
	// server, and on all that the Go packages among the paths import or read.
	paths string
	// byPackage is set if the recipe runs only Go tests, so that each package can keep its own result.
	byPackage bool
}

// lane is a sequence of targets. The first two lanes run side by side, which keeps two cores busy.
type lane int

const (
	realTime  lane = iota // These targets have real processes and clients, and spend much time waiting.
	computing             // These targets have no timeouts to miss, so they run with a low priority.
	alone                 // These targets measure time, so they run when the other lanes have ended.
)

const server = "cmd/chronik-server"

// clients installs and drives the real Kafka clients.
const clients = " tests/install.sh tests/interop/install.sh tests/interop/go tests/interop/java" +
	" tests/interop/python tests/bench/kafka"

var targets = []target{
	{name: "plain", byPackage: true, paths: "."},
	{name: "processes", byPackage: true, paths: "."},
	{name: "encrypted", byPackage: true, paths: "storage/bucket actors/partition/tier cmd/commands/backup" +
		" tests/seeded/restore tests/process/tiered"},
	{name: "restarts", paths: "tests/interop/restarts tests/interop/schemas" + clients},
	{name: "chaos-programs", paths: "tests/interop/chaos tests/interop/haul/testdata tests/interop/schemas" +
		" examples/chaos" + clients},
	{name: "short-haul", paths: "tests/interop/haul tests/interop/schemas" + clients},
	{name: "interop", paths: "tests/interop/*.* tests/interop/kafkajs tests/interop/schemas tests/process/txn" +
		" storage/partitionlog" + clients},
	{name: "console", paths: "tests/interop/console tests/install.sh"},
	{name: "mirrors", paths: "tests/interop/mirrors" + clients},
	{name: "azure", paths: "tests/interop/azure tests/install.sh storage/bucket tests/process/tiered"},
	{name: "ldap", paths: "tests/interop/ldap tests/install.sh tests/bench/kafka"},
	{name: "kerberos", paths: "tests/interop/kerberos cmd/extensions/kerberos" + clients},
	{name: "imports", paths: "tests/interop/imports" + clients},
	{name: "manual", paths: "tests/interop/manual tests/install.sh docs/start docs/use" +
		" tests/repo/pages docs/operate/security.md tests/bench/kafka"},
	{name: "packages", paths: "."},
	{name: "race", byPackage: true, paths: "."},

	{name: "vet", lane: computing, paths: "."},
	{name: "lint", lane: computing, paths: "."},
	{name: "lint-modules", lane: computing, paths: "."},
	{name: "seeds", lane: computing, byPackage: true, paths: "tests/seeded"},
	{name: "mistakes", lane: computing, byPackage: true, paths: "examples/mistakes"},
	{name: "avro", lane: computing, byPackage: true, paths: "tests/interop/avro"},
	{name: "frames", lane: computing, byPackage: true, paths: "tests/interop/frames"},
	{name: "model", lane: computing, paths: "tests/model tests/install.sh raftactor/group tests/seeded/sim"},
	{name: "mirror-seeds", lane: computing, byPackage: true, paths: "tests/seeded/sim tests/seeded/restore"},
	{name: "space-seeds", lane: computing, byPackage: true, paths: "tests/seeded/sim"},
	{name: "queue-seeds", lane: computing, byPackage: true, paths: "tests/seeded/queues"},

	{name: "measure", lane: alone, paths: "tests/bench tests/cluster tests/process/cluster" +
		" tests/process/hostile"},
}

// hash identifies all that the target depends on.
func (t target) hash(tree *checkout) string {
	paths := strings.Fields(t.paths)
	dirs := slices.Collect(maps.Keys(tree.packages))
	dirs = slices.DeleteFunc(dirs, func(dir string) bool { return !isWithin(dir, paths...) })
	in := tree.packages.inputsOf(dirs...)
	in.addCode(server)
	in.paths = slices.Concat(in.paths, paths, []string{makefile})
	return tree.hash(in, t.name)
}
