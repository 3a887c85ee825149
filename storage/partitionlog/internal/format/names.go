package format

import (
	"fmt"
	"hash/crc32"
	"path"
	"slices"
	"strconv"
	"strings"

	"github.com/chronik-go/chronik/protocol"
)

// Suffixes of the files of a segment, and the other names in a partition's directory.
const (
	SuffixLog      = ".log"
	SuffixIndex    = ".index"
	SuffixTime     = ".timeindex"
	SuffixTxn      = ".txnindex"
	SuffixSnapshot = ".snapshot"
	SuffixRemote   = ".remote" // named by a number in the place of an offset
	SuffixErased   = ".erased"
	SuffixTemp     = ".tmp"
	SuffixCleaned  = ".cleaned" // follows one of the above: a segment that compaction is writing

	NameEpochs   = "leader-epoch-checkpoint"
	NameMetadata = "partition.metadata"
	NameManifest = "chronik-segments"
	NameProgress = "chronik-compaction"
	NamePurged   = "chronik-purged"
	NameKeys     = "chronik-keys"
	NameGivenUp  = "chronik-given-up"
	NameSpool    = "chronik-repair" // only for a moment, like NameKeys
)

// fixedNames are the files that stay, and are not named by a number.
var fixedNames = [...]string{NameEpochs, NameMetadata, NameManifest, NameProgress, NamePurged, NameGivenUp}

// SegmentSuffixes are the files that belong to one segment, the log first.
var SegmentSuffixes = [...]string{SuffixLog, SuffixIndex, SuffixTime, SuffixTxn, SuffixErased}

// CleanedSuffixes are the files that compaction writes, in the order in which they get their names.
var CleanedSuffixes = [...]string{SuffixLog, SuffixIndex, SuffixTime, SuffixTxn}

// OffsetDigits is how many digits an offset has in a file name.
const OffsetDigits = 20

// FileName returns the name of a file that is named by an offset.
func FileName(offset protocol.Offset, suffix string) string {
	return fmt.Sprintf("%0*d%s", OffsetDigits, int64(offset), suffix)
}

// LogPath returns the path of the .log file of a segment.
func LogPath(dir string, base protocol.Offset) string {
	return path.Join(dir, FileName(base, SuffixLog))
}

// ParseName takes a file name apart. It answers false for everything that is not named by an offset in
// exactly the form of FileName: such a file is not ours and stays.
func ParseName(name string) (offset protocol.Offset, suffix string, ok bool) {
	if len(name) <= OffsetDigits {
		return 0, "", false
	}
	digits, suffix := name[:OffsetDigits], name[OffsetDigits:]
	if strings.Trim(digits, "0123456789") != "" {
		return 0, "", false
	}
	value, err := strconv.ParseInt(digits, 10, 64)
	if err != nil {
		return 0, "", false
	}
	switch suffix {
	case SuffixLog, SuffixIndex, SuffixTime, SuffixTxn, SuffixSnapshot, SuffixRemote, SuffixErased:
		return protocol.Offset(value), suffix, true
	}
	return 0, "", false
}

// IsTemporary reports whether a name is that of a file that was being written when the process ended.
func IsTemporary(name string) bool {
	if target, ok := strings.CutSuffix(name, SuffixCleaned); ok {
		_, suffix, ok := ParseName(target)
		return ok && slices.Contains(CleanedSuffixes[:], suffix)
	}
	target, ok := strings.CutSuffix(name, SuffixTemp)
	if !ok {
		return false
	}
	_, _, numbered := ParseName(target)
	return numbered || slices.Contains(fixedNames[:], target) || target == NameKeys || target == NameSpool
}

func RemoteName(number uint64) string { return FileName(protocol.Offset(number), SuffixRemote) }

// maxName is how long the name of a file may be, in bytes, on all file systems that matter. That of a
// partition's directory may take all of it, so topics have 249 characters at most.
const maxName = 255

// SiblingDir returns dir with suffix appended. A name that would get too long is shortened, with a checksum
// in place of the rest.
func SiblingDir(dir, suffix string) string {
	parent, name := path.Split(dir)
	if len(name)+len(suffix) <= maxName {
		return dir + suffix
	}
	sum := fmt.Sprintf(".%08x", crc32.Checksum([]byte(name), Castagnoli))
	return parent + name[:maxName-len(suffix)-len(sum)] + sum + suffix
}

// IsOurs reports whether a log may have a file of that name.
func IsOurs(name string) bool {
	_, _, numbered := ParseName(name)
	return numbered || slices.Contains(fixedNames[:], name) || IsTemporary(name)
}

// FutureID identifies the directory of a future log, which is the target of a full re-replication.
type FutureID byte

func (r FutureID) Dir(dir string) string { return SiblingDir(dir, FutureSuffixes[r-1]) }

// Bit returns the bit of r in futureLog.whole, or 0 for NoFuture.
func (r FutureID) Bit() uint8 { return 1 << r &^ 1 }

// Other returns the FutureID that is safe to use while a State that names r may be the last in the WAL.
func (r FutureID) Other() FutureID {
	if r == 1 {
		return 2
	}
	return 1
}

// NoFuture is the FutureID of a State that does not belong to a future log.
const NoFuture FutureID = 0

// FutureSuffixes are the directory suffixes for the futureIDs 1 and 2.
var FutureSuffixes = [...]string{".1-future", ".2-future"}
