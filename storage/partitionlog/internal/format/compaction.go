package format

import (
	"encoding/binary"
	"errors"
	"slices"

	"github.com/chronik-go/chronik/protocol"
)

// The file chronik-compaction records how far a log is compacted, the progress of the current pass and the
// segments that are being swapped. It is replaced as a whole. Its content:
//
//	version              uint8    1, 2 or 3
//	compacted up to      varint   the keys of all records below it have been looked at
//	length, segment      varint   the segment that takes the place of others, as a manifest of one entry;
//	                              length 0: no swap is under way
//	number of segments   varint   that it takes the place of, only with a segment
//	  base               varint   difference from the base before; the first is that of the new segment
//	limit                varint   version 2 only, as what follows: how many dirty bytes a pass takes up; 0: all
//	begun                uint8    1: nothing of what was begun last is durable yet
//	end of the pass      varint   0: there is none
//	cleaned up to        varint
//	purged below         varint   version 3 only, see partitionlog/compaction_purge.go
//	CRC-32C              uint32   of everything before
//
// Without the file the log counts as uncompacted, which costs a pass over it. Version 2 is written only if
// there is a pass to record, and version 3 only if the log has been purged, so that an older program can use
// most idle logs.
const (
	progressVersion      = 1
	progressVersionPass  = 2
	progressVersionPurge = 3
)

// MaxProgressBytes is the largest file that is read: a million segments.
const MaxProgressBytes = 8 << 20

// CompactionProgress is the content of chronik-compaction.
type CompactionProgress struct {
	Compacted protocol.Offset
	Pass      Pass
	Swap      *Swap
	Purged    protocol.Offset
}

func (p *CompactionProgress) Encode() []byte {
	version := byte(progressVersion)
	switch {
	case p.Purged > 0:
		version = progressVersionPurge
	case p.Pass != (Pass{}):
		version = progressVersionPass
	}
	data := append(make([]byte, 0, 96), version)
	data = binary.AppendUvarint(data, uint64(p.Compacted))
	if p.Swap == nil {
		data = binary.AppendUvarint(data, 0)
	} else {
		entry := EncodeManifest([]ManifestEntry{p.Swap.ManifestEntry})
		data = binary.AppendUvarint(data, uint64(len(entry)))
		data = append(data, entry...)
		data = binary.AppendUvarint(data, uint64(len(p.Swap.Bases)))
		before := protocol.Offset(0)
		for _, base := range p.Swap.Bases {
			data = binary.AppendUvarint(data, uint64(base-before))
			before = base
		}
	}
	if version >= progressVersionPass {
		data = p.Pass.encode(data)
	}
	if version >= progressVersionPurge {
		data = binary.AppendUvarint(data, uint64(p.Purged))
	}
	return WithChecksum(data)
}

// Pass is the progress of a pass, so that another process can continue it instead of starting over. Its keys
// are those from the compacted offset to its end. They are not stored: the next process reads them again. The
// zero value means that there is no pass.
type Pass struct {
	Limit   int64           // bytes of the dirty part that a pass takes up at most, 0: as many as there are
	Begun   bool            // if it was interrupted now, the last group would be lost
	End     protocol.Offset // 0: there is none, or it has not read its keys yet
	Cleaned protocol.Offset // segments below it have been cleaned
}

// encode appends what Decoder.pass reads.
func (p *Pass) encode(data []byte) []byte {
	data = append(binary.AppendUvarint(data, uint64(p.Limit)), Flag(p.Begun))
	return AppendUvarints(data, p.End, p.Cleaned)
}

// Swap is a segment that takes the place of others. From when it is durable on, a crash ends with the new
// segment, before that with the old ones.
type Swap struct {
	ManifestEntry
	Bases []protocol.Offset // of the old segments, ascending
}

// valid reports whether the old segments lie where the new one does.
func (e *Swap) valid() bool {
	n := len(e.Bases)
	return e.ManifestEntry.valid() && n > 0 && e.Bases[0] == e.Base && e.Bases[n-1] < e.End &&
		slices.IsSorted(e.Bases)
}

var errProgress = errors.New("not a compaction progress file of a known version")

func (d *Decoder) pass() Pass {
	p := Pass{Limit: int64(d.Offset())}
	p.Begun, p.End, p.Cleaned = d.UvarintUpTo(1) == 1, d.Offset(), d.Offset()
	return p
}

// ParseProgress reads what CompactionProgress.Encode writes.
func ParseProgress(data []byte) (CompactionProgress, error) {
	d := Checked(data, progressVersionPurge)
	if d.Failed() {
		return CompactionProgress{}, errProgress
	}
	p := CompactionProgress{Compacted: d.Offset()}
	if manifest := d.Bytes(); len(manifest) > 0 {
		entries, err := ParseManifest(manifest)
		if err != nil || len(entries) != 1 {
			return CompactionProgress{}, errProgress
		}
		p.Swap = &Swap{ManifestEntry: entries[0], Bases: d.bases()}
		if !p.Swap.valid() {
			return CompactionProgress{}, errProgress
		}
	}
	if data[0] >= progressVersionPass {
		p.Pass = d.pass()
	}
	if data[0] >= progressVersionPurge {
		p.Purged = d.Offset()
	}
	if !d.Done() {
		return CompactionProgress{}, errProgress
	}
	return p, nil
}

// bases reads ascending base offsets, each a byte at least.
func (d *Decoder) bases() (bases []protocol.Offset) {
	base := protocol.Offset(0)
	for count := d.Count(1); count > 0 && !d.Failed(); count-- {
		base += d.Offset()
		bases = append(bases, base)
	}
	return bases
}
