package controller_test

import (
	"testing"

	"github.com/chronik-go/chronik/actors/metadata/controller"
	"github.com/chronik-go/chronik/actors/metadata/image"
	"github.com/chronik-go/chronik/protocol"
)

var coordinatorTopics = []string{image.OffsetsTopic, image.TransactionsTopic}

// Which coordinator a key belongs to follows from the number of partitions.
func TestTopicsOfCoordinatorsKeepTheirPartitions(t *testing.T) {
	for _, name := range coordinatorTopics {
		w := newWorld(t, 1, nil)
		id := w.do(sized(name, 2, 1)).(image.TopicCreated).Topic.ID
		for _, only := range []bool{false, true} {
			w.refuses(controller.CreatePartitions{Topic: name, Count: 3, ValidateOnly: only},
				protocol.InvalidTopicException,
				"The number of partitions for the internal topic "+name+" cannot be changed.")
		}
		w.refuses(controller.CreatePartitions{Topic: name, Count: 2}, protocol.InvalidPartitions,
			"Topic already has 2 partition(s).")
		for _, r := range []controller.DeleteTopic{{Name: name}, {ID: id}} {
			w.refuses(r, protocol.InvalidTopicException,
				"Topic "+name+" is a kafka internal topic and is not allowed to be marked for deletion.")
		}
	}
}

// All that is known of a key may be a record that is older than any retention time.
func TestTopicsOfCoordinatorsAreCompactedWhateverIsConfigured(t *testing.T) {
	const policy = "cleanup.policy"
	for _, name := range coordinatorTopics {
		w := newWorld(t, 1, nil)
		mustBeCompacted := func(after string) {
			t.Helper()
			if got := w.tail.Topic(name).Configs[policy]; got != "compact" {
				t.Errorf("got policy %q of %s after %s, want compact", got, name, after)
			}
		}
		refused := func(value string) string {
			return "Invalid value " + value + " for configuration cleanup.policy: the internal topic " + name +
				" can only be compacted."
		}
		r := sized(name, 1, 1)
		r.Configs = map[string]*string{policy: text("delete")}
		w.refuses(r, protocol.InvalidConfig, refused("delete"))
		w.do(sized(name, 1, 1))
		mustBeCompacted("it was made without configs")
		w.do(controller.AlterConfig{Topic: name, Replace: true, Changes: changes(
			controller.Change{Name: "segment.bytes", Value: "1048576"})})
		mustBeCompacted("its configs were replaced")
		w.do(controller.AlterConfig{Topic: name, Changes: changes(
			controller.Change{Name: policy, Operation: controller.Delete})})
		mustBeCompacted("the policy was reset")
		w.refuses(controller.AlterConfig{Topic: name, Changes: changes(
			controller.Change{Name: policy, Operation: controller.Append, Value: "delete"})},
			protocol.InvalidConfig, refused("compact,delete"))
	}
}
