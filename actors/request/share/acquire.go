package share

import (
	"cmp"
	"slices"
	"time"

	"github.com/twmb/franz-go/pkg/kmsg"

	"github.com/chronik-go/chronik/actors/coordinator/shares/sharepartition"
	"github.com/chronik-go/chronik/actors/coordinator/shares/window"
	"github.com/chronik-go/chronik/actors/kit"
	"github.com/chronik-go/chronik/actors/metadata/image/acl"
	"github.com/chronik-go/chronik/actors/partition"
	"github.com/chronik-go/chronik/actors/request"
	"github.com/chronik-go/chronik/actors/request/fetch"
	"github.com/chronik-go/chronik/internal/holdings"
	"github.com/chronik-go/chronik/protocol"
	"github.com/chronik-go/chronik/storage/partitionlog"
)

// maxWaitLimit bounds how long a request may wait for records, whatever the client says.
const maxWaitLimit = 5 * time.Minute

// defaultLockTimeout is the acquisition lock timeout that a response reports if it has no records.
const defaultLockTimeout = 30 * time.Second

// pendingRequest is the state of the request in progress.
type pendingRequest struct {
	number     uint64
	slot       uint64
	header     protocol.Header
	code       protocol.Code // the top-level error code
	delayError bool          // hold the error for maxWait, or the client would retry at once
	session    *session
	final      bool // it ends the session
	results    []*result

	// The following fields are used by a ShareFetch that asks for records.
	fetches   bool
	limits    sharepartition.Acquire // the remaining limits of the request
	maxWait   time.Duration
	timer     kit.Timer           // while it waits
	waitOver  bool                // the request may wait no longer
	acquiring *sessionPartition   // the partition whose Acquired is pending
	ready     []*sessionPartition // the partitions that have sent Ready
	passed    int                 // the number of partitions tried so far
	found     bool                // there are records, or an urgent error
	lock      time.Duration
	next      int // index after the last partition with records, or 0

	open          int // acknowledgements that are not durable yet
	acknowledging int // how many of the first results are those of acknowledgements

	injected *request.InjectedError
}

func (w *pendingRequest) isFetch() bool { return kmsg.Key(w.header.Key) == kmsg.ShareFetch }

// result is the part of the response about one partition.
type result struct {
	sharepartition.Key
	code, acknowledged protocol.Code
	leader             *partition.Leadership // the leader hint (KIP-951), or nil
	region             partitionlog.Region
	jobs               []byte // in place of region for a work queue
	ranges             []window.Range
	holding            *holdings.Holding // of region
}

// setLimits takes the record and byte limits from a ShareFetch. most is the broker's own limit in bytes.
func (w *pendingRequest) setLimits(r *kmsg.ShareFetchRequest, most int) {
	w.fetches = r.MaxRecords > 0
	w.limits = sharepartition.Acquire{
		Session: w.session.number, MaxRecords: int(r.MaxRecords), Exact: r.ShareAcquireMode == 1,
		BatchSize: int(r.BatchSize),
		MaxBytes:  min(max(0, int(r.MaxBytes)), most), MinBytes: max(1, int(r.MinBytes)),
	}
	w.limits.MinBytes = min(w.limits.MinBytes, max(1, w.limits.MaxBytes))
}

// resultOf returns the result of a partition, adding it on first use.
func (w *pendingRequest) resultOf(key sharepartition.Key) *result {
	for _, one := range w.results {
		if one.Key == key {
			return one
		}
	}
	w.results = append(w.results, &result{Key: key})
	return w.results[len(w.results)-1]
}

// release releases the file regions of a response that will not be sent.
func (w *pendingRequest) release() {
	for _, one := range w.results {
		if one.region.Length > 0 {
			one.region.Release()
			one.region = partitionlog.Region{}
		}
	}
}

// advance performs the next step of the request in progress. When that request completes, advance begins the
// next queued request.
func (a *Actor) advance(c *kit.Context) {
	w := a.pending
	if w.acquiring != nil {
		return
	}
	if w.fetches && w.limits.MaxRecords > 0 && w.limits.MaxBytes > 0 && a.acquireNext() {
		return
	}
	if w.open > 0 {
		return
	}
	wantsToWait := w.fetches && !w.found && w.acknowledging == 0 || w.delayError
	if wantsToWait && !w.waitOver && !a.finishing && w.maxWait > 0 {
		if w.timer == nil {
			w.timer = c.After(w.maxWait, expired{w.number})
			c.Parent().Tell(fetch.Waits{Slot: w.slot})
		}
		return
	}
	a.finish(c)
	if a.pending = nil; len(a.queue) > 0 {
		next := a.queue[0]
		a.queue = a.queue[1:]
		a.begin(c, next)
	}
}

// acquireNext sends Acquire to the next partition that may have records, and reports whether there was one.
func (a *Actor) acquireNext() bool {
	w, s := a.pending, a.pending.session
	for len(w.ready) > 0 {
		one := w.ready[0]
		w.ready = w.ready[1:]
		if one.ready && a.acquire(one) {
			return true
		}
	}
	for ; w.passed < len(s.parts); w.passed++ {
		one := s.parts[(s.turn+w.passed)%len(s.parts)]
		if !one.drained && a.acquire(one) {
			w.passed++
			return true
		}
	}
	if w.limits.MinBytes > 1 && !w.found && (w.waitOver || a.minBytesAvailable()) {
		w.limits.MinBytes, w.passed = 1, 0
		for _, one := range s.parts {
			one.drained = one.drained && one.bytes == 0
		}
		return a.acquireNext()
	}
	return false
}

// minBytesAvailable reports whether all partitions together have as many bytes as the client waits for.
func (a *Actor) minBytesAvailable() bool {
	bytes := 0
	for _, one := range a.pending.session.parts {
		bytes += one.bytes
	}
	return bytes >= a.pending.limits.MinBytes
}

// acquire sends Acquire to one partition and returns true, or notes why the client gets no records from it. A
// response can hold only one result for each partition: a second would replace records that are acquired
// already, or add an error for which the client drops them.
func (a *Actor) acquire(one *sessionPartition) bool {
	w := a.pending
	if one.answered == w.number {
		a.pass(one)
		return false
	}
	if code := a.admit(one.Key); code != protocol.None {
		a.pass(one)
		a.fail(one, code)
		return false
	}
	if a.client.Tenants.IsNeeded() && !a.limitToTenant(one) {
		a.pass(one)
		return false
	}
	one.ready, one.bytes = false, 0
	w.acquiring = one
	a.routeTo(one).Call(a.self, 0, func(replyTo kit.Address) kit.Request {
		message := w.limits
		message.Key, message.ReplyTo, message.Waiter, message.Token = one.Key, replyTo, a.self, one.token
		return message
	})
	return true
}

// limitToTenant keeps the request in progress to the throughput of a partition's tenant, and reports whether
// it may have records of that partition now.
func (a *Actor) limitToTenant(one *sessionPartition) bool {
	topic, w := a.env.Image().TopicByID(one.Topic), a.pending
	if topic == nil {
		return true
	}
	wait, bytes := a.client.Tenants.MayFetch(topic.Name)
	if wait > 0 {
		w.maxWait = min(w.maxWait, wait)
		return false
	}
	w.limits.MaxBytes = min(w.limits.MaxBytes, bytes)
	return true
}

// routeTo returns the address of a share-partition, or that of the manager if it is not known.
func (a *Actor) routeTo(one *sessionPartition) kit.Address { return cmp.Or(one.at, a.env.Shares) }

// onTerminated lets the sessions ask again for the records of a share-partition that has ended, since its
// successor does not know that they wait.
func (a *Actor) onTerminated(c *kit.Context, who kit.Address) {
	var ended []uint64
	for token, one := range a.parts {
		if one.at == who {
			ended = append(ended, token)
		}
	}
	slices.Sort(ended)
	for _, token := range ended {
		if one := a.parts[token]; one != nil { // The end of a request may have closed its session.
			if one.at = (kit.Address{}); one.drained {
				a.onReady(c, sharepartition.Ready{Token: token})
			}
		}
	}
}

// fail sets the error of a partition. An unknown topic or partition does not end the wait, because a share
// consumer of a deleted topic would otherwise fetch in a tight loop.
func (a *Actor) fail(one *sessionPartition, code protocol.Code) {
	w := a.pending
	result := w.resultOf(one.Key)
	result.code, one.answered = code, w.number
	w.found = w.found || code != protocol.UnknownTopicID && code != protocol.UnknownTopicOrPartition
}

// onAcquired handles the reply of a share-partition to Acquire.
func (a *Actor) onAcquired(c *kit.Context, m sharepartition.Acquired) {
	one := a.parts[m.Token]
	if a.pending == nil || one == nil || a.pending.acquiring != one {
		m.Records.Release()
		return
	}
	w := a.pending
	w.acquiring = nil
	one.at = m.From
	c.Watch(m.From)
	switch {
	case m.Err != nil && !one.retried:
		one.retried = a.acquire(one)
		a.advance(c) // The topic may be gone too, and then no reply will come.
		return
	case m.Err != nil:
		m.Code = protocol.NotLeaderOrFollower
	}
	one.retried = false
	switch region, there := m.Records.Take(); {
	case m.Code != protocol.None:
		a.fail(one, a.refineNotLeader(one.Key, m.Code))
	case there:
		w.take(one, region, &m)
		w.resultOf(one.Key).holding = a.holdings.Hold(region.Release)
	case m.Ranges != nil && m.Records == nil:
		w.take(one, region, &m)
	default:
		one.drained, one.bytes = true, m.Bytes
	}
	a.advance(c)
}

// take adds acquired records to the response. The next request starts with the following partition.
func (w *pendingRequest) take(one *sessionPartition, region partitionlog.Region, m *sharepartition.Acquired) {
	result := w.resultOf(one.Key)
	result.region, result.jobs, result.ranges = region, m.Jobs, m.Ranges
	one.answered = w.number
	w.limits.MaxRecords -= window.Count(m.Ranges)
	w.limits.MaxBytes -= int(region.Length) + len(m.Jobs)
	w.limits.MinBytes = 1
	w.found, w.lock = true, m.Lock
	for i := range one.session.parts {
		if one.session.parts[i] == one {
			w.next = i + 1
		}
	}
}

// onReady handles the notice that a share-partition has records again. If no request is waiting for them, the
// actor sends Pass, so that the share-partition notifies the next share consumer.
func (a *Actor) onReady(c *kit.Context, m sharepartition.Ready) {
	one := a.parts[m.Token]
	if one == nil {
		return // its Leave is on the way
	}
	one.drained, one.ready = false, true
	if w := a.pending; w != nil && w.session == one.session && w.fetches && one.wanted {
		w.ready = append(w.ready, one)
		a.advance(c)
		return
	}
	a.pass(one)
}

func (a *Actor) pass(one *sessionPartition) {
	if one.ready {
		one.ready = false
		a.routeTo(one).Tell(sharepartition.Pass{Key: one.Key, Session: one.session.number})
	}
}

// onAcknowledged notes that an acknowledgement is durable, or was refused. The token contains the index of
// the partition's result.
func (a *Actor) onAcknowledged(c *kit.Context, m sharepartition.Acknowledged) {
	w := a.pending
	number, index := m.Token>>indexBits, int(m.Token&(1<<indexBits-1))
	if w == nil || w.number != number || index >= len(w.results) {
		return
	}
	code := m.Code
	if m.Err != nil {
		code = protocol.NotLeaderOrFollower
	}
	one := w.results[index]
	one.acknowledged = a.refineNotLeader(one.Key, code)
	w.open--
	a.advance(c)
}

// indexBits is the number of low bits of a token that hold the index of a result. The other bits hold the
// number of the request.
const indexBits = 24

// refineNotLeader refines NOT_LEADER_OR_FOLLOWER. It returns a more specific code if the partition does not
// exist, and otherwise adds a leader hint to the result (KIP-951). Other codes are returned unchanged.
func (a *Actor) refineNotLeader(key sharepartition.Key, code protocol.Code) protocol.Code {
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
	replica := a.env.Replicas.LookupID(key.Topic, key.Partition)
	a.pending.resultOf(key).leader = a.env.Leadership(p.Group, replica)
	return code
}

func (a *Actor) authorizeGroup(group string) protocol.Code {
	return a.env.Refusal(a.client, acl.Read, acl.Group(group))
}

// admit returns the code if the client may not read a partition, or has to read it elsewhere.
func (a *Actor) admit(key sharepartition.Key) protocol.Code {
	topic := a.env.Image().TopicByID(key.Topic)
	if topic == nil {
		return protocol.UnknownTopicID
	}
	code := a.env.Refusal(a.client, acl.Read, acl.Topic(topic.Name))
	if code == protocol.None && a.env.IsStalled() &&
		a.env.Redirects(a.env.Replicas.LookupID(key.Topic, key.Partition)) {
		return protocol.NotLeaderOrFollower
	}
	return code
}

// finish sends the response, and closes the session if the request had the final epoch.
func (a *Actor) finish(c *kit.Context) {
	w := a.pending
	if w.timer != nil {
		w.timer.Stop()
	}
	if w.injected != nil {
		w.failServed()
	}
	if s := w.session; s != nil {
		a.recordResults(c.Now(), w)
		for _, one := range w.ready {
			a.pass(one)
		}
		if w.next > 0 && len(s.parts) > 0 {
			s.turn = w.next % len(s.parts)
		}
		if w.final {
			a.closeSession(s)
			s.parts, s.unreported = nil, true
		}
		a.reportSession(c, s)
	}
	if w.lock == 0 {
		w.lock = defaultLockTimeout
	}
	a.respond(c, w)
}
