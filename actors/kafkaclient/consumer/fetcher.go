package consumer

import (
	"fmt"
	"slices"
	"time"

	"github.com/twmb/franz-go/pkg/kmsg"

	"github.com/chronik-go/chronik/actors/kafkaclient"
	"github.com/chronik-go/chronik/actors/kit"
	"github.com/chronik-go/chronik/protocol"
	"github.com/chronik-go/chronik/protocol/batch"
)

const (
	// prefetchBytes is the most that one fetch asks of a partition. A partition is paused while so many
	// bytes wait for its child.
	prefetchBytes = 1 << 20
	// maxFetchBytes bounds a fetch response.
	maxFetchBytes = 16 << 20
	// A fetch that waits cannot take another partition. So it waits only as long as the set of partitions
	// has been stable, within these bounds.
	minFetchWait = 2 * time.Millisecond
	maxFetchWait = 500 * time.Millisecond
	// reportAfter is how long the fetches of a partition fail before a retriable error is reported.
	reportAfter = 10 * time.Second
)

// fetcher keeps one fetch in flight to each leader, for the partitions that have room in their buffers.
type fetcher struct {
	options  *Options
	metadata *kafkaclient.Metadata
	cursors  []*cursor // sorted by id
	sessions map[string]*fetchSession
	changed  time.Time // when a partition was last added, removed or paused
}

// cursor is the fetch position of one partition actor.
type cursor struct {
	position
	id           partitionID
	claim        *claim
	topic        *kafkaclient.Topic
	actor        kit.Address // zero after the cursor is removed
	epochs       []epochStart
	checkedEpoch int32 // the latest leader epoch that checkLogStart has passed
	buffered     int
	suspended    bool      // during a backoff or an offset lookup
	failures     int       // consecutive ones
	failedAt     time.Time // of the first of them
	// unconfirmed says that the committed offset has another topic id. Either topic may be the deleted one,
	// so the actor learns its position only when a fetch, which names the topic by its id, has succeeded.
	unconfirmed bool
}

func (one *cursor) leader() kafkaclient.Leader { return one.topic.Leader(one.id.index) }

func newFetcher(options *Options, metadata *kafkaclient.Metadata) fetcher {
	return fetcher{options: options, metadata: metadata, sessions: make(map[string]*fetchSession)}
}

func (f *fetcher) add(c *kit.Context, start startFetching) *cursor {
	one := start.claim
	added := &cursor{
		position: start.from, id: one.id, claim: one, topic: f.metadata.Topic(one.Topic), actor: one.actor,
		unconfirmed: start.recreated,
	}
	at, _ := slices.BinarySearchFunc(f.cursors, added, func(a, b *cursor) int { return a.id.compare(b.id) })
	f.cursors, f.changed = slices.Insert(f.cursors, at, added), c.Now()
	f.poll(c)
	return added
}

func (f *fetcher) remove(c *kit.Context, removed *cursor) {
	if at := slices.Index(f.cursors, removed); at >= 0 {
		f.cursors, f.changed = slices.Delete(f.cursors, at, at+1), c.Now()
		removed.actor = kit.Address{}
	}
}

func (f *fetcher) onFreed(c *kit.Context, one *cursor, bytes int) {
	paused := one.buffered >= prefetchBytes
	if one.buffered -= bytes; paused && one.buffered < prefetchBytes {
		f.poll(c)
	}
}

// poll sends a fetch to each leader that has none in flight.
func (f *fetcher) poll(c *kit.Context) {
	var due []*fetchSession
	for _, one := range f.cursors {
		leader := one.leader()
		switch {
		case one.suspended || one.buffered >= prefetchBytes:
		case one.topic.ID != one.id.topic:
			f.onError(c, one, protocol.Errorf(protocol.UnknownTopicID, ""))
		case leader.Address == "":
			f.onError(c, one, protocol.Errorf(protocol.LeaderNotAvailable, ""))
		case one.offset == noOffset:
			f.seekStart(c, one)
		default:
			if f.sessions[leader.Address] == nil {
				f.sessions[leader.Address] = &fetchSession{leader: leader.Address}
			}
			if s := f.sessions[leader.Address]; !s.busy {
				if len(s.wanted) == 0 {
					due = append(due, s)
				}
				s.wanted = append(s.wanted, fetchEntry{one, one.position, leader.Epoch})
			}
		}
	}
	for _, s := range due {
		f.fetch(c, s)
	}
}

func (f *fetcher) isolation() int8 {
	if f.options.ReadUncommitted {
		return 0
	}
	return 1
}

func (f *fetcher) fetch(c *kit.Context, s *fetchSession) {
	request := s.nextRequest()
	wait := min(max(c.Now().Sub(f.changed)/2, minFetchWait), maxFetchWait)
	request.MaxWaitMillis, request.IsolationLevel = int32(wait.Milliseconds()), f.isolation()
	request.MinBytes, request.MaxBytes = 1, maxFetchBytes
	call := kafkaclient.Call{Address: s.leader, Lane: "fetch", Request: request, Timeout: 30 * time.Second}
	kafkaclient.Send(c, f.options.Transport, call, func(c *kit.Context, r *kmsg.FetchResponse, err error) {
		if err == nil {
			err = kafkaclient.ErrorOf(r.ErrorCode, nil)
		}
		if err == nil {
			f.onResponse(c, s, r)
		} else {
			for _, p := range s.sent {
				f.onError(c, p.cursor, err)
			}
		}
		s.finish(r, err)
		f.poll(c)
	})
}

func (f *fetcher) onResponse(c *kit.Context, s *fetchSession, r *kmsg.FetchResponse) {
	now := c.Now()
	for _, topic := range r.Topics {
		for i := range topic.Partitions {
			p := &topic.Partitions[i]
			sent, found := findEntry(s.sent, partitionID{topic.TopicID, p.Partition})
			if !found || !sent.current() {
				continue
			}
			switch one, code := sent.cursor, protocol.Code(p.ErrorCode); {
			case code == protocol.OffsetOutOfRange:
				f.onOutOfRange(c, one)
			case code != protocol.None:
				f.onError(c, one, kafkaclient.ErrorOf(p.ErrorCode, nil))
			case one.epoch != noEpoch && p.DivergingEpoch.EndOffset >= 0:
				leader := kafkaclient.Leader{Address: s.leader, Epoch: sent.leaderEpoch}
				f.onDiverged(c, one, leader, p.DivergingEpoch.Epoch, p.DivergingEpoch.EndOffset)
			default:
				f.onRecords(c, one, p, now)
			}
		}
	}
	for _, sent := range s.sent { // A response leaves out the partitions that have no news.
		if sent.current() {
			f.onSuccess(c, sent.cursor)
		}
	}
}

// current reports whether a response to the entry still matters. After a leader change, two fetches for one
// partition can be in flight, and the first response wins.
func (e fetchEntry) current() bool {
	return !e.cursor.actor.IsZero() && !e.cursor.suspended && e.cursor.position == e.from
}

func (f *fetcher) onSuccess(c *kit.Context, one *cursor) {
	one.failures = 0
	one.claim.noteSuccess(c, fetchStage)
	if one.unconfirmed {
		one.unconfirmed = false
		one.claim.report(c, kafkaclient.RecordsLost, noOffset, errFormerOffset)
		one.actor.Tell(fetched{from: one.position})
	}
}

func (f *fetcher) onRecords(c *kit.Context, one *cursor, p *kmsg.FetchResponseTopicPartition, now time.Time) {
	first, _, err := batch.Split(p.RecordBatches)
	if first == nil && err != nil {
		f.onError(c, one, err)
		return
	}
	if first != nil && one.epoch != noEpoch && positionAfter(first).epoch > max(one.epoch, one.checkedEpoch) {
		f.checkLogStart(c, one, positionAfter(first).epoch)
		return
	}
	f.onSuccess(c, one)
	from := one.position
	size := one.passBatches(p.RecordBatches)
	end := p.LastStableOffset
	if f.options.ReadUncommitted {
		end = p.HighWatermark
	}
	if one.claim.setEnd(max(end, one.offset), now); one.position == from {
		return
	}
	aborted := batch.NewAborted(p.AbortedTransactions)
	one.actor.Tell(fetched{data: p.RecordBatches[:size], aborted: aborted, from: from})
	if one.buffered += size; one.buffered >= prefetchBytes {
		f.changed = now
	}
}

// passBatches moves the cursor past the complete batches at the start of data, and returns their size.
func (one *cursor) passBatches(data []byte) (size int) {
	for {
		b, _, _ := batch.Split(data[size:]) // the next fetch begins with a damaged batch, and reports it
		if b == nil {
			return size
		}
		size += len(b)
		if next := positionAfter(b); next.offset > one.offset {
			one.pass(next)
		}
	}
}

// onError retries a partition after a backoff, without limit.
func (f *fetcher) onError(c *kit.Context, one *cursor, err error) {
	if one.suspended || one.actor.IsZero() {
		return
	}
	if one.failures == 0 {
		f.changed, one.failedAt = c.Now(), c.Now()
	}
	if c.Now().Sub(one.failedAt) >= reportAfter || !kafkaclient.Retriable(err) {
		one.claim.noteRequestFailure(c, fetchStage, one.offset, fmt.Errorf("fetch records: %w", err))
	}
	f.metadata.Refresh(c)
	one.suspended = true
	c.After(kafkaclient.Backoff(one.failures), kafkaclient.Continuation(func(c *kit.Context) {
		one.suspended = false
		f.poll(c)
	}))
	one.failures++
}
