// Package disks checks nodes with several disks and storage shards, as docs/operate/disks.md describes them.
// Whole nodes run in virtual time, on disks in memory.
//
// It has only tests; nothing imports it. This package is not part of the supported API.
package disks
