package released

// playMirrors has node B follow node A and take over from it, and then does the same in the other direction.
func playMirrors(s *scenario) {
	s.situation = "with a mirror"
	source := s.start("A", "")
	s.run("topic create orders --partitions 1")
	s.run("write orders", "one", "two")
	s.run("group seek readers --topic orders --to start --yes")

	s.start("B", "")
	s.call("POST /admin/mirrors", `{"name":"east","from":["$A_KAFKA"],"without":["users"],"dry_run":true}`)
	s.call("POST /admin/mirrors/read", `{"mirror":{"from":["$A_KAFKA"]},"topic":"orders","partition":0,"offset":0}`)
	s.run("mirror add east --from $A_KAFKA --without users --max-lag 1h --yes --json")
	s.run("mirror status --partitions --wait 3m --json")
	s.call("GET /admin/mirrors", "", `},"state":"current"`, `"problems":\[\]`)
	s.scrape("/metrics", awaitedMetrics(s.t, "mirror")...)
	s.run("mirror status missing")
	s.run("mirror verify east --json")
	s.run("write orders --partition 0", "refused")
	s.run("mirror limit east 50MiB --json")
	s.run("mirror pause east --json")
	s.call("POST /admin/mirrors/change", `{"name":"east","action":"pause","topics":["orders"]}`)
	s.run("mirror resume east --json")
	s.run("mirror status --wait 3m")
	s.run("mirror failover east --drill --yes --json")
	s.run("mirror discard east --yes --json")
	s.run("mirror status --wait 3m")
	s.run("mirror promote east --yes --json")

	s.target = source
	s.run("mirror reverse west --from $B_KAFKA --without users --max-lag 1h --yes --json")
	s.run("mirror status --wait 3m")
	s.run("mirror failover west --as-is --yes --json") // A source that answers needs the flag.
	s.run("mirror failover west --yes --json")
	s.run("mirror remove west --yes --json")
}
