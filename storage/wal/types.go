package wal

import "github.com/chronik-go/chronik/internal/bufferpool"

// GroupID names a Raft group on this node.
type GroupID uint64

// Entry is a Raft entry. Type is a raftpb.EntryType.
type Entry struct {
	Term, Index uint64
	Type        uint8
	Data        []byte
	Sum         Sum // of the end of Data; only Append looks at it
	// Pins is the size of the buffer that Data is a part of, if this process has verified Data and will never
	// change it. Otherwise it is 0. Only Append looks at it.
	Pins int
	// Buffer is not nil if that buffer is recycled. The caller has a reference until the entry is durable.
	Buffer *bufferpool.Buffer
}

// HardState has the term, the vote and the commit index that Raft must remember.
type HardState struct{ Term, Vote, Commit uint64 }

// Checkpoint says that everything up to and including Index is in the durable files of the group's machine.
type Checkpoint struct {
	Index, Term uint64
	ConfState   []byte // membership as of Index, opaque here
	Machine     []byte // data with which the machine opens its files again, opaque here
}

// Update is a change of one group in the log. Its parts take effect in the order Remove, Hard, ConfState,
// Checkpoint, Entries. The log keeps ConfState and the slices of Checkpoint; nobody may change them
// afterwards. Data of entries is only read during Append.
type Update struct {
	Group     GroupID
	Hard      *HardState // nil: unchanged
	ConfState []byte     // nil: unchanged
	Entries   []Entry    // contiguous; the first replaces all entries from its index on
	// Checkpoint drops the entries up to its index, or all if they belong to another history. An older one
	// than the present is ignored.
	Checkpoint *Checkpoint
	// Compaction says that Checkpoint was made from entries in the log. It is refused with an *UpdateError
	// if it was not, for instance because the group was removed meanwhile: a checkpoint that comes late
	// must not bring it back.
	Compaction bool
	Remove     bool // forgets all the group had before this update
}

// State is the state of a group in the log. Entries are those after Checkpoint.Index.
type State struct {
	Group      GroupID
	Hard       HardState
	ConfState  []byte
	Checkpoint Checkpoint
	Entries    []Entry
}

// MaxEntryBytes bounds Data of one entry.
const MaxEntryBytes = 1 << 30

// MaxAppendBytes bounds the sum of an Append; positions in a file are kept in 32 bits.
const MaxAppendBytes = 2 << 30
