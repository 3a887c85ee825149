package tenants

import (
	"fmt"
	"strings"
	"testing"
	"time"

	"github.com/twmb/franz-go/pkg/kadm"
	"github.com/twmb/franz-go/pkg/kerr"
	"github.com/twmb/franz-go/pkg/kgo"
	"github.com/twmb/franz-go/pkg/kmsg"

	"github.com/chronik-go/chronik/actors/metadata/image/tenants"
	"github.com/chronik-go/chronik/internal/admintag"
)

func TestInvalidTenantsAreRefused(t *testing.T) {
	inScene(t, 1, tenants.Tenant{}, func(s *scene) {
		bound := func(config string, b tenants.Bound) tenants.Tenant {
			return tenants.Tenant{Name: "b", Prefix: "b-", Bounds: map[string]tenants.Bound{config: b}}
		}
		s.must(s.store(tenants.Tenant{Name: "dotted", Prefix: "x.y"}))
		for _, c := range []struct {
			tenant tenants.Tenant
			code   *kerr.Error
			reason string
		}{
			{tenants.Tenant{Name: "b", Prefix: "a"}, kerr.PolicyViolation, "overlaps with a-"},
			{tenants.Tenant{Name: "b", Prefix: "a-b"}, kerr.PolicyViolation, "overlaps with a-"},
			{tenants.Tenant{Name: "b", Prefix: "x_y"}, kerr.PolicyViolation, "overlaps with x.y"},
			{tenants.Tenant{Name: "b", Prefix: "dl"}, kerr.InvalidRequest, "dead-letter"},
			{tenants.Tenant{Name: "b", Prefix: "dlq.a-"}, kerr.InvalidRequest, "dead-letter"},
			{tenants.Tenant{Name: "b", Prefix: "__"}, kerr.InvalidRequest, "prefix"},
			{tenants.Tenant{Name: "b"}, kerr.InvalidRequest, "prefix"},
			{tenants.Tenant{Name: "b c", Prefix: "b-"}, kerr.InvalidRequest, "name"},
			{tenants.Tenant{Name: "b", Prefix: "b-", Storage: -1}, kerr.InvalidRequest, "negative"},
			{tenants.Tenant{Name: "b", Prefix: "b-", Members: []string{"User:ann"}}, kerr.SecurityDisabled, "access.acls"},
			{tenants.Tenant{Name: "a", Prefix: "b-"}, kerr.InvalidUpdateVersion, "meanwhile"},
			{bound("cleanup.policy", tenants.Bound{Max: 1}), kerr.InvalidConfig, "whole number"},
			{bound("retention.ms", tenants.Bound{Min: 2, Max: 1}), kerr.InvalidRequest, "minimum first"},
			{bound("max.message.bytes", tenants.Bound{Max: 1 << 40}), kerr.InvalidConfig, "no value"},
		} {
			s.refused(s.store(c.tenant), c.code, c.reason)
		}
		s.refused(s.alter(admintag.TenantResource, "b", admintag.TenantConfig, nil), kerr.ResourceNotFound, "no tenant")
		s.refused(s.alter(admintag.TenantResource, "b", admintag.TenantConfig,
			new(`{"name":"b","prefix":"b-","groups":3}`)), kerr.InvalidRequest, "groups")
	})
}

func TestPartitionsAreLimited(t *testing.T) {
	inScene(t, 3, tenants.Tenant{Partitions: 5}, func(s *scene) {
		grow := func(topic string, more int) error {
			grown, err := s.admin.CreatePartitions(s.within(time.Minute), more, topic)
			s.must(err)
			return withMessage(grown[topic].Err, grown[topic].ErrMessage)
		}
		s.must(s.create("a-1", 3), s.create("dlq.a-1", 1), s.create("ab", 6))
		s.refused(s.create("a-2", 2), kerr.PolicyViolation, "has 4 of its 5 partitions")
		s.refused(grow("a-1", 2), kerr.PolicyViolation, "would add 2")
		s.must(grow("a-1", 1))

		request := kmsg.NewPtrMetadataRequest()
		request.AllowAutoTopicCreation, request.Topics = true, []kmsg.MetadataRequestTopic{{Topic: new("a-auto")}}
		response, err := request.RequestWith(s.within(time.Minute), s.client)
		s.must(err)
		s.refused(kerr.ErrorForCode(response.Topics[0].ErrorCode), kerr.PolicyViolation, "")

		s.change(func(t *tenants.Tenant) { t.Partitions = 1 })
		s.must(s.Stop(), s.Start())
		if got := s.status().Usage; got.Topics != 2 || got.Partitions != 5 {
			t.Fatalf("got %+v after a lower limit and a restart, want 2 topics with 5 partitions", got)
		}
		s.refused(s.create("a-2", 1), kerr.PolicyViolation, "has 5 of its 1 partitions")
		s.must(s.alter(admintag.TenantResource, "a", admintag.TenantConfig, nil), s.create("a-2", 1))
	})
}

func TestConfigsAreBounded(t *testing.T) {
	inScene(t, 1, tenants.Tenant{}, func(s *scene) {
		const retention, hour, day = "retention.ms", "3600000", "86400000"
		set := func(topic, config string, value *string) error {
			return s.alter(kmsg.ConfigResourceTypeTopic, topic, config, value)
		}
		s.must(s.create("a-old", 1, retention, "-1"))
		s.change(func(t *tenants.Tenant) { t.Bounds = map[string]tenants.Bound{retention: {Min: 3600000, Max: 86400000}} })
		for _, value := range []string{"-1", "86400001", "3599999"} {
			s.refused(s.create("a-1", 1, retention, value), kerr.PolicyViolation, "from 3600000 to 86400000")
		}
		s.must(s.create("a-1", 1), s.create("b", 1, retention, "-1"), set("a-old", "max.message.bytes", new("9999")))
		if got, old := s.config("a-1", retention), s.config("a-old", retention); got != day || old != "-1" {
			t.Fatalf("got the retentions %s and %s, want the bound for the new topic, and -1 for the old", got, old)
		}
		s.refused(set("a-1", retention, nil), kerr.PolicyViolation, "would have 604800000")
		s.refused(set("a-1", retention, new("-1")), kerr.PolicyViolation, "would have -1")
		s.must(set("a-1", retention, new(hour)))
	})
}

func TestStorageIsLimitedForTheWholeCluster(t *testing.T) {
	const replicas, fitting = 3, 60
	inScene(t, 3, tenants.Tenant{Storage: replicas * fitting * recordBytes}, func(s *scene) {
		s.must(s.create("a-1", 3), s.create("b", 3))
		producer, written := s.producer(kgo.DisableIdempotentWrite(), kgo.RecordRetries(1)), 0
		var err error
		for ; written < 2*fitting; written++ {
			if err = s.produce(producer, "a-1", 1, time.Minute); err != nil {
				break
			}
			time.Sleep(500 * time.Millisecond)
		}
		if written < fitting || written > fitting+4 || !strings.Contains(fmt.Sprint(err), "KAFKA_STORAGE_ERROR") {
			t.Fatalf("got %v after %d records, want a retriable error after about %d", err, written, fitting)
		}
		s.must(s.produce(producer, "b", 3, time.Minute), s.Nodes[2].Kill())
		time.Sleep(20 * time.Second)
		if got := s.status(); got.Usage.Storage < got.Storage || got.Usage.Storage > got.Storage*11/10 {
			t.Fatalf("got %d bytes while a node is down, want about %d", got.Usage.Storage, got.Storage)
		}
		s.consume(s.Client(s.t, kgo.ConsumeTopics("a-1")), written)

		waiting := make(chan error)
		go func() { waiting <- s.produce(s.producer(), "a-1", 3, 5*time.Minute) }()
		select {
		case err := <-waiting:
			t.Fatalf("got %v, want the producer to retry", err)
		case <-time.After(10 * time.Second):
		}
		ends, err := s.admin.ListEndOffsets(s.within(time.Minute), "a-1")
		s.must(err)
		_, err = s.admin.DeleteRecords(s.within(time.Minute), kadm.Offsets(ends.Offsets()))
		s.must(err)
		s.must(<-waiting)
	})
}

func TestThroughputIsLimitedForTheWholeCluster(t *testing.T) {
	const rate, seconds = 20 * recordBytes, 30
	for _, nodes := range []int{1, 3} {
		t.Run(fmt.Sprint(nodes, " nodes"), func(t *testing.T) {
			inScene(t, nodes, tenants.Tenant{ProduceRate: rate, ConsumeRate: rate}, func(s *scene) {
				const count = seconds * rate / recordBytes
				s.must(s.create("a-1", 6), s.create("b", 6))
				for _, topic := range []string{"a-1", "b"} {
					for way, elapsed := range map[string]time.Duration{
						"producing": took(func() { s.must(s.produce(s.producer(), topic, count, time.Hour)) }),
						"consuming": took(func() { s.consume(s.Client(s.t, kgo.ConsumeTopics(topic)), count) }),
					} {
						t.Logf("%s %s took %v", way, topic, elapsed)
						// A burst of 4 s is free, as are two rounds of the other nodes and the last response.
						least, most := (seconds-7)*time.Second, (seconds+3)*time.Second
						if topic == "b" {
							least, most = 0, time.Second
						}
						if elapsed < least || elapsed > most {
							t.Errorf("%s %s took %v, want from %v to %v", way, topic, elapsed, least, most)
						}
					}
				}
			})
		})
	}
}

func TestARemovedLimitEndsTheThrottling(t *testing.T) {
	inScene(t, 1, tenants.Tenant{ProduceRate: recordBytes / 2}, func(s *scene) {
		s.must(s.create("a-1", 1))
		done := make(chan error)
		go func() { done <- s.produce(s.producer(), "a-1", 100, time.Hour) }()
		time.Sleep(10 * time.Second)
		s.change(func(t *tenants.Tenant) { t.ProduceRate = 0 })
		if rest := took(func() { s.must(<-done) }); rest > 15*time.Second {
			t.Errorf("the rest took %v, want no more than the throttle time that the client was told", rest)
		}
	})
}

func TestAThrottledTenantHoldsUpNoOtherTopicOfItsConsumer(t *testing.T) {
	inScene(t, 1, tenants.Tenant{ConsumeRate: recordBytes}, func(s *scene) {
		s.must(s.create("a-1", 1), s.create("b", 1))
		producer, consumer := s.producer(), s.Client(s.t, kgo.ConsumeTopics("a-1", "b"))
		s.must(s.produce(producer, "a-1", 50, time.Minute))
		s.consume(consumer, 50) // The tenant now owes 50 seconds.
		s.must(s.produce(producer, "a-1", 1, time.Minute), s.produce(producer, "b", 1, time.Minute))
		if got := consumer.PollFetches(s.within(time.Second)).Records(); len(got) != 1 || got[0].Topic != "b" {
			s.t.Fatalf("got %v, want only the record of b", got)
		}
		fresh := s.Client(s.t, kgo.ConsumeTopics("a-1"))
		if waited := took(func() { s.consume(fresh, 1) }); waited < 40*time.Second {
			s.t.Fatalf("a new connection got a record after %v, want it to wait for the tenant", waited)
		}
	})
}

func TestConnectingAgainEscapesNoProduceRate(t *testing.T) {
	inScene(t, 1, tenants.Tenant{ProduceRate: recordBytes}, func(s *scene) {
		s.must(s.create("a-1", 1))
		elapsed := took(func() {
			for range 30 {
				producer := s.producer()
				s.must(s.produce(producer, "a-1", 1, time.Hour))
				producer.Close()
			}
		})
		if elapsed < 23*time.Second { // A burst of 1 s and a debt of 5 s are free, as is the last request.
			s.t.Fatalf("the records of 30 s took %v", elapsed)
		}
	})
}

func TestDeadLettersAreKeptAsLongAsTheBoundAllows(t *testing.T) {
	inScene(t, 1, tenants.Tenant{Bounds: map[string]tenants.Bound{"retention.ms": {Max: 86400000}}}, func(s *scene) {
		s.must(s.create("dlq.a-1", 1, "retention.ms", "-1"))
		if got := s.config("dlq.a-1", "retention.ms"); got != "86400000" {
			s.t.Fatalf("got the retention %s, want the bound", got)
		}
	})
}
