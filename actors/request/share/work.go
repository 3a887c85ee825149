package share

import (
	"time"

	"github.com/twmb/franz-go/pkg/kmsg"

	"github.com/chronik-go/chronik/actors/kit"
	"github.com/chronik-go/chronik/actors/metadata/image/acl"
	"github.com/chronik-go/chronik/actors/partition"
	"github.com/chronik-go/chronik/actors/request/fetch"
	"github.com/chronik-go/chronik/actors/shares/sharepartition"
	"github.com/chronik-go/chronik/actors/shares/window"
	"github.com/chronik-go/chronik/protocol"
	"github.com/chronik-go/chronik/storage/partitionlog"
)

// maxWait bounds how long a request may wait for records, whatever the client says.
const maxWait = 5 * time.Minute

// usualLock is what a client is told of the locks before it has any.
const usualLock = 30 * time.Second

// work is the request that is being answered.
type work struct {
	number  uint64
	slot    uint64
	header  protocol.Header
	code    protocol.Code // the answer to the whole request, None if it has one for each partition
	late    bool          // that is told when patience is over: the client would ask again at once
	session *session
	final   bool // it ends the session
	answers []*answer

	// Of a ShareFetch that wants records.
	fetches  bool
	limits   sharepartition.Acquire // what is left of them
	patience time.Duration
	timer    kit.Timer // while it waits
	over     bool      // it waits no more
	asked    *part     // whose answer is to come
	called   []*part   // that have said Ready
	passed   int       // partitions that had their turn
	found    bool      // records, or an error that the client should hear of at once
	lock     time.Duration
	next     int // behind the partition that gave records last; 0: none did

	open int // acknowledgements that are not durable yet
	acks bool
}

// answer is what the client hears of one partition.
type answer struct {
	sharepartition.Key
	code, acknowledged protocol.Code
	leader             *partition.Leadership // the client should know
	region             partitionlog.Region
	ranges             []window.Range
}

// want says how many records the client takes.
func (w *work) want(r *kmsg.ShareFetchRequest, most int) {
	w.fetches = r.MaxRecords > 0
	w.limits = sharepartition.Acquire{
		Session: w.session.number, Records: int(r.MaxRecords), Exact: r.ShareAcquireMode == 1,
		PerPart: int(r.BatchSize), Bytes: min(max(0, int(r.MaxBytes)), most), Least: max(1, int(r.MinBytes)),
	}
	w.limits.Least = min(w.limits.Least, max(1, w.limits.Bytes))
}

// of returns the answer about a partition, which it makes if need be.
func (w *work) of(key sharepartition.Key) *answer {
	for _, one := range w.answers {
		if one.Key == key {
			return one
		}
	}
	w.answers = append(w.answers, &answer{Key: key})
	return w.answers[len(w.answers)-1]
}

// release gives the records back to the log if nobody gets them.
func (w *work) release() {
	for _, one := range w.answers {
		if one.region.Length > 0 {
			one.region.Release()
			one.region = partitionlog.Region{}
		}
	}
}

// advance does the next step of the request, and begins the next one when it is answered.
func (a *Actor) advance(c *kit.Context) {
	w := a.work
	if w.asked != nil {
		return
	}
	if w.fetches && w.limits.Records > 0 && w.limits.Bytes > 0 && a.askNext(c) {
		return
	}
	if w.open > 0 {
		return
	}
	hungry := w.fetches && !w.found && !w.acks || w.late
	if hungry && !w.over && !a.finishing && w.patience > 0 {
		if w.timer == nil {
			w.timer = c.After(w.patience, expired{w.number})
			c.Parent().Tell(fetch.Waits{Slot: w.slot})
		}
		return
	}
	a.finish(c)
	if a.work = nil; len(a.queue) > 0 {
		next := a.queue[0]
		a.queue = a.queue[1:]
		a.begin(c, next)
	}
}

// askNext asks the next partition for records that may have some.
func (a *Actor) askNext(c *kit.Context) bool {
	w, s := a.work, a.work.session
	for len(w.called) > 0 {
		one := w.called[0]
		w.called = w.called[1:]
		if one.called && a.ask(c, one) {
			return true
		}
	}
	for ; w.passed < len(s.parts); w.passed++ {
		one := s.parts[(s.turn+w.passed)%len(s.parts)]
		if !one.dry && a.ask(c, one) {
			w.passed++
			return true
		}
	}
	if w.limits.Least > 1 && !w.found && (w.over || a.plenty()) {
		w.limits.Least, w.passed = 1, 0
		for _, one := range s.parts {
			one.dry = one.dry && one.bytes == 0
		}
		return a.askNext(c)
	}
	return false
}

// plenty tells whether all partitions together have as many bytes as the client waits for.
func (a *Actor) plenty() bool {
	bytes := 0
	for _, one := range a.work.session.parts {
		bytes += one.bytes
	}
	return bytes >= a.work.limits.Least
}

// ask asks one partition for records, or notes why the client gets none. A response has room for one
// result of each partition: a second would replace records that are acquired already, or add an error for
// which the client drops them.
func (a *Actor) ask(c *kit.Context, one *part) bool {
	w := a.work
	if one.answered == w.number {
		a.pass(one)
		return false
	}
	if code := a.topicRefusal(one.Topic); code != protocol.None {
		a.pass(one)
		a.fail(one, code)
		return false
	}
	one.called, one.bytes = false, 0
	question := w.limits
	question.Key, question.ReplyTo, question.Token = one.Key, c.Self(), one.token
	w.asked = one
	a.tell(one, question)
	return true
}

// tell sends a message to a share-partition, by way of the manager if its address is not known.
func (a *Actor) tell(one *part, message any) {
	if one.at.IsZero() {
		a.env.Shares.Tell(message)
		return
	}
	one.at.Tell(message)
}

// fail tells the client that there are no records because of an error. That a topic does not exist alone does
// not end a wait: a worker of a deleted topic would ask again and again.
func (a *Actor) fail(one *part, code protocol.Code) {
	w := a.work
	answer := w.of(one.Key)
	answer.code, one.answered = code, w.number
	w.found = w.found || code != protocol.UnknownTopicID && code != protocol.UnknownTopicOrPartition
}

// onAcquired takes records of the partition that was asked.
func (a *Actor) onAcquired(c *kit.Context, m sharepartition.Acquired) {
	one := a.parts[m.Token]
	if a.work == nil || one == nil || a.work.asked != one {
		m.Records.Release()
		return
	}
	w := a.work
	w.asked = nil
	one.at = m.From
	switch {
	case m.Err != nil && !one.retried:
		one.retried = a.ask(c, one)
		a.advance(c) // The topic may be gone too, and then no answer is to come.
		return
	case m.Err != nil:
		m.Code = protocol.NotLeaderOrFollower
	}
	one.retried = false
	switch region, there := m.Records.Take(); {
	case m.Code != protocol.None:
		a.fail(one, a.explain(one.Key, m.Code))
	case there:
		w.take(one, region, &m)
	default:
		one.dry, one.bytes = true, m.Bytes
	}
	a.advance(c)
}

// take adds records to the answer. The next request begins with the partition behind.
func (w *work) take(one *part, region partitionlog.Region, m *sharepartition.Acquired) {
	answer := w.of(one.Key)
	answer.region, answer.ranges = region, m.Ranges
	one.answered = w.number
	for _, r := range m.Ranges {
		w.limits.Records -= int(r.Last-r.First) + 1
	}
	w.limits.Bytes -= int(region.Length)
	w.limits.Least = 1
	w.found, w.lock = true, m.Lock
	for i := range one.session.parts {
		if one.session.parts[i] == one {
			w.next = i + 1
		}
	}
}

// onReady hears that a partition has records again. If nobody waits for them, the next worker is told.
func (a *Actor) onReady(c *kit.Context, m sharepartition.Ready) {
	one := a.parts[m.Token]
	if one == nil {
		return // its Leave is on the way
	}
	one.dry, one.called = false, true
	if w := a.work; w != nil && w.session == one.session && w.fetches && one.wanted {
		w.called = append(w.called, one)
		a.advance(c)
		return
	}
	a.pass(one)
}

func (a *Actor) pass(one *part) {
	if one.called {
		one.called = false
		a.tell(one, sharepartition.Pass{Key: one.Key, Session: one.session.number})
	}
}

// onAcknowledged notes that an acknowledgement is durable, or was refused. Its token is the place of its
// answer.
func (a *Actor) onAcknowledged(c *kit.Context, m sharepartition.Acknowledged) {
	w := a.work
	number, place := m.Token>>placeBits, int(m.Token&(1<<placeBits-1))
	if w == nil || w.number != number || place >= len(w.answers) {
		return
	}
	code := m.Code
	if m.Err != nil {
		code = protocol.NotLeaderOrFollower
	}
	one := w.answers[place]
	one.acknowledged = a.explain(one.Key, code)
	w.open--
	a.advance(c)
}

// placeBits is how many bits of a token say which answer it is about; the others have the number of the work.
const placeBits = 24

// explain adds the leader to the answer of a client that should go elsewhere (KIP-951), and says whether a
// partition that nobody leads here exists at all.
func (a *Actor) explain(key sharepartition.Key, code protocol.Code) protocol.Code {
	if code != protocol.NotLeaderOrFollower {
		return code
	}
	topic := a.env.Image().TopicByID(key.Topic)
	if topic == nil {
		return protocol.UnknownTopicID
	}
	p, exists := topic.Partition(key.Partition)
	if !exists {
		return protocol.UnknownTopicOrPartition
	}
	leader := a.env.Leadership(p.Group, a.env.Replicas.LookupID(key.Topic, key.Partition))
	if leader.Node != partition.NoLeader {
		a.work.of(key).leader = leader
	}
	return code
}

func (a *Actor) refusal(group string) protocol.Code {
	return a.env.Refusal(a.client, acl.Read, acl.Group(group))
}

// topicRefusal returns the code if the client may not read a topic.
func (a *Actor) topicRefusal(id [16]byte) protocol.Code {
	topic := a.env.Image().TopicByID(id)
	if topic == nil {
		return protocol.UnknownTopicID
	}
	return a.env.Refusal(a.client, acl.Read, acl.Topic(topic.Name))
}

// finish answers the request and ends the session that it was the last of.
func (a *Actor) finish(c *kit.Context) {
	w := a.work
	if w.timer != nil {
		w.timer.Stop()
	}
	if s := w.session; s != nil {
		for _, one := range w.called {
			a.pass(one)
		}
		if w.next > 0 && len(s.parts) > 0 {
			s.turn = w.next % len(s.parts)
		}
		if w.final {
			a.leave(s)
		}
	}
	if w.lock == 0 {
		w.lock = usualLock
	}
	a.respond(c, w)
}
