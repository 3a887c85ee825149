package declarative

import (
	"cmp"
	"maps"
	"strings"
	"testing"

	"github.com/twmb/franz-go/pkg/kmsg"

	"github.com/chronik-go/chronik/actors/metadata/image"
	"github.com/chronik-go/chronik/actors/metadata/image/kafkaconfig"
	"github.com/chronik-go/chronik/chroniktest/testcluster"
)

func wantOwn(t *testing.T, node *testcluster.Node, topic string, want map[string]string) (all map[string]string) {
	t.Helper()
	own, all := configsOf(t, node, topic)
	if !maps.Equal(own, want) {
		t.Errorf("%s: got the own configs %v, want %v", topic, own, want)
	}
	return all
}

func ownOfCreated(created kmsg.CreateTopicsResponseTopic) map[string]string {
	own := map[string]string{}
	for _, config := range created.Configs {
		if config.Source == int8(kmsg.ConfigSourceDynamicTopicConfig) {
			own[config.Name] = *config.Value
		}
	}
	return own
}

func TestEachConfigIsReadBackAsItWasSet(t *testing.T) {
	samples := map[kafkaconfig.Type]string{kafkaconfig.Boolean: "False", kafkaconfig.Int: "0100", kafkaconfig.List: "a,b"}
	inCluster(t, 1, unchanged, func(t *testing.T, nodes []*testcluster.Node) {
		createTopic(t, nodes[0], "altered", nil)
		for _, definition := range kafkaconfig.Topic.All() {
			value := definition.Default
			if definition.NoDefault {
				value = cmp.Or(samples[definition.Type], "a")
			}
			if definition.State || definition.Check(value) != "" {
				continue
			}
			declared := map[string]string{definition.Name: value}
			if got := ownOfCreated(createTopic(t, nodes[0], definition.Name, declared)); !maps.Equal(got, declared) {
				t.Errorf("got the own configs %v from CreateTopics, want %v", got, declared)
			}
			wantOwn(t, nodes[0], definition.Name, declared)
			replaceConfigs(t, nodes[0], "altered", declared)
			wantOwn(t, nodes[0], "altered", declared)
		}
	})
}

// Strimzi deletes each own config that it has not declared, which would open a topic that is being loaded.
func TestTheStateOfATopicIsDescribedButIsNotItsOwn(t *testing.T) {
	for _, definition := range kafkaconfig.Topic.All() {
		isState := strings.HasPrefix(definition.Name, "internal.") && definition.Name != kafkaconfig.InternalSegmentBytes
		for _, entry := range (kafkaconfig.Layers{Topic: map[string]string{definition.Name: "1"}}).DescribeTopic() {
			if entry.Definition == definition && (isState == (entry.Source == kafkaconfig.SourceTopic) ||
				!kafkaconfig.IsStoredOnTopic(definition.Name, entry.Source)) {
				t.Errorf("%s: got source %d", definition.Name, entry.Source)
			}
		}
	}
	inCluster(t, 1, unchanged, func(t *testing.T, nodes []*testcluster.Node) {
		importing := map[string]string{image.CopyConfig: image.Copy{Phase: image.Importing}.String()}
		if got := ownOfCreated(createTopic(t, nodes[0], "orders", importing)); len(got) > 0 {
			t.Errorf("got the own configs %v from CreateTopics, want none", got)
		}
		if all := wantOwn(t, nodes[0], "orders", nil); !strings.Contains(all[image.CopyConfig], "importing") {
			t.Errorf("got %v, want the state among them", all)
		}
	})
}

func TestAProtectionThatAToolDoesNotDeclareStaysWithoutDrift(t *testing.T) {
	inCluster(t, 1, unchanged, func(t *testing.T, nodes []*testcluster.Node) {
		node, protected := nodes[0], map[string]string{kafkaconfig.DeletionProtection: "true"}
		createTopic(t, node, "orders", protected)
		wantOwn(t, node, "orders", protected)
		replaceConfigs(t, node, "orders", map[string]string{"retention.ms": "1000"})
		wantOwn(t, node, "orders", map[string]string{"retention.ms": "1000"})
		alterConfig(t, node, "orders", "retention.ms", nil)
		alterConfig(t, node, "orders", kafkaconfig.ProtectionKept, nil)
		if all := wantOwn(t, node, "orders", nil); all[kafkaconfig.DeletionProtection] != "true" ||
			deleteTopic(t, node, "orders") == 0 {
			t.Fatalf("got %v, want a topic that is still protected", all)
		}
		alterConfig(t, node, "orders", kafkaconfig.DeletionProtection, new("true"))
		wantOwn(t, node, "orders", protected)
		replaceConfigs(t, node, "orders", nil)
		alterConfig(t, node, "orders", kafkaconfig.DeletionProtection, nil)
		succeed(t, deleteTopic(t, node, "orders"))
	})
}
