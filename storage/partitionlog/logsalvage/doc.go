// Package logsalvage rewrites a damaged partition log of which no replica has an intact copy.
//
// A Salvage reads the log of a stopped node without opening it, so that no file has to be intact. It looks
// for each batch by its offset, in the segment files, the shared log and the entries after the checkpoint.
// Examine does so once to find the gaps. Write does so again, and writes the segments that differ from their
// description, with fillers in the gaps. The other segments stay where they are.
//
// It knows nothing of Raft or of other nodes: the caller finds the entries after the checkpoint, and puts the
// new files and the new State in their places. Imported by the command storage salvage.
//
// This package is not part of the supported API.
package logsalvage
