package show

import "github.com/chronik-go/chronik/actors/ops/admin"

// DirState returns the cell for the state of a data directory.
func (p *Printer) DirState(state string) Cell {
	switch state {
	case admin.DirOnline:
		return Marked(state, nil)
	case admin.DirFull, admin.DirFailed:
		return Marked(state, p.Bad)
	}
	return Marked(state, p.Odd)
}
