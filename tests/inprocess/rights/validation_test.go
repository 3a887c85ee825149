package rights

import (
	"context"
	"fmt"
	"slices"
	"strings"
	"testing"
	"testing/synctest"

	"github.com/twmb/franz-go/pkg/kadm"
	"github.com/twmb/franz-go/pkg/kgo"
	"github.com/twmb/franz-go/pkg/kmsg"
	"github.com/twmb/franz-go/pkg/sr"

	"github.com/chronik-go/chronik/actors/broker"
	"github.com/chronik-go/chronik/actors/config"
	"github.com/chronik-go/chronik/actors/kit"
	"github.com/chronik-go/chronik/actors/metadata/image/kafkaconfig"
	"github.com/chronik-go/chronik/chroniktest"
	"github.com/chronik-go/chronik/internal/schema"
	"github.com/chronik-go/chronik/protocol"
	"github.com/chronik-go/chronik/protocol/batch"
)

// Values for the topic orders, whose subject has the Avro type string under ID 1.
var validValue, unknownID, wrongPayload = []byte("\x00\x00\x00\x00\x01\x02a"), []byte("\x00\x00\x00\x00\x07\x02a"), []byte("\x00\x00\x00\x00\x01\x08a")

func createValidated(t testing.TB, client *kgo.Client, topic string, partitions int32, level string) {
	configs := map[string]*string{kafkaconfig.ValueValidation: &level}
	if _, err := kadm.NewClient(client).CreateTopic(t.Context(), partitions, 1, configs, topic); err != nil {
		t.Fatal(err)
	}
}

// onValidatingNode runs a test against a node without ACLs whose topic orders has two validated partitions.
func onValidatingNode(t *testing.T, registryBind, level string, test func(*node)) {
	synctest.Test(t, func(t *testing.T) {
		n := startNode(t, func(c *config.Config) { c.Access.ACLs, c.Registry.Bind = false, registryBind })
		client := must(n.Running().Client())
		defer client.Close()
		createValidated(t, client, "orders", 2, level)
		if registryBind != config.Off {
			n.expect(registryClient, registerOrders, stringSchema, 200)
		}
		synctest.Wait()
		test(n)
	})
}

func batchOf(options batch.Options, values ...[]byte) batch.Batch {
	var all []batch.Record
	for _, value := range values {
		all = append(all, batch.Record{Timestamp: batch.NoTimestamp, Value: value})
	}
	return batch.Build(options, all...)
}

// producing returns a request with one batch for each partition of the topic orders.
func producing(batches ...batch.Batch) *kmsg.ProduceRequest {
	topic := kmsg.ProduceRequestTopic{Topic: "orders"}
	for i, one := range batches {
		topic.Partitions = append(topic.Partitions, kmsg.ProduceRequestTopicPartition{Partition: int32(i), Records: one})
	}
	return &kmsg.ProduceRequest{Version: 12, Acks: -1, TimeoutMillis: 30_000, Topics: []kmsg.ProduceRequestTopic{topic}}
}

func (n *node) produce(r *kmsg.ProduceRequest) []kmsg.ProduceResponseTopicPartition {
	return n.ask(r).(*kmsg.ProduceResponse).Topics[0].Partitions
}

func TestAnInvalidBatchIsRefusedAndTheRestOfItsRequestIsWritten(t *testing.T) {
	for level, invalid := range map[string][]byte{"id": unknownID, "payload": wrongPayload} {
		onValidatingNode(t, httpAddress, level, func(n *node) {
			client := must(n.Running().Client(kgo.TransactionalID("tx")))
			defer client.Close()
			id, epoch, err := client.ProducerID(n.t.Context())
			if err != nil {
				n.t.Fatal(err)
			}
			for i, options := range []batch.Options{
				{}, {Codec: batch.Snappy}, {Producer: &batch.Producer{ID: id + 1}},
				{Producer: &batch.Producer{ID: id, Epoch: epoch}, Transactional: true},
			} {
				request := producing(batchOf(options, validValue, nil, invalid), batchOf(options, validValue, nil))
				request.TransactionID = new("tx")
				got := n.produce(request)
				if protocol.Code(got[0].ErrorCode) != protocol.InvalidRecord || len(got[0].ErrorRecords) != 1 || got[0].ErrorRecords[0].RelativeOffset != 2 ||
					got[1].ErrorCode != 0 || got[1].BaseOffset != int64(2*i) {
					n.t.Errorf("%s, %+v: got %+v", level, options, got)
				}
				request.Topics = producing(batchOf(options, validValue)).Topics
				if got := n.produce(request)[0]; got.ErrorCode != 0 || got.BaseOffset != int64(i) {
					n.t.Errorf("%s, %+v: the corrected batch gets %+v", level, options, got)
				}
			}
		})
	}
}

// A null value needs no validation in the background, so it could overtake the value before it.
func TestValidationKeepsTheOrderOnEveryWayIn(t *testing.T) {
	sent := slices.Repeat([][]byte{validValue, nil}, 20)
	onValidatingNode(t, httpAddress, "payload", func(n *node) {
		var frames []byte
		for _, value := range sent {
			request := producing(batchOf(batch.Options{}, value))
			request.Acks = 0
			frames = append(frames, formatter.AppendRequest(nil, request, 1)...)
		}
		must(n.conn.Write(frames))
		_ = n.conn.Close() // The batches are written although their producer is gone.
		synctest.Wait()

		local := func(value []byte, to kit.Address) any {
			return broker.Produce{Topic: "orders", Records: []broker.Record{{Value: value}}, ReplyTo: to}
		}
		for _, value := range sent {
			n.Running().Broker().Tell(local(value, kit.Address{}))
		}
		refused := must(kit.Ask[broker.Produced](n.t.Context(), n.Running().System(), n.Running().Broker(), func(to kit.Address) any { return local(wrongPayload, to) }))

		tunneled := must(n.Running().Client(kgo.ConsumeTopics("orders")))
		defer tunneled.Close()
		for _, err := range []error{refused.Err, tunneled.ProduceSync(n.t.Context(), &kgo.Record{Topic: "orders", Value: unknownID}).FirstErr()} {
			if !strings.Contains(fmt.Sprint(err), "INVALID_RECORD") {
				n.t.Errorf("got %v", err)
			}
		}
		ctx, cancel := context.WithTimeout(n.t.Context(), patience)
		defer cancel()
		var stored []*kgo.Record
		for len(stored) < 2*len(sent) && ctx.Err() == nil {
			stored = append(stored, tunneled.PollFetches(ctx).Records()...)
		}
		if !slices.EqualFunc(stored, slices.Repeat(sent, 2), func(r *kgo.Record, value []byte) bool { return slices.Equal(r.Value, value) }) {
			n.t.Errorf("the %d stored records differ from those that were sent", len(stored))
		}
	})
}

func TestWithoutARegistryOnlyCopiesPassValidation(t *testing.T) {
	onValidatingNode(t, config.Off, "id", func(n *node) {
		copied := batchOf(batch.Options{}, unknownID)
		copied.SetPlace(0)
		got := n.produce(producing(batchOf(batch.Options{}, validValue), copied))
		if protocol.Code(got[0].ErrorCode) != protocol.InvalidRecord || !strings.Contains(*got[0].ErrorMessage, "registry.bind") || got[1].ErrorCode != 0 {
			n.t.Errorf("got %+v", got)
		}
	})
}

// register adds a version to the value subject of a topic, on the first node.
func register(t testing.TB, cluster *chroniktest.Broker, topic, text string) schema.ID {
	return schema.ID(must(cluster.RegistryClient(t).RegisterSchema(t.Context(), topic+"-value", sr.Schema{Schema: text}, -1, -1)))
}

func TestEveryNodeAcceptsANewSchemaAtOnce(t *testing.T) {
	synctest.Test(t, func(t *testing.T) {
		cluster := chroniktest.Start(t, chroniktest.Nodes(3), chroniktest.SchemaRegistry())
		client := cluster.Client(t, kgo.RecordPartitioner(kgo.RoundRobinPartitioner()), kgo.DefaultProduceTopic("orders"), kgo.ProducerLinger(0))
		createValidated(t, client, "orders", 3, "id")
		if err := client.ProduceSync(t.Context(), kgo.SliceRecord(validValue)).FirstErr(); !strings.Contains(fmt.Sprint(err), "INVALID_RECORD") {
			t.Fatalf("with an empty registry: got %v", err)
		}
		for i := range 20 {
			value := schema.AppendHeader(nil, register(t, cluster, "orders", fmt.Sprintf(`{"type":"record","name":"R","fields":[{"name":"f%d","type":"null","default":null}]}`, i)))
			if err := client.ProduceSync(t.Context(), kgo.SliceRecord(value), kgo.SliceRecord(value), kgo.SliceRecord(value)).FirstErr(); err != nil {
				t.Fatalf("version %d: %v", i+1, err)
			}
		}
	})
}

func TestWithoutAQuorumOfTheRegistryOnlyUnknownIDsAreRetried(t *testing.T) {
	synctest.Test(t, func(t *testing.T) {
		cluster := chroniktest.Start(t, chroniktest.Nodes(3), chroniktest.SchemaRegistry())
		register(t, cluster, "orders", `"string"`)
		n := &node{t: t, conn: must(cluster.Dial(t.Context(), "tcp", cluster.Addrs()[0]))}
		defer n.conn.Close()
		n.ask(&kmsg.CreateTopicsRequest{Version: 7, TimeoutMillis: 30_000, Topics: []kmsg.CreateTopicsRequestTopic{{
			Topic: "orders", NumPartitions: -1, ReplicationFactor: -1,
			ReplicaAssignment: []kmsg.CreateTopicsRequestTopicReplicaAssignment{{Replicas: []int32{1}}},
			Configs:           []kmsg.CreateTopicsRequestTopicConfig{{Name: kafkaconfig.ValueValidation, Value: new("id")}},
		}}})
		synctest.Wait()
		expect := func(value []byte, timeoutMillis int32, want protocol.Code, offset int64) {
			t.Helper()
			request := producing(batchOf(batch.Options{}, value))
			request.TimeoutMillis = timeoutMillis
			if got := n.produce(request)[0]; protocol.Code(got.ErrorCode) != want || got.BaseOffset != offset {
				t.Errorf("got %v at offset %d, want %v at %d", protocol.Code(got.ErrorCode), got.BaseOffset, want, offset)
			}
		}
		expect(validValue, 30_000, protocol.None, 0)
		cluster.Cut(1)
		expect(unknownID, 100, protocol.RequestTimedOut, -1)
		expect(unknownID, 30_000, protocol.NotEnoughReplicas, -1)
		expect(validValue, 30_000, protocol.None, 1)
		cluster.Heal(1)
	})
}
