package main

import (
	"regexp"
	"strings"
	"testing"
)

// Scripts read these lines by position. A line may gain fields at its end, and nothing else may change.
func TestPipedTextKeepsItsFields(t *testing.T) {
	sh := shell{t: t}.with("CHRONIK_CONFIG=" + startNode(t, nil).file)
	sh.run(exitOK, "topic create o retention.ms=7d")
	sh.run(exitOK, "topic show o", "1 partition with 1 replica, 0 records, 0 B; ok")
	sh.run(exitOK, "write o "+configFile(t, strings.Repeat("x\n", 20)))
	for _, step := range [][]string{ // a command, and a pattern for each line of its output
		{
			"topic list o --configs", "TOPIC PARTITIONS REPLICAS RECORDS SIZE STATE CONFIGS",
			`o 1 1 20 \d+ B ok retention.ms=604800000`,
		},
		{"topic set o local.retention.ms=-2", "o: local.retention.ms is -2(, was -2)?"},
		{
			"topic show o", "o", `1 partition with 1 replica, 20 records, \d+ B \(count estimated from offsets\); ok`, "",
			"PARTITION LEADER REPLICAS IN SYNC START END RECORDS SIZE", `0 1 1 1 0 20 20 \d+ B`, "",
			"CONFIG VALUE DEFAULT", "local.retention.ms -2 -2", `retention.ms 604800000 \(7d 0h\) .*`,
		},
		{"group seek g --topic o --to 5 --yes", "TOPIC PARTITION NOW THEN RECORDS", "o 0 - 5 5 skipped"},
		{"group list", "GROUP TYPE STATE MEMBERS TOPICS LAG BEHIND STUCK", "g classic Empty 0 1 15 .* no members"},
		{
			"group show g", "g: classic group, Empty, 0 members, 15 records behind, .*Stuck: no members",
			"TOPIC PARTITION POSITION END LAG BEHIND MEMBER", "o 0 5 20 15 .* -",
		},
		{
			"topic trim o --before 3 --yes", "TOPIC PARTITION START NEW START END TO DELETE READ BY", "o 0 0 3 20 3 g",
			"3 records of 1 partition deleted",
		},
		{"topic delete o --yes", "TOPIC PARTITIONS RECORDS SIZE READ BY", `o 1 17 \d+ B g`, "1 topic deleted"},
	} {
		var lines []string
		for line := range strings.Lines(sh.run(exitOK, step[0])) {
			lines = append(lines, strings.Join(strings.Fields(line), " "))
		}
		got, want := strings.Join(lines, "\n"), strings.Join(step[1:], "\n")
		if !regexp.MustCompile("^" + want + "$").MatchString(got) {
			t.Errorf("%s: got\n%s\nwant\n%s", step[0], got, want)
		}
	}
}
