package upgrade

import (
	"context"
	"fmt"
	"strings"
	"testing"

	"github.com/chronik-go/chronik/tests/harness/lab"
	"github.com/chronik-go/chronik/tests/harness/node"
)

// TestNodeOfTheOlderVersionCanBeRemoved removes node 3, which is never upgraded, while node 1 has the present
// version and node 2 the older one. The command goes to the node that is not the controller.
func TestNodeOfTheOlderVersionCanBeRemoved(t *testing.T) { fromReleases(t, removeOldNodes) }

func removeOldNodes(t *testing.T, release string) {
	for _, controller := range []int32{1, 2} {
		for _, dead := range []bool{false, true} {
			t.Run(fmt.Sprintf("controller %d, dead %v", controller, dead), func(t *testing.T) {
				removeOldNode(t, release, controller, dead)
			})
		}
	}
}

func removeOldNode(t *testing.T, release string, controller int32, dead bool) {
	c := startReleased(t, release)
	c.Expect("node stops serving clients", "stopped after an error", "lost its majority", "lost the majority")
	names := []string{"one", "two", "three"}
	for at, name := range names {
		c.Create(name, 3, int16(at+1))
	}
	upgrade(c.Node(1))
	for attempt := 0; c.AwaitQuorum().Leader != controller; attempt++ {
		if attempt == 20 {
			t.Fatalf("node %d does not become the controller", controller)
		}
		// The third node misses a change, so only the wanted one can win the next election.
		leader := c.Node(c.AwaitQuorum().Leader)
		third := c.Node(6 - controller - leader.ID)
		third.Stop()
		c.CreateAssigned(fmt.Sprint("change-", attempt), [][]int32{{controller}})
		leader.Kill()
		third.Start()
		leader.Start()
	}
	c.AwaitInSync(node.Deadline, names...)
	command := []string{"cluster", "remove-node", "3", "--fewer-copies", "--within", "5s"}
	if dead {
		// A periodic check may find the partition without its only replica before the command has recovered it.
		c.Expect("partition has lost the disks of most replicas")
		c.Node(3).Kill()
		command = []string{"cluster", "remove-node", "3", "--force", "--within", "1s"}
	}
	awaitOutput(c, c.Node(3-controller), "node 3 has left", command...)
	if !dead {
		c.Node(3).AwaitEnd()
	}
	upgrade(c.Node(2))
	if release == withoutReconciler {
		awaitOutput(c, c.Node(2), "cluster automatic-moves on", "cluster", "status")
	} else {
		awaitOutput(c, c.Node(2), `"automatic_moves": "on"`, "cluster", "plan", "--json")
	}
	awaitOutput(c, c.Node(2), "on", "cluster", "automatic-moves", "on")
}

func upgrade(n *lab.Node) {
	n.Stop()
	n.Binary = current
	n.Start()
}

// awaitOutput repeats a command until it succeeds and prints a text.
func awaitOutput(c *lab.Cluster, n *lab.Node, want string, command ...string) {
	c.Until(node.Deadline, want, func(context.Context) error {
		output, err := n.Command(command...)
		if err != nil || !strings.Contains(output, want) {
			return fmt.Errorf("got %q and the error %v", output, err)
		}
		return nil
	})
}
