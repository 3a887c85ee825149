// Package bufferpool recycles the memory of record batches, so that a flood makes little garbage.
//
// A produce request is read into one Buffer. The WAL writes from it, the links send from it, and consumers
// are served from it. Each of these holds a reference, and the last Release returns the memory to the pool:
//
//	holder              from                       until
//	the request         its arrival                its appends are proposed
//	a proposal          it is sent                 it enters the Raft log
//	the Raft core       the entry enters its log   the WAL, the applier and the links are done with it
//	the fresh batches   the WAL writes the batch   newer ones replace it
//	a fetch response    it is built                it is sent
//
// A holder that is in doubt, as after any failure, does not call Release. The garbage collector then frees
// the memory when nothing refers to it, so a missing Release costs an allocation and never data.
//
// Each holder charges the memory to its own budget. The collector empties the pool, which therefore holds no
// more than the garbage would. In test binaries the last Release clears the memory, so that every suite
// finds a use after it.
//
// This package is not part of the supported API.
package bufferpool
