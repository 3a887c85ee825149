package sim

import (
	"fmt"
	"slices"
	"strings"
	"time"

	"github.com/chronik-go/chronik/actors/metadata/image"
	"github.com/chronik-go/chronik/actors/partition"
	"github.com/chronik-go/chronik/protocol"
	"github.com/chronik-go/chronik/protocol/batch"
	"github.com/chronik-go/chronik/storage/wal"
	"github.com/chronik-go/chronik/tests/harness/sharedlogtest"
	"github.com/chronik-go/chronik/tests/harness/txn/history"
)

// observedLog is all that a partition has ever had in one cluster, as read from the disks of its replicas.
type observedLog struct {
	topic      image.TopicID // zero while the topic does not exist
	truncated  wal.GroupID   // the last group that a truncation has ended
	start, end int64
	cells      []cell // by offset
	acks       []ackedRecord
	final      int64 // where a promotion has ended it; 0 after a failover
}

// cell is what stands at an offset. The zero value stands for what was deleted or compacted before it was
// read, and agrees with anything.
type cell struct {
	value     string
	producer  int64
	timestamp int64
}

// The values of cells without a record of a client.
const (
	fillerValue = "filler"
	commitValue = "commit"
	abortValue  = "abort"
)

// ackedRecord is a record whose producer has got its offset.
type ackedRecord struct {
	history.Write
	at time.Time
}

func (l *observedLog) clone() *observedLog {
	copied := *l
	copied.cells, copied.acks = slices.Clone(l.cells), slices.Clone(l.acks)
	return &copied
}

// logOf returns the log of a partition, which begins anew with each topic of that name.
func (s *mirrorSite) logOf(place history.Place) *observedLog {
	var id image.TopicID
	var truncation *image.Truncation
	if topic := s.image.Topic(place.Topic); topic != nil {
		id, truncation = topic.ID, topic.Partitions[place.Partition].Truncation
	}
	if log := s.logs[place]; log == nil || log.topic != id {
		s.logs[place] = &observedLog{topic: id}
	}
	if truncation != nil && truncation.Group > s.logs[place].truncated {
		s.logs[place] = s.logs[place].after(truncation)
	}
	return s.logs[place]
}

// after returns what is left of a log after a truncation. Its acknowledged records have to stay.
func (l *observedLog) after(truncation *image.Truncation) *observedLog {
	kept, end := l.clone(), int64(truncation.End)
	kept.truncated, kept.start, kept.end, kept.final = truncation.Group, min(l.start, end), min(l.end, end), 0
	kept.acks = slices.DeleteFunc(kept.acks, func(ack ackedRecord) bool { return ack.Offset >= end })
	kept.cells = nil // They are read again, and compared with the source's.
	return kept
}

func (s *mirrorSite) noteAck(write history.Write) {
	log, topic := s.logOf(write.Place), s.image.Topic(write.Place.Topic)
	if topic != nil && topic.Copy.Follows() && topic.Copy.Discards && log.truncated != 0 &&
		write.Offset >= int64(topic.Partitions[write.Place.Partition].Truncation.End) {
		return // The response was on its way while the drill was discarded. checkPrefix finds the record if it has stayed.
	}
	log.acks = append(log.acks, ackedRecord{write, s.scheduler.now})
}

// eachReplica calls each for the open replicas of the mirrored partitions.
func (s *mirrorSite) eachReplica(each func(history.Place, *partition.Replica)) {
	for _, place := range s.places {
		name, log := nameOf(place), s.logOf(place)
		for _, n := range s.nodes {
			if n.process == nil {
				continue
			}
			r := n.process.observer.Replica(name)
			if r != nil && r.TopicID == log.topic && r.Group > log.truncated && r.View() != nil {
				each(place, r)
			}
		}
	}
}

// readLogs adds what any replica has applied since the last call.
func (s *mirrorSite) readLogs() {
	s.eachReplica(func(place history.Place, r *partition.Replica) {
		log, view := s.logs[place], r.View()
		log.start, log.end = max(log.start, int64(view.Start())), max(log.end, int64(view.End()))
		s.expect(log.start <= s.pair.trimmed[place], "%s starts at %d, which nobody has asked for", nameOf(place),
			log.start)
		// A disk that is failing gives nothing, and is read again later.
		data, _ := sharedlogtest.ReadFrom(view, max(view.Start(), protocol.Offset(len(log.cells))))
		for len(data) > 0 {
			var b batch.Batch
			b, data, _ = batch.Split(data) // These are whole batches.
			s.addBatch(place, log, b)
		}
	})
}

func (s *mirrorSite) addBatch(place history.Place, log *observedLog, b batch.Batch) {
	known := protocol.Offset(len(log.cells))
	log.cells = append(log.cells, make([]cell, b.NextOffset()-known)...)
	set := func(offset protocol.Offset, c cell) {
		// In place of records that the source has deleted, a copy has fillers and aborts.
		if int64(offset) < s.pair.trimmed[place] && (c.value == fillerValue || c.value == abortValue) {
			c = cell{}
		}
		if offset >= known {
			log.cells[offset] = c
		}
	}
	for offset := b.BaseOffset(); place.Topic != compactedTopic && offset < b.NextOffset(); offset++ {
		set(offset, cell{value: fillerValue})
	}
	commit, ends := b.Ends()
	err := b.Records(func(r batch.Record) bool {
		value, _, _ := strings.Cut(string(r.Value), "|")
		if ends {
			value = map[bool]string{true: commitValue, false: abortValue}[commit]
		}
		set(r.Offset, cell{value, b.ProducerID(), r.Timestamp})
		return true
	})
	s.expect(err == nil, "a batch of %s cannot be read: %v", nameOf(place), err)
}

// differenceFrom says where a log disagrees with another before an offset, or returns "".
func (l *observedLog) differenceFrom(source *observedLog, before int64) string {
	for offset := range min(int(before), len(l.cells), len(source.cells)) {
		here, there := l.cells[offset], source.cells[offset]
		if here != there && here != (cell{}) && there != (cell{}) {
			return fmt.Sprintf("it has %v at offset %d, and the source has %v", here, offset, there)
		}
	}
	return ""
}

// lacks returns a record that was acknowledged before a time, and is not in the log before an offset.
func (l *observedLog) lacks(acks []ackedRecord, before time.Time, end int64) (ackedRecord, bool) {
	for _, one := range acks {
		if !one.at.Before(before) {
			break
		}
		if one.Offset >= end {
			return one, true
		}
		if one.Offset < int64(len(l.cells)) {
			if value := l.cells[one.Offset].value; value != "" && value != one.Value.String() {
				return one, true
			}
		}
	}
	return ackedRecord{}, false
}

func (a ackedRecord) String() string {
	return fmt.Sprintf("%q at offset %d, acknowledged at %v", a.Value, a.Offset, a.at.Sub(epoch))
}
