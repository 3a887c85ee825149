package fetcher

import (
	"bytes"
	"errors"
	"fmt"
	"math/rand/v2"
	"slices"
	"testing"

	"github.com/rs/zerolog"

	"github.com/chronik-go/chronik/actors/metadata/image"
	"github.com/chronik-go/chronik/actors/partition"
	"github.com/chronik-go/chronik/protocol"
	"github.com/chronik-go/chronik/protocol/batch"
	"github.com/chronik-go/chronik/raftactor/applier"
	"github.com/chronik-go/chronik/storage/partitionlog"
	"github.com/chronik-go/chronik/storage/vfs"
)

// modelSource is the log of a source: batches in order, with gaps between them.
type modelSource struct {
	random  *rand.Rand
	batches []batch.Batch
	end     protocol.Offset
	epoch   protocol.LeaderEpoch
	written int // makes each value unique
}

func (s *modelSource) grow() {
	s.written++
	producer, options := 1+s.random.Int64N(3), batch.Options{}
	records := slices.Repeat([]batch.Record{{Value: fmt.Append(nil, s.written)}}, 1+s.random.IntN(3))
	var next batch.Batch
	switch s.random.IntN(8) {
	case 0:
		s.epoch++
	case 1:
		s.end += protocol.Offset(s.random.IntN(4))
	case 2, 3:
		options = batch.Options{Transactional: true, Producer: &batch.Producer{ID: producer, Sequence: s.random.Int32N(9)}}
	case 4:
		marker := partitionlog.TransactionMarker{ProducerID: producer}
		next = partition.MarkerOf(partition.EndTransaction{TransactionMarker: marker, Time: int64(s.written)})
	case 5: // a control batch of a type that no release knows
		options = batch.Options{Control: true, Transactional: true, Producer: &batch.Producer{ID: producer}}
		records = []batch.Record{{Key: []byte{0, 0, 0, 99}}}
	}
	if next == nil {
		next = batch.Build(options, records...)
	}
	next.Stamp(s.end, s.epoch)
	s.batches, s.end = append(s.batches, next), next.NextOffset()
}

// loseTail drops the last batches. Like a restored disk, it may use its leader epoch again.
func (s *modelSource) loseTail() {
	s.batches = s.batches[:max(len(s.batches)-1-s.random.IntN(3), 1)]
	s.end = s.batches[len(s.batches)-1].NextOffset()
	s.epoch += protocol.LeaderEpoch(s.random.IntN(2))
}

func (s *modelSource) epochEnd(epoch protocol.LeaderEpoch) protocol.Offset {
	for _, b := range s.batches {
		if b.LeaderEpoch() > epoch {
			return b.BaseOffset()
		}
	}
	return s.end
}

// fetch returns some batches from an offset on, the last of which may be cut off.
func (s *modelSource) fetch(at protocol.Offset) (records []byte) {
	for _, b := range s.batches {
		if b.NextOffset() > at {
			records = append(records, b...)
		}
	}
	return records[:min(len(records), 100+s.random.IntN(400))]
}

// model runs a tail against the real state machine of a partition.
type model struct {
	t       *testing.T
	random  *rand.Rand
	source  *modelSource
	options *partition.Options
	replica *partition.Replica
	machine *partition.Machine

	term       uint64
	preparer   applier.Preparer
	proposed   [][]byte
	log        []applier.Entry // that were applied
	checkpoint []byte
	replayFrom int

	tail    *tail // nil between sessions
	failure error
}

func (m *model) must(err error) {
	m.t.Helper()
	if err != nil {
		m.t.Fatal(err)
	}
}

// restart opens the partition from its checkpoint. What was only proposed is lost.
func (m *model) restart() {
	if m.machine != nil {
		m.machine.Close()
	}
	config := &partition.Config{Log: partitionlog.Config{RetentionBytes: -1, RetentionMs: -1}}
	m.replica = partition.NewReplica("orders", [16]byte{1}, 0, 7, config)
	m.replica.Dir = "topics/orders-0"
	var err error
	m.machine, err = partition.OpenMachine(m.replica, m.options, m.checkpoint, false)
	m.must(err)
	_, err = m.machine.Apply(m.log[m.replayFrom:])
	m.must(err)
	m.elect()
}

// elect keeps the tail, whose session the new leader has to refuse.
func (m *model) elect() {
	m.term++
	m.preparer, m.proposed = m.machine.Lead(m.term), nil
}

func (m *model) propose(request any) applier.Prepared {
	prepared := m.preparer.Prepare(request)
	if prepared.Data != nil {
		m.proposed = append(m.proposed, prepared.Data)
	}
	return prepared
}

func (m *model) commit(count int) {
	for _, data := range m.proposed[:count] {
		m.log = append(m.log, applier.Entry{Term: m.term, Index: uint64(len(m.log) + 1), Data: data})
		_, err := m.machine.Apply(m.log[len(m.log)-1:])
		m.must(err)
	}
	m.proposed = m.proposed[count:]
}

// approach takes the partition to a state, through restarts.
func (m *model) approach(target image.Copy) {
	for m.commit(len(m.proposed)); !m.replica.CopyState().Reached(&target); m.commit(len(m.proposed)) {
		if m.must(m.propose(partition.ApproachCopy{Target: target}).Err); m.random.IntN(4) == 0 {
			m.restart()
		}
	}
}

// fetch does what a cursor does for one response. A busy Raft group drops some proposals.
func (m *model) fetch(dropEvery int) {
	if m.tail == nil {
		followed := m.propose(partition.Follow{}).Answer.(partition.Followed)
		m.tail = new(newTail(&followed))
		m.failure = m.tail.check(bounds{
			end: m.source.end, epochEnd: m.source.epochEnd(m.tail.last.Epoch), leaderEpoch: int32(m.source.epoch),
			outOfRange: m.source.end < m.tail.next,
		})
	}
	var requests []any
	if m.failure == nil {
		requests, m.failure = m.tail.take(nil, &response{records: m.source.fetch(m.tail.position()), end: m.source.end})
	}
	for i, request := range requests {
		if dropped := dropEvery > 0 && m.random.IntN(dropEvery) == 0; dropped || m.propose(request).Err != nil {
			if i == len(requests)-1 { // The cursor learns only of the last one.
				m.tail = nil
			}
		}
	}
}

// copied returns the batches of the copy that have records.
func (m *model) copied() (batches []batch.Batch) {
	for _, entry := range m.log {
		if _, isBatch := batch.PeekHeader(entry.Data); isBatch && batch.Batch(entry.Data).Count() > 0 {
			batches = append(batches, entry.Data)
		}
	}
	return batches
}

// isPrefix reports whether the copy begins like the source, and whether it has all of it.
func (m *model) isPrefix(of []batch.Batch) (prefix, whole bool) {
	want, got := slices.DeleteFunc(slices.Clone(of), isFilled), m.copied()
	prefix = len(got) <= len(want) && slices.EqualFunc(got, want[:len(got)], func(a, b batch.Batch) bool {
		return a.BaseOffset() == b.BaseOffset() && bytes.Equal(a[magicAt:], b[magicAt:])
	})
	return prefix, prefix && len(got) == len(want)
}

func (m *model) step() {
	switch action := m.random.IntN(20); {
	case action < 6:
		m.source.grow()
	case action < 12:
		m.fetch(15)
	case action < 16:
		m.commit(m.random.IntN(len(m.proposed) + 1))
	case action == 16:
		m.tail = nil
	case action == 17:
		m.elect()
	case action == 18:
		m.restart()
	default:
		flush, err := m.machine.Capture()
		m.must(err)
		m.checkpoint, err = flush()
		m.must(err)
		m.replayFrom = len(m.log)
	}
}

func (m *model) catchUp() {
	m.tail = nil
	for range len(m.source.batches) + 1 {
		if m.failure == nil {
			m.fetch(0)
		}
	}
	m.commit(len(m.proposed))
}

// TestTheCopyIsAPrefixOfOneHistory holds through lost proposals, elections and restarts. In half of the runs
// the source then loses its tail and grows again.
func TestTheCopyIsAPrefixOfOneHistory(t *testing.T) {
	failures := 0
	for seed := range uint64(300) {
		t.Run(fmt.Sprint("seed ", seed), func(t *testing.T) {
			random := rand.New(rand.NewPCG(seed, 0))
			m := &model{t: t, random: random, source: &modelSource{random: random}}
			m.options = &partition.Options{FS: vfs.NewMem(), LogDir: "topics", Log: zerolog.Nop()}
			m.restart()
			defer func() { m.machine.Close() }()
			m.approach(image.Copy{Phase: image.Following, Since: 1})
			for range 120 {
				m.step()
				if prefix, _ := m.isPrefix(m.source.batches); !prefix || m.failure != nil {
					t.Fatalf("the copy is no prefix of an intact source, or has failed: %v", m.failure)
				}
			}
			if seed%2 == 1 {
				failures += m.diverge()
			} else if m.catchUp(); m.replica.View().End() != m.source.end {
				t.Fatalf("the copy ends at %d, and the source at %d: %v", m.replica.View().End(), m.source.end, m.failure)
			}
			m.failOver()
		})
	}
	if failures < 50 {
		t.Errorf("only %d runs have diverged", failures)
	}
}

// diverge returns 1 if the copy has stopped. It must have, unless it is equal to the new history.
func (m *model) diverge() int {
	if m.commit(len(m.proposed)); m.random.IntN(3) > 0 {
		m.catchUp()
	}
	before := slices.Clone(m.source.batches)
	m.source.loseTail()
	for range m.random.IntN(8) {
		m.source.grow()
	}
	m.catchUp()
	_, stopped := errors.AsType[failure](m.failure)
	old, _ := m.isPrefix(before)
	if _, whole := m.isPrefix(m.source.batches); stopped && !old || !stopped && !whole {
		m.t.Fatalf("the copy mixes two histories, or is stuck without a failure: %v", m.failure)
	}
	if stopped {
		return 1
	}
	return 0
}

func (m *model) failOver() {
	end, late := m.replica.View().End(), m.tail
	m.approach(image.Copy{Phase: image.Promoted, Since: 2})
	view, fork := m.replica.View(), m.replica.CopyState().Fork
	if fork.Offset != end || view.End() != end+protocol.Offset(fork.AbortedCount) || view.LastStable() != view.End() ||
		view.Producers() != 0 {
		m.t.Errorf("got the fork %+v at the end %d, stable up to %d of %d, with %d producers", fork, end,
			view.LastStable(), view.End(), view.Producers())
	}
	own := batch.Build(batch.Options{}, batch.Record{})
	if late != nil {
		copied := slices.Clone(own)
		copied.Stamp(view.End(), late.epoch)
		copied.SetPlace(view.End())
		if m.propose(partition.AppendCopied{Batch: copied, During: image.Following, Session: late.session}).Err == nil {
			m.t.Error("a batch of the source was taken after the failover")
		}
	}
	m.must(m.propose(partition.Append{Batch: own}).Err)
}
