// Package lockeddir lets a command change the small files of a directory that belongs to the user. Commands
// take turns, and after a crash or a power failure each file is either as it was, or complete.
//
// It is not a library such as renameio, because those neither lock nor refuse to replace a file. Nodes write
// through storage/vfs instead. Any package may import it.
//
// This package is not part of the supported API.
package lockeddir
