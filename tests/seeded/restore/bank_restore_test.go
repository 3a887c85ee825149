package restore

import (
	"context"
	"errors"
	"math/rand/v2"
	"slices"
	"strings"
	"time"

	"github.com/twmb/franz-go/pkg/kgo"
	"github.com/twmb/franz-go/pkg/kmsg"

	"github.com/chronik-go/chronik/actors/ops/backup/jobs"
	"github.com/chronik-go/chronik/cmd/commands/backup"
	"github.com/chronik-go/chronik/storage/archive"
	objectstore "github.com/chronik-go/chronik/storage/bucket"
)

// savedBackup is a backup whose command has succeeded.
type savedBackup struct {
	name  string
	began int64 // This is a tick of the ledger.
}

// takeBackups runs the command again and again until the cluster is lost. Only an outage excuses a failure.
func (s *site) takeBackups(random *rand.Rand, onSuccess func()) {
	b := s.bank
	for sleep(s.ctx, between(random, 300*time.Millisecond, 1500*time.Millisecond)) {
		b.announceBackup(s.ctx, random)
		order := random.Perm(len(s.Nodes))
		if s.asked = s.Nodes[order[0]].Config.NodeID; len(order) > 1 && chance(random, 60) {
			// The backup reaches all leaders, while some commit markers are stuck between the other two nodes.
			s.stall(random, s.Nodes[order[1]], s.Nodes[order[2]])
		}
		sleep(s.ctx, between(random, 0, 20*time.Millisecond))
		var saved savedBackup
		var written jobs.Written
		transacting, began := false, time.Now()
		b.locked(func() { saved.began, transacting = b.tickLocked(), len(b.transacting) > 0 })
		b.logf("backup at node %d, after tick %d", s.asked, saved.began)
		s.backingUp.Store(true)
		err := s.run(&backup.Backup{}, &written)
		s.backingUp.Store(false)
		switch {
		case err == nil:
			saved.name = written.Name
			b.logf("  backup %s has succeeded", saved.name)
			b.locked(func() { s.backups = append(s.backups, saved) })
			if b.count("backup succeeded"); transacting {
				b.count("backup during a transaction")
			}
			onSuccess()
		case s.ctx.Err() != nil:
		case began.UnixNano() > s.settledAt.Load():
			failf("backup has failed without an outage: %w", err)
		default:
			b.logf("  backup has failed: %v", err)
			b.count("backup failed in an outage")
		}
	}
}

// restore rebuilds a lost cluster and audits it. It reports whether the programs can go on with it, which they
// cannot after --newest. Only the last restore of a run may have that flag.
func (s *site) restore(former *site, last bool) bool {
	b := s.bank
	uploaded := b.uploadedEntries()
	mustHaveKept(uploaded, former.leftOut)
	command, outcome := &backup.Restore{From: mountPoint, Yes: true}, "restore without a flag"
	switch number := b.random.IntN(10); {
	case number < 3:
		command.Consistent, outcome = true, "restore with --consistent"
	case number == 3 && last:
		command.Newest, outcome = true, "restore with --newest"
	}
	if b.count(outcome); former.number > 1 {
		b.count("restore of a restored cluster")
	}
	saved := former.backups[len(former.backups)-1]
	if chance(b.random, 15) {
		saved = choose(b.random, former.backups[max(0, len(former.backups)-3):]...)
		command.Backup = saved.name
	}
	b.logf("%s, --backup=%s", outcome, command.Backup)
	s.asked = choose(b.random, s.Nodes...).Config.NodeID
	report := s.runRestore(command, saved)
	b.logf("  restored %s", report.Backup.Name)
	layout := map[string]int32{}
	for _, t := range report.Topics {
		if layout[t.Name] = int32(len(t.Partitions)); t.NewerRecords > 0 {
			b.logf("  %s has %d newer records, restored=%t", t.Name, t.NewerRecords, t.NewerRestored)
		}
	}
	b.locked(func() { b.layout = layout })
	found := s.readState()
	found.auditRestored(saved.began, !command.Newest)
	s.leftOut = found.auditNewer(uploaded, report, command)
	found.reconcile()
	return !command.Newest
}

// runRestore falls back to a backup that has succeeded if a later one is refused.
func (s *site) runRestore(command *backup.Restore, saved savedBackup) *jobs.Report {
	report := new(jobs.Report)
	err := s.run(command, report)
	if err != nil && command.Backup == "" && strings.Contains(err.Error(), "--allow-missing") {
		var listing jobs.Listing
		must(s.run(&backup.Backup{List: true}, &listing))
		if listing.Backups[0].Name != saved.name {
			s.bank.logf("  refused: %v", err)
			s.bank.count("restore refused a failed backup")
			command.Backup = saved.name
			err = s.run(command, report)
		}
	}
	if err != nil {
		failf("the restore has failed: %w", err)
	}
	return report
}

// uploadedEntries returns the records of all complete tiered segments in the bucket, with their offsets.
func (b *bank) uploadedEntries() map[*entry]int64 {
	uploaded := map[*entry]int64{}
	objects := (&bucket{files: b.bucket}).objects(segmentFolder)
	view := (&bucket{files: b.bucket}).view()
	for _, name := range objects {
		stem, isLog := strings.CutSuffix(name, string(archive.SuffixLog))
		if !isLog || !slices.Contains(objects, stem+string(archive.SuffixIndex)) {
			continue
		}
		batches, err := view.Read(context.Background(), name[1:], 1<<30)
		if errors.Is(err, objectstore.ErrMissing) { // A running cluster may remove an object at any time.
			continue
		}
		segment, _ := kgo.ProcessFetchPartition(kgo.ProcessFetchPartitionOpts{},
			&kmsg.FetchResponseTopicPartition{RecordBatches: batches}, decompressor, nil)
		must(err, segment.Err)
		for _, r := range segment.Records {
			uploaded[b.entryOf(r)] = r.Offset
		}
	}
	return uploaded
}

func mustHaveKept(uploaded map[*entry]int64, leftOut []*entry) {
	for _, e := range leftOut {
		if _, kept := uploaded[e]; !kept {
			failf("%s was newer than the cut, and is deleted from the bucket", e)
		}
	}
}

// auditNewer checks what the restore says about the committed tiered records that the cut lacks, and returns
// those that it has left out.
func (c *clusterState) auditNewer(uploaded map[*entry]int64, report *jobs.Report, command *backup.Restore,
) (leftOut []*entry) {
	c.bank.mu.Lock()
	defer c.bank.mu.Unlock()
	for _, t := range report.Topics {
		var least, most int64 // The bank does not know the outcome of every transaction.
		transactional := false
		for e, offset := range uploaded {
			if e.to.topic != t.Name || e.of.state == lost {
				continue
			}
			transactional = transactional || e.of.transactional
			sure := e.of.state == committed || !e.of.transactional
			newer := !c.has[e] || t.NewerRestored && offset >= backupEnd(t, e.to.index)
			if !newer || e.of.state == uncommitted {
				continue
			}
			if most++; sure {
				least++
			}
			if sure && !c.has[e] {
				if leftOut = append(leftOut, e); command.Newest || t.NewerRestored {
					failf("%s is in the bucket, and is missing although newer records were restored", e)
				}
			}
		}
		switch {
		case command.Newest:
		case t.NewerRecords < least || t.NewerRecords > most:
			failf("%s: the restore counts %d newer records, want %d to %d", t.Name, t.NewerRecords, least, most)
		case t.NewerRecords == 0:
		case t.NewerRestored && command.Consistent:
			failf("%s has its newer records despite --consistent", t.Name)
		case t.NewerRestored:
			c.bank.outcomes["newer records restored"]++
		case !transactional && !command.Consistent:
			failf("%s lacks its newer records, although it has no transactions", t.Name)
		default:
			c.bank.outcomes["newer records left out"]++
		}
	}
	for e := range uploaded {
		if _, reported := c.bank.layout[e.to.topic]; !reported && e.of.state == committed {
			failf("%s is in the bucket, and the restore does not mention its topic", e)
		}
	}
	return leftOut
}

// backupEnd is 0 for a partition that was added after the backup.
func backupEnd(t *jobs.Topic, index int32) int64 {
	if int(index) >= len(t.Partitions) || t.Partitions[index].BackupEnd == nil {
		return 0
	}
	return *t.Partitions[index].BackupEnd
}
