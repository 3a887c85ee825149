package controller_test

import (
	"maps"
	"strconv"
	"testing"

	"github.com/chronik-go/chronik/actors/metadata/controller"
	"github.com/chronik-go/chronik/actors/metadata/image"
	"github.com/chronik-go/chronik/actors/metadata/image/kafkaconfig"
	"github.com/chronik-go/chronik/actors/metadata/image/systemtopics"
	"github.com/chronik-go/chronik/protocol"
)

func setting(topic, name, value string) controller.AlterConfig {
	return controller.AlterConfig{Topic: topic, Changes: []controller.Change{{Name: name, Value: value}}}
}

// withSystemTopic returns a cluster that has the topic, with its feature on or off.
func withSystemTopic(t *testing.T, system systemtopics.Topic, on bool) *world {
	w := newWorld(t, 1, nil)
	w.planner = w.planner.In(controller.Cluster{IsOn: func(f systemtopics.Feature) bool { return on && f == system.Feature }})
	create := sized(system.Name, 1, 1)
	create.Configs = map[string]*string{kafkaconfig.CleanupPolicy: &system.Policy}
	for name, floor := range system.Floors {
		create.Configs[name] = text(strconv.FormatInt(2*floor, 10))
	}
	w.do(create)
	if on && system.Feature == systemtopics.Importer {
		imported := sized("imported", 1, 1)
		imported.Configs = map[string]*string{image.CopyConfig: text(image.Copy{Phase: image.Importing}.String())}
		w.do(imported)
	}
	return w
}

// harmsOf returns the requests that the guard of a topic refuses, with the deletion last.
func harmsOf(system systemtopics.Topic) (requests []any) {
	for name, floor := range system.Floors {
		requests = append(requests, setting(system.Name, name, strconv.FormatInt(floor-1, 10)))
	}
	if system.Feature == systemtopics.Coordinators { // The other rules cannot be lifted, and have their own tests.
		return requests
	}
	if !system.Internal {
		requests = append(requests, setting(system.Name, kafkaconfig.ValueValidation, "id"), controller.AlterConfig{
			Topic: system.Name, Changes: []controller.Change{{Name: kafkaconfig.CleanupPolicy, Operation: controller.Delete}},
		})
	}
	requests = append(requests, setting(system.Name, kafkaconfig.CleanupPolicy, "compact,delete"),
		controller.CreatePartitions{Topic: system.Name, Count: 2})
	if system.Disposable {
		return requests
	}
	return append(requests, controller.DeleteTopic{Name: system.Name})
}

func TestSystemTopicsAreGuardedWhileTheirFeatureIsOn(t *testing.T) {
	for _, system := range systemtopics.All {
		if system.Feature == "" {
			continue
		}
		t.Run(system.Name, func(t *testing.T) {
			w := withSystemTopic(t, system, true)
			for _, request := range harmsOf(system) {
				_, err := w.planner.Plan(w.tail, request)
				if protocol.CodeOf(err) != protocol.PolicyViolation || !systemtopics.IsRefusal(system.Name, *protocol.MessageOf(err)) {
					t.Errorf("%+v: got %v, want a refusal by the guard", request, err)
				}
			}
			before := w.tail.Topic(system.Name).Configs
			w.do(controller.AlterConfig{Topic: system.Name, Replace: true})
			if after := w.tail.Topic(system.Name).Configs; !maps.Equal(before, after) {
				t.Errorf("got %v after all configs were replaced, want %v", after, before)
			}
			for name, floor := range system.Floors {
				w.do(setting(system.Name, name, strconv.FormatInt(floor, 10)))
			}
			w.do(setting(system.Name, kafkaconfig.DeletionProtection, "false"))
			unguarded := []*world{w}
			if system.Feature != systemtopics.Coordinators {
				unguarded = append(unguarded, withSystemTopic(t, system, false))
			}
			for _, w := range unguarded {
				for _, request := range harmsOf(system) {
					w.do(request)
				}
			}
		})
	}
}

func TestAGuardedTopicInABadStateIsRepairedOnlyOnPurpose(t *testing.T) {
	w := withSystemTopic(t, systemtopics.Topic{Name: image.SchemasTopic, Feature: systemtopics.Registry, Policy: "delete"}, true)
	w.do(setting(image.SchemasTopic, kafkaconfig.SegmentMillis, "1000"))
	if got := w.tail.Topic(image.SchemasTopic).Configs[kafkaconfig.CleanupPolicy]; got != "delete" {
		t.Errorf("got the policy %q after another change", got)
	}
	w.do(setting(image.SchemasTopic, kafkaconfig.CleanupPolicy, "compact"))
}

func TestAnUnfinishedCopyOfASystemTopicCanBeDeleted(t *testing.T) {
	w := withSystemTopic(t, *systemtopics.Lookup(image.SchemasTopic), true)
	w.do(controller.SetCopy(image.SchemasTopic, image.Copy{Phase: image.Importing}))
	w.do(controller.DeleteTopic{Name: image.SchemasTopic})
}
