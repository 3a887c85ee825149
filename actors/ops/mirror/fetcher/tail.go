package fetcher

import (
	"fmt"

	"github.com/chronik-go/chronik/actors/kit/planted"
	"github.com/chronik-go/chronik/actors/metadata/image"
	"github.com/chronik-go/chronik/actors/ops/mirror/rules"
	"github.com/chronik-go/chronik/actors/partition"
	"github.com/chronik-go/chronik/protocol"
	"github.com/chronik-go/chronik/protocol/batch"
	"github.com/chronik-go/chronik/raftactor/link/wire"
	"github.com/chronik-go/chronik/storage/partitionlog"
)

// failure is an error that no retry repairs. It stops the partition.
type failure string

func (f failure) Error() string { return string(f) }

// unlessCompacted is a failure that does not hold if the source compacts the topic. The copy learns of that
// config later than it fetches, for example when compaction was turned on during a pause.
type unlessCompacted struct{ error }

func (u unlessCompacted) Unwrap() error { return u.error }

func fail(format string, values ...any) error {
	return failure(fmt.Sprintf(format, values...) + "; " + partition.CopyAgain)
}

// tail is the end of a partition's log after all that a fetcher has proposed in one session. It turns the
// responses of the source into proposals, and is pure.
type tail struct {
	session     uint64
	start, next protocol.Offset
	// skipTo is the start of the source's log if that is beyond next. The gap is filled only when the source has
	// shown what follows, because its log may start in the middle of a batch.
	skipTo protocol.Offset
	// laterStart is where the log is to start once no cut holds it back.
	laterStart protocol.Offset
	skipped    protocol.Offset             // the end of the last gap that the source had deleted
	open       []partition.OpenTransaction // at the beginning of the session

	last       partition.Fingerprint // at the beginning of the session
	unverified bool                  // The next response has to begin with that batch.
	// filledFrom is where the fillers after that batch begin which the source has yet to confirm, or 0.
	filledFrom protocol.Offset
	epoch      protocol.LeaderEpoch // of the source, as the log has it
	safeAt     int64                // the later of CurrentAt and EmptyAt, as the log has them
}

func newTail(followed *partition.Followed) tail {
	state := &followed.State
	return tail{
		session: followed.Session, start: followed.Start, next: followed.End, open: followed.Open,
		last: state.Last, epoch: state.SourceEpoch, safeAt: max(state.CurrentAt, state.EmptyAt),
	}
}

// position returns the offset of the next fetch.
func (t *tail) position() protocol.Offset {
	if t.unverified {
		return t.last.Base
	}
	if t.filledFrom > 0 && t.filledFrom < t.next {
		return t.filledFrom
	}
	return max(t.next, t.skipTo)
}

// asksEpoch reports whether the check needs to know where the source has ended the epoch of the last batch.
func (t *tail) asksEpoch() bool { return t.last.Next > 0 && t.last.Epoch >= 0 }

// bounds is what the source says about a partition before the first fetch.
type bounds struct {
	start, end  protocol.Offset
	epochEnd    protocol.Offset // of the last batch's epoch, or -1
	leaderEpoch int32           // the current one, or -1
	// outOfRange says that the source has refused the last fetch. Without that, a lower end may be that of a new
	// leader which does not know its high watermark yet.
	outOfRange bool
}

// check looks for divergence by the offsets and epochs of the source (KIP-320). A restored disk can have the
// same epoch with other records, so the first response is compared with the last batch too.
func (t *tail) check(source bounds) error {
	if t.skipTo = source.start; planted.SkipDivergenceCheck {
		return nil
	}
	comparable := t.last.Next > source.start && t.last.Next <= t.next
	switch {
	case source.outOfRange && source.end < t.next:
		return fail("the source has lost records: it ends at offset %d, and the copy at %d", source.end, t.next)
	case !comparable:
		return nil
	case t.asksEpoch() && source.leaderEpoch >= 0 && int32(t.last.Epoch) > source.leaderEpoch:
		return fail("the source has gone back to leader epoch %d, and the copy has records of epoch %d",
			source.leaderEpoch, t.last.Epoch)
	case t.asksEpoch() && source.epochEnd >= 0 && source.epochEnd < t.last.Next:
		return fail("the source has lost or replaced the records from offset %d on, and the copy ends at %d",
			source.epochEnd, t.next)
	}
	t.unverified = t.last.Base >= source.start
	return nil
}

// verify compares the first batch of the first response with the last batch of the copy. Compaction keeps the
// range of a batch, unless that is in a format before v2.
func (t *tail) verify(b batch.Batch, compacted, isOld bool) error {
	last := &t.last
	_, hasHorizon := b.DeleteHorizon()
	sameRange := b.BaseOffset() == last.Base && b.NextOffset() == last.Next
	within := sameRange || isOld && b.BaseOffset() >= last.Base && b.NextOffset() <= last.Next
	looksCompacted := b.Count() == 0 || b.BaseOffset() >= last.Next ||
		within && (b.Count() < last.Count || hasHorizon)
	switch differs := fail("the source has other records than the copy at offset %d", last.Base); {
	case sameRange && b.CRC() == last.CRC, compacted && looksCompacted:
	case looksCompacted:
		return unlessCompacted{differs}
	default:
		return differs
	}
	t.unverified, t.filledFrom = false, last.Next
	return nil
}

// verifyFilled refuses a batch with records where the copy ends with fillers.
func (t *tail) verifyFilled(b batch.Batch) error {
	switch {
	case t.filledFrom == 0 || b.NextOffset() <= t.filledFrom:
	case b.BaseOffset() < t.next && !isFilled(b):
		return fail("the source has records at offset %d, where it had none before", b.BaseOffset())
	case b.NextOffset() < t.next:
		t.filledFrom = b.NextOffset()
	default:
		t.filledFrom = 0
	}
	return nil
}

// response is what the source has sent for one partition, with what decides how it is taken.
type response struct {
	records    []byte
	start, end protocol.Offset
	sentAt     int64 // Unix milliseconds, like the following times
	now        int64

	compacted       bool
	tombstoneMillis int64 // delete.retention.ms
	currentAt       int64 // see progress.Partition
	keepRetention   bool
	heldStart       protocol.Offset // see partition.Hold
}

// take appends the requests that a response leads to. After an error, none of them may be proposed.
func (t *tail) take(requests []any, r *response) ([]any, error) {
	wasEmpty := t.next == t.start
	if wasEmpty && r.compacted && len(r.records) > 0 && !t.unverified {
		t.safeAt, requests = r.sentAt, append(requests, partition.NoteSource{Session: t.session, EmptyAt: r.sentAt})
	}
	mayMissDeletions := r.compacted && !wasEmpty && r.now-max(t.safeAt, r.currentAt) > r.tombstoneMillis
	for records := r.records; ; {
		isOld := len(records) > magicAt && records[magicAt] < batch.Magic
		b, rest, err := rules.NextBatch(records, t.position())
		if b == nil && err == nil {
			break
		}
		if err == nil && t.unverified {
			err = t.verify(b, r.compacted, isOld)
		}
		if err == nil {
			err = t.verifyFilled(b)
		}
		if err == nil && mayMissDeletions && rules.ShowsGap(b, max(t.next, t.skipTo)) {
			err = fail("the source has compacted records after offset %d, and the copy was behind for longer than "+
				"delete.retention.ms, so it may lack deletions and ends of transactions. If a new copy takes that "+
				"long too, raise the config at the source first", t.position())
		}
		if records = rest; err == nil && isOld {
			b.Stamp(b.BaseOffset(), protocol.NoLeaderEpoch)
		}
		if err == nil && b.NextOffset() > t.next {
			requests, err = t.takeBatch(requests, b, r.now)
		}
		if err != nil {
			return nil, err
		}
	}
	return t.followStart(requests, r, wasEmpty)
}

// magicAt is the position of the format's version in a batch of any format.
const magicAt = 16

func (t *tail) takeBatch(requests []any, b batch.Batch, now int64) (_ []any, err error) {
	if isFilled(b) {
		return t.fill(requests, b.NextOffset(), now)
	}
	switch {
	case b.BaseOffset() < t.next:
		return nil, fail("the source has a batch across offset %d, where the copy ends", t.next)
	case len(b) > wire.MaxBody:
		return nil, failure(fmt.Sprintf("the batch at offset %d has %d bytes, and a node takes %d; delete it at "+
			"the source, and run mirror resume", b.BaseOffset(), len(b), wire.MaxBody))
	}
	if requests, err = t.fill(requests, b.BaseOffset(), now); err != nil {
		return nil, err
	}
	if epoch := b.LeaderEpoch(); epoch != t.epoch {
		t.epoch, requests = epoch, append(requests, partition.NoteSource{Session: t.session, Epoch: &epoch})
	}
	return t.append(requests, b), nil
}

// isFilled reports whether a filler takes the place of a batch. That holds for a batch that compaction has
// emptied, and for a control batch that is no transaction marker, which would end a transaction here.
func isFilled(b batch.Batch) bool {
	if !b.IsControl() || b.Count() == 0 {
		return b.Count() == 0
	}
	_, ends := b.Ends()
	return !ends
}

func (t *tail) append(requests []any, b batch.Batch) []any {
	b.SetPlace(t.next)
	t.next += protocol.Offset(b.LastOffsetDelta()) + 1
	return append(requests, partition.AppendCopied{Batch: b, During: image.Following, Session: t.session})
}

// fill covers the offsets up to until. If the source has deleted them, the markers of open transactions may
// have been among them. Such a transaction would hold up consumers for ever, so it is aborted in the gap.
func (t *tail) fill(requests []any, until protocol.Offset, now int64) ([]any, error) {
	if lost := min(until, t.skipTo) - t.next; lost > 0 {
		t.skipped = t.skipTo
		if protocol.Offset(len(t.open)) > lost {
			return nil, fail("the source has deleted the offsets from %d on before they were copied, and some of "+
				"%d open transactions may have ended there", t.next, len(t.open))
		}
		for _, open := range t.open {
			abort := partitionlog.TransactionMarker{ProducerID: open.Producer, CoordinatorEpoch: -1}
			marker := partition.MarkerOf(partition.EndTransaction{TransactionMarker: abort, Time: now})
			marker.Stamp(t.next, t.epoch)
			requests = t.append(requests, marker)
		}
	}
	t.open = nil
	fillers, err := rules.AppendFillers(nil, t.next, until)
	for _, filler := range fillers {
		requests = t.append(requests, filler)
	}
	return requests, err
}

// followStart moves the start of the log to that of the source, as far as the log has got.
func (t *tail) followStart(requests []any, r *response, wasEmpty bool) (_ []any, err error) {
	if t.unverified {
		return requests, nil
	}
	if t.skipTo > t.next && r.end <= t.skipTo {
		if requests, err = t.fill(requests, t.skipTo, r.now); err != nil {
			return nil, err
		}
	}
	if start := min(r.start, t.next); wasEmpty {
		return t.advanceStart(requests, start), nil
	} else if !r.keepRetention {
		t.laterStart = start
	}
	return t.releaseStart(requests, r.heldStart), nil
}

// releaseStart follows the start of the source as far as a hold allows. Offsets that were skipped are not
// held, so that no cut takes them for records.
func (t *tail) releaseStart(requests []any, held protocol.Offset) []any {
	return t.advanceStart(requests, min(t.laterStart, max(held, t.skipped)))
}

func (t *tail) advanceStart(requests []any, start protocol.Offset) []any {
	if start <= t.start {
		return requests
	}
	t.start = start
	return append(requests, partition.DeleteRecords{Offset: start, Session: t.session})
}
