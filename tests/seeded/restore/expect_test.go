package restore

import (
	"slices"
	"strings"

	"github.com/chronik-go/chronik/actors/ops/backup/jobs"
)

// This file says what a restore has to bring back. The model does not know how far uploads have come, so it
// checks the report of a restore against bounds, and the cluster is then compared with that report.

// expectation bounds what comes back of one partition.
type expectation struct {
	source   partition  // Nothing else may come back.
	required jobs.Range // These offsets have to come back.
	kept     jobs.Range // So do these, whatever was deleted after the backup.
	known    jobs.Range // These offsets come back, or the report names them as missing.
}

// expect returns the expectation for a partition of a topic as a backup has it.
func (h *history) expect(was *topic, index int) (e expectation) {
	var p partition
	if index < len(was.partitions) {
		p = was.partitions[index]
	}
	e.known, e.required = jobs.Range{Start: p.start, End: p.end}, jobs.Range{Start: p.start, End: p.saved}
	switch {
	case was.tiered():
		if h.keepsSegments(was) {
			e.kept = e.required
		}
		// Uploads go on after a backup, and any cluster removes the other segments of deleted records.
		var last partition
		if uploader := h.uploader(was); index < len(uploader.partitions) {
			last = uploader.partitions[index]
		}
		e.source = partition{start: p.start, end: max(p.end, last.end), records: last.records, groups: p.groups}
		e.source.end = max(e.source.end, last.leftOut) // They count until the restored cluster uploads others.
		e.required.Start = max(p.start, h.deletedBelow[partitionID{was.id, index}])
		if len(was.partitions) == 0 { // It is newer than the backup, and may be a restored copy that never began at 0.
			e.required.Start = max(e.required.Start, last.start)
		}
		if e.required.End = max(p.saved, last.uploaded); h.mayBeRemoved(was) {
			e.required.End = 0
		}
	case was.covered(h.backupTopics):
		e.source = p
	default:
		e.source.groups = p.groups
	}
	return e
}

// atCut returns the expectation for a tiered partition that ends where the backup does.
func (e expectation) atCut(reported *jobs.Topic) expectation {
	newer := e.source.between(max(e.known.End, e.required.Start), e.required.End)
	if reported.NewerRecords < int64(len(newer)) {
		failf("%s: got %d newer records counted, want at least %d", reported.Name, reported.NewerRecords, len(newer))
	}
	e.source.end, e.required.End = e.known.End, min(e.required.End, e.known.End)
	return e
}

// uploader returns the state of a tiered topic whose segments a restore takes. A backup that covers the topic
// takes no segments of later clusters, which may have given its offsets to other records.
func (h *history) uploader(was *topic) *topic {
	if was.origin != nil && was.covered(h.backupTopics) {
		return was.origin
	}
	return h.incarnations[was.id]
}

func (h *history) isLive(t *topic) bool {
	live := h.model.topics[t.name]
	return live != nil && live.id == t.id
}

// mayLackSegments reports whether tiered storage may rightly have removed records that a topic had at a backup.
func (h *history) mayLackSegments(was *topic) bool {
	for i, p := range was.partitions {
		e := h.expect(was, i)
		if was.tiered() && (e.required.Start > max(p.start, e.kept.End) || h.mayBeRemoved(was)) {
			return true
		}
	}
	return false
}

// keepsSegments reports whether a topic is covered by one of the live cluster's own backups.
func (h *history) keepsSegments(was *topic) bool {
	return was.covered(h.backupTopics) && was.lastStep >= h.restoredAt && was.lastStep > 0
}

// mayBeRemoved reports whether the segments of a topic may be gone because the topic has ceased to exist since
// a backup.
func (h *history) mayBeRemoved(was *topic) bool {
	return !h.keepsSegments(was) && (h.removableAt[was.id] > was.lastStep || !h.isLive(was) && h.grace < patience)
}

// noteRemovable notes that the segments of all deleted topics may be removed in this step.
func (h *history) noteRemovable() {
	for id, t := range h.incarnations {
		if !h.isLive(t) {
			h.removableAt[id] = h.step
		}
	}
}

// namesLoss reports whether err names one of the topics, and that topic may rightly lack segments.
func (h *history) namesLoss(err error, topics []*topic) bool {
	return err != nil && slices.ContainsFunc(topics, func(t *topic) bool {
		return h.mayLackSegments(t) && strings.Contains(err.Error(), t.name) &&
			!strings.Contains(err.Error(), chunkFolder)
	})
}

// noteUploads asks how far tiered storage has come.
func (h *history) noteUploads() {
	for _, t := range h.model.sorted() {
		if !t.tiered() {
			continue
		}
		listed, err := h.live.admin.ListLatestRemoteOffsets(h.ctx, t.name)
		must(err, listed.Error())
		for i := range t.partitions {
			t.partitions[i].uploaded = listed[t.name][int32(i)].Offset + 1
		}
	}
}

// restoredTopic checks the report about a topic, and returns the model of the restored topic.
func (h *history) restoredTopic(was *topic, reported *jobs.Topic) *topic {
	t := was.clone()
	t.partitions = nil
	most := len(was.partitions)
	if was.tiered() {
		most = max(most, h.mostPartitions[was.id])
	}
	if got := len(reported.Partitions); got < len(was.partitions) || got > most {
		failf("%s: got %d partitions, want %d to %d", t.name, got, len(was.partitions), most)
	}
	expect := func(index int) expectation { return h.expect(was, index) }
	if was.tiered() && !reported.NewerRestored {
		if reported.NewerRecords > 0 {
			if h.count("restore left newer transactions out"); h.uploader(was).committed == was.committed {
				failf("%s: %d newer records are left out, and none is in a transaction", t.name, reported.NewerRecords)
			}
		}
		expect = func(index int) expectation { return h.expect(was, index).atCut(reported) }
	}
	for i := range most {
		if i >= len(reported.Partitions) {
			expect(i).check(t.name, jobs.Partition{Partition: int32(i)})
			continue
		}
		got := reported.Partitions[i]
		h.logf("  %s-%d comes back from %d to %d, missing %v", t.name, i, got.Start, got.End, got.Missing)
		p := expect(i).check(t.name, got)
		if last := h.incarnations[was.id]; reported.Name == was.name && last != nil && i < len(last.partitions) &&
			got.Next < last.partitions[i].end {
			failf("%s-%d: new records begin at %d, below the former end %d", t.name, i, got.Next, last.partitions[i].end)
		}
		if e := expect(i); len(was.partitions) == 0 && got.Start < e.required.Start {
			// A restored copy has uploaded the offsets below its start, with at most some of their records.
			has := h.live.read(reported.Name, int32(i)).records
			p.records = slices.DeleteFunc(p.records, func(r record) bool {
				return r.offset < e.required.Start && !slices.Contains(has, r)
			})
		}
		t.partitions = append(t.partitions, p)
		kind := "plain"
		if t.tiered() {
			kind = "tiered"
		} else if t.compacted {
			kind = "compacted"
		}
		h.outcomes["restored records: "+kind] += len(p.between(p.start, p.end))
	}
	return t
}

// check compares the report about a partition with the expectation, and returns the restored partition.
func (e expectation) check(name string, got jobs.Partition) partition {
	named := func(offset int64) bool {
		return slices.ContainsFunc(got.Missing, func(r jobs.Range) bool { return within(r, offset) })
	}
	if got.End > e.source.end || got.Start < e.source.start {
		failf("%s-%d: got offsets %d to %d, want at most %d to %d", name, got.Partition, got.Start, got.End,
			e.source.start, e.source.end)
	}
	var borders []int64 // Between two of them, all offsets fare alike.
	for _, r := range append([]jobs.Range{e.required, e.kept, e.known, {Start: got.Start, End: got.End}}, got.Missing...) {
		borders = append(borders, r.Start, r.End)
	}
	for _, offset := range borders {
		switch back := offset >= got.Start && offset < got.End && !named(offset); {
		case back:
		case within(e.required, offset) || within(e.kept, offset):
			failf("%s-%d: offset %d is lost, want all of %v and %v", name, got.Partition, offset, e.kept, e.required)
		case within(e.known, offset) && !named(offset):
			failf("%s-%d: offset %d is lost, and the report does not say so", name, got.Partition, offset)
		}
	}
	p := partition{start: got.Start, end: got.End}
	for _, missing := range got.Missing {
		p.leftOut = missing.End
	}
	p.records = slices.DeleteFunc(e.source.between(0, got.End), func(r record) bool { return named(r.offset) })
	p.groups = p.clamp(e.source.groups)
	p.end = max(p.end, got.Next)
	return p
}

func within(r jobs.Range, offset int64) bool { return offset >= r.Start && offset < r.End }
