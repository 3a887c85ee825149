package tier

import (
	"github.com/chronik-go/chronik/actors/kit"
	"github.com/chronik-go/chronik/actors/partition"
	"github.com/chronik-go/chronik/protocol"
	"github.com/chronik-go/chronik/storage/janitor"
)

// shedding asks for a checkpoint of each replica here, led or not, whose local start has moved. Only that
// removes its files, and after a burst a node may make none for a quarter of an hour.
type shedding struct {
	janitor     kit.Address
	before, now map[*partition.Replica]protocol.Offset // local starts at the last look, and in this one
}

// note looks at a replica.
func (s *shedding) note(replica *partition.Replica) {
	if replica == nil || !replica.Config().Tiered || replica.View() == nil {
		return
	}
	if s.now == nil {
		s.now = make(map[*partition.Replica]protocol.Offset, len(s.before))
	}
	start := replica.View().LocalStart()
	if before, known := s.before[replica]; known && start > before {
		s.janitor.Tell(janitor.Wanted{Group: replica.Group})
	}
	s.now[replica] = start
}

// end ends a look.
func (s *shedding) end() { s.before, s.now = s.now, nil }
