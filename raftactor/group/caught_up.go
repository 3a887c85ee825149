package group

// caughtUp tracks whether this replica has applied everything that was committed before it started.
type caughtUp struct {
	announced   bool
	opened      bool   // the state machine is open, so the applied state is visible
	term, index uint64 // committed when this replica first heard of the leader of a term
}

// await records the commit index in the first MsgApp or MsgSnap of each term.
func (up *caughtUp) await(term, index uint64) {
	if term > up.term {
		up.term, up.index = term, index
	}
}

// announce reports, once, that this replica has everything that was committed when it started. Two
// conditions make that certain. A new leader may not know yet what its predecessors have committed, but its
// own first entry comes after all of that; and a leader that has led for long had committed this much when it
// was first heard of. The machine must be open, too: the content of a checkpoint counts as applied from the
// start, but is visible only when the machine has read it.
func (up *caughtUp) announce(log *replicaLog, term uint64, isReadyLeader bool) bool {
	follows := up.term == term && log.appliedTerm == term && log.applied >= up.index
	isNews := !up.announced && up.opened && (isReadyLeader || follows)
	up.announced = up.announced || isNews
	return isNews
}
