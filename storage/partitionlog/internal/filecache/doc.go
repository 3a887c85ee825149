// Package filecache bounds the open files and the loaded indexes of a node. A Pool chooses what to drop, and
// a Handle keeps a file open for its users and for its unsynced writes.
//
// It opens and syncs no file, and knows no segment: whoever adds a Slot says how it is dropped.
//
// Imported by storage/partitionlog, whose HandleCache holds the pools. This package is not part of the
// supported API.
package filecache
