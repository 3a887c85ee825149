package audit

import (
	"bytes"
	"errors"
	"time"

	"github.com/chronik-go/chronik/actors/kit"
	"github.com/chronik-go/chronik/actors/metadata"
	"github.com/chronik-go/chronik/actors/metadata/controller"
	"github.com/chronik-go/chronik/actors/metadata/image"
	"github.com/chronik-go/chronik/actors/metadata/image/kafkaconfig"
	"github.com/chronik-go/chronik/actors/partition"
	"github.com/chronik-go/chronik/protocol"
	"github.com/chronik-go/chronik/protocol/batch"
	"github.com/chronik-go/chronik/raftactor/group"
	"github.com/chronik-go/chronik/raftactor/link"
)

// Configs with which the topic is made. Operators may change them.
var topicConfigs = map[string]string{
	kafkaconfig.CleanupPolicy:   kafkaconfig.PolicyDelete,
	kafkaconfig.RetentionMillis: "2592000000", // 30 days
	kafkaconfig.RetentionBytes:  "1073741824",
	kafkaconfig.SegmentBytes:    "67108864", // what retention removes at once
	kafkaconfig.SegmentMillis:   "86400000",
}

// Limits of a topicWriter.
const (
	linger         = 100 * time.Millisecond // delay of a write, to batch records
	maxQueuedBytes = 4 << 20                // bytes of records that wait
	maxWriteBytes  = 256 << 10              // bytes of one write, unless a single record has more
	timeout        = 30 * time.Second       // for one write
	maxForwarded   = 64                     // in-flight writes on behalf of other nodes
)

// Topic gives the actor access to the audit topic, whose single partition orders the records of all nodes.
type Topic struct {
	// On enables the topic for this node's events. Records that other nodes forward are written regardless.
	On       func() bool
	Image    func() *image.Image
	Replicas *partition.Table
	Leaders  *partition.Leaders // nil: there are no other nodes
	Links    link.Links
	Metadata kit.Address
	Low      func(*partition.Replica) bool // Its disk is nearly full, so clients cannot write either.
}

// topicWriter appends records to the audit topic, with one write in flight. Only the actor uses it.
type topicWriter struct {
	topic *Topic
	node  int32

	waiting   [][]byte // records in JSON, the oldest first
	bytes     int
	writing   uint64 // token of the write under way; 0: there is none
	count     int    // records in the in-flight write
	timer     kit.Reminder
	nextFlush kit.Reminder
	failing   bool // the current failure has been logged
	retries   kit.Restarts

	last      uint64                             // the last token issued
	forwarded kit.Pending[uint64, link.Incoming] // writes for other nodes, by token
}

func newTopicWriter(topic *Topic, node int32) *topicWriter {
	return &topicWriter{
		topic: topic, node: node,
		retries: kit.Restarts{Limit: kit.NoLimit, Min: linger, Max: 10 * time.Second},
	}
}

// add queues a record. It returns false if the queue is full.
func (w *topicWriter) add(c *kit.Context, one *Record) bool {
	if !w.topic.On() {
		return true
	}
	text := one.encode()
	if w.bytes+len(text) > maxQueuedBytes {
		return false
	}
	w.waiting, w.bytes = append(w.waiting, text), w.bytes+len(text)
	w.flushAfter(c, linger)
	return true
}

func (w *topicWriter) flushAfter(c *kit.Context, wait time.Duration) {
	if w.writing == 0 && !w.nextFlush.IsSet() {
		w.nextFlush.Set(c, wait, flush{})
	}
}

// onFlush sends the queued records to the partition leader, or creates the topic if it does not exist.
func (w *topicWriter) onFlush(c *kit.Context) {
	w.nextFlush.Stop()
	if w.writing != 0 || len(w.waiting) == 0 {
		return
	}
	w.last++
	w.writing = w.last
	w.timer.Set(c, timeout, overdue{w.writing})
	kept := w.topic.Image().Topic(image.AuditTopic)
	if kept == nil {
		w.create(c)
		return
	}
	leader, replica := w.leader(kept)
	switch {
	case leader.Node == partition.NoLeader:
		w.finishWrite(c, errNoLeader)
	case leader.Node == w.node:
		if err := w.propose(c, replica, w.next(), w.writing); err != nil {
			w.finishWrite(c, err)
		}
	default:
		appendMethod.Send(w.topic.Links, leader.Node, w.next(), c.Self(), w.writing)
	}
}

var (
	errNoLeader = errors.New("the topic has no leader here")
	errTimeout  = errors.New("no answer came in time")
	errDiskLow  = errors.New("the disk is nearly full")
)

// appendMethod forwards records to the leader of the topic, one on each line.
var appendMethod = link.Method[[][]byte, link.None]{
	Service: link.ServiceAudit, Timeout: timeout, Response: link.Empty,
	Request: link.NewCodec(
		func(records [][]byte) []byte { return bytes.Join(records, []byte("\n")) },
		func(body []byte) ([][]byte, error) { return bytes.Split(body, []byte("\n")), nil }),
}

func (w *topicWriter) create(c *kit.Context) {
	configs := make(map[string]*string, len(topicConfigs))
	for name, value := range topicConfigs {
		configs[name] = &value
	}
	metadata.Call(w.topic.Metadata, 0, metadata.Submit{
		Request: controller.CreateTopic{
			Name: image.AuditTopic, Partitions: 1, ReplicationFactor: controller.FromDefault, Configs: configs,
		},
		Timeout: timeout, ReplyTo: c.Self(), Token: w.writing,
	})
}

func (w *topicWriter) leader(kept *image.Topic) (*partition.Leadership, *partition.Replica) {
	first, _ := kept.Partition(0)
	replica := w.topic.Replicas.LookupID(kept.ID, 0)
	return w.topic.Leaders.Newest(first.Group, replica, w.node), replica
}

// next returns the records of the next write.
func (w *topicWriter) next() [][]byte {
	size := 0
	for w.count = 0; w.count < len(w.waiting); w.count++ {
		if size += len(w.waiting[w.count]); size > maxWriteBytes && w.count > 0 {
			break
		}
	}
	return w.waiting[:w.count]
}

// propose appends records to the partition, which is led here.
func (w *topicWriter) propose(
	c *kit.Context, replica *partition.Replica, values [][]byte, token uint64,
) error {
	switch {
	case replica == nil || !replica.Leadership().Ready:
		return errNoLeader
	case w.topic.Low != nil && w.topic.Low(replica):
		return errDiskLow
	}
	records := make([]batch.Record, len(values))
	for i, value := range values {
		records[i] = batch.Record{Timestamp: c.Now().UnixMilli(), Value: value}
	}
	group.Call(replica.Core, 0, group.Propose{
		Request: partition.Append{Batch: batch.Build(batch.Options{}, records...)},
		ReplyTo: c.Self(), Token: token,
	})
	return nil
}

// onSubmitted handles the result of creating the topic. The write is retried, since no leader exists yet.
func (w *topicWriter) onSubmitted(c *kit.Context, m metadata.Submitted) {
	if m.Token != w.writing {
		return
	}
	if m.Err == nil || protocol.CodeOf(m.Err) == protocol.TopicAlreadyExists {
		m.Err = errNoLeader
	}
	w.finishWrite(c, m.Err)
}

// onProposed handles the result of a local append, of this node's records or of forwarded ones.
func (w *topicWriter) onProposed(c *kit.Context, m group.Proposed) {
	if m.Token == w.writing {
		w.finishWrite(c, m.Err)
		return
	}
	if one, waits := w.forwarded.Take(m.Token); waits {
		appendMethod.Answer(one, link.None{}, m.Err)
	}
}

func (w *topicWriter) onReturned(c *kit.Context, m link.Returned) {
	if m.Token == w.writing {
		w.finishWrite(c, m.Err)
	}
}

func (w *topicWriter) onOverdue(c *kit.Context, m overdue) {
	if m.write == w.writing {
		w.finishWrite(c, errTimeout)
	}
}

// finishWrite schedules the next write or, after an error, a retry with backoff. If the failed write was in
// fact committed, the retry creates duplicates, which readers recognize by node and number.
func (w *topicWriter) finishWrite(c *kit.Context, err error) {
	w.timer.Stop()
	w.writing = 0
	if err != nil {
		if !w.failing && !errors.Is(err, errNoLeader) {
			w.failing = true
			c.Log().Warn().Err(err).Msg("cannot write to " + image.AuditTopic + "; retrying")
		}
		wait, _ := w.retries.Failed(c.Now()) // without a limit there is always a next time
		w.flushAfter(c, wait)
		return
	}
	for _, one := range w.waiting[:w.count] {
		w.bytes -= len(one)
	}
	w.waiting, w.failing = append([][]byte(nil), w.waiting[w.count:]...), false
	w.retries.Healthy()
	if len(w.waiting) > 0 {
		w.flushAfter(c, 0)
	}
}

// onIncoming writes the records of another node.
func (w *topicWriter) onIncoming(c *kit.Context, m link.Incoming) {
	for _, expired := range w.forwarded.Expire(c.Now()) {
		expired.Refuse(link.ErrTimeout)
	}
	kept, err := w.topic.Image().Topic(image.AuditTopic), errNoLeader
	switch {
	case kept == nil:
	case w.forwarded.Len() >= maxForwarded:
		err = link.ErrBusy
	default:
		records, ok := appendMethod.Accept(m)
		if !ok {
			return
		}
		_, replica := w.leader(kept)
		err = w.propose(c, replica, records, w.last+1)
	}
	if err != nil {
		m.Refuse(err)
		return
	}
	w.last++
	w.forwarded.Add(w.last, m, c.Now().Add(timeout))
}
