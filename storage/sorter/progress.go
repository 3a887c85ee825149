package sorter

import (
	"encoding/binary"
	"hash/crc32"
	"maps"
	"slices"
	"time"
)

// The file "erasure" in the folder of the WAL carries the deadline across restarts. Its loss costs only a
// sweep over all kept files. Integers are little endian.
//
//	 0  magic    "CHRONER1"
//	 8  crc      u32  CRC-32C of all that follows
//	12  since    u64  milliseconds since the epoch
//	20  resting  u8
//	21  for each blanked file: its sequence u32, its claimed offsets u64
const (
	progressName     = "erasure"
	progressMagic    = "CHRONER1"
	progressFixed    = 21
	progressPerFile  = 12
	maxProgressBytes = 256 << 20
)

var (
	little     = binary.LittleEndian
	castagnoli = crc32.MakeTable(crc32.Castagnoli)
)

// progress says how far erasure has come.
type progress struct {
	since   time.Time // all that was deleted before is erased
	resting bool      // nothing has been deleted since then
	// blanked has Usage.Claimed of each kept file as of its last blanking. Claims on a kept file only shrink, so
	// the file has no dead bytes while that number stays.
	blanked map[uint32]int64
}

func (p *progress) clean(f *keptFile) bool { return p.blanked[f.File] == f.Claimed }

func (p *progress) encode() []byte {
	data := little.AppendUint64(append([]byte(progressMagic), 0, 0, 0, 0), uint64(p.since.UnixMilli()))
	if data = append(data, 0); p.resting {
		data[20] = 1
	}
	for _, file := range slices.Sorted(maps.Keys(p.blanked)) {
		data = little.AppendUint64(little.AppendUint32(data, file), uint64(p.blanked[file]))
	}
	little.PutUint32(data[8:], crc32.Checksum(data[12:], castagnoli))
	return data
}

func decodeProgress(data []byte) (p progress, ok bool) {
	p.blanked = map[uint32]int64{}
	if len(data) < progressFixed || (len(data)-progressFixed)%progressPerFile != 0 ||
		string(data[:8]) != progressMagic || little.Uint32(data[8:]) != crc32.Checksum(data[12:], castagnoli) {
		return p, false
	}
	p.since, p.resting = time.UnixMilli(int64(little.Uint64(data[12:]))), data[20] == 1
	for b := range slices.Chunk(data[progressFixed:], progressPerFile) {
		p.blanked[little.Uint32(b)] = int64(little.Uint64(b[4:]))
	}
	return p, true
}
