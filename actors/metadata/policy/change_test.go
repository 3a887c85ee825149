package policy

import (
	"strings"
	"testing"

	"github.com/chronik-go/chronik/actors/metadata/controller"
	"github.com/chronik-go/chronik/actors/metadata/image"
	kafka "github.com/chronik-go/chronik/actors/metadata/image/kafkaconfig"
	"github.com/chronik-go/chronik/protocol"
	"github.com/chronik-go/chronik/tests/harness/settingfiles"
)

func (c *cluster) change(change Change) Plan {
	c.Helper()
	plan, err := c.views[1].Plan(change)
	if err != nil {
		c.Fatal(err)
	}
	for _, request := range plan.Requests {
		c.submit(request)
	}
	c.settle(1)
	return plan
}

func TestACommandOverridesTheFilesUntilItIsUnset(t *testing.T) {
	settings, _ := settingfiles.OfClusterScope(t)
	for _, s := range settings {
		t.Run(s.Key, func(t *testing.T) {
			strict := guarded.With(file{s.Key: s.Strict.Text})
			c := newCluster(t, strict, strict, strict)
			check := func(change Change, want settingfiles.Value, origin string) {
				t.Helper()
				if after := c.change(change).After; after.Value != want.Text || after.Origin != origin {
					t.Errorf("%+v: got %+v, want %s from %s", change, after, want.Text, origin)
				}
				if c.start(2, strict); s.Kafka != "" {
					c.describes(s.Kafka, want.Kafka)
				} else {
					c.applies(s.Key, want.Text)
				}
			}
			check(Change{Key: " " + strings.ToUpper(s.Key), Value: s.Weak.Text + "\r\n"}, s.Weak, FromCommand)
			check(Change{Key: s.Key, Unset: true}, s.Strict, FromFiles)
			if s.Kafka != "" {
				check(Change{Key: s.Kafka, Value: s.Weak.Kafka}, s.Weak, FromCommand)
			}
		})
	}
}

func TestUnsetDropsAnInheritedValue(t *testing.T) {
	c := newCluster(t, file{retentionTime: "30d"})
	c.start(1, nil)
	plan := c.change(Change{Key: retentionTime, Unset: true})
	if plan.Before.Origin != Inherited || plan.Before.Value != "30d" || plan.After.Origin != FromDefault {
		t.Errorf("got %+v, then %+v", plan.Before, plan.After)
	}
	c.applies(retentionTime, "7d")
}

func TestInvalidChangesAreExplained(t *testing.T) {
	c := newCluster(t, file{keyReplication: "2"}, nil, nil)
	for _, test := range [][3]string{
		{"log.retention_tim", "1d", "did you mean log.retention_time"},
		{retentionTime, "soon", retentionTime}, {retentionTime, "", retentionTime},
		{"topics.partitions", "0", "topics.partitions"},
		{"data_dir", "/data", "belongs to each node"}, {keyBucket, "/bucket", "files of all nodes"},
		{"oauth.scope", "read", "token issuers"}, {keySuperUsers, "User:*", "matches no client"},
		{keyReplication, "4", "number of nodes"}, {keyReplication, "0", "config unset"},
		{keyMinInsync, "3", "more than replication_factor"},
	} {
		_, err := c.views[1].Plan(Change{Key: test[0], Value: test[1]})
		contains(t, err, test[2])
	}
	_, err := unstored(t, false, nil, nil).views[1].Plan(Change{Key: retentionTime, Value: "1d"})
	contains(t, err, errNotStored.Error())
}

func TestAChangeOfAnOlderRevisionIsRefused(t *testing.T) {
	c := newCluster(t, nil)
	stale := c.state(1).Request()
	c.change(Change{Key: "audit.topic", Value: "true"})
	if err := c.try(stale); protocol.CodeOf(err) != protocol.InvalidUpdateVersion {
		t.Errorf("got %v", err)
	}
}

func TestTheDynamicRetentionThatDeletesLeastHolds(t *testing.T) {
	const day = 86_400_000
	c := newCluster(t, file{retentionTime: "30d"}, nil)
	for _, step := range []struct {
		broker        int32
		name, value   string
		millis, bytes int64
		differing     int
	}{
		{1, "log.retention.ms", "1000", 30 * day, -1, 1},
		{2, "log.retention.ms", "-1", -1, -1, 1},
		{2, "log.retention.ms", "2000", 2000, -1, 1},
		{2, "log.retention.ms", "1000", 1000, -1, 0},
		{1, "log.retention.bytes", "10", 1000, -1, 1},
		{2, "log.retention.bytes", "20", 1000, 20, 1},
		{2, "log.cleanup.policy", "compact", -1, -1, 2},
	} {
		c.submit(controller.AlterConfig{
			Broker: step.broker, Changes: []controller.Change{{Name: step.name, Value: step.value}},
		})
		own := &image.Topic{Configs: image.Configs{kafka.RetentionMillis: "5", kafka.CleanupPolicy: "delete"}}
		for id := range c.views {
			got := kafka.EffectiveTopic(kafka.LayersOf(c.image, id, nil, nil)).Log
			if got.RetentionMs != step.millis || got.RetentionBytes != step.bytes || got.Compact {
				t.Errorf("%+v: node %d has %+v", step, id, got)
			}
			if got = kafka.EffectiveTopic(kafka.LayersOf(c.image, id, nil, own)).Log; got.RetentionMs != 5 {
				t.Errorf("%+v: a topic with its own retention has %+v", step, got)
			}
		}
		if got := kafka.DifferingRetention(c.image); len(got) != step.differing {
			t.Errorf("%+v: %q differ", step, got)
		}
	}
}
