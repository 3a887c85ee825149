package main

import (
	"fmt"
	"slices"
	"strings"
	"testing"
	"time"

	"github.com/chronik-go/chronik/actors/broker"
	"github.com/chronik-go/chronik/actors/config"
	"github.com/chronik-go/chronik/chroniktest/testcluster"
)

// shell runs command lines in an environment.
type shell struct {
	t       *testing.T
	environ []string
}

func (s shell) with(more ...string) shell { return shell{s.t, slices.Concat(more, s.environ)} }

// run checks the exit status and the output, in which the secret "hush" must not appear. It returns stdout.
func (s shell) run(status int, line string, wants ...string) string {
	s.t.Helper()
	got := runWith(nil, nil, s.environ, strings.Fields(line)...)
	output := got.stdout.String() + got.stderr.String()
	if got.status != status || strings.Contains(output, "hush") {
		s.t.Errorf("%s with %q: got status %d, want %d and no secret:\n%s", line, s.environ, got.status, status, output)
	}
	expect(s.t, output, wants...)
	return got.stdout.String()
}

// startOnLoopback starts a node with real sockets, and with its data in memory.
func startOnLoopback(t *testing.T, change func(*testcluster.Node)) *broker.Running {
	t.Helper()
	return testcluster.Start(t, 1, func(n *testcluster.Node) {
		n.UseLoopback()
		n.Config.Bind.Metrics, n.Timeout = "127.0.0.1:0", 5*time.Minute
	}, change).Nodes[0].Running()
}

// liveNode is a cluster of one node, with its data in memory.
type liveNode struct{ kafka, admin, file string }

func startNode(t *testing.T, change func(*config.Config)) liveNode {
	t.Helper()
	var settings *config.Config
	running := startOnLoopback(t, func(n *testcluster.Node) {
		if settings = &n.Config; change != nil {
			change(settings)
		}
	})
	text := fmt.Sprintf("bind = {kafka = %q, metrics = %q}\nadmin.api_key = %q\n", running.Addr(), running.AdminAddr(), settings.Admin.APIKey)
	return liveNode{running.Addr(), running.AdminAddr(), configFile(t, text)}
}
