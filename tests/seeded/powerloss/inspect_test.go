package powerloss

import (
	"github.com/chronik-go/chronik/actors/partition"
	"github.com/chronik-go/chronik/protocol/batch"
	"github.com/chronik-go/chronik/storage/partitionlog"
	"github.com/chronik-go/chronik/tests/harness/logcheck"
	"github.com/chronik-go/chronik/tests/harness/sharedlogtest"
)

// inspection compares a node that has just started with the ledger.
type inspection struct {
	*ledger
	incarnation *incarnation
}

// inspect looks at everything. All that the node does by itself at its start is done.
func (i *inspection) inspect() {
	if len(i.incarnation.failures) > 0 {
		i.broken("the node fails on its own disk: %v", i.incarnation.failures[0])
		return
	}
	i.topicsAsPromised()
	for _, name := range i.names {
		topic := i.topics[name]
		if topic.state != present {
			continue
		}
		for index, log := range topic.logs {
			replica := i.incarnation.table.LookupID(topic.id, int32(index))
			if replica == nil || !replica.Leadership().Ready || replica.Offline() {
				i.broken("%s is not served after the start", log.name)
				return
			}
			i.log(log, replica)
		}
	}
}

// topicsAsPromised settles what was open when the power went and checks the rest.
func (i *inspection) topicsAsPromised() {
	img := i.incarnation.current.Image()
	for topic := range img.Topics() {
		if i.topics[topic.Name] == nil {
			i.broken("topic %s was invented", topic.Name)
		}
	}
	for _, name := range i.names {
		known, found := i.topics[name], img.Topic(name)
		switch {
		case known.state == creating && found != nil:
			known.created(found)
		case known.state == deleting && found != nil:
			known.state = present
		case known.state == creating || known.state == deleting:
			known.removed()
		}
		switch {
		case known.state == absent && found != nil:
			i.broken("topic %s is there, its deletion had been confirmed", name)
		case known.state == present && found == nil:
			i.broken("%w: topic %s", errLost, name)
		case known.state == present && (found.ID != known.id || len(found.Partitions) != known.partitions):
			i.broken("topic %s was %v with %d partitions and is %v with %d", name, known.id, known.partitions,
				found.ID, len(found.Partitions))
		}
	}
}

// log reads a whole partition.
func (i *inspection) log(log *partitionLedger, replica *partition.Replica) {
	view := replica.View()
	if view.Start() < log.seenStart || view.End() < log.seenEnd {
		i.broken("%w: %s was [%d, %d) and is [%d, %d)", errLost, log.name, log.seenStart, log.seenEnd, view.Start(), view.End())
		return
	}
	log.seenStart, log.seenEnd = view.Start(), view.End()
	data, err := sharedlogtest.ReadAll(view)
	if err != nil {
		i.broken("%s cannot be read: %v", log.name, err)
		return
	}
	if entries := i.batches(log, view, data); i.err == nil {
		kept := logcheck.Everything
		if kept.First = int64(view.Start()); len(entries) > 0 {
			kept.First = entries[0].Offset // The log may start inside a batch.
		}
		i.logs.Compare(log.key, "the restarted node", kept, entries)
		i.noteViolation()
	}
	if i.err == nil {
		i.transactionsOf(log, view)
	}
	for _, s := range log.sent {
		s.gone = s.gone || !s.promised && !s.writer.idempotent()
	}
}

// batches checks that the batches of a log are whole and known, and returns their entries.
func (i *inspection) batches(log *partitionLedger, view *partitionlog.View, data []byte) (entries []logcheck.Entry) {
	next := view.Start()
	last := map[*writer]*sent{}
	for first := true; len(data) > 0; first = false {
		header, _ := batch.PeekHeader(data)
		one := batch.Batch(data[:header.Size])
		data = data[header.Size:]
		contiguous := one.BaseOffset() == next || first && one.BaseOffset() < next && one.NextOffset() > next
		s := i.byNumber[one.BaseTimestamp()]
		switch {
		case !one.VerifyCRC():
			i.broken("%s: damaged batch at %d", log.name, one.BaseOffset())
		case !contiguous:
			i.broken("%s: batch at %d where %d was expected", log.name, one.BaseOffset(), next)
		case s == nil || !s.same(one):
			i.broken("%s: nobody sent the batch at %d", log.name, one.BaseOffset())
		default:
			i.met(log, s, last)
			entries = append(entries, s.promise(one.BaseOffset()))
		}
		if i.err != nil {
			return nil
		}
		next = one.NextOffset()
	}
	if next != view.End() {
		i.broken("%s: the batches end at %d, the high watermark is %d", log.name, next, view.End())
	}
	return entries
}

// met checks one batch against those of the same writer.
func (i *inspection) met(log *partitionLedger, s *sent, last map[*writer]*sent) {
	before := last[s.writer]
	if s.marker {
		before = nil
	} else {
		last[s.writer] = s
	}
	switch {
	case s.gone:
		i.broken("%s: %s had not survived and is there again", log.name, s)
	case !s.promised && s.refused == s.attempts:
		i.broken("%s: %s was refused and is there", log.name, s)
	case before != nil && s.writer.idempotent() && before.pristine.LastSequence()+1 != s.pristine.BaseSequence():
		i.broken("%s: %s follows %s: sequences have a gap", log.name, s, before)
	}
}
