// Package space checks the times and limits that docs/reference/disk-space.md states. Whole nodes run in
// virtual time, on disks in memory that have a capacity.
//
// It has only tests; nothing imports it. This package is not part of the supported API.
package space
