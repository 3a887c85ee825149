package records

import (
	"errors"
	"fmt"
	"strings"
	"time"

	"github.com/twmb/franz-go/pkg/kgo"

	"github.com/chronik-go/chronik/internal/show"
)

// preparer applies the options of a Write to the records of one pass over the input.
type preparer struct {
	*Write
	to        *target
	headers   []kgo.RecordHeader // They are added to all records.
	key       []byte             // It is nil unless all records have this key.
	placement placement
	result    []*kgo.Record // The array is reused.
}

func (w *Write) newPreparer(to *target, note func(string, ...any)) *preparer {
	p := &preparer{Write: w, to: to}
	p.placement = placement{to: to, note: note, byKey: w.ByKey, mayDelete: w.isStructured() || w.Tombstones}
	if w.FixedKey != nil {
		p.key = []byte(*w.FixedKey)
	}
	for _, header := range w.Headers {
		name, text, _ := strings.Cut(header, "=")
		p.headers = append(p.headers, kgo.RecordHeader{Key: name, Value: []byte(text)})
	}
	return p
}

// prepare takes a parsed record, whose topic is the one that it was read from. It returns the records to
// produce, which are several only for a tombstone. The slice is valid until the next call.
func (p *preparer) prepare(record *kgo.Record) (_ []*kgo.Record, err error) {
	origin := record.Topic
	if record.Topic = p.to.topic; record.Partition == anyPartition {
		origin = "" // Any table may have a column with the name topic.
	}
	if match := p.to.matchOrigin; match != nil {
		if p.to.matchOrigin = nil; origin != "" {
			err = match(origin, p.Partition == nil)
		}
	}
	if p.applyOptions(record); err == nil {
		err = p.checkTime(record, origin != "")
	}
	if err != nil {
		return nil, err
	}
	typedKey := record.Key
	if err := p.Encoders.apply(record); err != nil {
		return nil, err
	}
	if err := p.to.check(record); err != nil {
		return nil, err
	}
	switch {
	case p.Partition != nil:
		origin, record.Partition = "", *p.Partition
	case p.ByKey, origin != "" && p.key != nil:
		record.Partition = likeItsKey
	}
	if p.Tombstones && record.Value == nil && !p.to.mayCompact {
		p.placement.noteOnce("warning: topic %s is not compacted, so tombstones remove none of its records",
			show.Text(p.to.topic))
	}
	p.result, err = p.placement.place(p.result[:0], record, origin, typedKey)
	return p.result, err
}

func (p *preparer) applyOptions(record *kgo.Record) {
	if p.key != nil {
		record.Key = p.key
	}
	if record.Headers == nil {
		record.Headers = p.headers
	} else {
		record.Headers = append(record.Headers, p.headers...)
	}
	if p.Tombstones && len(record.Value) == 0 {
		record.Value = nil
	}
	if p.NewTimes {
		record.Timestamp = time.Time{}
	}
}

// checkTime refuses a record that retention may delete at once, and a copy whose time would be replaced.
func (p *preparer) checkTime(record *kgo.Record, isCopy bool) error {
	switch {
	case record.Timestamp.IsZero():
	case isCopy && p.to.setsTimes:
		return fmt.Errorf("topic %q would replace its time (message.timestamp.type); --new-times accepts that",
			p.to.topic)
	case !p.AllowExpired && p.to.retentionKnown && p.to.isExpired(record):
		return fmt.Errorf("its time %s is older than the retention of topic %q (%s), so it may be deleted at "+
			"once: raise retention.ms, or give --new-times or --allow-expired",
			record.Timestamp.UTC().Format(timeLayout), p.to.topic, show.Time(p.to.retention))
	}
	return nil
}

// Sink takes the records of Write.Feed.
type Sink struct {
	producer *producer
	preparer *preparer
}

// errStopped ends a Feed after a failure or an interrupt, which Result reports in its place.
var errStopped = errors.New("the write has ended")

// Put writes a copy of a record that was read from another topic. It does not wait for the acknowledgement.
func (s *Sink) Put(from *kgo.Record) error {
	prepared, err := s.preparer.prepare(&kgo.Record{
		Topic: from.Topic, Partition: from.Partition, Timestamp: from.Timestamp,
		Key: from.Key, Value: from.Value, Headers: from.Headers,
	})
	if err != nil {
		return fmt.Errorf("offset %d of %s-%d: %w", from.Offset, from.Topic, from.Partition, err)
	}
	for _, record := range prepared {
		if !s.producer.send(record) {
			return errStopped
		}
	}
	return nil
}

// Flush returns nil once the cluster has acknowledged all records for which Put has succeeded.
// A feed calls it before it waits for more records.
func (s *Sink) Flush() error {
	if keys := s.preparer.to.keys; keys != nil {
		keys.hasNewInput.Store(true)
	}
	if !s.producer.flush() {
		return errStopped
	}
	return nil
}
