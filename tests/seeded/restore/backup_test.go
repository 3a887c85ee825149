package restore

import (
	"path"
	"slices"
	"strings"
	"time"

	"github.com/chronik-go/chronik/actors/ops/backup/chunks"
	"github.com/chronik-go/chronik/actors/ops/backup/jobs"
	"github.com/chronik-go/chronik/cmd/commands/backup"
	"github.com/chronik-go/chronik/storage/vfs"
	"github.com/chronik-go/chronik/tests/harness/encrypted"
)

// keptBackups is how many of the newest backups the manual promises to keep.
const keptBackups = 12

// snapshot is the model at the time of a backup.
type snapshot struct {
	model
	name     string
	step     int
	complete bool // The command has succeeded. Otherwise the backup may lack the newest records.
}

// backup writes a backup on a bucket that may fail. Some failures are not followed by a repetition, so that
// later steps meet what they have left.
func (h *history) backup() {
	h.logf("backup")
	var written jobs.Written
	if h.attempt("backup", func() error { return h.live.run(&backup.Backup{}, &written) }) {
		h.noteBackups(written.Name)
	} else if h.noteBackups(""); len(h.backups) == 0 || h.chance(70) {
		h.mustBackUp()
	}
}

func (h *history) mustBackUp() {
	var written jobs.Written
	h.repeat("backup", func() error { return h.live.run(&backup.Backup{}, &written) })
	if !written.Complete() || written.NotPruned != "" {
		failf("a backup on a healthy bucket has left work undone: %+v", written)
	}
	h.noteBackups(written.Name)
}

// manyBackups pushes older backups out of the bucket.
func (h *history) manyBackups() {
	for range keptBackups - 2 {
		if h.chance(40) {
			h.produce()
		}
		h.mustBackUp()
	}
}

// noteBackups brings h.backups up to date with the bucket. Succeeded is the name that a command has just
// reported, or "".
func (h *history) noteBackups(succeeded string) {
	var listing jobs.Listing
	h.repeat("backup --list", func() error { return h.live.run(&backup.Backup{List: true}, &listing) })
	listed := map[string]bool{}
	for _, one := range slices.Backward(listing.Backups) {
		if listed[one.Name] = true; one.Problem != "" {
			failf("backup %s cannot be read: %s", one.Name, one.Problem)
		}
		if !h.seen[one.Name] {
			h.seen[one.Name] = true
			h.addSnapshot(one.Name, one.Name == succeeded)
		}
	}
	if succeeded != "" && (!listed[succeeded] || h.newest().name != succeeded) {
		failf("backup %s has succeeded, and is not the newest one in the bucket", succeeded)
	}
	for i, s := range h.backups {
		if !listed[s.name] {
			if h.count("backup pruned"); i >= len(h.backups)-keptBackups {
				failf("backup %s is gone, although it is among the newest %d", s.name, keptBackups)
			}
		}
	}
	h.backups = slices.DeleteFunc(h.backups, func(s *snapshot) bool { return !listed[s.name] })
}

func (h *history) addSnapshot(name string, complete bool) {
	h.logf("  backup %s is in the bucket, complete=%t", name, complete)
	if complete {
		h.count("backup succeeded")
	}
	for _, t := range h.model.topics {
		for i := range t.partitions {
			if p := &t.partitions[i]; !t.covered(h.backupTopics) {
				p.saved = 0
			} else if complete {
				p.saved = p.end
			}
		}
	}
	h.backups = append(h.backups, &snapshot{h.model.clone(), name, h.step, complete})
}

func (h *history) newest() *snapshot { return h.backups[len(h.backups)-1] }

// verify checks that a kept backup is found intact, and that it is not once one of its chunks is damaged.
func (h *history) verify() {
	s := pick(h, h.backups...)
	h.logf("verify %s", s.name)
	run := func() error { return h.live.run(&backup.Backup{Action: "verify", Backup: s.name}, nil) }
	var read, changed []string
	h.bucket.setObserver(func(op vfs.Op) {
		chunk := strings.Contains(op.Name, chunkFolder)
		writes := op.Kind == vfs.OpCreate || op.Kind == vfs.OpRemove
		if chunk && op.Kind == vfs.OpRead && op.Length > 1 { // The health check reads one byte of another backup at any time.
			read = append(read, op.Name)
		} else if writes && (chunk || strings.Contains(op.Name, manifestFolder)) {
			changed = append(changed, op.Name)
		}
	})
	err := run()
	h.bucket.setObserver(nil)
	switch {
	case len(changed) > 0:
		failf("verify has changed %s", changed)
	case h.namesLoss(err, s.sorted()), !s.complete && isInjected(err): // A manifest says why it lacks records.
		h.count("verify named lost records")
		return
	case err != nil:
		failf("verify failed on a healthy bucket: %w", err)
	}
	h.count("verify succeeded")
	if encrypted.KeyFile() != "" { // The health check has to read a whole block for its byte.
		own := h.bucket.chunksOf(s.name)
		read = slices.DeleteFunc(read, func(name string) bool {
			id, _ := chunks.Parse(name[1:])
			return !own[id]
		})
	}
	if number := h.random.Int(); len(read) > 0 {
		slices.Sort(read)
		chunk := read[number/7%len(read)]
		defer h.bucket.damage(chunk, number)()
		if err := run(); err == nil || !strings.Contains(err.Error(), path.Base(chunk)) {
			failf("verify does not name the damaged object %s: got %v", chunk, err)
		}
		h.count("verify found damage")
	}
}

// removeOrphans may take what earlier clusters have left, but nothing that this one or its backups need.
func (h *history) removeOrphans() {
	if !h.newest().complete {
		h.mustBackUp()
	}
	h.logf("remove orphans")
	time.Sleep(2 * time.Second) // That is longer than the short remote.grace.
	run := func() error { return h.live.run(&backup.Backup{Action: "orphans", Remove: true, Yes: true}, nil) }
	if !h.attempt("orphans", run) {
		h.repeat("orphans", run)
	}
	h.noteRemovable()
	// The manifest that the cluster was restored from may stay, but its chunks are gone with all the others.
	h.backups = slices.DeleteFunc(h.backups, func(s *snapshot) bool { return s.step < h.restoredAt })
	h.noteBackups("")
	h.live.mustEqual(h.model)
	h.verify()
}
