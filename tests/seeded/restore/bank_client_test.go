package restore

import (
	"cmp"
	"context"
	"encoding/binary"
	"errors"
	"fmt"
	"hash/crc32"
	"net"
	"syscall"
	"time"

	"github.com/twmb/franz-go/pkg/kadm"
	"github.com/twmb/franz-go/pkg/kerr"
	"github.com/twmb/franz-go/pkg/kgo"
	"github.com/twmb/franz-go/pkg/kmsg"
	"github.com/twmb/franz-go/pkg/kversion"
)

const (
	// requestTries bounds the repetitions of a request, which take about five seconds in all.
	requestTries       = 16
	transactionTimeout = time.Minute
	transactionalBatch = 1 << 4 // This is a bit of a batch's attributes.
)

// rawClient builds its own requests. The producer of franz-go would not tell which outcomes
// are unknown, and holds mutexes while it waits, which stops virtual time. One goroutine uses it.
type rawClient struct {
	client  *kgo.Client
	leaders map[topicPartition]int32

	transactionalID *string
	implicit        bool // The broker adds partitions and bumps the epoch of each transaction (KIP-890).
	producerID      int64
	epoch           int16
	sequences       map[topicPartition]int32
}

// connect returns a client of whichever cluster is open to the programs.
func (b *bank) connect(more ...kgo.Opt) *kgo.Client {
	return newBankClient(func(ctx context.Context, network, address string) (net.Conn, error) {
		b.awaitOutage(ctx)
		b.mu.Lock()
		s, open := b.site, isClosed(b.opened)
		b.mu.Unlock()
		if !open {
			return nil, &net.OpError{Op: "dial", Net: network, Err: syscall.ECONNREFUSED}
		}
		conn, err := s.dial(ctx, network, address)
		if err == nil {
			context.AfterFunc(s.ctx, func() { conn.Close() })
		}
		return conn, err
	}, more...)
}

func newBankClient(dial func(context.Context, string, string) (net.Conn, error), more ...kgo.Opt) *kgo.Client {
	client, err := kgo.NewClient(append([]kgo.Opt{
		kgo.SeedBrokers("node-1:9092"), kgo.Dialer(dial), kgo.DisableClientMetrics(), kgo.AlwaysRetryEOF(),
		kgo.MetadataMinAge(10 * time.Millisecond), kgo.RetryBackoffFn(backoffAfter),
	}, more...)...)
	must(err)
	return client
}

func backoffAfter(tries int) time.Duration { return 2 * time.Millisecond << min(tries, 8) }

// rawVersions name topics and not their ids, and choose the protocol of transactions.
func rawVersions(implicit bool) kgo.Opt {
	versions := kversion.Stable()
	versions.SetMaxKeyVersion(int16(kmsg.Fetch), 12)
	for key, first := range map[kmsg.Key]int16{kmsg.Produce: 12, kmsg.EndTxn: 5, kmsg.TxnOffsetCommit: 5} {
		if !implicit {
			first--
		}
		versions.SetMaxKeyVersion(int16(key), first)
	}
	return kgo.MaxVersions(versions)
}

func newRawClient(client *kgo.Client) *rawClient {
	return &rawClient{client: client, leaders: map[topicPartition]int32{}}
}

// persist repeats a request for a while, unless the broker has refused it for good.
func persist(ctx context.Context, request func() error) error {
	for tries := 1; ; tries++ {
		err := request()
		code, refused := errors.AsType[*kerr.Error](err)
		final := refused && !code.Retriable && code != kerr.ConcurrentTransactions
		if err == nil || final || tries == requestTries || !sleep(ctx, backoffAfter(tries)) {
			return err
		}
	}
}

// atLeader repeats a request at the leader of a partition.
func (c *rawClient) atLeader(ctx context.Context, p topicPartition, request func(*kgo.Broker) error) error {
	return persist(ctx, func() error {
		if _, known := c.leaders[p]; !known {
			metadata, err := kmsg.NewPtrMetadataRequest().RequestWith(ctx, c.client)
			if err != nil {
				return err
			}
			for _, t := range metadata.Topics {
				for _, described := range t.Partitions {
					if described.Leader >= 0 {
						c.leaders[topicPartition{*t.Topic, described.Partition}] = described.Leader
					}
				}
			}
		}
		err := error(kerr.LeaderNotAvailable)
		if leader, known := c.leaders[p]; known {
			err = request(c.client.Broker(int(leader)))
		}
		if err != nil {
			delete(c.leaders, p)
			return fmt.Errorf("%s: %w", p, err)
		}
		return nil
	})
}

// initProducer gets a producer id, and aborts the open transaction of the transactional id.
func (c *rawClient) initProducer(ctx context.Context) error {
	return persist(ctx, func() error {
		request := kmsg.NewPtrInitProducerIDRequest()
		request.TransactionalID = c.transactionalID
		request.TransactionTimeoutMillis = int32(transactionTimeout.Milliseconds())
		response, err := request.RequestWith(ctx, c.client)
		if err != nil {
			return err
		}
		c.setProducer(response.ProducerID, response.ProducerEpoch)
		return kerr.ErrorForCode(response.ErrorCode)
	})
}

func (c *rawClient) setProducer(id int64, epoch int16) {
	c.producerID, c.epoch, c.sequences = id, epoch, map[topicPartition]int32{}
}

func (c *rawClient) addPartition(ctx context.Context, p topicPartition) error {
	return persist(ctx, func() error {
		response, err := (&kmsg.AddPartitionsToTxnRequest{
			TransactionalID: *c.transactionalID, ProducerID: c.producerID, ProducerEpoch: c.epoch,
			Topics: []kmsg.AddPartitionsToTxnRequestTopic{{Topic: p.topic, Partitions: []int32{p.index}}},
		}).RequestWith(ctx, c.client)
		if err != nil {
			return err
		}
		return cmp.Or(kerr.ErrorForCode(response.ErrorCode),
			kerr.ErrorForCode(response.Topics[0].Partitions[0].ErrorCode))
	})
}

// produce writes a batch of one record, and returns its offset.
func (c *rawClient) produce(ctx context.Context, p topicPartition, r kmsg.Record) (offset int64, err error) {
	if c.transactionalID != nil && !c.implicit {
		if err := c.addPartition(ctx, p); err != nil {
			return -1, err
		}
	}
	batch := c.batchOf(r, c.sequences[p])
	c.sequences[p]++
	err = c.atLeader(ctx, p, func(leader *kgo.Broker) error {
		response, err := (&kmsg.ProduceRequest{
			TransactionID: c.transactionalID, Acks: -1, TimeoutMillis: 10_000,
			Topics: []kmsg.ProduceRequestTopic{{
				Topic: p.topic, Partitions: []kmsg.ProduceRequestTopicPartition{{Partition: p.index, Records: batch}},
			}},
		}).RequestWith(ctx, leader)
		if err != nil {
			return err
		}
		result := response.Topics[0].Partitions[0]
		offset = result.BaseOffset
		return kerr.ErrorForCode(result.ErrorCode)
	})
	return offset, err
}

func (c *rawClient) batchOf(r kmsg.Record, sequence int32) []byte {
	const lengthEnd, checksumAt, checksumEnd = 12, 17, 21
	r.Length = int32(len(r.AppendTo(nil)) - 1) // A length of zero takes one byte.
	now := time.Now().UnixMilli()
	batch := kmsg.RecordBatch{
		PartitionLeaderEpoch: -1, Magic: 2, FirstTimestamp: now, MaxTimestamp: now, ProducerID: c.producerID,
		ProducerEpoch: c.epoch, FirstSequence: sequence, NumRecords: 1, Records: r.AppendTo(nil),
	}
	if c.transactionalID != nil {
		batch.Attributes = transactionalBatch
	}
	batch.Length = int32(len(batch.AppendTo(nil)) - lengthEnd)
	encoded := batch.AppendTo(nil)
	checksum := crc32.Checksum(encoded[checksumEnd:], crc32.MakeTable(crc32.Castagnoli))
	binary.BigEndian.PutUint32(encoded[checksumAt:], checksum)
	return encoded
}

// commitOffset commits the offset of a group, within the open transaction if the client is transactional.
func (c *rawClient) commitOffset(ctx context.Context, group string, p topicPartition, offset int64) error {
	return persist(ctx, func() error {
		if c.transactionalID == nil {
			var offsets kadm.Offsets
			offsets.AddOffset(p.topic, p.index, offset, -1)
			return kadm.NewClient(c.client).CommitAllOffsets(ctx, group, offsets)
		}
		if !c.implicit {
			added, err := (&kmsg.AddOffsetsToTxnRequest{
				TransactionalID: *c.transactionalID, ProducerID: c.producerID, ProducerEpoch: c.epoch, Group: group,
			}).RequestWith(ctx, c.client)
			if err != nil {
				return err
			} else if added.ErrorCode != 0 {
				return kerr.ErrorForCode(added.ErrorCode)
			}
		}
		response, err := (&kmsg.TxnOffsetCommitRequest{
			TransactionalID: *c.transactionalID, ProducerID: c.producerID, ProducerEpoch: c.epoch, Group: group,
			Generation: -1, Topics: []kmsg.TxnOffsetCommitRequestTopic{{
				Topic: p.topic, Partitions: []kmsg.TxnOffsetCommitRequestTopicPartition{
					{Partition: p.index, Offset: offset, LeaderEpoch: -1},
				},
			}},
		}).RequestWith(ctx, c.client)
		if err != nil {
			return err
		}
		return kerr.ErrorForCode(response.Topics[0].Partitions[0].ErrorCode)
	})
}

func (c *rawClient) endTransaction(ctx context.Context, commit bool) error {
	return persist(ctx, func() error {
		response, err := (&kmsg.EndTxnRequest{
			TransactionalID: *c.transactionalID, ProducerID: c.producerID, ProducerEpoch: c.epoch, Commit: commit,
		}).RequestWith(ctx, c.client)
		if err != nil {
			return err
		}
		if response.ErrorCode == 0 && c.implicit {
			c.setProducer(response.ProducerID, response.ProducerEpoch)
		}
		return kerr.ErrorForCode(response.ErrorCode)
	})
}

// committedOffsets waits for the transactions that have committed offsets of the group.
func (c *rawClient) committedOffsets(ctx context.Context, group string) (map[topicPartition]int64, error) {
	offsets := map[topicPartition]int64{}
	return offsets, persist(ctx, func() error {
		fetched, err := kadm.NewClient(c.client).FetchOffsets(kadm.RequireStable(ctx), group)
		if errors.Is(err, kerr.GroupIDNotFound) {
			return nil
		}
		fetched.Each(func(o kadm.OffsetResponse) { offsets[topicPartition{o.Topic, o.Partition}] = max(o.At, 0) })
		return cmp.Or(err, fetched.Error())
	})
}

// fetched is what a read_committed consumer gets from one request.
type fetched struct {
	records   []*kgo.Record
	next, end int64 // The end is the high watermark.
}

// fetch waits for records only if it is told to.
func (c *rawClient) fetch(ctx context.Context, p topicPartition, offset int64, wait time.Duration,
) (result fetched, err error) {
	err = c.atLeader(ctx, p, func(leader *kgo.Broker) error {
		wanted := kmsg.NewFetchRequestTopicPartition()
		wanted.Partition, wanted.FetchOffset, wanted.PartitionMaxBytes = p.index, offset, 1<<20
		request := kmsg.NewPtrFetchRequest()
		request.IsolationLevel, request.MinBytes, request.MaxWaitMillis = 1, 1, int32(wait.Milliseconds())
		request.Topics = []kmsg.FetchRequestTopic{
			{Topic: p.topic, Partitions: []kmsg.FetchRequestTopicPartition{wanted}},
		}
		response, err := request.RequestWith(ctx, leader)
		if err != nil {
			return err
		} else if response.ErrorCode != 0 {
			return kerr.ErrorForCode(response.ErrorCode)
		}
		options := kgo.ProcessFetchPartitionOpts{Offset: offset, IsolationLevel: kgo.ReadCommitted()}
		got, next := kgo.ProcessFetchPartition(options, &response.Topics[0].Partitions[0], decompressor, nil)
		result = fetched{got.Records, next, got.HighWatermark}
		return got.Err
	})
	return result, err
}

// readAll returns the committed records of a partition. It waits for the transactions that are open.
func (c *rawClient) readAll(ctx context.Context, p topicPartition) (records []*kgo.Record, err error) {
	got, err := c.fetch(ctx, p, 0, 0)
	for end := got.end; err == nil; got, err = c.fetch(ctx, p, got.next, time.Second) {
		if records = append(records, got.records...); got.next >= end {
			return records, nil
		}
	}
	return nil, fmt.Errorf("read up to the high watermark: %w", err)
}
