package upgrade

import (
	"context"
	"fmt"
	"net/http"
	"os"
	"path/filepath"
	"regexp"
	"slices"
	"strings"
	"testing"

	"github.com/chronik-go/chronik/actors/ops/admin"
	"github.com/chronik-go/chronik/internal/adminclient/nodeapi"
	"github.com/chronik-go/chronik/tests/harness/lab"
	"github.com/chronik-go/chronik/tests/harness/node"
)

const (
	// In a recording of four nodes, the replicas of drainedNode are moving to joinedNode.
	drainedNode, joinedNode = 3, 4
	// slowMoves makes that drain take minutes.
	slowMoves = "CHRONIK_RECONCILER_MOVE_RATE=32KiB"
)

// addJoinedNode has a node join that knows only one address, and gives it the only replica of a partition.
func (f *filler) addJoinedNode() error {
	if len(f.cluster.Nodes) < joinedNode {
		return nil
	}
	off := admin.AutomaticMoves{On: new(false)} // Balancing would change the description.
	if _, err := nodeapi.Over(f.endpoint, 1).Do(f.ctx, http.MethodPost, "/admin/automatic-moves", off); err != nil {
		return err
	}
	n := f.cluster.Node(joinedNode)
	n.Env = append(n.Env, "CHRONIK_JOIN="+f.cluster.Node(1).Raft)
	n.Start()
	f.cluster.CreateAssigned("joined", [][]int32{{joinedNode}})
	return f.write(f.client, "joined", 1, 10, 10)
}

// beginDrain returns when some replicas have left the drained node, and others are on their way.
func beginDrain(c *lab.Cluster, at endpoint) {
	api, most := nodeapi.Over(at, 1), 0
	c.Until(node.Deadline, "a stored drain", func(ctx context.Context) error {
		_, err := api.Do(ctx, http.MethodPost, "/admin/remove-node", admin.RemoveNode{ID: drainedNode})
		return err
	})
	c.Until(node.Deadline, "a drain under way", func(ctx context.Context) error {
		left, err := replicasToDrain(ctx, at)
		if most = max(most, left); err == nil && left == most {
			err = fmt.Errorf("none of %d replicas has moved", left)
		}
		return err
	})
}

// replicasToDrain returns how many replicas the drained node has, and fails unless some of them are moving.
func replicasToDrain(ctx context.Context, at endpoint) (int, error) {
	status, err := nodeapi.Over(at, 1).Status(ctx)
	if err != nil {
		return 0, err
	}
	if len(status.Nodes) != joinedNode || status.Nodes[drainedNode-1].State != "draining" || status.Reassigning == 0 {
		return 0, fmt.Errorf("got %d moves and the nodes %+v, want a drain", status.Reassigning, status.Nodes)
	}
	return status.Nodes[drainedNode-1].Replicas, nil
}

func (r recording) hasDrain() bool {
	_, err := os.Stat(filepath.Join(r.dir, fmt.Sprint("data", joinedNode)))
	return err == nil
}

// finishDrain checks that the recorded drain is under way, and that it ends without a further command. It returns
// the configuration files of the remaining nodes.
func (r recording) finishDrain(t *testing.T, files []string) []string {
	if joined := r.load(t, files[joinedNode-1]); len(joined.Peers) > 0 || len(joined.Join) > 0 {
		t.Fatal("the joined node must know its cluster from its data directory alone")
	}
	slow := r
	slow.env = []string{slowMoves}
	c := slow.start(t, files...)
	c.until(func(ctx context.Context) error {
		_, err := replicasToDrain(ctx, c.endpoint)
		return err
	})
	c.stop()

	c = r.start(t, files...)
	c.until(func(ctx context.Context) error {
		status, err := nodeapi.Over(c.endpoint, 1).Status(ctx)
		isDrained := func(n admin.NodeStatus) bool { return n.ID == drainedNode }
		if err == nil && (slices.ContainsFunc(status.Nodes, isDrained) || status.Reassigning > 0) {
			err = fmt.Errorf("got %d moves and the nodes %+v, want the drain to end", status.Reassigning, status.Nodes)
		}
		return err
	})
	if err := c.Nodes[drainedNode-1].Stop(); err != nil && !strings.Contains(err.Error(), "removed") {
		t.Errorf("stop the drained node: %v", err)
	}
	c.stop()
	return slices.Delete(files, drainedNode-1, drainedNode)
}

var replicaList = regexp.MustCompile(`replicas \[[\d ]+\]`)

// withoutPlacement replaces each list of replicas in a description by its length.
func withoutPlacement(text string) string {
	return replicaList.ReplaceAllStringFunc(text, func(list string) string {
		return fmt.Sprint("replicas ", strings.Count(list, " "))
	})
}
