// Package format has the layouts of the files of a partition, and of its State in the write-ahead log, each
// drawn above its encoder. The types are those in which a log holds the same facts in memory.
//
// It knows no log and writes no file. Imported by storage/partitionlog and the packages below it.
//
// This package is not part of the supported API.
package format
