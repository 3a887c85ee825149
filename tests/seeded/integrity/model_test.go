package integrity

import (
	"bytes"
	"cmp"
	"encoding/binary"
	"errors"
	"fmt"
	"maps"
	"slices"
	"time"

	"github.com/chronik-go/chronik/protocol"
	"github.com/chronik-go/chronik/protocol/batch"
)

// stored is a batch as a consumer gets it.
type stored struct {
	batch.Batch
	topic   string
	aborted bool
}

func (b stored) String() string { return fmt.Sprintf("%s@%d", b.topic, b.BaseOffset()) }

func (b stored) equal(other stored) bool {
	return b.topic == other.topic && bytes.Equal(b.Batch, other.Batch)
}

// endsLike reports whether two batches are markers that end the same transaction in the same way.
func (b stored) endsLike(other stored) bool {
	commit, ends := b.Ends()
	otherCommit, otherEnds := other.Ends()
	return ends && otherEnds && commit == otherCommit && b.BaseOffset() == other.BaseOffset() &&
		b.ProducerID() == other.ProducerID() && b.ProducerEpoch() == other.ProducerEpoch()
}

// model has the acknowledged batches of each topic, in order.
type model map[string][]stored

func (m model) topics() []string { return slices.Sorted(maps.Keys(m)) }

func (m model) last(topic string) stored { return m[topic][len(m[topic])-1] }

func (m model) end(topic string) protocol.Offset {
	if len(m[topic]) == 0 {
		return 0
	}
	return m.last(topic).NextOffset()
}

// from returns the batches from the one that has an offset.
func (m model) from(topic string, offset protocol.Offset) []stored {
	i, _ := slices.BinarySearchFunc(m[topic], offset, func(b stored, offset protocol.Offset) int {
		return cmp.Compare(b.LastOffset(), offset)
	})
	return m[topic][i:]
}

func (m model) add(b stored) error {
	if !b.VerifyCRC() || b.BaseOffset() < m.end(b.topic) {
		return fmt.Errorf("the new batch %v is served with wrong bytes", b)
	}
	m[b.topic] = append(m[b.topic], b)
	return nil
}

// isCompacted reports whether a served batch has the records of the original, apart from obsolete ones.
func (m model) isCompacted(served, original stored) bool {
	rest := map[protocol.Offset]string{}
	if !served.VerifyCRC() || served.Count() > 0 &&
		served.Records(func(r batch.Record) bool { rest[r.Offset] = fmt.Sprint(r); return true }) != nil {
		return false
	}
	matches := true
	err := original.Records(func(r batch.Record) bool {
		text, kept := rest[r.Offset]
		delete(rest, r.Offset)
		matches = kept && text == fmt.Sprint(r) || !kept && m.isObsolete(original.topic, r)
		return matches
	})
	return err == nil && matches && len(rest) == 0 && served.Count() < original.Count()
}

// isObsolete reports whether a later record has the same key. Only compacted topics have keys.
func (m model) isObsolete(topic string, r batch.Record) bool {
	return len(r.Key) > 0 && slices.ContainsFunc(m.from(topic, r.Offset), func(b stored) (found bool) {
		err := b.Records(func(later batch.Record) bool {
			found = later.Offset > r.Offset && bytes.Equal(later.Key, r.Key)
			return !found
		})
		return err == nil && found && !b.IsControl()
	})
}

// record adds the new batches of a topic to the model, with the offsets and epochs that the leader gave them.
func (c *cluster) record(topic string) {
	c.t.Helper()
	c.await("new batches of "+topic+" are not served", func() error {
		leader, err := c.leader(topic)
		if err != nil {
			return err
		}
		end, err := leader.listOffset(topic, -1)
		for offset := c.model.end(topic); err == nil && offset < end; {
			var batches []stored
			batches, err = leader.fetch(topic, offset)
			for _, b := range batches {
				if offset = b.NextOffset(); b.Count() > 0 { // A salvage skips offsets with empty batches.
					c.must(c.model.add(b))
				}
			}
		}
		return err
	})
}

// newRecord returns a record with a random value and a timestamp of its own.
func (c *cluster) newRecord(key string, size int) batch.Record {
	time.Sleep(time.Millisecond)
	r := batch.Record{Timestamp: time.Now().UnixMilli(), Key: []byte(key)}
	for len(r.Value) < size {
		r.Value = binary.LittleEndian.AppendUint64(r.Value, c.random.Uint64())
	}
	return r
}

// crcPosition is where the bytes of a batch begin that a broker leaves as they are.
const crcPosition = 17

// writeBatch produces a batch, and adds it to the model.
func (c *cluster) writeBatch(topic string, sent batch.Batch) {
	c.t.Helper()
	if offset, end := c.produce(topic, sent), c.model.end(topic); offset < end {
		c.t.Fatalf("an offset is given out twice: %s@%d, after the log has ended at %d", topic, offset, end)
	}
	if c.record(topic); !bytes.Equal(c.model.last(topic).Batch[crcPosition:], sent[crcPosition:]) {
		c.t.Fatalf("%v is not the batch that was sent", c.model.last(topic))
	}
}

// write produces batches of two records.
func (c *cluster) write(topic string, batches, size int) {
	c.t.Helper()
	for range batches {
		c.writeBatch(topic, batch.Build(batch.Options{}, c.newRecord("", size/2), c.newRecord("", size/2)))
	}
}

// read fetches each batch of some topics from a node, once. It ends the test if a wrong byte is served, and
// returns the batches that are not served, with the reason for the first of them.
func (c *cluster) read(n *node, topics ...string) (missing []stored, reason error) {
	c.t.Helper()
	miss := func(b stored, err error) {
		if missing = append(missing, b); reason == nil {
			reason = fmt.Errorf("%v on node %d: %w", b, n.id, err)
		}
	}
	for _, topic := range topics {
		var served []stored
		for _, want := range c.model[topic] {
			for len(served) > 0 && served[0].NextOffset() <= want.BaseOffset() && served[0].Count() == 0 {
				served = served[1:]
			}
			var err error
			if len(served) == 0 {
				served, err = n.fetch(topic, want.BaseOffset())
			}
			if err != nil {
				miss(want, err)
				continue
			}
			got := served[0]
			if c.losesRemoteEpochs && topic == tiered && got.LeaderEpoch() == 0 {
				got.Stamp(got.BaseOffset(), want.LeaderEpoch())
			}
			switch {
			case got.Count() == 0 && got.VerifyCRC() && got.BaseOffset() <= want.BaseOffset():
				if !c.model.isCompacted(got, want) {
					miss(want, errors.New("its records are gone"))
				}
				continue
			case slices.ContainsFunc(c.rebuilt, want.equal) && got.endsLike(want):
			case !got.equal(want) && !c.model.isCompacted(got, want):
				c.t.Fatalf("node %d serves WRONG BYTES for %v: header %x", n.id, want, got.Batch[:batch.HeaderSize])
			case want.aborted && !got.aborted:
				c.t.Fatalf("node %d serves the ABORTED batch %v as committed", n.id, want)
			case got.aborted && !want.aborted:
				miss(want, errors.New("it counts as aborted"))
			}
			served = served[1:]
		}
	}
	return missing, reason
}

// expectReadable waits until the leaders have served all records and offsets.
func (c *cluster) expectReadable() {
	c.t.Helper()
	for _, topic := range c.model.topics() {
		c.await("records stay unreadable", func() error {
			leader, err := c.leader(topic)
			if err == nil {
				_, err = c.read(leader, topic)
			}
			return err
		})
	}
	c.expectOffsets()
}

// expectDerivedState checks what a leader derives from its batches: the time indexes and the producer table.
func (c *cluster) expectDerivedState(n *node, lost ...stored) {
	c.t.Helper()
	for _, topic := range []string{plain, large, tiered} {
		for i := 1; i < len(c.model[topic]); i += 7 {
			want := c.model[topic][i]
			if slices.ContainsFunc(lost, want.equal) {
				continue
			}
			if got, err := n.listOffset(topic, want.BaseTimestamp()); err != nil || got != want.BaseOffset() {
				c.t.Fatalf("the search for the timestamp of %v gives offset %d, error %v", want, got, err)
			}
		}
	}
	end, err := n.listOffset(idempotent, -1)
	if c.must(err); len(c.nodes) == 1 && end > c.model.end(idempotent) {
		return // A salvage that skips offsets forgets the producers, since any of them may have written there.
	}
	if want := c.model[idempotent][c.random.IntN(producers)]; !slices.ContainsFunc(lost, want.equal) {
		retried := slices.Clone(want.Batch)
		if retried.Stamp(0, 0); c.produce(idempotent, retried) != want.BaseOffset() {
			c.t.Fatalf("a producer is forgotten: its retry of %v is stored again", want)
		}
	}
}
