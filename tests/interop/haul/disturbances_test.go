package haul

import (
	"context"
	"errors"
	"fmt"
	"os"
	"strconv"
	"time"

	"github.com/chronik-go/chronik/internal/chaos/process"
	"github.com/chronik-go/chronik/internal/chaos/schedule"
	"github.com/chronik-go/chronik/tests/harness/lab"
)

// disturbance is a step of a cycle. It begins in a healthy cluster, and fails the test if it has no effect.
type disturbance struct {
	name string
	run  func(*haul, schedule.Chooser)
}

var disturbances = []disturbance{
	{"a node joins and is drained", (*haul).joinAndDrain},
	{"a disk is wiped", (*haul).wipeDisk},
	{"a node is wiped", (*haul).wipeNode},
	{"a node is killed", (*haul).killNode},
	{"a node is frozen", (*haul).freezeNode},
	{"the Java client is killed", func(h *haul, _ schedule.Chooser) { h.killProgram("Java") }},
	{"librdkafka is killed", func(h *haul, _ schedule.Chooser) { h.killProgram("librdkafka") }},
}

// victim is the only member that is ever restarted.
func (h *haul) victim() *lab.Node { return h.source.Node(3) }

// joinAndDrain takes a new id in each cycle, so that it shows if the members keep something for a former peer.
func (h *haul) joinAndDrain(choices schedule.Chooser) {
	n := h.source.Node(int32(len(racks) + choices.Step))
	withoutPeers := fmt.Sprintf("node_id = %d\ndata_dir = %q\nbind.raft = %q\nbind.metrics = %q\n", n.ID, n.Data, n.Raft, n.HTTP)
	if err := os.WriteFile(n.Config, []byte(withoutPeers), 0o600); err != nil {
		h.Fatal(err)
	}
	member, _ := choices.TwoNodes(len(racks))
	n.Args = []string{"--join", h.source.Node(member).Raft}
	n.Start()
	h.source.Until(patience, "a leader on the new node", func(ctx context.Context) error {
		status, err := n.Status(ctx)
		if err == nil && status.Leaders == 0 {
			err = fmt.Errorf("it has %d replicas, and leads none", status.Replicas)
		}
		return err
	})
	lab.Pass(h.Context(), choices.Duration("membership", 5*time.Second, 20*time.Second))
	h.report("node %d has joined, and leads partitions", n.ID)
	h.operate(h.source.Node(1), "cluster remove-node --yes", strconv.Itoa(int(n.ID)))
	n.AwaitEnd()
	n.Wipe()
	h.emptyDir(secondDisk(n))
}

// wipeDisk puts a new disk in the place of the second one. A node writes to it only after disk format.
func (h *haul) wipeDisk(schedule.Chooser) {
	n := h.victim()
	h.awaitReplicasOnAllDisks(n)
	n.Kill()
	h.emptyDir(secondDisk(n))
	h.operate(n, "disk format --force", secondDisk(n))
	n.Start()
}

func (h *haul) wipeNode(schedule.Chooser) {
	n := h.victim()
	n.Kill()
	n.Wipe()
	h.emptyDir(secondDisk(n))
	n.Start()
}

func (h *haul) killNode(choices schedule.Chooser) {
	h.victim().Kill()
	lab.Pass(h.Context(), choices.Duration("absence", time.Second, 15*time.Second))
	h.victim().Start()
}

// freezeEvery keeps freezes more than ten minutes apart. Otherwise each doubles the probation of its node.
const freezeEvery = 4

func (h *haul) freezeNode(choices schedule.Chooser) {
	if choices.Step%freezeEvery != 1 {
		h.report("the freeze is left out in this cycle")
		return
	}
	n := h.source.Node(int32(choices.Number("frozen node", 1, len(racks))))
	n.Freeze()
	lab.Pass(h.Context(), choices.Duration("freeze", 2*time.Second, 12*time.Second))
	n.Thaw()
}

func (h *haul) killProgram(name string) {
	service := h.programs[name]
	var running *process.Process
	h.source.Until(patience, "a process of "+name, func(context.Context) error {
		if running = service.Hold(); running == nil {
			return errors.New("none runs")
		}
		return nil
	})
	running.Kill()
	service.Release()
}
