package cluster

import (
	"context"
	"fmt"
	"testing"

	"github.com/chronik-go/chronik/internal/adminclient/nodeapi"
	"github.com/chronik-go/chronik/tests/harness/lab"
	"github.com/chronik-go/chronik/tests/harness/node"
)

// TestAFourthNodeJoinsOnLoopback has no configuration file, secret or login, and is restarted without --join.
func TestAFourthNodeJoinsOnLoopback(t *testing.T) {
	parallel(t)
	c := newCluster(t, lab.Options{Nodes: 3, Warnings: []string{"link is down", "cannot connect to node"}})
	c.StartAll()
	options := node.Options{
		Binary: server, Data: t.TempDir(), Address: "127.0.0.1:0",
		Args: []string{"--node-id", "4", "--join", c.Node(2).Raft},
	}
	raft, err := node.FreeAddress()
	if err != nil {
		t.Fatal(err)
	}
	options.Env = []string{"CHRONIK_STORAGE_RESERVE_BYTES=0", "CHRONIK_BIND_RAFT=" + raft}
	ctx, cancel := context.WithTimeout(t.Context(), node.Deadline)
	defer cancel()
	for range 2 {
		fourth, err := node.Start(ctx, options)
		if err != nil {
			t.Fatal(err)
		}
		t.Cleanup(fourth.Kill)
		c.Until(lab.Patience, "four healthy nodes", func(ctx context.Context) error {
			status, err := nodeapi.At("http://"+fourth.HTTP, "", nil).Status(ctx)
			if err == nil && (len(status.Nodes) != 4 || len(status.Problems) > 0) {
				err = fmt.Errorf("nodes %+v, problems %q", status.Nodes, status.Problems)
			}
			return err
		})
		fourth.Kill()
		options.Args, options.Env = options.Args[:2], options.Env[:1]
	}
}
