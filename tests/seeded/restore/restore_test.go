package restore

import (
	"maps"
	"path"
	"slices"
	"strings"
	"time"

	"github.com/twmb/franz-go/pkg/kadm"

	"github.com/chronik-go/chronik/actors/ops/backup/jobs"
	"github.com/chronik-go/chronik/cmd/commands/backup"
)

// restoreCluster destroys the cluster and restores it into a new one, with which the history goes on.
func (h *history) restoreCluster() {
	s, command := h.newest(), &backup.Restore{From: h.bucket.url(), Yes: true}
	if older := pick(h, h.backups...); h.chance(40) {
		s, command.Backup = older, older.name
	}
	h.noteUploads()
	h.logf("destroy the cluster, and restore %s with --backup=%s", s.name, command.Backup)
	h.bucket.setFault(fault{percent: 100}) // A cluster that is destroyed saves nothing while it stops.
	h.live.stop()
	h.bucket.setFault(fault{})
	h.target.stop()
	h.target = nil
	h.startCluster()
	report := h.runRestore("restore", command, s, s.sorted()...)
	h.model, h.restoredAt = h.restoredModel(s, report), h.step
	h.live.mustEqual(h.model)
	if s != h.newest() {
		h.count("restore of an older backup")
	}
	if h.outcomes["restore equal"] > 0 {
		h.count("restore of a restored cluster")
	}
	h.count("restore equal")
	h.mustBackUp() // This waits for the backup that follows a restore, whose content would be unknown otherwise.
}

// runRestore runs a restore of some topics of a backup until it succeeds. Its first attempt may meet a failing
// bucket or a damaged chunk. It gives --allow-missing only after a refusal that the model agrees with.
func (h *history) runRestore(name string, command *backup.Restore, s *snapshot, of ...*topic) *jobs.Report {
	report := new(jobs.Report)
	run := func() error {
		err := h.live.run(command, report)
		if err == nil || !strings.Contains(err.Error(), "--allow-missing") {
			return err
		}
		compacted := command.Until != "" && of[0].compacted && strings.Contains(err.Error(), "compaction")
		unsaved := !s.complete && isInjected(err) // A manifest says why it lacks records.
		if !compacted && !unsaved && !h.namesLoss(err, of) {
			return err
		}
		h.logf("  refused: %v", err)
		h.count(name + " named lost records")
		command.AllowMissing = true
		return h.live.run(command, report)
	}
	attempt := h.attempt
	if h.chance(15) && s.complete && command.Until == "" && !slices.ContainsFunc(of, h.mayLackSegments) {
		attempt = h.attemptWithDamage
	}
	if !attempt(name, run) {
		if h.chance(30) {
			h.logf("  restart")
			h.live.stop()
			h.live.start()
		}
		h.repeat(name, run)
	}
	if report.Backup == nil || report.Backup.Name != s.name {
		failf("%s has used the backup %+v, want %s", name, report.Backup, s.name)
	}
	time.Sleep(propagation)
	return report
}

// attemptWithDamage runs a command while one chunk is damaged, which the command may not need. It reports
// whether the command has succeeded.
func (h *history) attemptWithDamage(name string, run func() error) bool {
	chunks, number := h.bucket.objects(chunkFolder), h.random.Int()
	if len(chunks) == 0 {
		return false
	}
	chunk := chunks[number/7%len(chunks)]
	h.logf("  damage %s", chunk)
	defer h.bucket.damage(chunk, number)()
	err := run()
	if err != nil {
		if h.count(name + " found damage"); !strings.Contains(err.Error(), path.Base(chunk)) {
			failf("%s failed without naming the damaged object: %w", name, err)
		}
	}
	return err == nil
}

// restoredModel checks which topics have come back, and returns the model of the new cluster.
func (h *history) restoredModel(s *snapshot, report *jobs.Report) model {
	restored := model{topics: map[string]*topic{}, acls: maps.Clone(s.acls)}
	older := s != h.newest()
	for _, reported := range report.Topics {
		was, id := s.topics[reported.Name], kadm.TopicID(reported.ID)
		if was == nil || was.id != id {
			// Only a tiered topic that was created after the backup may come back without being in it.
			later := h.incarnations[id]
			if later == nil || !later.tiered() || later.lastStep < s.step || was != nil && older {
				failf("%s has come back with the id %s, which backup %s does not have", reported.Name, id, s.name)
			}
			was = &topic{name: later.name, id: id, configs: map[string]string{remoteStorage: "true", retention: "-1"}}
			h.count("restore of a topic that is newer than the backup")
		}
		restored.topics[reported.Name] = h.restoredTopic(was, reported)
	}
	for _, name := range topicNames {
		was, live, got := s.topics[name], h.model.topics[name], restored.topics[name]
		if was != nil && got == nil {
			failf("the topic %s has not come back", name)
		}
		hasUploads := func(p partition) bool { return p.uploaded > p.start }
		// An older backup that lacks an even older topic was written after its deletion, which a restore has undone.
		wins := live != nil && slices.ContainsFunc(live.partitions, hasUploads) &&
			(!older || was == nil && live.firstStep > s.step)
		if wins && (got == nil || got.id != live.id) {
			failf("the live topic %s (%s) has records in the bucket, and has not come back", name, live.id)
		}
	}
	return restored
}
