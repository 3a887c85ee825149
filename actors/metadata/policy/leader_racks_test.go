package policy

import (
	"slices"
	"testing"

	"github.com/chronik-go/chronik/actors/metadata/controller"
	"github.com/chronik-go/chronik/actors/metadata/image"
	kafka "github.com/chronik-go/chronik/actors/metadata/image/kafkaconfig"
)

const leaderRacks = "topics.leader_racks"

// prefers checks the preferred racks on each node, for a topic with the given configs.
func (c *cluster) prefers(configs image.Configs, want ...string) {
	c.Helper()
	for id, view := range c.views {
		layers := kafka.LayersOf(c.image, id, KafkaConfigs(&view.file), nil)
		if got := kafka.LeaderRacksOf(layers, &image.Topic{Configs: configs}); !slices.Equal(got, want) {
			c.Errorf("node %d prefers %q for a topic with %v, want %q", id, got, configs, want)
		}
	}
}

// storeAsOlderVersion stores the policy without the broker config, as release 0.4.0 does.
func (c *cluster) storeAsOlderVersion() {
	request := c.state(1).Request()
	request.Changes = slices.DeleteFunc(request.Changes, func(change controller.Change) bool {
		return change.Name == kafka.LeaderRacks
	})
	c.submit(request)
}

func TestAllNodesPreferTheSameRacks(t *testing.T) {
	c := newCluster(t, file{leaderRacks: " west , East,"}, file{leaderRacks: "East,west"}, nil)
	c.prefers(nil, "East", "west")
	if problems, warnings := c.state(3).Report(c.image); len(problems)+len(warnings) > 0 {
		t.Errorf("equal sets of racks are reported: %q, %q", problems, warnings)
	}
	c.prefers(image.Configs{kafka.LeaderRacks: " North , south"}, "North", "south")
	c.prefers(image.Configs{kafka.LeaderRacks: ""})

	for _, rack := range []string{"north", "1", "TRUE", "unlimited"} {
		c.change(Change{Key: kafka.LeaderRacks, Value: rack})
		c.prefers(nil, rack)
	}
	c.change(Change{Key: leaderRacks, Value: ""})
	c.prefers(nil)
	c.change(Change{Key: leaderRacks, Unset: true})
	c.prefers(nil, "East", "west")

	c.start(2, file{leaderRacks: "south"})
	c.prefers(nil, "East", "west")
	c.start(1, nil)
	c.prefers(nil, "south")
	c.start(2, nil)
	c.prefers(nil)
}

func TestAnUpgradeRestoresTheBrokerConfigOfTheDefaultRacks(t *testing.T) {
	east := file{leaderRacks: "east"}
	c := newCluster(t, east, east, east)
	c.storeAsOlderVersion()
	c.start(3, east)
	c.prefers(nil, "east")
}

func TestAnUpgradeWithoutPreferredRacksStoresNothing(t *testing.T) {
	c := newCluster(t, nil, nil)
	if c.storeAsOlderVersion(); c.state(1).Unstored {
		t.Error("the node would store the policy again")
	}
}
