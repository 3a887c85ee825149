package partition

import (
	"encoding/binary"
	"fmt"
	"hash/crc32"

	"github.com/chronik-go/chronik/actors/partition/shares"
	"github.com/chronik-go/chronik/internal/bytereader"
	"github.com/chronik-go/chronik/protocol"
	"github.com/chronik-go/chronik/raftactor/applier"
	"github.com/chronik-go/chronik/storage/partitionlog"
	"github.com/chronik-go/chronik/storage/sharedlog"
)

// applyShares applies the commands about share groups among entries.
func (m *Machine) applyShares(entries []applier.Entry, results []any) error {
	for i := range entries {
		data := entries[i].Data
		if !isShares(data) {
			continue
		}
		command, err := shares.Decode(data[commandHead:])
		if err != nil {
			return fmt.Errorf("entry %d of %s: %w", entries[i].Index, m.replica.Name(), err)
		}
		m.shares.Apply(command)
		m.replica.publishShare(&m.shares, command.Group)
		results[i] = m.sharesResult(command, entries[i].Term)
	}
	return nil
}

// sharesResult returns the result of a command that was applied.
func (m *Machine) sharesResult(c *shares.Command, term uint64) any {
	switch c.Kind {
	case shares.Init:
		return SharesInited{}
	case shares.Write:
		return SharesWritten{}
	case shares.Delete:
		return SharesDeleted{}
	}
	return SharesRead{State: m.shares.Read(c.Group), Epoch: protocol.LeaderEpoch(term)}
}

// The state of the machine in a checkpoint is that of the log. Once there has been a share group it is in an
// envelope with their table:
//
//	mark      uint8    0xff, which no state of a log begins with
//	version   uint8    1
//	log       uvarint, then that many bytes
//	table     shares.Table.Encode
//	CRC-32C   uint32   of everything before
const (
	sealMark    = 0xff
	sealVersion = 1
)

var castagnoli = crc32.MakeTable(crc32.Castagnoli)

// encodeState returns the state for a checkpoint.
func encodeState(log partitionlog.State, table *shares.Table) []byte {
	if table.Number() == 0 {
		return log
	}
	data := append(make([]byte, 0, len(log)+64), sealMark, sealVersion)
	data = append(binary.AppendUvarint(data, uint64(len(log))), log...)
	return seal(table.Encode(data))
}

// seal adds the checksum.
func seal(data []byte) []byte {
	return binary.BigEndian.AppendUint32(data, crc32.Checksum(data, castagnoli))
}

// unseal returns the bytes between the version and the checksum, or false if the mark, version or checksum
// is wrong.
func unseal(data []byte) ([]byte, bool) {
	n := len(data) - 4
	if n < 2 || data[0] != sealMark || data[1] != sealVersion ||
		crc32.Checksum(data[:n], castagnoli) != binary.BigEndian.Uint32(data[n:]) {
		return nil, false
	}
	return data[2:n:n], true
}

// splitState returns the state of the log and the encoded table; the latter is nil if there is none.
func splitState(state []byte) (log partitionlog.State, table []byte) {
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

// decodeState decodes a checkpoint into the state of the log and the table of share groups.
func decodeState(state []byte) (partitionlog.State, shares.Table, error) {
	log, encoded := splitState(state)
	if encoded == nil {
		return log, shares.Table{}, nil
	}
	table, err := shares.DecodeTable(encoded)
	return log, table, err
}

// Claims returns the batches in the shared log that the checkpoint of a Raft group refers to. The checkpoint
// of a group that is not a partition has none.
func Claims(state []byte) []sharedlog.Claim {
	log, _ := splitState(state)
	return partitionlog.Claims(log)
}
