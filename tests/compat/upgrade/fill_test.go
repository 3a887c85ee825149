package upgrade

import (
	"bytes"
	"context"
	"errors"
	"fmt"
	"net/http"
	"os"
	"path/filepath"
	"strings"
	"time"

	"github.com/twmb/franz-go/pkg/kadm"
	"github.com/twmb/franz-go/pkg/kerr"
	"github.com/twmb/franz-go/pkg/kgo"
	"github.com/twmb/franz-go/pkg/kmsg"

	"github.com/chronik-go/chronik/actors/ops/backup/jobs"
	"github.com/chronik-go/chronik/tests/harness/lab"
	"github.com/chronik-go/chronik/tests/harness/node"
	"github.com/chronik-go/chronik/tests/harness/topics"
)

// largeBytes is more than placed, the share from which on nodes write a batch once, to its segment.
const largeBytes, placed = 100_000, "65536"

// kept makes a topic that does not lose records to their age.
func kept(more ...string) map[string]string {
	configs := map[string]string{"retention.ms": "-1"}
	for i := 0; i < len(more); i += 2 {
		configs[more[i]] = more[i+1]
	}
	return configs
}

// checkpointed is a number of changes after which a node writes a checkpoint of a partition, or of the metadata,
// when it stops. With that many, a stopped node has the state in checkpoints, and a killed one in its write-ahead
// log.
const checkpointed = 70

// filler writes something of each kind that a cluster stores.
type filler struct {
	ctx      context.Context // of the present step
	cluster  *lab.Cluster
	dir      string // has the configuration files, the data directories and the bucket
	endpoint endpoint
	client   *kgo.Client
	restart  func(env ...string) // stops all nodes and starts them again, with further settings
}

func (f *filler) fill(ctx context.Context) error {
	return f.run(ctx,
		f.addPlain, f.addCompacted, f.addTiered, f.addSorted, f.awaitCleanup, f.addBackup, f.addUnsorted,
		f.addUploaded, f.addDeleted, f.addCompressed, f.addOffsets, f.addTransactions, f.addConfigs, f.addACLs,
		f.addQuotas, f.addUsers, f.addRoles, f.addSchemas, f.addEvents, f.addLarge, f.addSettings, f.addJoinedNode,
		f.addMembers, // Members come late, because their sessions must not expire before the nodes end.
		f.addBackup)
}

// run gives each step its own deadline.
func (f *filler) run(ctx context.Context, steps ...func() error) error {
	for _, step := range steps {
		var cancel context.CancelFunc
		f.ctx, cancel = context.WithTimeout(ctx, node.Deadline)
		err := step()
		if cancel(); err != nil {
			return err
		}
	}
	return nil
}

// until repeats a step until it succeeds.
func (f *filler) until(what string, step func() error) error {
	if err := lab.Poll(f.ctx, node.Deadline, func(context.Context) error { return step() }); err != nil {
		return fmt.Errorf("%s: %w", what, err)
	}
	return nil
}

// command runs a command line against node 1.
func (f *filler) command(line string) error {
	if output, err := f.cluster.Node(1).Command(strings.Fields(line)...); err != nil {
		return fmt.Errorf("%s: %w: %s", line, err, output)
	}
	return nil
}

func (f *filler) addBackup() error {
	f.cluster.AwaitInSync(node.Deadline, compacted, halfSorted)
	_, err := runJob[jobs.Written](f.ctx, f.endpoint, http.MethodPost, "/admin/backup", nil)
	return err
}

func (f *filler) create(name string, partitions int32, replicas int16, configs map[string]string) error {
	replicas = min(replicas, int16(len(f.cluster.Members())))
	return f.until("create "+name, func() error {
		err := topics.CreateReplicated(f.ctx, f.client, name, partitions, replicas, configs)
		if errors.Is(err, kerr.TopicAlreadyExists) { // An attempt that timed out has made it.
			return nil
		}
		return err
	})
}

// write writes records one by one, so that each has a batch of its own.
func (f *filler) write(client *kgo.Client, topic string, partitions int32, keys, records int) error {
	for i := range records {
		record := &kgo.Record{
			Topic: topic, Partition: int32(i) % partitions, Key: fmt.Appendf(nil, "key %d", i%keys),
			Value:   bytes.Repeat(fmt.Appendf(nil, "%d of %s. ", i, topic), 8),
			Headers: []kgo.RecordHeader{{Key: "number", Value: fmt.Append(nil, i)}},
		}
		if err := client.ProduceSync(f.ctx, record).FirstErr(); err != nil {
			return fmt.Errorf("write to %s: %w", topic, err)
		}
	}
	return nil
}

func (f *filler) addPlain() error {
	for replicas, name := range map[int16]string{1: "single", 2: "pairs", 3: "copied"} {
		if err := f.create(name, 2, replicas, kept("internal.segment.bytes", "4096")); err != nil {
			return err
		}
		if err := f.write(f.client, name, 2, 10, 60); err != nil {
			return err
		}
	}
	_, err := topics.DeleteRecords(f.ctx, f.client, "copied", 1, 17)
	return err
}

// These are the names of the compacted topic and of the topic with tiered storage.
const compacted, tiered = "compacted", "tiered"

func (f *filler) addCompacted() error {
	err := f.create(compacted, 1, 3,
		kept("cleanup.policy", "compact", "internal.segment.bytes", "2048", "min.cleanable.dirty.ratio", "0.01"))
	if err != nil {
		return err
	}
	return f.write(f.client, compacted, 1, 7, 120)
}

// addTiered returns when the first records of a topic, with an aborted and a committed transaction among them, are
// in the bucket and no longer in the local log.
func (f *filler) addTiered() error {
	err := f.create(tiered, 1, 3,
		kept("remote.storage.enable", "true", "local.retention.bytes", "1", "internal.segment.bytes", "4096"))
	if err != nil {
		return err
	}
	err = errors.Join(f.transact("tiered aborted", tiered, kgo.TryAbort),
		f.transact("tiered committed", tiered, kgo.TryCommit), f.write(f.client, tiered, 1, 10, checkpointed))
	if err != nil {
		return err
	}
	return f.until("local retention", func() error {
		local, err := topics.Offsets(f.ctx, f.client, tiered, 1, earliestLocal)
		if err == nil && local[0] < 50 {
			err = fmt.Errorf("the local log starts at %d", local[0])
		}
		return err
	})
}

// awaitCleanup returns when every node has compacted the compacted topic and removed the first segment of the
// tiered one. Both wait for a checkpoint, which the stop of a node writes.
func (f *filler) awaitCleanup() error {
	f.restart(earlyCheckpoints()...)
	return f.until("compaction and removal", func() error {
		for _, n := range f.cluster.Members() {
			if _, err := os.Stat(filepath.Join(n.Data, "topics", compacted+"-0", "chronik-compaction")); err != nil {
				return err
			}
			if _, err := os.Stat(filepath.Join(n.Data, "topics", tiered+"-0", firstSegment)); err == nil {
				return fmt.Errorf("node %d has the first segment of the tiered topic", n.ID)
			}
		}
		return nil
	})
}

const firstSegment = "00000000000000000000.log"

// addUploaded adds records to the tiered topic that are in both tiers, and some in the open segment that are only
// local.
func (f *filler) addUploaded() error {
	if err := topics.Configure(f.ctx, f.client, tiered, "local.retention.bytes", "-2"); err != nil {
		return err
	}
	return f.write(f.client, tiered, 1, 10, 50)
}

// addCompressed writes a batch of several records with each codec.
func (f *filler) addCompressed() error {
	const name = "zipped"
	if err := f.create(name, 1, 3, kept()); err != nil {
		return err
	}
	for _, codec := range []kgo.CompressionCodec{
		kgo.GzipCompression(), kgo.SnappyCompression(), kgo.Lz4Compression(), kgo.ZstdCompression(),
	} {
		client, err := f.endpoint.connect(kgo.ProducerBatchCompression(codec))
		if err != nil {
			return err
		}
		var records []*kgo.Record
		for i := range 20 {
			records = append(records, &kgo.Record{Topic: name, Value: bytes.Repeat(fmt.Append(nil, i), 100)})
		}
		err = client.ProduceSync(f.ctx, records...).FirstErr()
		client.Close()
		if err != nil {
			return err
		}
	}
	return nil
}

func (f *filler) configure(kind kmsg.ConfigResourceType, name, key, value string) error {
	config := kmsg.NewIncrementalAlterConfigsRequestResourceConfig()
	config.Name, config.Value = key, &value
	resource := kmsg.NewIncrementalAlterConfigsRequestResource()
	resource.ResourceType, resource.ResourceName = kind, name
	resource.Configs = append(resource.Configs, config)
	request := kmsg.NewPtrIncrementalAlterConfigsRequest()
	request.Resources = append(request.Resources, resource)
	answer, err := request.RequestWith(f.ctx, f.client)
	if err != nil {
		return err
	}
	return kerr.ErrorForCode(answer.Resources[0].ErrorCode)
}

// addDeleted leaves a topic that has the name of one that was deleted.
func (f *filler) addDeleted() error {
	const again = "again"
	for _, name := range []string{"gone", again} {
		if err := f.addShort(name, 2); err != nil {
			return err
		}
		if err := topics.Delete(f.ctx, f.client, name); err != nil {
			return err
		}
	}
	return f.addShort(again, 1)
}

// addShort takes a client of its own: those that knew a topic before go on to ask for that one.
func (f *filler) addShort(name string, partitions int32) error {
	if err := f.create(name, partitions, 3, kept()); err != nil {
		return err
	}
	client, err := f.endpoint.connect()
	if err != nil {
		return err
	}
	defer client.Close()
	return f.write(client, name, partitions, 10, 10)
}

// addTransactions leaves one transaction that was committed, one that was aborted, and one that is open. Each has
// records and an offset.
func (f *filler) addTransactions() error {
	if err := f.create(booked, 1, 3, kept()); err != nil {
		return err
	}
	if err := f.write(f.client, booked, 1, 10, checkpointed); err != nil {
		return err
	}
	for range checkpointed / 3 { // Each of them is at least three changes of the transaction log.
		if err := f.transact("repeated", booked, kgo.TryCommit); err != nil {
			return err
		}
	}
	err := errors.Join(f.transact("committed", booked, kgo.TryCommit), f.transact("aborted", booked, kgo.TryAbort))
	if err != nil {
		return err
	}
	client, err := f.begin(openTransaction, booked)
	if err == nil {
		client.Close()
	}
	return err
}

// booked is the topic with the open transaction, and openTransaction its transactional id.
const booked, openTransaction = "booked", "open"

func (f *filler) transact(id, topic string, end kgo.TransactionEndTry) error {
	client, err := f.begin(id, topic)
	if err != nil {
		return err
	}
	defer client.Close()
	return client.EndTransaction(f.ctx, end)
}

// begin returns a client with an open transaction.
func (f *filler) begin(id, topic string) (*kgo.Client, error) {
	client, err := f.endpoint.connect(kgo.TransactionalID(id), kgo.TransactionTimeout(15*time.Minute))
	if err != nil {
		return nil, err
	}
	err = errors.Join(client.BeginTransaction(), f.write(client, topic, 1, 10, 4), f.commitWithin(client, id))
	if err != nil {
		client.Close()
		return nil, fmt.Errorf("transaction %s: %w", id, err)
	}
	return client, nil
}

// commitWithin commits offsets within a transaction.
func (f *filler) commitWithin(client *kgo.Client, id string) error {
	producer, epoch, err := client.ProducerID(f.ctx)
	if err != nil {
		return err
	}
	group := "of " + id
	add := kmsg.NewPtrAddOffsetsToTxnRequest()
	add.TransactionalID, add.ProducerID, add.ProducerEpoch, add.Group = id, producer, epoch, group
	added, err := add.RequestWith(f.ctx, client)
	if err != nil {
		return err
	}
	if err := kerr.ErrorForCode(added.ErrorCode); err != nil {
		return err
	}
	partition := kmsg.NewTxnOffsetCommitRequestTopicPartition()
	partition.Offset = 5
	text := ""
	partition.Metadata = &text
	topic := kmsg.NewTxnOffsetCommitRequestTopic()
	if topic.TopicID, err = f.topicID("single"); err != nil {
		return err
	}
	topic.Topic, topic.Partitions = "single", []kmsg.TxnOffsetCommitRequestTopicPartition{partition}
	commit := kmsg.NewPtrTxnOffsetCommitRequest()
	commit.TransactionalID, commit.ProducerID, commit.ProducerEpoch, commit.Group = id, producer, epoch, group
	commit.Generation, commit.Topics = -1, []kmsg.TxnOffsetCommitRequestTopic{topic}
	committed, err := commit.RequestWith(f.ctx, client)
	if err != nil {
		return err
	}
	return kerr.ErrorForCode(committed.Topics[0].Partitions[0].ErrorCode)
}

func (f *filler) topicID(name string) ([16]byte, error) {
	details, err := kadm.NewClient(f.client).ListTopics(f.ctx, name)
	return details[name].ID, errors.Join(err, details.Error())
}

// metricsSubscription is the name of a subscription to the metrics of clients.
const metricsSubscription = "subscription"

// addConfigs adds configs of all brokers and of client metrics.
func (f *filler) addConfigs() error {
	for i := range checkpointed {
		err := f.configure(kmsg.ConfigResourceTypeBroker, "", "message.max.bytes", fmt.Sprint(2_000_000+i))
		if err != nil {
			return err
		}
	}
	return f.configure(kmsg.ConfigResourceTypeClientMetrics, metricsSubscription, "interval.ms", "60000")
}

// addLarge comes after the restart, so that after a kill the log refers to what lies in segments, and has several files.
func (f *filler) addLarge() error {
	if err := f.create("middle", 1, 3, kept()); err != nil {
		return err
	}
	for i := range 50 {
		record := &kgo.Record{Topic: "middle", Value: bytes.Repeat(fmt.Appendf(nil, "%9d", i), largeBytes/18)}
		if err := f.client.ProduceSync(f.ctx, record).FirstErr(); err != nil {
			return err
		}
	}
	if err := f.create("large", 1, 3, kept()); err != nil {
		return err
	}
	for i := range 5 {
		record := &kgo.Record{Topic: "large", Value: bytes.Repeat(fmt.Appendf(nil, "%9d", i), largeBytes/9)}
		if err := f.client.ProduceSync(f.ctx, record).FirstErr(); err != nil {
			return err
		}
	}
	return f.write(f.client, "large", 1, 3, 3)
}
