package scrubber

import (
	"encoding/binary"
	"encoding/json"
	"hash/crc32"
	"time"

	"github.com/chronik-go/chronik/storage/partitionlog"
	"github.com/chronik-go/chronik/storage/vfs"
)

// The progress file has a version byte, the JSON of progress, and the CRC-32C of both in big endian. It is
// replaced as a whole. Its name is hidden, so no version takes it for data of a node.
const (
	progressName     = ".scrub-progress"
	progressVersion  = 1
	maxProgressBytes = 16 << 20
)

var castagnoli = crc32.MakeTable(crc32.Castagnoli)

// progress is what outlasts the actor and the process. Passes are numbered from 1.
type progress struct {
	Directory string    `json:"directory"` // A hidden file may stay when the directory is emptied.
	Since     time.Time `json:"since"`     // when the scrubber first ran here
	Begun     uint64    `json:"begun"`
	BegunAt   time.Time `json:"begun_at"`
	Ended     uint64    `json:"ended"`
	EndedAt   time.Time `json:"ended_at"`
	Partial   bool      `json:"partial"` // The pass that has ended lacks tasks which are still retried.
	FullAt    time.Time `json:"full_at"` // when the last full pass ended

	Task   task                     `json:"task"` // the next one of a running pass
	Cursor partitionlog.ScrubCursor `json:"cursor"`
	Read   int64                    `json:"read"`
	Total  int64                    `json:"total"` // the bytes of all logs, as an estimate of the final Read

	Suspects []task `json:"suspects"`
}

func (p *progress) running() bool { return p.Begun > p.Ended }

// begin starts a pass, in the place of a running one.
func (p *progress) begin(now time.Time) {
	p.Begun, p.BegunAt = p.Begun+1, now
	p.Task, p.Cursor, p.Read = task{}, partitionlog.ScrubCursor{}, 0
}

func (p *progress) encode() []byte {
	body, _ := json.Marshal(p) // It has only plain values.
	data := append([]byte{progressVersion}, body...)
	return binary.BigEndian.AppendUint32(data, crc32.Checksum(data, castagnoli))
}

// loadProgress also returns the content of the file, or nil if that is of no use. A damaged file may have
// named damage, so a pass begins at once.
func loadProgress(c *Config, now time.Time) (p progress, stored []byte) {
	fresh := progress{Directory: c.Dir.ID(), Since: now, BegunAt: now}
	data, err := vfs.ReadFile(c.FS, c.Dir.Path(progressName), maxProgressBytes)
	switch n := len(data) - crc32.Size; {
	case vfs.IsNotExist(err):
	case n < 1 || crc32.Checksum(data[:n], castagnoli) != binary.BigEndian.Uint32(data[n:]) ||
		data[0] != progressVersion || json.Unmarshal(data[1:n], &p) != nil:
		c.Log.Warn().Err(err).Msg("cannot use the progress of the scrubber; starting over")
		fresh.begin(now)
	case p.Directory == fresh.Directory:
		return p, data
	}
	return fresh, nil
}
