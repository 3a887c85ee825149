package imports

import (
	"context"
	"errors"
	"fmt"
	"io"
	"testing"
	"time"

	"github.com/twmb/franz-go/pkg/kerr"
	"github.com/twmb/franz-go/pkg/kgo"
	"github.com/twmb/franz-go/pkg/kmsg"

	"github.com/chronik-go/chronik/actors/metadata/image"
	"github.com/chronik-go/chronik/actors/ops/mirror/rules"
	"github.com/chronik-go/chronik/cmd/commands/session"
	"github.com/chronik-go/chronik/protocol"
)

func (s side) copyState(topic string) *image.Copy {
	return s.configs(s.ctx, []string{topic})[topic].copyState()
}

func (s side) isHeld(topic string) bool { return s.copyState(topic).Is(image.Importing) }

func (s side) seal(topic string) {
	s.t.Helper()
	sealed := image.Copy{Phase: image.Sealed, Version: s.copyState(topic).Value().Version, Cluster: "standby"}
	s.set(topic, image.CopyConfig+"="+sealed.String())
}

// killOlderImport leaves a copy as an import of version 0.3.0 does when it is killed.
func (m move) killOlderImport(topic string) {
	m.Helper()
	r := m.begin(withoutConfigs)
	known := r.state[r.topicKey(topic)]
	known.Held, known.Saved = true, m.to.own(topic)
	m.to.must(r.save(m.to.ctx, state{r.topicKey(topic): known}))
	m.to.must(m.to.alter(m.to.ctx, topic, append(configChanges(swapped, nil), finishImport)))
}

func TestAKilledImportLeavesTopicsReadOnlyWithTheirConfigs(t *testing.T) {
	testMove(t, func(m move) {
		m.from.create("a", "retention.ms=7200000")
		m.from.put("a", time.Hour, "k=0")
		for _, state := range []string{isNew, isWhole} {
			m.equal(m.begin(Command{}).Topics[0].State, state)
			m.equal(m.to.own("a"), "map[retention.ms:7200000]")
			err := m.to.client.ProduceSync(m.to.ctx, &kgo.Record{Topic: "a"}).FirstErr()
			m.equal(errors.Is(err, kerr.PolicyViolation), "true")
			m.imports(Command{})
			m.equal(m.to.isHeld("a"), "false")
		}
		m.to.put("a", 0, "mine=1")
		m.equal(m.to.records("a"), "0:k=0 1:mine=1")
	})
}

func TestAHeldTopicTakesLargeBatchesAndACompactedOneIsCut(t *testing.T) {
	testMove(t, func(m move) {
		m.from.create("a")
		m.from.put("a", 0, "k=0", "k=1")
		m.imports(Command{})
		m.from.put("a", 0, "large=2")
		m.from.cut("a", 1)
		m.from.set("a", "cleanup.policy=compact", "max.message.bytes=10")
		m.to.set("a", "cleanup.policy=compact", "max.message.bytes=10")
		m.imports(Command{})
		m.equal(m.to.records("a"), "1:k=1 2:large=2")
	})
}

func TestAnImportOutlastsALeaderThatLearnsLateOfTheHold(t *testing.T) {
	for _, code := range []protocol.Code{protocol.MessageTooLarge, protocol.InvalidRecord} {
		testMove(t, func(m move) {
			m.from.create("a")
			m.from.put("a", 0, "k=0")
			m.begin(Command{})
			c := copier{from: m.from.cluster, to: m.to.cluster, copied: func(int64) {}}
			m.to.broker.On(kmsg.Produce).Times(3).Fail(code)
			m.to.must(c.copy(m.to.ctx, topicPartition{"a", 0}, 1))
			m.equal(m.to.records("a"), "0:k=0")

			m.from.put("a", 0, "k=1")
			m.to.broker.On(kmsg.Produce).Always().Fail(code)
			m.contains(fmt.Sprint(c.copy(m.to.ctx, topicPartition{"a", 0}, 2)), code.String())
		})
	}
}

func TestAnInterruptedImportReleasesItsTopics(t *testing.T) {
	testMove(t, func(m move) {
		m.from.create("a")
		interrupted := m.begin(Command{})
		ctx, cancel := context.WithCancel(m.to.ctx)
		cancel()
		m.to.broker.On(kmsg.IncrementalAlterConfigs).Times(1).Fail(protocol.InvalidUpdateVersion)
		interrupted.releaseRest(session.New(session.World{Context: ctx, Stderr: io.Discard}, &session.Flags{}))
		m.equal(m.to.isHeld("a"), "false")
	})
}

func TestARefusedTopicThatAKilledImportHasHeldIsNamed(t *testing.T) {
	testMove(t, func(m move) {
		m.from.create("a")
		m.begin(Command{})
		m.from.remove("a")
		m.imports(Command{}, "has deleted", "read-only", "topic set a --reset internal.copy")
	})
}

func TestTopicsOfAMirrorAreRefused(t *testing.T) {
	testMove(t, func(m move) {
		m.from.create("a")
		r := m.begin(Command{})
		m.to.must(m.to.alter(m.to.ctx, "a", append(configChanges(nil, nil), finishImport))) // as an operator may
		m.to.seal("a")
		m.to.must(r.finish(m.to.ctx))
		m.contains(fmt.Sprint(r.problem()), "is sealed")
		m.imports(Command{}, `"a"`, "is sealed")
		m.equal(m.to.copyState("a").Is(image.Sealed), "true")

		following := image.Copy{Phase: image.Following, Mirror: "east"}
		here := topicConfigs{Configs: rules.Configs{Effective: map[string]string{image.CopyConfig: following.String()}}}
		_, err := r.matchTopic(&log{name: "a"}, &log{name: "a"}, topicConfigs{}, here)
		m.contains(fmt.Sprint(err), "follows the mirror east")
	})
}

func TestTheConfigsThatAKilledOlderImportHasSwappedAreRepaired(t *testing.T) {
	testMove(t, func(m move) {
		m.from.create("a", "cleanup.policy=compact")
		m.to.create("a", "cleanup.policy=compact", "max.message.bytes=5000")
		for _, killedAgain := range []bool{false, true} {
			m.killOlderImport("a")
			if killedAgain {
				m.begin(withoutConfigs)
			}
			m.imports(withoutConfigs)
			m.equal(m.to.own("a"), "map[cleanup.policy:compact max.message.bytes:5000]")
		}
		m.killOlderImport("a")
		m.from.remove("a")
		m.imports(Command{}, "has deleted", "retention and compaction", "cleanup.policy=compact")
	})
}
