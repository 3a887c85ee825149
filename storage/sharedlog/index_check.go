package sharedlog

import (
	"hash/crc32"
	"math"
	"slices"

	"github.com/chronik-go/chronik/storage/vfs"
)

// CheckIndex returns the path of the index of a WAL file, and whether that exists and is damaged.
func CheckIndex(fs vfs.FS, dir string, sequence uint32) (name string, damaged bool) {
	d, f := directory{fs, dir}, &file{sequence: sequence}
	name = d.indexPath(f)
	data, err := vfs.ReadFile(fs, name, math.MaxUint32)
	if err != nil {
		return name, !vfs.IsNotExist(err)
	}
	runs, usable := d.readSummaries(f)
	return name, !usable || slices.ContainsFunc(runs, func(r groupRun) bool {
		end := int(r.position + r.count*entrySize)
		return end > len(data) || crc32.Checksum(data[r.position:end], castagnoli) != r.crc
	})
}
