package embedding

import (
	"bytes"
	"cmp"
	"context"
	"errors"
	"fmt"
	"reflect"
	"slices"
	"sync/atomic"
	"testing"
	"testing/synctest"
	"time"

	"github.com/twmb/franz-go/pkg/kadm"
	"github.com/twmb/franz-go/pkg/kerr"
	"github.com/twmb/franz-go/pkg/kgo"
	"github.com/twmb/franz-go/pkg/kmsg"

	"github.com/chronik-go/chronik/actors/broker"
	"github.com/chronik-go/chronik/actors/config"
	"github.com/chronik-go/chronik/actors/kit"
	"github.com/chronik-go/chronik/actors/memnet"
	"github.com/chronik-go/chronik/internal/slogbridge"
	"github.com/chronik-go/chronik/protocol"
	"github.com/chronik-go/chronik/storage/vfs"
)

func configure(change func(*config.Config)) broker.Option {
	return func(o *broker.Options) { change(&o.Config) }
}

// spawnNode returns a program whose node is still starting.
func spawnNode(t *testing.T, network *memnet.Network, id, nodes int, disk vfs.FS, options ...broker.Option) *program {
	p := newProgram(t, network)
	p.kafka = p.system.Root.Spawn(broker.Props(nodeSettings(id, nodes), append([]broker.Option{
		broker.WithNetwork(network.Host(fmt.Sprintf("node-%d", id))), broker.WithFileSystem(disk),
		broker.WithLogger(slogbridge.Logger(p.system.Logger())),
	}, options...)...))
	return p
}

// readTopic returns the committed records of a topic, as franz-go reads them.
func (p *program) readTopic(topic string, options ...kgo.Opt) (records []*kgo.Record) {
	client := p.client(append(options, kgo.ConsumeTopics(topic), kgo.FetchIsolationLevel(kgo.ReadCommitted()))...)
	defer client.Close()
	ctx, cancel := context.WithTimeout(p.t.Context(), 6*time.Second)
	defer cancel()
	for {
		fetches := client.PollFetches(ctx)
		if ctx.Err() != nil {
			return records
		}
		must(p.t, fetches.Err())
		records = append(records, fetches.Records()...)
	}
}

// placeTopic creates a topic whose partition i has its only replica on nodes[i].
func (p *program) placeTopic(name string, nodes ...int32) {
	topic := kmsg.CreateTopicsRequestTopic{Topic: name, NumPartitions: -1, ReplicationFactor: -1}
	for i, node := range nodes {
		topic.ReplicaAssignment = append(topic.ReplicaAssignment,
			kmsg.CreateTopicsRequestTopicReplicaAssignment{Partition: int32(i), Replicas: []int32{node}})
	}
	request := kmsg.CreateTopicsRequest{Topics: []kmsg.CreateTopicsRequestTopic{topic}, TimeoutMillis: 10_000}
	response, err := request.RequestWith(p.t.Context(), p.client())
	must(p.t, err)
	must(p.t, kerr.ErrorForCode(response.Topics[0].ErrorCode))
}

func expectCode(t *testing.T, err error, want protocol.Code) {
	t.Helper()
	if protocol.CodeOf(err) != want || errors.Is(err, broker.ErrTimeout) {
		t.Errorf("got the error %v, want %v", err, want)
	}
}

func TestKeysGoToThePartitionsOfTheJavaClient(t *testing.T) {
	synctest.Test(t, func(t *testing.T) {
		p := startCluster(t, 1)[0]
		p.createTopic("orders", 23)
		// These are the results of BuiltInPartitioner.partitionForKey(key, 23) in kafka-clients 4.4.0.
		for key, want := range map[string]int32{
			"": 7, "a": 21, "ab": 10, "abc": 9, "abcd": 21, "order-17": 21, "customer-4711": 3,
			"äöü": 22, "日本語": 0, "€": 15, "a-little-bit-longer-string": 4,
		} {
			if sent := p.sendAll(broker.Send{Topic: "orders", Key: []byte(key)})[0]; sent.Partition != want {
				t.Errorf("key %q: got %+v, want partition %d", key, sent, want)
			}
		}
	})
}

func TestRecordsSentBetweenSpawnAndStopAreStored(t *testing.T) {
	synctest.Test(t, func(t *testing.T) {
		network, disk := memnet.New(), vfs.NewMem()
		for i, stop := range []func(*program) error{
			func(p *program) error { return p.system.Root.StopFuture(p.kafka).Wait() },
			func(p *program) error { return p.system.Root.PoisonFuture(p.kafka).Wait() },
			func(p *program) error { return ask[broker.Stopped](p, p.kafka, broker.Stop{}).Err },
		} {
			p := spawnNode(t, network, 1, 1, disk)
			for n := range 100 {
				p.system.Root.Send(p.kafka, broker.Send{Topic: "orders", Key: []byte("k"), Value: fmt.Append(nil, 100*i+n)})
			}
			must(t, stop(p))
		}
		var got collector
		spawnNode(t, network, 1, 1, disk).group(billing, got.handle)
		got.expectNumbers(t, 0, 300)
	})
}

// codecRecorder notes the codec of the last batch that franz-go has decompressed. The decompressor runs
// outside the synctest bubble, because its zstd coder has channels and a finalizer.
type codecRecorder struct {
	last  atomic.Int32
	calls chan func(kgo.Decompressor)
	done  chan struct{}
}

func newCodecRecorder(t *testing.T) *codecRecorder {
	r := &codecRecorder{calls: make(chan func(kgo.Decompressor)), done: make(chan struct{})}
	t.Cleanup(func() { close(r.calls) })
	go func() {
		for call := range r.calls {
			call(kgo.DefaultDecompressor())
			r.done <- struct{}{}
		}
	}()
	return r
}

func (r *codecRecorder) Decompress(data []byte, codec kgo.CompressionCodecType) (plain []byte, err error) {
	r.last.Store(int32(codec))
	r.calls <- func(d kgo.Decompressor) { plain, err = d.Decompress(data, codec) }
	<-r.done
	return plain, err
}

func TestRecordsArriveUnchangedWithEachCompression(t *testing.T) {
	for codec, name := range []string{"none", "gzip", "snappy", "lz4", "zstd"} {
		recorder := newCodecRecorder(t)
		synctest.Test(t, func(t *testing.T) {
			p := startCluster(t, 1, broker.WithProducer(broker.ProducerOptions{Compression: name}))[0]
			p.createTopic("orders", 1)
			now := time.Now()
			records := []broker.Send{
				{Topic: "orders"},
				{Topic: "orders", Key: []byte{}, Value: []byte{}, Timestamp: now.Add(-time.Hour)},
				{Topic: "orders", Headers: []broker.Header{{Key: "a", Value: []byte("1")}, {Key: "a"}, {Value: []byte{}}}},
				{Topic: "orders", Key: []byte("k"), Value: bytes.Repeat([]byte("v"), 70_000), Timestamp: now.Add(time.Minute)},
			}
			p.sendAll(records...)
			var got collector
			p.group(billing, got.handle)
			theirs, ours := p.readTopic("orders", kgo.WithDecompressor(recorder)), got.all()
			if len(theirs) != 4 || len(ours) != 4 || recorder.last.Load() != int32(codec) {
				t.Fatalf("%s: got %d and %d records with codec %d", name, len(theirs), len(ours), recorder.last.Load())
			}
			fields := func(key, value []byte, at time.Time, headers ...broker.Header) []any {
				return []any{key, value, at.UnixMilli(), append([]broker.Header{}, headers...)}
			}
			for i, r := range records {
				var headers []broker.Header
				for _, header := range theirs[i].Headers {
					headers = append(headers, broker.Header(header))
				}
				want := fields(r.Key, r.Value, cmp.Or(r.Timestamp, now), r.Headers...)
				if r := theirs[i]; !reflect.DeepEqual(fields(r.Key, r.Value, r.Timestamp, headers...), want) {
					t.Errorf("%s: franz-go reads record %d as %.200s", name, i, fmt.Sprint(r))
				}
				if r := ours[i]; !reflect.DeepEqual(fields(r.Key, r.Value, r.Timestamp, r.Headers...), want) {
					t.Errorf("%s: the group reads record %d as %.200s", name, i, fmt.Sprint(r))
				}
			}
		})
	}
}

func TestRecordsShareRequests(t *testing.T) {
	synctest.Test(t, func(t *testing.T) {
		server := startCluster(t, 1)[0]
		server.createTopic("orders", 6)
		p, wire := connectRemote(server, broker.RemoteOptions{})
		p.sendNumbers("orders", 0, 50)
		wire.requests[kmsg.Produce].Store(0)
		p.sendNumbers("orders", 50, 5000)
		if n := wire.requests[kmsg.Produce].Load(); n < 1 || n > 3 {
			t.Errorf("got %d Produce requests, want at most two at once and one for all other records", n)
		}
	})
}

func TestOfflinePartitionFillsOnlyItsShareOfTheBuffer(t *testing.T) {
	synctest.Test(t, func(t *testing.T) {
		options := broker.ProducerOptions{BufferBytes: 100_000, Timeout: 20 * time.Second}
		p := startCluster(t, 3, broker.WithProducer(options))[0]
		p.placeTopic("orders", 2, 3)
		online := broker.Send{Topic: "orders", Partition: new(int32(0)), Value: make([]byte, 1000)}
		offline := broker.Send{Topic: "orders", Partition: new(int32(1)), Value: online.Value}
		must(t, p.sendAll(offline)[0].Err)
		p.network.Host("node-3").Cut()
		begun, replies := time.Now(), make(chan []broker.Sent, 1)
		go func() { replies <- p.sendAll(slices.Repeat([]broker.Send{offline}, 200)...) }()
		for range 15 {
			time.Sleep(time.Second)
			for _, sent := range p.sendAll(slices.Repeat([]broker.Send{online}, 20)...) {
				must(t, sent.Err)
			}
		}
		if took := time.Since(begun); took > 16*time.Second {
			t.Errorf("the online partition took %v, want 15s", took)
		}
		for i, sent := range <-replies {
			if i < 40 && !errors.Is(sent.Err, broker.ErrTimeout) || i >= 50 && !errors.Is(sent.Err, broker.ErrBufferFull) {
				t.Fatalf("record %d: got %+v, want timeouts for half of the buffer, and then a full buffer", i, sent)
			}
		}
		if took := time.Since(begun); took < options.Timeout || took > options.Timeout+12*time.Second {
			t.Errorf("the records timed out after %v, want %v and at most one request more", took, options.Timeout)
		}
		p.network.Host("node-3").Heal()
		must(t, p.sendAll(offline)[0].Err)
	})
}

func TestInvalidRecordFailsAlone(t *testing.T) {
	synctest.Test(t, func(t *testing.T) {
		p := startCluster(t, 1, configure(func(c *config.Config) { c.Topics.AutoCreate = false }))[0]
		p.createTopic("orders", 1, "cleanup.policy=compact", "max.message.bytes=5000", "message.timestamp.after.max.ms=1000")
		key := []byte("k")
		invalid := []struct {
			broker.Send
			want protocol.Code
		}{
			{broker.Send{Topic: "orders"}, protocol.InvalidRecord},
			{broker.Send{Topic: "orders", Key: key, Value: make([]byte, 6000)}, protocol.MessageTooLarge},
			{broker.Send{Topic: "orders", Key: key, Value: make([]byte, 2<<20)}, protocol.MessageTooLarge},
			{broker.Send{Topic: "orders", Key: key, Timestamp: time.Now().Add(time.Hour)}, protocol.InvalidTimestamp},
			{broker.Send{Topic: "orders", Key: key, Partition: new(int32(1))}, protocol.UnknownTopicOrPartition},
			{broker.Send{Topic: "missing"}, protocol.UnknownTopicOrPartition},
			{broker.Send{Topic: "two words"}, protocol.InvalidTopicException},
			{broker.Send{}, protocol.InvalidTopicException},
		}
		var records []broker.Send
		for i, one := range invalid {
			records = append(records, one.Send, broker.Send{Topic: "orders", Key: key, Value: fmt.Append(nil, i), Token: uint64(i)})
		}
		replies := p.sendAll(records...)
		for i, one := range invalid {
			expectCode(t, replies[2*i].Err, one.want)
			if got, want := replies[2*i+1], (broker.Sent{Token: uint64(i), Offset: int64(i)}); got != want {
				t.Errorf("got %+v, want %+v", got, want)
			}
		}
		p.createTopic("missing", 1)
		p.sendNumbers("missing", 0, 1)
	})
}

func TestClientsOutliveARestartOfTheNode(t *testing.T) {
	synctest.Test(t, func(t *testing.T) {
		faults := new(kit.Faults)
		p := startCluster(t, 1, broker.WithFaults(faults))[0]
		p.createTopic("orders", 3)
		var got collector
		p.group(billing, got.handle)
		admin := p.admin()
		for i := range 3 {
			p.sendNumbers("orders", 100*i, 100*(i+1))
			_, err := faults.Add(kit.Fault{Path: "**/broker", Message: "broker.Await"})
			must(t, err)
			if ask[broker.Ready](p, p.kafka, broker.Await{}).Err == nil {
				t.Fatal("the node has not failed")
			}
			topics, err := admin.ListTopics(t.Context())
			if must(t, err); !topics.Has("orders") {
				t.Errorf("got the topics %v", topics.Names())
			}
			time.Sleep(6 * time.Second) // franz-go caches metadata for 5 s
		}
		p.sendNumbers("orders", 300, 400)
		got.expectNumbers(t, 0, 400)
	})
}

func TestACLsApplyToThePrincipalAtEveryNode(t *testing.T) {
	synctest.Test(t, func(t *testing.T) {
		programs := startCluster(t, 3, func(o *broker.Options) {
			o.Config.Access.ACLs, o.Config.Access.SuperUsers = true, "User:admin"
			broker.WithPrincipal([]string{"User:admin", "User:app", ""}[o.Config.NodeID-1])(o)
		})
		admin, app, anonymous := programs[0], programs[1], programs[2]
		admin.placeTopic("orders", 1, 2, 3)
		allow := func(acl *kadm.ACLBuilder, operation kadm.ACLOperation) {
			acl.Allow("User:app").Operations(operation).ResourcePatternType(kadm.ACLPatternLiteral)
			results, err := admin.admin().CreateACLs(t.Context(), acl)
			must(t, err)
			must(t, results[0].Err)
			time.Sleep(time.Second)
		}
		// With these two ACLs the producer gets its id and the metadata, so each leader has to refuse.
		allow(kadm.NewACLs().Topics("other"), kadm.OpWrite)
		allow(kadm.NewACLs().Topics("orders"), kadm.OpRead)
		for partition := range int32(3) {
			sent := app.sendAll(broker.Send{Topic: "orders", Partition: &partition})[0]
			expectCode(t, sent.Err, protocol.TopicAuthorizationFailed)
		}
		var got collector
		expectCode(t, ask[broker.Ready](app, app.group(billing, got.handle), broker.Await{}).Err, protocol.GroupAuthorizationFailed)
		if _, err := app.admin().DeleteTopic(t.Context(), "orders"); !errors.Is(err, kerr.TopicAuthorizationFailed) {
			t.Errorf("deleting the topic: got %v, want a refusal", err)
		}
		allow(kadm.NewACLs().Topics("orders"), kadm.OpWrite)
		allow(kadm.NewACLs().Groups("billing"), kadm.OpRead)
		expectCode(t, anonymous.sendAll(broker.Send{Topic: "orders"})[0].Err, protocol.TopicAuthorizationFailed)
		app.sendNumbers("orders", 0, 100)
		got.expectNumbers(t, 0, 100)
	})
}
