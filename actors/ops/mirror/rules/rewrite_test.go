package rules

import (
	"bytes"
	"fmt"
	"math/rand/v2"
	"slices"
	"testing"

	"github.com/twmb/franz-go/pkg/kmsg"

	"github.com/chronik-go/chronik/protocol"
	"github.com/chronik-go/chronik/protocol/batch"
)

// foreign is the log of another cluster, with what consumers see of it.
type foreign struct {
	random  *rand.Rand
	batches []batch.Batch
	aborted []kmsg.FetchResponseTopicPartitionAbortedTransaction
	end     protocol.Offset
	seen    []string
}

// newForeign makes a log with all that there can be: plain batches, transactions that are committed and
// aborted side by side, and holes of every size where compaction has been.
func newForeign(seed uint64) *foreign {
	f := &foreign{random: rand.New(rand.NewPCG(seed, 0)), end: protocol.Offset(seed % 3 * 1000)}
	open := map[int64]protocol.Offset{}
	for range 60 {
		id := f.random.Int64N(4)
		first, is := open[id]
		switch f.random.IntN(6) {
		case 0:
			f.end += protocol.Offset(f.random.Int64N(50))
		case 1:
			f.add(batch.Options{Codec: batch.Codec(f.random.IntN(5))}, true)
		case 2:
			f.add(batch.Options{Producer: &batch.Producer{ID: 9}, AppendTime: true}, true)
		case 3, 4:
			if !is {
				open[id] = f.end
			}
			f.add(batch.Options{Producer: &batch.Producer{ID: id}, Transactional: true}, id%2 == 0)
		case 5:
			if is {
				f.finish(id, first)
				delete(open, id)
			}
		}
	}
	for id, first := range open {
		f.finish(id, first)
	}
	return f
}

// finish ends a transaction: those of producers with an odd id are aborted.
func (f *foreign) finish(id int64, first protocol.Offset) {
	commits := id%2 == 0
	options := batch.Options{BaseOffset: f.end, Producer: &batch.Producer{ID: id}, Transactional: true, Control: true}
	f.batches = append(f.batches, batch.Build(options, batch.Marker(commits, 0, 1)))
	f.end++
	if !commits {
		f.aborted = append(f.aborted, kmsg.FetchResponseTopicPartitionAbortedTransaction{ProducerID: id, FirstOffset: int64(first)})
	}
}

func (f *foreign) add(o batch.Options, visible bool) {
	o.BaseOffset = f.end
	records := make([]batch.Record, 1+f.random.IntN(4))
	for i := range records {
		records[i] = batch.Record{Timestamp: f.random.Int64N(1000), Key: []byte("k"), Value: []byte(fmt.Sprint(f.end, i))}
	}
	b := batch.Build(o, records...)
	f.batches, f.end = append(f.batches, b), b.NextOffset()
	if visible {
		f.seen = append(f.seen, shown(b)...)
	}
}

func shown(b batch.Batch) (all []string) {
	_ = b.Records(func(r batch.Record) bool {
		all = append(all, fmt.Sprintf("%d %d %s", r.Offset, r.Timestamp, r.Value))
		return true
	})
	return all
}

// fetch returns some batches from an offset on, the last one perhaps cut off, as a broker does.
func (f *foreign) fetch(from protocol.Offset) (records []byte, aborted []kmsg.FetchResponseTopicPartitionAbortedTransaction) {
	first := slices.IndexFunc(f.batches, func(b batch.Batch) bool { return b.LastOffset() >= from })
	if first < 0 {
		return nil, nil
	}
	last := min(len(f.batches), first+1+f.random.IntN(5))
	for _, b := range f.batches[first:last] {
		records = append(records, b...)
	}
	if last < len(f.batches) {
		records = append(records, f.batches[last][:f.random.IntN(len(f.batches[last]))]...)
	}
	return records, slices.Clone(f.aborted)
}

// The copy of any log has the records that consumers see, at their offsets, and no gap, whatever pieces come
// and wherever it is interrupted.
func TestACopyHasWhatConsumersSee(t *testing.T) {
	for seed := range uint64(300) {
		f := newForeign(seed)
		var copies []batch.Batch
		var next protocol.Offset
		for next < f.end {
			w := NewRewriter(next)
			for w.Seen < f.end {
				records, aborted := f.fetch(w.Seen)
				if records == nil {
					break
				}
				some, err := w.Rewrite(records, aborted)
				if err != nil {
					t.Fatalf("seed %d: %v", seed, err)
				}
				copies = append(copies, some...)
				if f.random.IntN(5) == 0 { // interrupted: the next one knows only where the copy ends
					break
				}
			}
			if w.Seen >= f.end || f.random.IntN(9) == 0 && w.Seen > w.Covered {
				rest, err := w.Finish(w.Seen)
				if err != nil {
					t.Fatal(err)
				}
				copies = append(copies, rest...)
			}
			next = w.Covered
		}
		if got := contents(t, copies, f.end); !slices.Equal(got, f.seen) {
			t.Fatalf("seed %d: got %d records, want %d: %q, %q", seed, len(got), len(f.seen), got, f.seen)
		}
	}
}

// contents checks that batches cover all offsets up to an end, as a leader does, and returns their records.
func contents(t *testing.T, copies []batch.Batch, end protocol.Offset) (all []string) {
	t.Helper()
	next := protocol.Offset(0)
	for _, b := range copies {
		checked, err := batch.Rules{Sparse: true, Deep: true}.Check(b)
		if err != nil {
			t.Fatal(err)
		}
		if offset, _ := checked.Place(); offset != next {
			t.Fatalf("got a batch for offset %d, want %d", offset, next)
		}
		checked.Stamp(next, 0)
		next = checked.NextOffset()
		all = append(all, shown(checked)...)
	}
	if next != end {
		t.Fatalf("the copy ends at %d, want %d", next, end)
	}
	return all
}

// Holes of any length are covered by batches that have room for them.
func TestLargeHolesAreCovered(t *testing.T) {
	const end = 5<<31 + 7
	got, err := AppendFillers(nil, 0, end)
	if err != nil || len(got) != 6 {
		t.Errorf("got %d batches, %v", len(got), err)
	}
	contents(t, got, end)
	if _, err := AppendFillers(nil, 0, 1<<62); err == nil {
		t.Error("a hole that no log has was covered")
	}
}

// What is no sound batch of today's format stops the copy with an error that says where.
func TestBadBatchesAreNotCopied(t *testing.T) {
	good := batch.Build(batch.Options{BaseOffset: 7}, batch.Record{Value: []byte("x")})
	damaged, old := bytes.Clone(good), bytes.Clone(good) // which is no message of an old format
	damaged[len(damaged)-2]++
	old[16] = 1
	for name, records := range map[string][]byte{"damaged": damaged, "old": old, "rubbish": make([]byte, 100)} {
		if _, err := NewRewriter(7).Rewrite(records, nil); err == nil {
			t.Errorf("%s: got no error", name)
		}
	}
	if _, err := NewRewriter(7).Rewrite(batch.Build(batch.Options{BaseOffset: 6}, batch.Record{}, batch.Record{}), nil); err == nil {
		t.Error("a batch that begins within the copy was taken")
	}
}

// FuzzRewrite: whatever another cluster sends, what is made of it has no gap, and nothing panics.
func FuzzRewrite(f *testing.F) {
	for seed := range uint64(5) {
		log := newForeign(seed)
		records, _ := log.fetch(0)
		f.Add(records, int64(1), int64(0))
	}
	f.Fuzz(func(t *testing.T, records []byte, producer, first int64) {
		for rest := records; len(rest) > 0; { // the fuzzer does not find checksums by itself
			b, more, err := batch.Split(rest)
			if err != nil || len(b) < batch.HeaderSize {
				break
			}
			b.SetLogAppendTime(b.MaxTimestamp())
			rest = more
		}
		w := NewRewriter(0)
		aborted := []kmsg.FetchResponseTopicPartitionAbortedTransaction{{ProducerID: producer, FirstOffset: first}}
		copies, _ := w.Rewrite(records, aborted) // what came before an error counts too
		next := protocol.Offset(0)
		for _, b := range copies {
			offset, placed := b.Place()
			if !placed || offset != next || b.LastOffsetDelta() < 0 || !b.VerifyCRC() {
				t.Fatalf("got a batch for %d, want %d", offset, next)
			}
			next += protocol.Offset(b.LastOffsetDelta()) + 1
			if len(copies) > 1000 {
				break
			}
		}
	})
}
