package policy

import (
	"fmt"
	"math/rand/v2"
	"strings"
	"testing"

	"github.com/chronik-go/chronik/actors/config"
	"github.com/chronik-go/chronik/actors/metadata/controller"
	"github.com/chronik-go/chronik/actors/metadata/image"
	"github.com/chronik-go/chronik/actors/metadata/image/features"
	kafka "github.com/chronik-go/chronik/actors/metadata/image/kafkaconfig"
	"github.com/chronik-go/chronik/tests/harness/settingfiles"
)

type file = settingfiles.File

const retentionTime = "log.retention_time"

// cluster is the metadata of nodes that store their declarations as package policyactor does.
type cluster struct {
	*testing.T
	image *image.Image
	views map[int32]*View
}

func (c *cluster) Image() *image.Image { return c.image }
func (c *cluster) CaughtUp() bool      { return true }

// newCluster bootstraps a cluster with one node for each file.
func newCluster(t *testing.T, files ...file) *cluster { return unstored(t, true, files...).introduce() }

// unstored returns a cluster whose nodes have not heard of each other. empty says that they have never run.
func unstored(t *testing.T, empty bool, files ...file) *cluster {
	c := &cluster{T: t, image: image.New(), views: map[int32]*View{}}
	c.submit(controller.FormCluster{ClusterID: "c"})
	for at, lines := range files {
		c.register(c.load(int32(at+1), lines), empty)
	}
	return c
}

func (c *cluster) introduce() *cluster {
	for id, view := range c.views {
		c.views[1].Hear(func(heard *Heard) { heard.Peers[id] = view.own })
	}
	c.settle(1)
	return c
}

func (c *cluster) load(id int32, lines file) config.Config {
	return file{
		"node_id": itoa(id), "bind.kafka": "node:9092", "bind.raft": "node:5001", "bind.metrics": "node:10000",
	}.With(lines).Load(c)
}

func (c *cluster) register(settings config.Config, empty bool) {
	id := settings.NodeID
	c.submit(controller.RegisterBroker{ID: id, Directory: [16]byte{byte(id)}, Features: features.Registered()})
	c.views[id] = NewView(settings, empty, c)
}

func (c *cluster) try(request any) error {
	planner, _ := controller.NewPlanner(1, nil, rand.NewChaCha8([32]byte{})) // Only static configs can be wrong.
	plan, err := planner.Plan(c.image, request)
	if err == nil {
		c.image = plan.Next
	}
	return err
}

func (c *cluster) submit(request any) {
	c.Helper()
	if err := c.try(request); err != nil {
		c.Fatal(err)
	}
}

// start restarts a member with another file, or adds a node without asking whether it is admitted.
func (c *cluster) start(id int32, lines file) {
	c.Helper()
	c.register(c.load(id, lines), c.views[id] == nil)
	c.settle(id)
}

// remove removes a node other than node 1.
func (c *cluster) remove(id int32) {
	c.Helper()
	c.submit(controller.UnregisterBroker{ID: id})
	delete(c.views, id)
	c.settle(1)
}

// settle stores the policy of a node. After that one change, no node may want another.
func (c *cluster) settle(id int32) {
	c.Helper()
	if state := c.state(id); state.Unstored {
		c.submit(state.Request())
	}
	for other := range c.views {
		if state := c.state(other); state.Unstored || !state.IsStored() || state.Err != nil {
			c.Fatalf("node %d wants (%v)\n%s\nafter node %d has stored\n%s",
				other, state.Err, state.Policy.encode(), id, c.image.Policy()[image.PolicyDocument])
		}
	}
}

func (c *cluster) state(id int32) *State { return c.views[id].State() }

func (c *cluster) admit(id int32, lines file) error {
	return c.state(1).Policy.Admit(id, Declare(new(c.load(id, lines))))
}

func (c *cluster) applies(key, want string) {
	c.Helper()
	for id, view := range c.views {
		if got := canonical(view.Config(), key); got != want {
			c.Errorf("node %d applies %s = %q, want %q", id, key, got, want)
			return
		}
	}
}

func (c *cluster) describes(name, want string) {
	c.Helper()
	for id, view := range c.views {
		if got := kafka.LayersOf(c.image, id, KafkaConfigs(&view.file), nil).BrokerValue(name); got != want {
			c.Errorf("node %d describes %s = %q, want %q", id, name, got, want)
			return
		}
	}
}

func contains(t testing.TB, got any, want string) {
	t.Helper()
	if !strings.Contains(fmt.Sprint(got), want) {
		t.Errorf("got %v, want %q", got, want)
	}
}
