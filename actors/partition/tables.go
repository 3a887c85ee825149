package partition

import (
	"encoding/binary"
	"errors"
	"hash/crc32"

	"github.com/chronik-go/chronik/actors/partition/shares"
	"github.com/chronik-go/chronik/internal/bytereader"
	"github.com/chronik-go/chronik/storage/partitionlog"
	"github.com/chronik-go/chronik/storage/sharedlog"
)

// tables is the replicated state beside the log. Its commands are numbered, so that replaying one changes
// nothing.
type tables struct {
	shares shares.Table
	copy   CopyState
}

// The state of the machine in a checkpoint is that of the log. Once the tables have had a command, it is in
// an envelope with them:
//
//	mark      uint8    0xff, which no state of a log begins with
//	version   uint8    1, or 2 if there is a copy state
//	log       uvarint, then that many bytes
//	copy      uvarint, then that many bytes of JSON; only in version 2
//	shares    shares.Table.Encode
//	CRC-32C   uint32   of everything before
const (
	sealMark        = 0xff
	sealVersion     = 1
	sealCopyVersion = 2
)

var castagnoli = crc32.MakeTable(crc32.Castagnoli)

func (t *tables) isEmpty() bool { return t.shares.Number() == 0 && t.copy.Number == 0 }

func (t *tables) clone() tables { return tables{t.shares.Clone(), t.copy} }

// version returns the oldest version that can hold the tables. A format is raised only when needed.
func (t *tables) version() byte {
	if t.copy.Number == 0 {
		return sealVersion
	}
	return sealCopyVersion
}

func (t *tables) encode(data []byte) []byte {
	if t.version() == sealCopyVersion {
		state := t.copy.encode()
		data = append(binary.AppendUvarint(data, uint64(len(state))), state...)
	}
	return t.shares.Encode(data)
}

func decodeTables(version byte, data []byte) (t tables, err error) {
	if version == sealCopyVersion {
		r := bytereader.New(data)
		state := r.Bytes()
		if r.Failed() {
			return t, errors.New("the copy state of a partition is cut off")
		}
		if t.copy, err = decodeCopyState(state); err != nil {
			return t, err
		}
		data = r.Rest()
	}
	t.shares, err = shares.DecodeTable(data)
	return t, err
}

// encodeState returns the state for a checkpoint.
func encodeState(log partitionlog.State, t *tables) []byte {
	if t.isEmpty() {
		return log
	}
	data := append(make([]byte, 0, len(log)+64), sealMark, t.version())
	data = append(binary.AppendUvarint(data, uint64(len(log))), log...)
	return seal(t.encode(data))
}

// seal adds the checksum.
func seal(data []byte) []byte {
	return binary.BigEndian.AppendUint32(data, crc32.Checksum(data, castagnoli))
}

// unseal returns the bytes between the version and the checksum, or false if the mark, version or checksum
// is wrong.
func unseal(data []byte) ([]byte, bool) {
	n := len(data) - 4
	if n < 2 || data[0] != sealMark || data[1] != sealVersion && data[1] != sealCopyVersion ||
		crc32.Checksum(data[:n], castagnoli) != binary.BigEndian.Uint32(data[n:]) {
		return nil, false
	}
	return data[2:n:n], true
}

// splitState returns the state of the log and the encoded tables; the latter is nil if there are none.
func splitState(state []byte) (log partitionlog.State, encoded []byte) {
	body, sealed := unseal(state)
	if !sealed {
		return state, nil // if it is damaged the log says so
	}
	r := bytereader.New(body)
	if log = r.Bytes(); r.Failed() {
		return state, nil
	}
	return log, r.Rest()
}

// decodeState decodes a checkpoint.
func decodeState(state []byte) (partitionlog.State, tables, error) {
	log, encoded := splitState(state)
	if encoded == nil {
		return log, tables{}, nil
	}
	t, err := decodeTables(state[1], encoded)
	return log, t, err
}

// Claims returns the batches in the shared log that the checkpoint of a Raft group refers to. The checkpoint
// of a group that is not a partition has none.
func Claims(state []byte) []sharedlog.Claim {
	log, _ := splitState(state)
	return partitionlog.Claims(log)
}
