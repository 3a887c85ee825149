package partition

import (
	"encoding/binary"
	"fmt"

	"github.com/chronik-go/chronik/actors/partition/shares"
	"github.com/chronik-go/chronik/protocol"
	"github.com/chronik-go/chronik/storage/partitionlog"
)

// The layout of commands is drawn in the package comment.
const (
	commandMark    = 0xff
	commandVersion = 1
	commandHead    = 3
	commandSize    = commandHead + 8

	kindAdvanceStart    = 1
	kindExpireProducers = 2
	kindShares          = 3
	kindRemote          = 4
	kindCopyState       = 5

	expireSize = commandSize + 8
)

// isCommand reports whether an entry is a command rather than a record batch. The first byte of a batch is
// the top byte of its base offset, and no log reaches offset 0xff << 56.
func isCommand(data []byte) bool { return len(data) > 0 && data[0] == commandMark }

// isKind reports whether an entry is a command of the given kind. data must have at least commandHead
// bytes.
func isKind(data []byte, kind byte) bool {
	return isCommand(data) && data[1] == commandVersion && data[2] == kind
}

// encodeAdvanceStart returns the entry that raises the log start offset.
func encodeAdvanceStart(start protocol.Offset) []byte {
	data := make([]byte, 0, commandSize)
	data = append(data, commandMark, commandVersion, kindAdvanceStart)
	return binary.BigEndian.AppendUint64(data, uint64(start))
}

// decodeAdvanceStart returns the log start offset of a command. An unknown version or kind is an error: a
// replica that skipped it would diverge from the others.
func decodeAdvanceStart(data []byte) (protocol.Offset, error) {
	if len(data) != commandSize || !isKind(data, kindAdvanceStart) {
		return 0, fmt.Errorf("unknown replica command % x: written by a newer version?", data[:min(len(data), 3)])
	}
	return protocol.Offset(binary.BigEndian.Uint64(data[3:])), nil
}

// encodeExpireProducers returns the entry that expires the producers that have been idle since the time
// before, in Unix milliseconds. at is the offset of the next record.
func encodeExpireProducers(before int64, at protocol.Offset) []byte {
	data := append(make([]byte, 0, expireSize), commandMark, commandVersion, kindExpireProducers)
	data = binary.BigEndian.AppendUint64(data, uint64(before))
	return binary.BigEndian.AppendUint64(data, uint64(at))
}

// decodeExpireProducers reads what encodeExpireProducers returns; false if data is another command.
func decodeExpireProducers(data []byte) (before int64, at protocol.Offset, ok bool) {
	if len(data) != expireSize || !isKind(data, kindExpireProducers) {
		return 0, 0, false
	}
	return int64(binary.BigEndian.Uint64(data[3:])), protocol.Offset(binary.BigEndian.Uint64(data[11:])), true
}

// encodeShares returns the entry that changes the state of share groups.
func encodeShares(c *shares.Command) []byte {
	size := 32 + len(c.Group) + 4*len(c.Batches)
	return c.Encode(append(make([]byte, 0, size), commandMark, commandVersion, kindShares))
}

// encodeRemote returns the entry that changes the partition's remote segments.
func encodeRemote(c *partitionlog.RemoteChange) []byte {
	return c.Encode([]byte{commandMark, commandVersion, kindRemote})
}

// isRemote reports whether an entry is a command about remote segments.
func isRemote(data []byte) bool { return len(data) > commandHead && isKind(data, kindRemote) }

// isCopyState reports whether an entry is a command that replaces the CopyState.
func isCopyState(data []byte) bool { return len(data) > commandHead && isKind(data, kindCopyState) }

// isShares reports whether an entry is a command about share groups. These commands do not touch the log.
func isShares(data []byte) bool { return len(data) > commandHead && isKind(data, kindShares) }
