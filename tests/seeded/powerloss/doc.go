// Package powerloss simulates power loss on a node, and restarts the node from the data that survived.
//
// The node consists of everything below the listener (storage, Raft host, metadata and partitions) on the
// crash-simulating file system of storage/vfs. A seed determines the order in which actors run and the file
// operations at which the power fails. Simulated plain, idempotent and transactional producers record every
// acknowledgement in a ledger, which is compared with the node's data after each restart. A failure prints
// its seed and the command that reproduces it.
//
// The checks are tested too: they must detect a lost record on a disk that ignores fsync.
//
// It has only tests; nothing imports it. This package is not part of the supported API.
package powerloss
