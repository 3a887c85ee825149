package restore

import (
	"slices"
	"strings"
	"time"

	"github.com/chronik-go/chronik/actors/ops/backup/jobs"
	"github.com/chronik-go/chronik/cmd/commands/backup"
)

// restoreTopic brings one topic of a backup into the running cluster, and checks that nothing else changes.
func (h *history) restoreTopic() {
	s := pick(h, h.backups...)
	was := pick(h, s.sorted()...)
	if was == nil {
		return
	}
	command := &backup.Restore{Topics: []string{was.name}, Backup: s.name, Yes: true}
	if h.chance(60) {
		command.Backup = ""
		for _, newer := range h.backups {
			if t := newer.topics[was.name]; t != nil {
				s, was = newer, t
			}
		}
	}
	if !was.covered(h.backupTopics) && !was.tiered() {
		return
	}
	h.noteUploads()
	name := h.makeRoom(command)
	var until int64
	e := h.expect(was, h.random.IntN(len(was.partitions)))
	if records := e.source.between(e.required.Start, e.required.End); len(records) > 0 && h.chance(30) {
		until = pick(h, records...).millis
		command.Until = time.UnixMilli(until).UTC().Format(time.RFC3339Nano)
	}
	if command.Backup == "" {
		s = h.defaultBackup(command, s)
		was = s.topics[was.name]
	}
	h.logf("restore %s of %s with --as=%s --backup=%s --until=%s", was.name, s.name, command.As, command.Backup,
		command.Until)
	report := h.runRestore("topic restore", command, s, was)
	if len(report.Topics) != 1 {
		failf("the report has %d topics, want 1", len(report.Topics))
	}
	var t *topic
	if command.Until == "" {
		t = h.restoredTopic(was, report.Topics[0])
	} else {
		t = h.restoredUntil(was, report.Topics[0], until, command.AllowMissing)
		h.count("topic restore until a time")
	}
	t.name, t.id, h.model.topics[name] = name, h.live.describe(name).ID, t
	for i := range t.partitions {
		if command.As != "" {
			clear(t.partitions[i].groups)
		}
	}
	h.live.mustEqual(h.model)
	if h.count("topic restore equal"); command.As == "" {
		h.mustBackUp() // A node does that by itself, unless it writes backups only on request, as here.
	}
}

// defaultBackup returns the backup that a command without --backup has to use. That is the newest one with the
// name, but --until may choose another. Where the choice is beyond the model, it sets --backup to the newest.
func (h *history) defaultBackup(command *backup.Restore, newest *snapshot) *snapshot {
	name, dryRun := command.Topics[0], *command
	for _, t := range h.incarnations {
		if t.name == name && t.tiered() && t.id != newest.topics[name].id && t.lastStep >= h.newest().step {
			command.Backup = newest.name // Tiered storage may have a later topic of that name.
		}
	}
	if command.Until == "" || command.Backup != "" {
		return newest
	}
	var plan jobs.Report
	dryRun.DryRun = true
	if err := h.live.run(&dryRun, &plan); len(plan.Problems) == 0 { // runRestore judges the problems.
		must(err)
	}
	at := slices.IndexFunc(h.backups, func(s *snapshot) bool { return s.name == plan.Topics[0].Backup })
	until, err := time.Parse(time.RFC3339Nano, command.Until)
	must(err)
	existed := func(p partition) bool { return len(p.records) > 0 && p.records[0].millis <= until.UnixMilli() }
	// An earlier topic of that name is right too if it had records by then, since the later one is its copy.
	if at < 0 || h.backups[at].topics[name].id != newest.topics[name].id &&
		!slices.ContainsFunc(h.incarnations[h.backups[at].topics[name].id].partitions, existed) {
		failf("--until %s takes another topic %s, from backup %s", command.Until, name, plan.Topics[0].Backup)
	}
	command.Backup = h.backups[at].name // An upload may change the choice before the restore runs.
	return h.backups[at]
}

// makeRoom returns a free name for the topic that a command restores: it sets --as, or deletes the topic.
func (h *history) makeRoom(command *backup.Restore) string {
	name := command.Topics[0]
	if h.model.topics[name] == nil {
		return name
	}
	if err := h.live.run(command, nil); err == nil || !strings.Contains(err.Error(), name) {
		failf("a restore over the existing topic %s: got %v, want an error that names it", name, err)
	}
	if free := h.freeName(); free != "" && h.chance(50) {
		command.As = free
		return free
	}
	h.delete(name)
	return name
}

// restoredUntil checks a topic that was restored up to a timestamp, and returns its model.
func (h *history) restoredUntil(was *topic, reported *jobs.Topic, until int64, allowMissing bool) *topic {
	t, name := was.clone(), reported.Name
	t.partitions = nil
	for i := range max(len(was.partitions), len(h.live.describe(name).Partitions)) {
		e, got := h.expect(was, i), h.live.read(name, int32(i))
		want := e.source.between(e.source.start, e.source.end)
		last := lastByKey(want)
		want = slices.DeleteFunc(want, func(r record) bool {
			// Compaction may have removed any record of a key that was written again after the timestamp.
			optional := !within(e.required, r.offset) || allowMissing && was.compacted && last[r.key].millis > until
			return r.millis > until || optional && !slices.Contains(got.records, r)
		})
		if err := compareRecords(got.records, want, was.compacted); err != nil {
			failf("%s-%d until %d: %w", name, i, until, err)
		}
		got.records = append(e.source.between(0, got.start), got.records...)
		got.groups = (&partition{start: got.start, end: reported.Partitions[i].End}).clamp(e.source.groups)
		t.partitions = append(t.partitions, got)
	}
	return t
}
