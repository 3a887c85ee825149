package partitionlog

import (
	"bytes"
	"slices"
)

// issuedStates holds the States that Checkpointed accepts: the State at which the log was opened and those
// that its own flushes have returned since, in the order of their captures.
//
// The notice that a State is in the write-ahead log may come late, when a future log has replaced the log or
// a rebuilt one continues in its directory. Then it does not refer to the segments of this log, though their
// names may be the same:
//
//	janitor   flushes, logs a State of the old log ....................... is told so, tells the new log
//	group              logs the State of the future log, which replaces the old log
//
// If the log accepted it, it would treat segments as checkpointed, and let compaction rewrite them, that the
// last State calls active.
type issuedStates struct {
	states       []issued // never more than maxIssued
	acknowledged uint64   // number of the last capture that was reported by Checkpointed
}

type issued struct {
	state  State
	number uint64 // of the capture; 0 for the one that the log was opened at
}

// maxIssued bounds the States that wait for Checkpointed. There is rarely more than one. At the limit the
// oldest is dropped, and the next checkpoint deletes the files that it would have deleted.
const maxIssued = 8

func (h *issuedStates) add(s State, number uint64) {
	if number < h.acknowledged {
		return
	}
	if len(h.states) == maxIssued {
		h.states = h.states[1:]
	}
	h.states = append(h.states, issued{s, number})
}

// acknowledge reports whether s is one of the issued States, and drops those that are older than s.
func (h *issuedStates) acknowledge(s State) bool {
	i := slices.IndexFunc(h.states, func(one issued) bool { return bytes.Equal(one.state, s) })
	if i < 0 {
		return false
	}
	h.acknowledged = h.states[i].number
	h.states = slices.DeleteFunc(h.states, func(one issued) bool { return one.number < h.acknowledged })
	return true
}

func (f *files) issue(s State, number uint64) {
	f.mu.Lock()
	defer f.mu.Unlock()
	f.issued.add(s, number)
}

// acknowledge reports whether this log has issued s and no later State has been acknowledged.
func (f *files) acknowledge(s State) bool {
	f.mu.Lock()
	defer f.mu.Unlock()
	return f.issued.acknowledge(s)
}
