package link

import "github.com/chronik-go/chronik/raftactor/link/wire"

// SendCommit adds a commit index to the next list for the node's ServiceCommits. It never waits. The index is
// dropped if the link is down or its queue is full, and it may overtake the appends of its group.
func (p *Peers) SendCommit(node int32, commit wire.Commit) {
	to := p.peer(node)
	if to == nil {
		return
	}
	if s := to.session.Load(); s == nil || !s.control.AddCommit(commit) {
		to.drops.Add(1)
	}
}
