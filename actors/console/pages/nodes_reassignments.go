package pages

import (
	"fmt"

	"github.com/chronik-go/chronik/actors/admin"
)

// moves summarizes the partition reassignments in progress.
type moves struct {
	Left, All int // All: the most that there were at once since nothing was moved
	Some      []move
}

// move is one partition that is on its way.
type move struct {
	Partition string
	Adding    []int32
	Removing  []int32
}

// Done is how many have arrived.
func (m moves) Done() int { return m.All - m.Left }

// movesNamed is how many moves are named.
const movesNamed = 10

func (v *pageRequest) moves(own *admin.Status) moves {
	m := moves{Left: own.Reassigning}
	for _, before := range v.curve("partitions being moved", float64(own.Reassigning)) {
		m.All = max(m.All, int(before))
		if before == 0 {
			m.All = 0
		}
	}
	m.All = max(m.All, m.Left)
	for _, one := range own.Unsettled {
		if len(one.Adding)+len(one.Removing) > 0 && len(m.Some) < movesNamed {
			m.Some = append(m.Some, move{fmt.Sprintf("%s-%d", one.Topic, one.Partition), one.Adding, one.Removing})
		}
	}
	return m
}
