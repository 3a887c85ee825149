package producer

import (
	"cmp"
	"fmt"
	"hash/crc32"
	"math"
	"strconv"
	"time"

	"github.com/twmb/franz-go/pkg/kmsg"

	"github.com/chronik-go/chronik/actors/kafkaclient"
	"github.com/chronik-go/chronik/actors/kit"
	"github.com/chronik-go/chronik/protocol/batch"
)

const (
	// transactionTimeout bounds how long the open transaction of a crashed program holds up read_committed
	// consumers. A transaction begins only when all its records exist.
	transactionTimeout = 30 * time.Second
	// transactionLanes is the number of connections to a broker that the transactions of a group share.
	transactionLanes = 8
)

// Transaction commits records together with the offsets of a consumer group, one transaction after the other,
// with the protocol of KIP-890. It belongs to one actor, which calls Flush at the end of each turn.
//
// It must not be used after an error. The Init of its successor completes or aborts the open transaction.
type Transaction struct {
	writer      *writer
	coordinator kafkaclient.Coordinator
	group       kafkaclient.Coordinator

	writing  bool
	writeErr error
	offsets  func(*kmsg.TxnOffsetCommitRequest)
	then     func(*kit.Context, error)
}

// NewTransaction returns the transactional producer with the given id, for a member of a group.
func NewTransaction(transport kafkaclient.Transport, id, group string) *Transaction {
	lane := "transaction-" + strconv.Itoa(int(crc32.ChecksumIEEE([]byte(id))%transactionLanes))
	t := &Transaction{
		coordinator: kafkaclient.Coordinator{Transport: transport, Lane: lane, Key: id, Transactional: true},
		group:       kafkaclient.Coordinator{Transport: transport, Lane: lane, Key: group},
	}
	// The buffer needs no limit, because it holds only the records of one Commit.
	options := Options{BufferBytes: math.MaxInt, Timeout: kafkaclient.RetryTimeout}
	t.writer = newWriter(transport, lane, options, func(_ string, _ caller, err error) {
		t.writeErr = cmp.Or(t.writeErr, err)
	})
	t.writer.transactionalID = &id
	return t
}

// Init fences earlier producers with the same id, and calls then when their last transaction has ended.
func (t *Transaction) Init(c *kit.Context, then func(*kit.Context, error)) {
	t.then = then
	requestProducerID(c, &t.coordinator, func(c *kit.Context, identity *batch.Producer, err error) {
		t.writer.identity = identity
		t.finish(c, err)
	})
}

// Commit runs one transaction and calls then with its result. offsets fills in the member and the offsets of
// each attempt to commit them.
func (t *Transaction) Commit(c *kit.Context, records []Send, offsets func(*kmsg.TxnOffsetCommitRequest),
	then func(*kit.Context, error),
) {
	t.writing, t.offsets, t.then = true, offsets, then
	now := c.Now()
	for _, record := range records {
		record.ReplyTo = kit.Address{} // a Sent would come before the commit
		t.writer.add(&record, now)
	}
}

// Flush sends the records of the open transaction, and commits it when all are acknowledged.
func (t *Transaction) Flush(c *kit.Context) {
	if !t.writing {
		return
	}
	if t.writeErr == nil {
		t.writer.flush(c)
	}
	switch {
	case t.writeErr != nil:
		t.writing = false
		t.abort(c, t.writeErr)
	case t.writer.buffered == 0:
		t.writing = false
		t.commitOffsets(c)
	}
}

func (t *Transaction) commitOffsets(c *kit.Context) {
	kafkaclient.CoordinatorRequest[*kmsg.TxnOffsetCommitResponse]{
		Build: func() kmsg.Request {
			r := kmsg.NewPtrTxnOffsetCommitRequest()
			r.TransactionalID, r.Group = t.coordinator.Key, t.group.Key
			r.ProducerID, r.ProducerEpoch = t.writer.identity.ID, t.writer.identity.Epoch
			t.offsets(r)
			return r
		},
		Check: func(r *kmsg.TxnOffsetCommitResponse) (err error) {
			for _, topic := range r.Topics {
				for _, p := range topic.Partitions {
					err = cmp.Or(err, kafkaclient.ErrorOf(p.ErrorCode, nil))
				}
			}
			return err
		},
		Then: func(c *kit.Context, _ *kmsg.TxnOffsetCommitResponse, err error) {
			if err != nil {
				t.abort(c, fmt.Errorf("commit the offset: %w", err))
				return
			}
			t.end(c, true, t.finish)
		},
	}.Send(c, &t.group)
}

// abort ends the transaction at once, so that consumers of its topics need not wait for the next Init. That
// Init also makes up for an abort that fails.
func (t *Transaction) abort(c *kit.Context, cause error) {
	t.end(c, false, func(c *kit.Context, _ error) { t.finish(c, cause) })
}

func (t *Transaction) end(c *kit.Context, commit bool, then func(*kit.Context, error)) {
	kafkaclient.CoordinatorRequest[*kmsg.EndTxnResponse]{
		Build: func() kmsg.Request {
			return &kmsg.EndTxnRequest{
				TransactionalID: t.coordinator.Key, Commit: commit,
				ProducerID: t.writer.identity.ID, ProducerEpoch: t.writer.identity.Epoch,
			}
		},
		Check: func(r *kmsg.EndTxnResponse) error { return kafkaclient.ErrorOf(r.ErrorCode, nil) },
		Then: func(c *kit.Context, r *kmsg.EndTxnResponse, err error) {
			if err == nil && commit {
				t.beginEpoch(batch.Producer{ID: r.ProducerID, Epoch: r.ProducerEpoch})
			}
			then(c, err)
		},
	}.Send(c, &t.coordinator)
}

// beginEpoch adopts the epoch of the next transaction, in which all sequence numbers start at 0.
func (t *Transaction) beginEpoch(identity batch.Producer) {
	t.writer.identity = &identity
	for _, topic := range t.writer.topics {
		topic.inTransaction = false
		for _, q := range topic.queues {
			if q != nil {
				q.resetSequence()
			}
		}
	}
}

func (t *Transaction) finish(c *kit.Context, err error) {
	if err != nil {
		err = fmt.Errorf("transactional id %s: %w", t.coordinator.Key, err)
	}
	t.then(c, err)
}
