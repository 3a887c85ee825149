package partition

import (
	"bytes"
	"errors"
	"fmt"
	"io"

	"github.com/chronik-go/chronik/actors/partition/shares"
	"github.com/chronik-go/chronik/raftactor/applier"
	"github.com/chronik-go/chronik/storage/partitionlog"
)

// In a snapshot transfer the state of share groups is sent in chunks after those of the log. It is sent
// only if there has ever been a share group, because older versions do not know these chunks.
//
//	mark      uint8    0xff, with which no chunk of a log begins
//	version   uint8    1
//	last      uint8    1 in the last chunk, else 0
//	part of shares.Table.Encode
//	CRC-32C   uint32   of everything before
//
// Transferred records take effect at once, but this state only with the checkpoint that contains it. If the
// transfer is abandoned before that, the next commands continue the numbering of the old state.
const (
	maxSharesChunk    = 1 << 20
	maxIncomingShares = 1 << 30
)

// sharesSource yields the chunks of a log, followed by those of the state of share groups.
type sharesSource struct {
	*partitionlog.SnapshotSource
	table   shares.Table
	encoded []byte // the bytes not yet sent
	begun   bool
}

// withShares adds the state of share groups to the source of a log.
func (m *Machine) withShares(log *partitionlog.SnapshotSource) applier.SnapshotSource {
	if m.shares.Number() == 0 {
		return log
	}
	return &sharesSource{SnapshotSource: log, table: m.shares.Clone()}
}

// Next implements applier.SnapshotSource.
func (s *sharesSource) Next() ([]byte, error) {
	chunk, err := s.SnapshotSource.Next()
	if !errors.Is(err, io.EOF) || s.begun && len(s.encoded) == 0 {
		return chunk, err
	}
	if !s.begun {
		s.encoded, s.begun = s.table.Encode(nil), true
	}
	n := min(len(s.encoded), maxSharesChunk)
	last := byte(0)
	if n == len(s.encoded) {
		last = 1
	}
	chunk = append(make([]byte, 0, n+7), sealMark, sealVersion, last)
	chunk = append(chunk, s.encoded[:n]...)
	s.encoded = s.encoded[n:]
	return seal(chunk), nil
}

// isSharesChunk reports whether a snapshot chunk holds state of share groups.
func isSharesChunk(chunk []byte) bool { return len(chunk) > 0 && chunk[0] == sealMark }

// incomingShares is the state of share groups that a snapshot transfer delivers.
type incomingShares struct {
	encoded []byte        // the bytes received so far
	table   *shares.Table // the decoded state; nil before the last chunk
	state   []byte        // the checkpoint with which the state takes effect
}

// take adds the next chunk, and decodes the table after the last one.
func (c *incomingShares) take(chunk []byte) error {
	body, sealed := unseal(chunk)
	if !sealed || len(body) == 0 || body[0] > 1 || c.table != nil {
		return sharesSourceError("a chunk of the state of share groups is damaged, or of a newer version")
	}
	if len(c.encoded)+len(body) > maxIncomingShares {
		return sharesSourceError("the state of share groups has more than %d bytes", maxIncomingShares)
	}
	c.encoded = append(c.encoded, body[1:]...)
	if body[0] == 0 {
		return nil
	}
	table, err := shares.DecodeTable(c.encoded)
	if err != nil {
		return sharesSourceError("%v", err)
	}
	c.encoded, c.table = nil, &table
	return nil
}

// complete returns an error if the last chunk is missing.
func (c *incomingShares) complete() error {
	if c.encoded != nil {
		return sharesSourceError("the last chunks of the state of share groups are missing")
	}
	return nil
}

func sharesSourceError(format string, args ...any) error {
	return fmt.Errorf("%w: %s", partitionlog.ErrBadSnapshot, fmt.Sprintf(format, args...))
}

// restoredShares returns the checkpoint for a completed snapshot transfer, given the state of its log. If
// the sender's state of share groups is older than this replica's, the local state is kept.
func (m *Machine) restoredShares(log partitionlog.State) []byte {
	table := m.incoming.table
	if table == nil || table.Number() < m.shares.Number() {
		own := m.shares.Clone()
		table = &own
	}
	m.incoming = incomingShares{table: table, state: encodeState(log, table)}
	return m.incoming.state
}

// adoptShares is called when a checkpoint is in the WAL. If it is the checkpoint of a snapshot transfer,
// the transferred state of share groups takes effect.
func (m *Machine) adoptShares(checkpoint []byte) {
	incoming := m.incoming
	if incoming.state == nil || !bytes.Equal(incoming.state, checkpoint) {
		return
	}
	m.incoming = incomingShares{}
	if incoming.table.Number() > m.shares.Number() {
		m.shares = *incoming.table
		m.replica.publishShares(&m.shares)
	}
}
