package pages

import (
	"fmt"
	"sync"
	"time"

	"github.com/chronik-go/chronik/actors/ops/admin"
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
	m := moves{Left: own.Reassigning, All: v.moveProgress.observe(own.Reassigning)}
	for _, one := range own.Unsettled {
		if len(one.Adding)+len(one.Removing) > 0 && len(m.Some) < movesNamed {
			m.Some = append(m.Some, move{fmt.Sprintf("%s-%d", one.Topic, one.Partition), one.Adding, one.Removing})
		}
	}
	return m
}

// moveProgress keeps the total for the progress bar, since the cluster reports only the moves that are left.
type moveProgress struct {
	mu      sync.Mutex
	peak    int
	updated time.Time
}

// observe returns the largest number of moves that were left since there were none.
func (p *moveProgress) observe(left int) int {
	p.mu.Lock()
	defer p.mu.Unlock()
	if left == 0 || time.Since(p.updated) > unobservedAfter {
		p.peak = 0
	}
	p.peak, p.updated = max(p.peak, left), time.Now()
	return p.peak
}
