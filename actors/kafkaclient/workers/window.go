package workers

import (
	"time"

	"github.com/chronik-go/chronik/actors/kafkaclient"
	"github.com/chronik-go/chronik/actors/kit"
	"github.com/chronik-go/chronik/protocol/batch"
)

// windowInterval is how long a partition delivers nothing new before the member asks for its offsets, and the
// time between two such queries.
const windowInterval = time.Second

// window is what the member knows about the records in flight of a partition. Brokers bound them by
// rules.locks: Chronik their number, and Kafka the distance from the first unfinished record. Kafka completes
// the batch that crosses its bound. No response says that the bound is reached, so the member infers it from
// fetches and offsets. A queue has no default pauses to end, so its window is not used.
type window struct {
	next                 int64     // the offset after the highest one that the member has acquired
	batchStart, batchEnd int64     // of the batch with that record
	checked              time.Time // when next has moved, or the last query has begun
	starved              bool      // a fetch since then had room for more records
	seenFull             bool      // at the last query
	// blockedBelow is the offset below which a paused record holds up others, or 0.
	blockedBelow int64
}

// onAcquired takes the highest offset that a fetch has acquired, and the batches of that fetch.
func (w *window) onAcquired(last int64, data []byte, now time.Time) {
	if last < w.next {
		return
	}
	*w = window{next: last + 1, batchStart: last, batchEnd: last + 1, checked: now}
	for {
		one, rest, _ := batch.Split(data) // decode reports the error
		if len(one) < batch.HeaderSize || one.Magic() != batch.Magic || int64(one.BaseOffset()) > last {
			return
		}
		w.batchStart, w.batchEnd, data = int64(one.BaseOffset()), max(int64(one.NextOffset()), w.next), rest
	}
}

// noteStarved is called when a leader has had fewer records than the member has asked for.
func (m *member) noteStarved(s *session) {
	for id := range m.troubles {
		if state := m.assigned[id]; state != nil && s.wanted[id] != "" {
			state.window.starved = true
		}
	}
}

// pausesYield reports whether pauses end for the sake of the records behind them. Those that the program has
// chosen do not. During an outage, the other records would fail too.
func (m *member) pausesYield() bool {
	return m.options.hasDefaultPauses() && !m.outage.active()
}

// holdsUpOthers reports whether a record has to do without its default pauses.
func (m *member) holdsUpOthers(record *acquired) bool {
	state := m.assigned[record.partitionID]
	return state != nil && record.offset < state.window.blockedBelow && m.pausesYield()
}

// checkWindows asks for the offsets if a partition with paused records has stopped delivering.
func (m *member) checkWindows(c *kit.Context) {
	if len(m.pauses.byEnd) == 0 || !m.pausesYield() || m.status.open > 0 {
		return
	}
	for id, t := range kit.InOrderOf(m.troubles, partitionID.compare) {
		if state := m.assigned[id]; state != nil && t.paused > 0 && !m.isQueue(t.partition.Topic) {
			if w := &state.window; w.starved && c.Now().Sub(w.checked).Abs() >= windowInterval {
				w.starved, w.checked = false, c.Now()
				m.status.windows = append(m.status.windows, queriedWindow{id, t.partition, w.next})
			}
		}
	}
	if len(m.status.windows) > 0 {
		m.askOffsets(c)
	}
}

// queriedWindow is a partition that waits for its offsets, with window.next as of the query.
type queriedWindow struct {
	id        partitionID
	partition kafkaclient.Partition
	next      int64
}

// updateWindows ends the pauses that hold up other records. A window has to look full twice, because the jobs
// that other members have just begun look like records that wait.
func (m *member) updateWindows() {
	if len(m.status.windows) == 0 {
		return
	}
	oldest := make(map[partitionID]int64)
	for id := range m.pauses.byRecord {
		if other, found := oldest[id.partitionID]; !found || id.offset < other {
			oldest[id.partitionID] = id.offset
		}
	}
	for _, q := range m.status.windows {
		state := m.assigned[q.id]
		first, paused := oldest[q.id]
		if !paused || state == nil || state.window.next != q.next {
			continue
		}
		w, below := &state.window, m.blockedBelow(q, first)
		if w.seenFull && below > w.blockedBelow {
			w.blockedBelow = below
			m.log.Warn().Stringer("partition", q.partition).Int64("offset", first).
				Msg("failed jobs hold up their partition, so they get no default pauses")
		}
		w.seenFull = below > 0
	}
	m.status.windows = nil
	m.pauses.endEarly(func(p *pause) bool { return !p.chosen && m.holdsUpOthers(p.record) })
}

// blockedBelow returns the value for window.blockedBelow. first is the offset of the oldest paused record.
func (m *member) blockedBelow(q queriedWindow, first int64) int64 {
	end, locks, paused := m.status.ends[q.partition], m.rules.locks, int64(m.troubles[q.id].paused)
	at, hasLag := m.status.positions[q.partition]
	hasLag = hasLag && at.lag >= 0
	w := &m.assigned[q.id].window
	if w.batchStart >= first+locks || w.next > first+locks && paused > locks/2 {
		// The broker bounds the number. Without a dead-letter topic, thousands of jobs would be at stake.
		full := paused >= locks || hasLag && at.lag > locks
		if full && end > q.next && m.rules.deadLetters {
			return q.next
		}
		return 0
	}
	// Other members may have finished a part of these, in a batch that this one has not seen.
	beyond := end - max(first+locks, w.batchEnd)
	othersWait := beyond > 0 && (!hasLag || at.lag-paused > beyond/2)
	othersSucceed := m.outage.succeeded && q.next-first > locks/2 || hasLag && end-first-at.lag > locks/2
	if othersWait && othersSucceed {
		return end - locks
	}
	return 0
}
