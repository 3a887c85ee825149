package deadletter

import (
	"cmp"
	"encoding/binary"
	"errors"
	"fmt"
	"maps"
	"slices"
	"strings"
	"time"

	"github.com/rs/zerolog"

	"github.com/chronik-go/chronik/actors/kit"
	"github.com/chronik-go/chronik/actors/metadata"
	"github.com/chronik-go/chronik/actors/metadata/controller"
	"github.com/chronik-go/chronik/actors/metadata/image"
	"github.com/chronik-go/chronik/actors/metadata/image/acl"
	"github.com/chronik-go/chronik/actors/partition"
	"github.com/chronik-go/chronik/internal/backoff"
	"github.com/chronik-go/chronik/protocol"
	"github.com/chronik-go/chronik/protocol/batch"
	"github.com/chronik-go/chronik/raftactor/group"
	"github.com/chronik-go/chronik/raftactor/link"
)

// Actor is the dead-letter queue writer of a node. See the package comment for its card.
type Actor struct {
	options   Options
	log       zerolog.Logger                     // sampled
	active    map[uint64]*job                    // jobs that are being written, by token
	queue     []*job                             // jobs that wait because maxInflight are active
	forwarded kit.Pending[uint64, link.Incoming] // appends that other nodes have forwarded, by token
	senders   map[kit.Address]received           // the share-partitions that are watched
	last      uint64                             // last token issued
}

// received has the ranges that a share-partition may send again, and whether each is finished.
type received map[Delivered]bool

// job tracks the progress of one Send. Its offset range may take several batches to write.
type job struct {
	Send
	next         protocol.Offset // first source offset that is not in the DLQ yet
	end          protocol.Offset // source offset after the batch that is in flight
	failedWrites int             // consecutive failed writes
	failedReads  int             // consecutive failed reads of the source records
	timer        kit.Reminder    // ends the attempt or the backoff
	backingOff   bool            // It does not count towards maxInflight then.
}

const (
	// maxInflight bounds the active jobs and, separately, the appends that other nodes have forwarded. Further
	// jobs are queued, and further forwarded appends fail with link.ErrBusy.
	maxInflight = 64
	// maxAttempts is the number of consecutive failures after which a job is reported as Delayed. The backoff
	// between attempts doubles from minBackoff up to maxBackoff.
	maxAttempts = 5
	minBackoff  = time.Second
	maxBackoff  = 10 * time.Second
	// requestTimeout bounds a request that creates the topic or forwards a batch to another node.
	requestTimeout = 30 * time.Second
	// attemptTimeout is how long the first attempt waits for a reply. It doubles with each failure.
	attemptTimeout = 5 * time.Second
)

// Spec returns how to spawn the actor.
func Spec(options Options) kit.Spec {
	return kit.Spec{
		New: func() kit.Actor {
			return &Actor{
				options: options, active: map[uint64]*job{},
				senders: map[kit.Address]received{},
				log:     options.Log.Sample(&zerolog.BurstSampler{Burst: 3, Period: time.Minute}),
			}
		},
		Log:  &options.Log,
		Hang: kit.HangPolicy{Then: kit.Replace, Disk: true},
	}
}

// Receive implements kit.Actor.
func (a *Actor) Receive(c *kit.Context) {
	switch m := c.Message().(type) {
	case Send:
		a.onSend(c, m)
	case kit.Terminated:
		a.onTerminated(m.Who)
	case again:
		a.onAgain(c, m.token)
	case group.Proposed:
		a.onProposed(c, m)
	case link.Returned:
		a.onAttemptDone(c, m.Token, m.Err)
	case metadata.Submitted:
		a.onSubmitted(c, m)
	case link.Incoming:
		a.onIncoming(c, m)
	}
	a.startQueued(c)
}

func (a *Actor) onSend(c *kit.Context, m Send) {
	if a.senders[m.ReplyTo] == nil {
		a.senders[m.ReplyTo] = received{}
		c.Watch(m.ReplyTo)
	}
	ranges, reply := a.senders[m.ReplyTo], Delivered{First: m.First, Last: m.Last}
	if finished, repeated := ranges[reply]; repeated {
		if finished {
			m.ReplyTo.Tell(reply)
		}
		return
	}
	maps.DeleteFunc(ranges, func(old Delivered, _ bool) bool { return old.First < m.Oldest })
	ranges[reply] = false
	a.queue = append(a.queue, &job{Send: m, next: m.First})
}

// onTerminated drops the queued jobs of a share-partition that has stopped, since its successor sends them
// again. Each running share-partition limits its jobs, so the queue is bounded.
func (a *Actor) onTerminated(who kit.Address) {
	delete(a.senders, who)
	a.queue = slices.DeleteFunc(a.queue, func(one *job) bool { return one.ReplyTo.Equal(who) })
}

// startQueued starts queued jobs until maxInflight are active.
func (a *Actor) startQueued(c *kit.Context) {
	for len(a.queue) > 0 && a.inflight() < maxInflight {
		a.last++
		a.active[a.last] = a.queue[0]
		a.queue = a.queue[1:]
		a.write(c, a.last)
	}
}

func (a *Actor) inflight() (count int) {
	for _, j := range a.active {
		if !j.backingOff {
			count++
		}
	}
	return count
}

var (
	errNoTopic    = errors.New("it does not exist")
	errNotEnabled = errors.New("it needs " + EnabledTopic + "=true")
	errInternal   = errors.New("its name begins with __, or is that of a trusted topic")
	errNoLeader   = errors.New("it has no leader here")
	errTooLarge   = errors.New("a record exceeds its max.message.bytes")
	errDiskLow    = errors.New("the disk is nearly full")
)

// write writes the next batch of a job. If the dead-letter topic is missing and may be auto-created, write
// asks the controller to create it instead.
func (a *Actor) write(c *kit.Context, token uint64) {
	one := a.active[token]
	if one == nil {
		return
	}
	if a.senders[one.ReplyTo] == nil { // Its successor, on this node or another, sends the range again.
		delete(a.active, token)
		one.timer.Stop()
		return
	}
	one.backingOff = false
	timeouts := backoff.Policy{Min: attemptTimeout, Max: requestTimeout}
	one.timer.Set(c, timeouts.Pause(one.failedWrites), again{token})
	settings := a.options.Settings(one.Group)
	if settings.Topic == "" { // The group's DLQ has been disabled in the meantime.
		a.finish(token)
		return
	}
	topic := a.options.Image().Topic(settings.Topic)
	switch err := a.checkTopic(settings, topic); {
	case err != nil:
		a.delay(c, token, err)
	case topic == nil:
		enabled := "true"
		metadata.Call(a.options.Metadata, 0, metadata.Submit{
			Request: controller.CreateTopic{
				Name: settings.Topic, Partitions: controller.FromDefault, ReplicationFactor: controller.FromDefault,
				Configs: map[string]*string{EnabledTopic: &enabled},
			},
			Timeout: requestTimeout, ReplyTo: c.Self(), Token: token,
		})
	default:
		a.append(c, token, topic, settings)
	}
}

// checkTopic returns an error if the configured topic cannot serve as a dead-letter topic. topic
// is nil if it does not exist.
func (a *Actor) checkTopic(s Settings, topic *image.Topic) error {
	switch {
	case strings.HasPrefix(s.Topic, "__"), acl.ChangesTrustedTopic(acl.Create, acl.Topic(s.Topic)):
		return errInternal
	case !strings.HasPrefix(s.Topic, s.Prefix):
		return fmt.Errorf("its name does not begin with %q", s.Prefix)
	case topic == nil && !s.Create:
		return errNoTopic
	case topic != nil && !strings.EqualFold(a.options.Layers(topic).TopicValue(EnabledTopic), "true"):
		return errNotEnabled
	case topic != nil && a.options.CheckStorage != nil:
		return a.options.CheckStorage(topic)
	}
	return nil
}

// append builds the next batch of a job and sends it to the leader of the DLQ partition, which may be this
// node or another.
func (a *Actor) append(c *kit.Context, token uint64, topic *image.Topic, settings Settings) {
	one := a.active[token]
	index := one.Source.Partition % int32(len(topic.Partitions))
	kept, _ := topic.Partition(index)
	replica := a.options.Replicas.LookupID(topic.ID, index)
	leader := a.options.Leaders.Newest(kept.Group, replica, a.options.Node)
	maxBytes := partition.ConfigOf(a.options.Layers(topic)).MaxMessageBytes
	records, err := one.nextBatch(c.Now(), settings.Copy || one.NeedsContent, maxBytes)
	if err == nil {
		one.failedReads = 0
	} else if one.failedReads++; one.failedReads >= maxAttempts && !one.NeedsContent &&
		!one.Source.AwaitsRepair() {
		// The headers alone still say where the records are.
		a.log.Error().Err(err).Str("group", one.Group).Str("topic", one.Source.Topic).
			Int32("partition", one.Source.Partition).Int64("offset", int64(one.next)).
			Msg("cannot read records; their dead letters go without content")
		records, err = one.nextBatch(c.Now(), false, maxBytes)
	}
	if len(records) > maxBytes && settings.Copy && !one.NeedsContent {
		c.Log().Error().Str("group", one.Group).Str("topic", one.Source.Topic).
			Int32("partition", one.Source.Partition).Int64("offset", int64(one.next)).Int("bytes", len(records)).
			Msg("a record exceeds max.message.bytes of the dead-letter topic; its dead letter goes without content")
		records = batch.Build(batch.Options{}, one.dlqRecord(one.next, batch.Record{}, c.Now()))
	}
	switch {
	case err != nil && (one.failedReads >= maxAttempts || errors.Is(err, errTooLarge)):
		a.delay(c, token, err)
	case err != nil:
		a.retry(c, token, one.failedReads)
	case len(records) > maxBytes && one.NeedsContent:
		a.delay(c, token, errTooLarge)
	case leader.Node == partition.NoLeader:
		a.onAttemptDone(c, token, errNoLeader)
	case leader.Node == a.options.Node:
		if err := a.propose(c, replica, records, token); err != nil {
			a.onAttemptDone(c, token, err)
		}
	default:
		appendMethod.Send(a.options.Links, leader.Node, appendRequest{topic.ID, index, records}, c.Self(), token)
	}
}

// propose appends a batch to a DLQ partition. It fails if this node does not lead the partition or its disk
// is nearly full.
func (a *Actor) propose(c *kit.Context, replica *partition.Replica, records batch.Batch, token uint64) error {
	switch {
	case replica == nil || !replica.Leadership().Ready:
		return errNoLeader
	case a.options.Low != nil && a.options.Low(replica):
		return errDiskLow
	}
	group.Call(replica.Core, 0, group.Propose{
		Request: partition.Append{Batch: records}, ReplyTo: c.Self(), Token: token,
	})
	return nil
}

// onProposed handles the result of a local append, made for a job of this node or on behalf of another node.
func (a *Actor) onProposed(c *kit.Context, m group.Proposed) {
	if one, waits := a.forwarded.Take(m.Token); waits {
		appendMethod.Answer(one, link.None{}, m.Err)
		return
	}
	a.onAttemptDone(c, m.Token, m.Err)
}

// onSubmitted handles the result of creating the dead-letter topic, which another node may have created
// first. Success counts as a failed attempt with errNoLeader, so the write is retried after a backoff in
// which the topic can elect its leaders.
func (a *Actor) onSubmitted(c *kit.Context, m metadata.Submitted) {
	if m.Err == nil || protocol.CodeOf(m.Err) == protocol.TopicAlreadyExists {
		m.Err = errNoLeader
	}
	a.onAttemptDone(c, m.Token, m.Err)
}

// onAttemptDone handles the result of one attempt. After a success the job continues with its next batch.
// After an error it is retried.
func (a *Actor) onAttemptDone(c *kit.Context, token uint64, err error) {
	one := a.active[token]
	switch {
	case one == nil:
	case err != nil:
		if one.failedWrites+1 >= maxAttempts {
			a.delay(c, token, err)
			return
		}
		one.failedWrites++
		a.retry(c, token, one.failedWrites)
	default:
		a.options.Metrics.wrote(int(one.end - one.next))
		if one.next, one.failedWrites = one.end, 0; one.next > one.Last {
			a.finish(token)
			return
		}
		a.write(c, token)
	}
}

// retry schedules the next attempt of a job, with a backoff that doubles with each failure.
func (a *Actor) retry(c *kit.Context, token uint64, failures int) {
	policy := backoff.Policy{Min: cmp.Or(a.options.Pause, minBackoff), Max: maxBackoff}
	a.active[token].backingOff = true
	a.active[token].timer.Set(c, policy.Pause(failures-1), again{token})
}

// onAgain ends a backoff, or an attempt without a reply. A new token keeps a late reply from counting for
// another batch.
func (a *Actor) onAgain(c *kit.Context, token uint64) {
	due := a.active[token]
	if due.backingOff {
		a.write(c, token)
		return
	}
	delete(a.active, token)
	a.last++
	a.active[a.last] = due
	a.onAttemptDone(c, a.last, link.ErrTimeout)
}

// delay retries a job whose failure needs an operator, and reports it. Its records stay unfinished.
func (a *Actor) delay(c *kit.Context, token uint64, err error) {
	one := a.active[token]
	err = fmt.Errorf("the dead-letter topic %s cannot be written: %w", a.options.Settings(one.Group).Topic, err)
	a.options.Metrics.delayed(int(one.Last-one.next) + 1)
	a.log.Error().Err(err).Str("group", one.Group).Str("topic", one.Source.Topic).
		Int32("partition", one.Source.Partition).Int64("first", int64(one.next)).Int64("last", int64(one.Last)).
		Msg("records stay unfinished until their dead letters are written")
	one.ReplyTo.Tell(Delayed{First: one.First, Err: err})
	one.failedWrites++
	a.retry(c, token, one.failedWrites)
}

// finish removes a job that is done, and tells the share-partition to archive the records.
func (a *Actor) finish(token uint64) {
	one := a.active[token]
	delete(a.active, token)
	one.timer.Stop()
	reply := Delivered{First: one.First, Last: one.Last}
	if ranges := a.senders[one.ReplyTo]; ranges != nil {
		ranges[reply] = true
	}
	one.ReplyTo.Tell(reply)
}

// onIncoming appends a batch that the DLQ writer of another node has forwarded.
func (a *Actor) onIncoming(c *kit.Context, m link.Incoming) {
	for _, expired := range a.forwarded.Expire(c.Now()) {
		expired.Refuse(link.ErrTimeout)
	}
	if a.forwarded.Len() >= maxInflight {
		m.Refuse(link.ErrBusy)
	} else if r, ok := appendMethod.Accept(m); ok {
		a.last++
		if err := a.propose(c, a.options.Replicas.LookupID(r.topic, r.index), r.records, a.last); err != nil {
			m.Refuse(err)
			return
		}
		a.forwarded.Add(a.last, m, c.Now().Add(requestTimeout))
	}
}

// appendMethod forwards a batch to the leader of a DLQ partition.
var appendMethod = link.Method[appendRequest, link.None]{
	Service: link.ServiceDeadLetter, Timeout: requestTimeout,
	Request: link.NewCodec(appendRequest.encode, decodeAppendRequest), Response: link.Empty,
}

// appendRequest is encoded as the topic id (16 bytes), the partition index (4 bytes) and the record batch.
type appendRequest struct {
	topic   image.TopicID
	index   int32
	records batch.Batch
}

func (r appendRequest) encode() []byte {
	return append(binary.BigEndian.AppendUint32(r.topic[:], uint32(r.index)), r.records...)
}

func decodeAppendRequest(body []byte) (appendRequest, error) {
	const head = 16 + 4
	if len(body) <= head {
		return appendRequest{}, errNoLeader
	}
	records, err := batch.Check(body[head:], len(body))
	return appendRequest{image.TopicID(body), int32(binary.BigEndian.Uint32(body[16:])), records}, err
}
