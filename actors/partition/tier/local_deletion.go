package tier

import (
	"github.com/chronik-go/chronik/actors/partition"
	"github.com/chronik-go/chronik/protocol"
	"github.com/chronik-go/chronik/storage/janitor"
)

// localDeletion requests a checkpoint of each local replica whose local log start has moved. Only a
// checkpoint deletes the segment files, and after a burst a node may make none for a quarter of an hour.
type localDeletion struct {
	before, now map[*partition.Replica]protocol.Offset // local log starts at the last tick, and at this one
}

// note requests a checkpoint if the local log start of replica has moved since the last tick.
func (s *localDeletion) note(replica *partition.Replica) {
	if replica == nil || !replica.Config().Tiered || replica.View() == nil {
		return
	}
	if s.now == nil {
		s.now = make(map[*partition.Replica]protocol.Offset, len(s.before))
	}
	start := replica.View().LocalStart()
	if before, known := s.before[replica]; known && start > before {
		partition.StorageOf(replica.Shard()).Janitor.Tell(janitor.Wanted{Group: replica.Group})
	}
	s.now[replica] = start
}

// end ends a tick.
func (s *localDeletion) end() { s.before, s.now = s.now, nil }
