package disks

import (
	"math"
	"time"

	"github.com/chronik-go/chronik/actors/kit"
	"github.com/chronik-go/chronik/storage/wal"
	"github.com/chronik-go/chronik/storage/walactor"
)

// marksInterval bounds how much newer than a copy a shard can have been without the copy being recognized.
const marksInterval = time.Second

// recordMarks saves the durable positions of the shards, and reports whether one has advanced.
func (a *actor) recordMarks(c *kit.Context) (advanced bool) {
	if a.shards == nil {
		return false
	}
	for _, s := range a.further {
		if mark := s.Dir.Mark(); mark.Starts > 0 && mark != a.marks[s.ID()] {
			a.marks[s.ID()], advanced = mark, true
		}
	}
	if !advanced {
		return false
	}
	if err := a.options.Home.Dir.SetShardMarks(a.marks); err != nil {
		c.Log().Warn().Err(err).Msg("cannot record how far the shards have come")
	}
	return true
}

// unusedGroup is the id of no Raft group.
const unusedGroup = wal.GroupID(math.MaxInt64)

// advanceHome writes a frame without an effect to the WAL of the data directory. Peers know only the position
// of that WAL. If it stood still while the shards went on, an older copy of all disks would pass.
func (a *actor) advanceHome() {
	a.options.Home.WAL.Tell(walactor.Append{Update: wal.Update{Group: unusedGroup, Remove: true}})
}
