package scrubber

import (
	"bytes"
	"cmp"
	"maps"
	"slices"

	"github.com/chronik-go/chronik/actors/kit"
	"github.com/chronik-go/chronik/protocol"
	"github.com/chronik-go/chronik/storage/janitor"
	"github.com/chronik-go/chronik/storage/partitionlog"
	"github.com/chronik-go/chronik/storage/scrubio"
	"github.com/chronik-go/chronik/storage/sharedlog"
	"github.com/chronik-go/chronik/storage/wal"
	"github.com/chronik-go/chronik/storage/walactor"
)

// kind says what a task checks. The values are stored, and are the order of a pass.
type kind int

const (
	nodeFiles kind = iota
	walFile
	wholeLog
	oneSegment
	endOfPass
)

// task names some files.
type task struct {
	Kind    kind            `json:"kind"`
	File    uint32          `json:"file,omitempty"`
	Group   wal.GroupID     `json:"group,omitempty"`
	Segment protocol.Offset `json:"segment,omitempty"`
}

// compareTasks puts the newest WAL file first, so that a pass reaches it while a replay needs it.
func compareTasks(a, b task) int {
	return cmp.Or(cmp.Compare(a.Kind, b.Kind), cmp.Compare(b.File, a.File), cmp.Compare(a.Group, b.Group),
		cmp.Compare(a.Segment, b.Segment))
}

func taskFor(f partitionlog.DamagedFile) task {
	if f.WAL != 0 {
		return task{Kind: walFile, File: f.WAL}
	}
	if f.WholeLog {
		return task{Kind: wholeLog, Group: f.Group}
	}
	return task{Kind: oneSegment, Group: f.Group, Segment: f.Segment}
}

// tasksAfter returns the tasks of a pass that follow a given one.
func (s *Scrubber) tasksAfter(done task) []task {
	tasks := []task{{Kind: endOfPass}}
	for _, f := range s.config.Replay.All() {
		tasks = append(tasks, task{Kind: walFile, File: f.Sequence})
	}
	for _, sequence := range s.config.Shared.Store().Sequences() {
		tasks = append(tasks, task{Kind: walFile, File: sequence})
	}
	groups, _ := s.config.Shared.ScrubGroups()
	for _, group := range groups {
		tasks = append(tasks, task{Kind: wholeLog, Group: group})
	}
	slices.SortFunc(tasks, compareTasks)
	return slices.DeleteFunc(slices.Compact(tasks), func(t task) bool { return compareTasks(t, done) <= 0 })
}

// job is a task in progress.
type job struct {
	task
	scrub   partitionlog.LogScrub // Its cursor also has the position in a WAL file.
	batches *sharedlog.FileScrub
	end     int64  // of a WAL file's frames at the last step
	busy    bool   // The WAL has written to the file since the step before.
	opened  bool   // A step has tried to open a file.
	until   int64  // end at the first step
	begun   uint64 // the tick of the first step

	damaged, unread error
}

func newJob(t task, cursor partitionlog.ScrubCursor, tick uint64) *job {
	scrub := partitionlog.LogScrub{ScrubCursor: cursor, Group: t.Group, Single: t.Kind == oneSegment}
	return &job{task: t, scrub: scrub, begun: tick}
}

// advance checks about limit more bytes, and reports whether the job has ended.
func (a *actor) advance(c *kit.Context, j *job, limit int64) (done bool) {
	disk, group := a.disk, j.Group
	disk.Result = scrubio.Result{}
	switch j.Kind {
	case nodeFiles:
		a.checkNodeFiles()
		done, group = true, a.config.MetadataGroup
	case walFile:
		done = a.checkWALFile(c, j, limit)
	default:
		done = a.config.Shared.ScrubLog(&j.scrub, disk, limit)
	}
	for _, damage := range disk.Repaired {
		c.Log().Warn().Err(damage).Msg("wrote a damaged file again; check the disk")
	}
	if disk.Checkpoint {
		a.config.Janitor.Tell(janitor.Wanted{Group: group})
	}
	a.bytes.Add(float64(disk.Bytes))
	j.opened = j.opened || disk.Opens > 0
	j.damaged, j.unread = cmp.Or(j.damaged, disk.Damaged), cmp.Or(j.unread, disk.Unread)
	return done
}

func (a *actor) checkNodeFiles() {
	config, disk := &a.config, a.disk
	config.Dir.Scrub(disk)
	if check := a.otherFiles.Load(); check != nil {
		(*check)(disk)
	}
	store := config.Shared.Store()
	checkpoint := store.Checkpoint(config.MetadataGroup)
	if config.VerifyMetadata == nil || len(checkpoint) == 0 {
		return
	}
	err := config.VerifyMetadata(disk, config.Dir, checkpoint)
	if disk.IsDamage(err) && bytes.Equal(checkpoint, store.Checkpoint(config.MetadataGroup)) {
		disk.Damaged, disk.Checkpoint = cmp.Or(disk.Damaged, err), true
	}
}

// checkWALFile checks the frames of a file while a replay needs it, which covers its batches. Otherwise, and
// after a damaged frame, it checks the batches one by one.
func (a *actor) checkWALFile(c *kit.Context, j *job, limit int64) (done bool) {
	shared, position := a.config.Shared, &j.scrub.Position
	file, replayed := a.config.Replay.Find(j.File)
	j.busy, j.end, j.until = file.Current && file.End != j.end, file.End, cmp.Or(j.until, file.End)
	if replayed && j.batches == nil {
		next, err := file.Verify(a.disk, shared.Store().Dir(), *position, limit)
		if !a.disk.IsDamage(err) {
			*position = next
			return err != nil || next >= j.until
		}
		if _, replayed = a.config.Replay.Find(j.File); replayed { // Otherwise it may have been reused.
			a.disk.Damaged, a.abandoned[j.File], *position = err, true, 0
			a.abandonFiles()
			a.config.Janitor.Tell(janitor.CheckpointNow{ReplyTo: c.Self()})
		}
	}
	if j.batches == nil {
		j.batches = shared.Store().BeginScrub(a.disk, j.File, *position)
		return false
	}
	shared.ScrubShared(j.batches, a.disk, limit)
	next, more := j.batches.Next()
	if !replayed { // After a restart, the position in a replayed file has to be that of a frame.
		*position = next
	}
	return !more
}

// abandonFiles asks the WAL to leave the damaged files that a replay still needs.
func (a *actor) abandonFiles() {
	for _, sequence := range slices.Sorted(maps.Keys(a.abandoned)) {
		if _, replayed := a.config.Replay.Find(sequence); replayed {
			a.config.WAL.Tell(walactor.Abandon{File: sequence})
		} else {
			delete(a.abandoned, sequence)
		}
	}
}
