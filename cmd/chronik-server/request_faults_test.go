package main

import (
	"testing"

	"github.com/chronik-go/chronik/actors/config"
)

func TestFaultsOnRequestsAreOffByDefault(t *testing.T) {
	node, sh := startNode(t, nil), shell{t: t}
	for _, line := range []string{"add drop-request Produce", "list", "check", "remove a", "clear"} {
		sh.run(exitFailed, "fault request "+line+" -c "+node.file, "admin.faults allows them")
	}
}

func TestAFaultOnRequestsHitsAClientAndIsCounted(t *testing.T) {
	node, sh := startNode(t, func(c *config.Config) { c.Admin.Faults = true }), shell{t: t}
	run := func(status int, line string, wants ...string) {
		t.Helper()
		sh.run(status, line+" -c "+node.file, wants...)
	}
	run(exitOK, "fault request add fail create_topics --topic a --code policy_violation --name refuse", "refuse is armed on node 1")
	run(exitFailed, "fault request check --wait 1ms", "refuse has never fired")
	run(exitOK, "topic create b")
	run(exitFailed, "topic create a", "injected by the request fault 1")
	run(exitOK, "topic create a")
	run(exitOK, "fault request check refuse", "POLICY_VIOLATION", "topic=a")
	run(exitFailed, "fault request check other", `no fault is named "other"`)
	run(exitOK, "fault clear")
	run(exitOK, "fault request list --json", `"faults"`)
	run(exitFailed, "fault request check", "there is no fault")

	run(exitUsage, "fault request add drop-request Produce --topic=", "--topic is empty")
	run(exitUsage, "fault request add drop-request Produce --times 0", "would never fire")
	for arguments, want := range map[string]string{
		"crash Produce":                   `the action "crash"`,
		"drop-request Consume":            `"Consume" is neither the name nor the key`,
		"fail Produce --code nonsense":    `"nonsense" is neither the name nor the number`,
		"fail Produce":                    "needs an error code",
		"delay Produce --for=-1s":         "negative",
		"drop-request Produce --name a/b": `the name "a/b"`,
		"drop-request Produce --node 7":   "node 7",
	} {
		run(exitFailed, "fault request add "+arguments, want)
	}
}
