package released

import (
	"bytes"
	"encoding/json"
	"errors"
	"fmt"
	"net"
	"syscall"

	"github.com/twmb/franz-go/pkg/kadm"
	"github.com/twmb/franz-go/pkg/kerr"
	"github.com/twmb/franz-go/pkg/kgo"
	"github.com/twmb/franz-go/pkg/kmsg"
	otlp "go.opentelemetry.io/proto/otlp/metrics/v1"
	"google.golang.org/protobuf/proto"

	"github.com/chronik-go/chronik/tests/harness/node"
)

// newClient returns a client of node A, which stays connected until the scenario ends.
func newClient(s *scenario, options ...kgo.Opt) *kgo.Client {
	client, err := kgo.NewClient(append(options, kgo.SeedBrokers(s.expand("$A_KAFKA")), kgo.DisableClientMetrics())...)
	s.must(err)
	s.t.Cleanup(client.Close)
	return client
}

// connectAs opens a connection with a client id.
func connectAs(s *scenario, id string) {
	s.must(newClient(s, kgo.ClientID(id), kgo.ConnIdleTimeout(node.Deadline)).Ping(s.context()))
}

// joinGroup adds a static member to a group. The member commits nothing, so the group keeps its lag.
func joinGroup(s *scenario, group, topic string) {
	member := newClient(s, kgo.ConsumerGroup(group), kgo.InstanceID("member"), kgo.ConsumeTopics(topic),
		kgo.DisableAutoCommit(), kgo.SessionTimeout(node.Deadline))
	s.must(member.PollFetches(s.context()).Err())
}

func beginTransaction(s *scenario, id, topic string) *kgo.Client {
	producer := newClient(s, kgo.TransactionalID(id), kgo.TransactionTimeout(node.Deadline))
	s.must(producer.BeginTransaction())
	s.must(producer.ProduceSync(s.context(), &kgo.Record{Topic: topic}).FirstErr())
	return producer
}

func commitTransaction(s *scenario, topic string) {
	s.must(beginTransaction(s, "payments", topic).EndTransaction(s.context(), kgo.TryCommit))
}

// pushTelemetry reports one counter and one gauge, as a client does under KIP-714.
func pushTelemetry(s *scenario) {
	all := "*"
	subscribe := kmsg.NewPtrIncrementalAlterConfigsRequest()
	subscribe.Resources = []kmsg.IncrementalAlterConfigsRequestResource{{
		ResourceType: kmsg.ConfigResourceTypeClientMetrics, ResourceName: "all",
		Configs: []kmsg.IncrementalAlterConfigsRequestResourceConfig{{Name: "metrics", Value: &all}},
	}}
	subscribed, err := subscribe.RequestWith(s.context(), newClient(s))
	s.must(err)
	s.must(kerr.ErrorForCode(subscribed.Resources[0].ErrorCode))

	points := []*otlp.NumberDataPoint{{Value: &otlp.NumberDataPoint_AsInt{AsInt: 1}}}
	sum := &otlp.Sum{
		DataPoints: points, IsMonotonic: true, AggregationTemporality: otlp.AggregationTemporality_AGGREGATION_TEMPORALITY_DELTA,
	}
	report, err := proto.Marshal(&otlp.MetricsData{ResourceMetrics: []*otlp.ResourceMetrics{{
		ScopeMetrics: []*otlp.ScopeMetrics{{Metrics: []*otlp.Metric{
			{Name: "counter", Data: &otlp.Metric_Sum{Sum: sum}},
			{Name: "gauge", Data: &otlp.Metric_Gauge{Gauge: &otlp.Gauge{DataPoints: points}}},
		}}},
	}}})
	s.must(err)
	s.until(func() error {
		// A node offers these requests only to clients that connect once it has a subscription.
		client := newClient(s)
		defer client.Close()
		broker := client.Broker(1)
		subscription, err := kmsg.NewPtrGetTelemetrySubscriptionsRequest().RequestWith(s.context(), broker)
		if err != nil {
			return err
		}
		push := kmsg.NewPtrPushTelemetryRequest()
		push.ClientInstanceID, push.SubscriptionID, push.Metrics = subscription.ClientInstanceID, subscription.SubscriptionID, report
		pushed, err := push.RequestWith(s.context(), broker)
		s.must(err)
		return kerr.ErrorForCode(pushed.ErrorCode)
	})
}

// exceedConnections opens more connections than node A accepts. The returned function closes them, and waits until
// the node has room again.
func exceedConnections(s *scenario) (release func()) {
	var connections []net.Conn
	for range connectionLimit + 1 {
		connection, err := new(net.Dialer).DialContext(s.context(), "tcp", s.expand("$A_KAFKA"))
		if !errors.Is(err, syscall.ECONNRESET) { // A refusal can overtake the dial.
			s.must(err)
			connections = append(connections, connection)
		}
	}
	return func() {
		for _, connection := range connections {
			s.must(connection.Close())
		}
		s.until(func() error {
			var status struct{ Connections int }
			got := s.await("GET /admin/status", "")
			if json.Unmarshal(got.body, &status) == nil && status.Connections > connectionLimit/2 {
				return fmt.Errorf("the node still has %d connections", status.Connections)
			}
			return nil
		})
	}
}

// awaitUpload waits until the bucket has the records of a topic.
func awaitUpload(s *scenario, topic string) {
	admin := kadm.NewClient(newClient(s))
	s.until(func() error {
		uploaded, err := admin.ListLatestRemoteOffsets(s.context(), topic)
		if offset, _ := uploaded.Lookup(topic, 0); err != nil || offset.Offset < 1 {
			return fmt.Errorf("%s is uploaded up to %+v: %v", topic, offset, err)
		}
		return nil
	})
}

// provoke makes the exporter handle a message, and fails unless the tree of actors then has a piece of text.
func provoke(s *scenario, piece string) error {
	s.await("GET /metrics/kafka", "")
	if got := s.await("GET /admin/tree", ""); !got.unrouted() && !bytes.Contains(got.body, []byte(piece)) {
		return fmt.Errorf("no actor has %s", piece)
	}
	return nil
}
