package sorter

import (
	"cmp"
	"errors"
	"fmt"
	"maps"
	"slices"
	"time"

	"github.com/chronik-go/chronik/actors/kit"
	"github.com/chronik-go/chronik/storage/janitor"
	"github.com/chronik-go/chronik/storage/partitionlog"
	"github.com/chronik-go/chronik/storage/vfs"
	"github.com/chronik-go/chronik/storage/wal"
	"github.com/chronik-go/chronik/storage/walactor"
)

// phase is a part of a sweep. Each phase leaves its dead bytes to the next one.
//
//	erasingLogs      the logs erase the deleted records in their first segments
//	releasingClaims  checkpoints drop the claims on all batches that the logs have given up
//	erasingWAL       the WAL wipes its spares, and hands over all its files
//	erasingFiles     each kept file is blanked in place, or else sorted, or else replaced by a blanked copy
type phase int

const (
	erasingLogs phase = iota
	releasingClaims
	erasingWAL
	erasingFiles
)

// sweep erases all bytes that were dead when it began. What it cannot erase does not hold up the rest.
type sweep struct {
	phase, last phase
	begun       time.Time
	advanced    time.Time // when it last made progress
	waiting     bool      // it has no step before the next tick or reply
	urgent      bool
	cause       error         // the first reason why dead bytes remain
	skipped     []wal.GroupID // groups without an open log

	dead   map[wal.GroupID]partitionlog.DeadRange // as of its beginning
	errs   map[wal.GroupID]error                  // of the last step of each log
	groups []wal.GroupID                          // that the phase has yet to handle

	token    uint64 // of the unanswered request to the WAL or the janitor; 0 if there is none
	walBegun bool
	pinned   bool // the WAL asks for a round of checkpoints
	rounds   int  // how many it has got

	through                   uint32   // the last kept file that it covers
	toBlank, toSort, toSettle []uint32 // kept files
	pass                      pass     // over toSettle
}

var errNoRoom = errors.New(
	"the disk has no space above storage.reserve_bytes, or no inodes, to copy the live records")

// A sweep for space ends before the kept files, among which the policy chooses those that pay.
func (w *sweep) forSpace() bool { return w.last < erasingFiles }

func (w *sweep) fail(err error) { w.cause = cmp.Or(w.cause, err) }

// patience is how long a sweep waits for a reply or a checkpoint.
func (s *sorter) patience() time.Duration {
	return min(max(s.config.EraseAfter/16, time.Second), 30*time.Second)
}

func (s *sorter) beginSweep(now time.Time, last phase) {
	shared := s.config.Shared
	w := &sweep{last: last, begun: now, advanced: now, errs: map[wal.GroupID]error{}}
	w.skipped = slices.DeleteFunc(s.store.Owners(), func(group wal.GroupID) bool {
		return shared.PartitionName(group) != ""
	})
	w.dead, w.urgent = shared.DeadBytes(), w.forSpace()
	w.groups = slices.Sorted(maps.Keys(w.dead))
	s.sweep = w
}

// stepSweep does about limit bytes of work, and returns the actual number.
func (s *sorter) stepSweep(c *kit.Context, limit int64) (bytes int64) {
	w := s.sweep
	if w == nil || w.waiting {
		return 0
	}
	switch w.phase {
	case erasingLogs:
		return s.eraseLogs(c, limit)
	case releasingClaims:
		if s.awaitReleases(c) {
			s.nextPhase(c)
		}
	case erasingWAL:
		s.eraseWAL(c)
	case erasingFiles:
		return s.eraseFiles(c, limit)
	}
	return 0
}

func (s *sorter) advanceSweep(now time.Time) {
	s.sweep.advanced, s.sweep.waiting, s.pollPause = now, false, 0
}

func (s *sorter) nextPhase(c *kit.Context) {
	w := s.sweep
	if s.advanceSweep(c.Now()); w.phase == w.last {
		s.endSweep(c)
		return
	}
	switch w.phase++; w.phase {
	case releasingClaims:
		w.groups = slices.Sorted(maps.Keys(s.config.Shared.Starts()))
	case erasingFiles:
		s.listFiles(c.Now())
	}
}

// eraseLogs gives the logs one step each in turn, so that they wait for their checkpoints together.
func (s *sorter) eraseLogs(c *kit.Context, limit int64) (bytes int64) {
	w, shared := s.sweep, s.config.Shared
	if len(w.groups) == 0 {
		if !s.refillLogs(c.Now()) {
			s.nextPhase(c)
		}
		return 0
	}
	group := w.groups[0]
	bytes, checkpoint, err := shared.Erase(group, limit)
	if checkpoint {
		s.config.Janitor.Tell(janitor.Wanted{Group: group})
	}
	w.errs[group] = err // Most errors pass, as when a reader has to finish first.
	if vfs.IsNoSpace(err) && !vfs.IsNoDescriptor(err) && s.config.Space.Scarce() {
		s.config.WAL.Tell(walactor.MakeRoom{})
	}
	if bytes > 0 && err == nil {
		s.advanceSweep(c.Now())
	}
	if bytes == 0 || checkpoint || err != nil {
		w.groups = w.groups[1:]
		w.waiting = len(w.groups) == 0
	}
	return bytes
}

// refillLogs queues the logs that are not done, and reports whether it is worth going on with them.
func (s *sorter) refillLogs(now time.Time) bool {
	w, present := s.sweep, s.config.Shared.DeadBytes()
	for group, wanted := range w.dead {
		switch left, found := present[group]; {
		case !found || left.Base >= wanted.Next:
			delete(w.dead, group)
			s.advanceSweep(now)
		case left.Base > wanted.Base:
			w.dead[group] = partitionlog.DeadRange{Base: left.Base, Next: wanted.Next}
			s.advanceSweep(now)
		}
	}
	w.groups = slices.Sorted(maps.Keys(w.dead))
	return !s.endsWait(now)
}

// endsWait reports whether no group is left, or those that are left have used up the patience.
func (s *sorter) endsWait(now time.Time) bool {
	w := s.sweep
	if len(w.groups) > 0 && now.Sub(w.advanced) >= s.patience() {
		w.fail(cmp.Or(w.errs[w.groups[0]], s.noCheckpoint(w.groups[0])))
		w.groups = nil
	}
	return len(w.groups) == 0
}

func (s *sorter) noCheckpoint(group wal.GroupID) error {
	return fmt.Errorf("partition %s gets no checkpoint", s.config.Shared.PartitionName(group))
}

// awaitReleases asks for the checkpoints that the groups still need, and reports whether the wait is over.
func (s *sorter) awaitReleases(c *kit.Context) bool {
	w := s.sweep
	before := len(w.groups)
	if w.groups = s.stillReleasing(w.groups); len(w.groups) < before {
		s.advanceSweep(c.Now())
	}
	for _, group := range w.groups {
		s.config.Janitor.Tell(janitor.Wanted{Group: group})
	}
	w.waiting = !s.endsWait(c.Now())
	return !w.waiting
}

func (s *sorter) stillReleasing(groups []wal.GroupID) []wal.GroupID {
	return slices.DeleteFunc(groups, func(group wal.GroupID) bool { return !s.config.Shared.Releasing(group) })
}

const (
	// The entries that still pin a file after moveRounds rounds of checkpoints are moved.
	moveRounds = 2
	maxRounds  = 4
)

// eraseWAL sends the next request, or repeats one that has got no answer.
func (s *sorter) eraseWAL(c *kit.Context) {
	w := s.sweep
	if w.waiting = true; w.token != 0 && c.Now().Sub(w.advanced) < s.patience() {
		return
	}
	if w.token == 0 {
		// A reply to an earlier sorter must not match.
		s.token = max(s.token+1, uint64(c.Now().UnixNano()))
	}
	w.token, w.advanced = s.token, c.Now()
	if w.pinned {
		s.config.Janitor.Tell(janitor.CheckpointNow{ReplyTo: c.Self(), Token: w.token})
		return
	}
	s.config.WAL.Tell(walactor.Erase{
		Begin: !w.walBegun, Move: w.rounds >= moveRounds, ReplyTo: c.Self(), Token: w.token,
	})
}

// answered reports whether the sweep waits for that reply, and lets it go on.
func (s *sorter) answered(c *kit.Context, token uint64) bool {
	if s.sweep == nil || s.sweep.token != token {
		return false
	}
	s.sweep.token = 0
	s.advanceSweep(c.Now())
	s.maybeStep(c)
	return true
}

func (s *sorter) onCheckpointsMade(c *kit.Context, m janitor.CheckpointsMade) {
	if w := s.sweep; m.Err == nil && s.answered(c, m.Token) {
		w.pinned, w.rounds = false, w.rounds+1
	}
}

func (s *sorter) onErased(c *kit.Context, m walactor.Erased) {
	w := s.sweep
	if kit.IsGone(m.Err) || !s.answered(c, m.Token) {
		return
	}
	w.walBegun = true
	switch {
	case m.Err != nil && w.rounds < maxRounds: // Checkpoints also help a WAL that lacks space.
		w.pinned = true
	case m.Err != nil || m.Done:
		w.fail(m.Err)
		s.nextPhase(c)
	}
}
