package integrity

import (
	"bytes"
	"slices"
	"time"

	"github.com/twmb/franz-go/pkg/kmsg"

	"github.com/chronik-go/chronik/protocol/batch"
)

const (
	offsetsTopic      = "__consumer_offsets"
	transactionsTopic = "__transaction_state"
	transactionalID   = "writer"
	shareGroup        = "workers"
	// All groups stand at this offset of the topic plain.
	groupOffset = 5
)

// The offsets of these groups lie in a segment, in a kept file, in a needed file and in the newest file.
var groups = []string{"sorted-group", "kept-group", "needed-group", "newest-group"}

func (c *cluster) createInternalTopics() {
	for kind := range int8(2) {
		ask(c, "", &kmsg.FindCoordinatorRequest{Version: 1, CoordinatorKey: "any", CoordinatorType: kind},
			func(r *kmsg.FindCoordinatorResponse) int16 { return r.ErrorCode })
	}
}

func (c *cluster) commit(group string, offset int64) {
	ask(c, offsetsTopic, &kmsg.OffsetCommitRequest{
		Version: 5, Group: group, Generation: -1, Topics: []kmsg.OffsetCommitRequestTopic{
			{Topic: plain, Partitions: []kmsg.OffsetCommitRequestTopicPartition{{Offset: offset}}},
		},
	}, func(r *kmsg.OffsetCommitResponse) int16 { return r.Topics[0].Partitions[0].ErrorCode })
	c.record(offsetsTopic)
}

// expectOffsets checks the committed offsets. A group whose commit is lost may have gone back.
func (c *cluster) expectOffsets(lost ...stored) {
	c.t.Helper()
	for _, group := range groups {
		got := ask(c, offsetsTopic, &kmsg.OffsetFetchRequest{
			Version: 1, Group: group, Topics: []kmsg.OffsetFetchRequestTopic{{Topic: plain, Partitions: []int32{0}}},
		}, func(r *kmsg.OffsetFetchResponse) int16 {
			return r.Topics[0].Partitions[0].ErrorCode
		}).Topics[0].Partitions[0].Offset
		if got > groupOffset || got < groupOffset && !mentions(lost, group) {
			c.t.Fatalf("%s has the offset %d, want %d", group, got, groupOffset)
		}
	}
}

func mentions(batches []stored, text string) bool {
	return slices.ContainsFunc(batches, func(b stored) bool { return bytes.Contains(b.Batch, []byte(text)) })
}

func (c *cluster) createShareState() {
	ask(c, offsetsTopic, &kmsg.AlterShareGroupOffsetsRequest{
		GroupID: shareGroup, Topics: []kmsg.AlterShareGroupOffsetsRequestTopic{{
			Topic: plain, Partitions: []kmsg.AlterShareGroupOffsetsRequestTopicPartition{{StartOffset: groupOffset}},
		}},
	}, func(r *kmsg.AlterShareGroupOffsetsResponse) int16 { return r.ErrorCode })
	c.record(offsetsTopic)
}

func (c *cluster) expectShareState() {
	c.t.Helper()
	got := ask(c, offsetsTopic, &kmsg.DescribeShareGroupOffsetsRequest{
		Groups: []kmsg.DescribeShareGroupOffsetsRequestGroup{{
			GroupID: shareGroup,
			Topics:  []kmsg.DescribeShareGroupOffsetsRequestGroupTopic{{Topic: plain, Partitions: []int32{0}}},
		}},
	}, func(r *kmsg.DescribeShareGroupOffsetsResponse) int16 {
		if code := r.Groups[0].ErrorCode; code != 0 {
			return code
		}
		return r.Groups[0].Topics[0].Partitions[0].ErrorCode
	}).Groups[0].Topics[0].Partitions[0].StartOffset
	if got != groupOffset {
		c.t.Fatalf("the share group starts at offset %d, want %d", got, groupOffset)
	}
}

// transact writes a transaction with one batch.
func (c *cluster) transact(commit bool) {
	producer := ask(c, transactionsTopic,
		&kmsg.InitProducerIDRequest{TransactionalID: new(transactionalID), TransactionTimeoutMillis: 60_000},
		func(r *kmsg.InitProducerIDResponse) int16 { return r.ErrorCode })
	id, epoch := producer.ProducerID, producer.ProducerEpoch
	ask(c, transactionsTopic, &kmsg.AddPartitionsToTxnRequest{
		TransactionalID: transactionalID, ProducerID: id, ProducerEpoch: epoch,
		Topics: []kmsg.AddPartitionsToTxnRequestTopic{{Topic: transactional, Partitions: []int32{0}}},
	}, func(r *kmsg.AddPartitionsToTxnResponse) int16 { return r.Topics[0].Partitions[0].ErrorCode })
	options := batch.Options{Producer: &batch.Producer{ID: id, Epoch: epoch}, Transactional: true}
	offset := c.produce(transactional, batch.Build(options, c.newRecord("", 1000)))
	ask(c, transactionsTopic, &kmsg.EndTxnRequest{
		TransactionalID: transactionalID, ProducerID: id, ProducerEpoch: epoch, Commit: commit,
	}, func(r *kmsg.EndTxnResponse) int16 { return r.ErrorCode })
	time.Sleep(50 * time.Millisecond) // The marker follows the response.
	c.record(transactional)
	c.record(transactionsTopic)
	if c.model.from(transactional, offset)[0].aborted == commit {
		c.t.Fatalf("the transaction at offset %d has the wrong outcome, want commit=%t", offset, commit)
	}
}
