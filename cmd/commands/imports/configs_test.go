package imports

import (
	"context"
	"testing"
	"time"

	"github.com/chronik-go/chronik/chroniktest"
	"github.com/chronik-go/chronik/cmd/commands/session"
)

var withoutConfigs = Command{Without: []string{configsPart}}

func TestDefaultsOfTheNewClusterDeleteNothing(t *testing.T) {
	testMove(t, func(m move) {
		m.to.setDefaults("log.retention.ms=1000", "log.retention.bytes=1", "log.cleanup.policy=compact,delete",
			"log.message.timestamp.type=LogAppendTime")
		m.from.create("a")
		m.from.put("a", time.Hour, "k=1", "k=2")
		for range 2 {
			m.imports(Command{})
			time.Sleep(5 * time.Second)
			m.equal(m.to.own("a"), "map[cleanup.policy:delete message.timestamp.type:CreateTime retention.bytes:-1 "+
				"retention.ms:604800000]")
			m.equal(m.to.records("a"), "0:k=1 1:k=2")
		}
	})
}

func TestTieredStorageThatTheSourceHasEndedBecomesTheOperators(t *testing.T) {
	topic := &work{own: map[string]string{tiered: "true"}, imported: map[string]string{tiered: "true"}}
	r, m := &run{}, move{T: t}
	m.equal(r.wantedConfigs(topic), "map[]")
	m.equal(r.destination(topic).OperatorConfigs(), "map[remote.storage.enable:true]")
}

func TestConfigsThatTheSourceRemovesAreRemoved(t *testing.T) {
	testMove(t, func(m move) {
		m.from.create("a", "retention.ms=9000000", "flush.ms=5", "delete.retention.ms=7")
		m.imports(Command{})
		m.to.set("a", "flush.messages=3")
		m.from.set("a", "retention.ms", "flush.ms", "delete.retention.ms=8")
		m.begin(Command{})
		m.imports(Command{})
		m.equal(m.to.own("a"), "map[delete.retention.ms:8 flush.messages:3]")
	})
}

func TestSchemaValidationIsCopiedOnlyToAClusterWithARegistry(t *testing.T) {
	testMove(t, func(m move) {
		m.from.create("a")
		m.from.put("a", 0, "k=1")
		m.from.set("a", "confluent.value.schema.validation=true")
		m.contains(m.imports(Command{}), "confluent.value.schema.validation=true (its schema registry is off)")
		m.equal(m.to.own("a"), "map[]")

		m.to.broker = chroniktest.Start(m.T, chroniktest.SchemaRegistry())
		m.to.cluster = clusterOf(m.T, m.to.broker)
		m.imports(Command{Without: []string{"acls"}})
		m.equal(m.to.own("a"), "map[confluent.value.schema.validation:true]")
		m.equal(m.to.records("a"), "0:k=1")
	})
}

func TestWithoutConfigsKeepsThoseOfTheOperator(t *testing.T) {
	testMove(t, func(m move) {
		m.from.create("a", "cleanup.policy=compact")
		m.from.put("a", month, "k=1")
		m.to.create("a", "cleanup.policy=compact", "retention.ms=-1", "max.message.bytes=5000")
		m.imports(withoutConfigs)
		m.equal(m.to.own("a"), "map[cleanup.policy:compact max.message.bytes:5000 retention.ms:-1]")

		m.begin(withoutConfigs)
		m.begin(withoutConfigs)
		m.equal(m.to.isHeld("a"), "true")
		m.to.set("a", "max.message.bytes=6000")
		m.imports(withoutConfigs)
		m.equal(m.to.own("a"), "map[cleanup.policy:compact max.message.bytes:6000 retention.ms:-1]")
		m.equal(m.to.records("a"), "0:k=1")

		interrupted := m.begin(withoutConfigs)
		m.to.set("a", "max.message.bytes=7000")
		ctx, cancel := context.WithCancel(m.to.ctx)
		cancel()
		interrupted.releaseRest(session.New(session.World{Context: ctx, Stderr: m.Output()}, &session.Flags{}))
		m.equal(m.to.own("a"), "map[cleanup.policy:compact max.message.bytes:7000 retention.ms:-1]")
	})
}

func TestWithoutConfigsRefusesDefaultsThatDeleteTheCopy(t *testing.T) {
	testMove(t, func(m move) {
		for topic, age := range map[string]time.Duration{"old": month, "young": 0} {
			m.from.create(topic, "cleanup.policy=compact")
			m.from.put(topic, age, "k=1")
		}
		m.contains(m.imports(withoutConfigs, `"old"`, "retention.ms=604800000"), "young deletes records earlier")
		m.equal(m.to.records("young"), "0:k=1")
		m.to.create("old", "retention.ms=-1")
		m.imports(withoutConfigs)

		m.from.create("plain")
		m.from.put("plain", 0, "k=1", "k=2")
		m.to.setDefaults("log.cleanup.policy=compact")
		m.imports(withoutConfigs, `"plain"`, "cleanup.policy=compact")
		m.to.setDefaults("log.cleanup.policy", "log.retention.bytes=10")
		m.imports(withoutConfigs, `"plain"`, "retention.bytes=10")
	})
}
