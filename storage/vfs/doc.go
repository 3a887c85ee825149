// Package vfs is the interface between Chronik and the file system: all storage packages use files through
// [FS] and [File]. A program that embeds a broker can give it another FS, such as [Mem].
//
// It has three implementations. [OS] is the real one: positioned vectored writes, fdatasync, fallocate, flock
// and statfs. [Mem] keeps files in memory and simulates crashes: [Mem.CrashClone] returns what a machine
// would find on its disk after losing power at this moment. [NewFaulty] wraps another file system and lets a
// test fail, shorten or delay any single operation. A [Remover] frees large files on goroutines of its own.
//
// # The durability contract
//
// Storage code relies only on the weakest promises that real file systems keep, and Mem breaks everything
// beyond them at random:
//
//   - Data written to a file is durable after File.Sync returned nil, and so is the length that is
//     needed to read it back. Before that each 512-byte sector of each write may be old, new or, past the
//     old end, zero.
//   - A name (created, renamed, removed, made a directory) is durable after FS.SyncDir of the directory that
//     holds it. Before that each of these changes may or may not have happened. Syncing the file does not
//     sync its name.
//   - A rename happens entirely or not at all.
//   - Preallocated bytes that were never written read as zero.
//   - After a failed Sync nothing is known about the writes before it, and a second Sync proves nothing.
//   - A write that fails on its way to the disk is reported by the next Sync of each File that was open at
//     the time, once each, and never by a File that was opened later ([ErrLost]). So data is synced through a
//     File that was open before it was written.
//
// The package is no general file library: it has no directory walking, permissions, links, appending writes
// or file position. Paths use forward slashes.
//
// Calls to OS and Mem count as progress of the calling actor, so many slow calls are not taken for a
// hang.
//
// Every storage package imports vfs, and vfs imports only internal/liveness.
//
// This package is part of the supported API.
package vfs
