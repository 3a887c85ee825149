package consumer

import (
	"slices"
	"time"

	"github.com/rs/zerolog"
	"github.com/twmb/franz-go/pkg/kmsg"

	"github.com/chronik-go/chronik/actors/kafkaclient"
	"github.com/chronik-go/chronik/actors/kit"
	"github.com/chronik-go/chronik/internal/slogbridge"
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
	// logAfterFailures is the number of consecutive failures from which a retriable error is logged.
	logAfterFailures = 20
)

// fetcher keeps one fetch in flight to each leader, for the partitions that have room in their buffers.
type fetcher struct {
	options  *Options
	metadata *kafkaclient.Metadata
	log      zerolog.Logger // sampled
	cursors  []*cursor      // sorted by id
	sessions map[string]*fetchSession
	changed  time.Time // when a partition was last added, removed or paused
}

// cursor is the fetch position of one partition actor.
type cursor struct {
	id        partitionID
	topic     *kafkaclient.Topic
	actor     kit.Address // zero after the cursor is removed
	offset    int64
	buffered  int
	suspended bool // during a backoff or an offset lookup
	failures  int  // consecutive ones
}

func newFetcher(options *Options, metadata *kafkaclient.Metadata) fetcher {
	return fetcher{
		options: options, metadata: metadata, sessions: make(map[string]*fetchSession),
		log: slogbridge.Sample(*options.Log, &zerolog.BurstSampler{Burst: 1, Period: 10 * time.Second}),
	}
}

func (f *fetcher) add(c *kit.Context, one *claim, offset int64) *cursor {
	added := &cursor{id: one.id, topic: f.metadata.Topic(one.Topic), actor: one.actor, offset: offset}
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
		leader := one.topic.Leader(one.id.index)
		switch {
		case one.suspended || one.buffered >= prefetchBytes:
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
				s.wanted = append(s.wanted, position{one, one.offset, leader.Epoch})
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
	for _, topic := range r.Topics {
		for i := range topic.Partitions {
			p := &topic.Partitions[i]
			sent, found := findPosition(s.sent, partitionID{topic.TopicID, p.Partition})
			one := sent.cursor
			// After a leader change, two fetches for one partition can be in flight. The first response wins.
			if !found || one.actor.IsZero() || one.suspended || one.offset != sent.offset {
				continue
			}
			switch protocol.Code(p.ErrorCode) {
			case protocol.None:
				f.onRecords(c, one, p)
			case protocol.OffsetOutOfRange:
				f.onOutOfRange(c, one)
			default:
				f.onError(c, one, kafkaclient.ErrorOf(p.ErrorCode, nil))
			}
		}
	}
}

func (f *fetcher) onRecords(c *kit.Context, one *cursor, p *kmsg.FetchResponseTopicPartition) {
	size, next, err := wholeBatches(p.RecordBatches)
	if size == 0 && err != nil {
		f.onError(c, one, err)
		return
	}
	if one.failures = 0; next <= one.offset {
		return
	}
	one.actor.Tell(fetched{
		data: p.RecordBatches[:size], aborted: batch.NewAborted(p.AbortedTransactions),
		from: one.offset, next: next,
	})
	one.offset = next
	if one.buffered += size; one.buffered >= prefetchBytes {
		f.changed = c.Now()
	}
}

// wholeBatches returns the size of the complete batches at the start of data, and the offset after them.
func wholeBatches(data []byte) (size int, next int64, err error) {
	for {
		b, _, err := batch.Split(data[size:])
		if b == nil {
			return size, next, err
		}
		size += len(b)
		next = int64(b.BaseOffset()) + 1 // the message formats 0 and 1 have their last offset there
		if b.Magic() == batch.Magic && len(b) >= batch.HeaderSize {
			next = int64(b.NextOffset())
		}
	}
}

// onError retries a partition after a backoff, without limit.
func (f *fetcher) onError(c *kit.Context, one *cursor, err error) {
	if one.suspended || one.actor.IsZero() {
		return
	}
	if one.failures >= logAfterFailures || !kafkaclient.Retriable(err) {
		f.log.Error().Err(err).Str("topic", one.topic.Name).Int32("partition", one.id.index).
			Msg("cannot fetch records; trying again")
	}
	if one.failures == 0 {
		f.changed = c.Now()
	}
	f.metadata.Refresh(c)
	one.suspended = true
	c.After(kafkaclient.Backoff(one.failures), kafkaclient.Continuation(func(c *kit.Context) {
		one.suspended = false
		f.poll(c)
	}))
	one.failures++
}
