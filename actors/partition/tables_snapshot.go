package partition

import (
	"bytes"
	"errors"
	"fmt"
	"io"

	"github.com/chronik-go/chronik/raftactor/applier"
	"github.com/chronik-go/chronik/storage/partitionlog"
)

// In a snapshot transfer the tables are sent in chunks after those of the log. They are sent only if they
// have ever had a command.
//
//	mark      uint8    0xff, with which no chunk of a log begins
//	version   uint8    as in a checkpoint
//	last      uint8    1 in the last chunk, else 0
//	part of the tables, as a checkpoint has them
//	CRC-32C   uint32   of everything before
//
// Transferred records take effect at once, but the tables only with the checkpoint that contains them. If
// the transfer is abandoned before that, the next commands continue the numbering of the old tables.
const (
	maxTablesChunk    = 1 << 20
	maxIncomingTables = 1 << 30
)

// tablesSource yields the chunks of a log, followed by those of the tables.
type tablesSource struct {
	*partitionlog.SnapshotSource
	tables  tables
	encoded []byte // the bytes not yet sent
	begun   bool
}

// withTables adds the tables to the source of a log.
func (m *Machine) withTables(log *partitionlog.SnapshotSource) applier.SnapshotSource {
	if m.tables.isEmpty() {
		return log
	}
	return &tablesSource{SnapshotSource: log, tables: m.tables.clone()}
}

// Next implements applier.SnapshotSource.
func (s *tablesSource) Next() ([]byte, error) {
	chunk, err := s.SnapshotSource.Next()
	if !errors.Is(err, io.EOF) || s.begun && len(s.encoded) == 0 {
		return chunk, err
	}
	if !s.begun {
		s.encoded, s.begun = s.tables.encode(nil), true
	}
	n := min(len(s.encoded), maxTablesChunk)
	last := byte(0)
	if n == len(s.encoded) {
		last = 1
	}
	chunk = append(make([]byte, 0, n+7), sealMark, s.tables.version(), last)
	chunk = append(chunk, s.encoded[:n]...)
	s.encoded = s.encoded[n:]
	return seal(chunk), nil
}

// isTablesChunk reports whether a snapshot chunk holds a part of the tables.
func isTablesChunk(chunk []byte) bool { return len(chunk) > 0 && chunk[0] == sealMark }

// incomingTables is the tables that a snapshot transfer delivers.
type incomingTables struct {
	encoded []byte  // the bytes received so far
	tables  *tables // nil before the last chunk
	state   []byte  // the checkpoint with which they take effect
}

// take adds the next chunk, and decodes the tables after the last one.
func (c *incomingTables) take(chunk []byte) error {
	body, sealed := unseal(chunk)
	if !sealed || len(body) == 0 || body[0] > 1 || c.tables != nil {
		return badSnapshot("a chunk of the state of share groups or mirrors is damaged, or of a newer version")
	}
	if len(c.encoded)+len(body) > maxIncomingTables {
		return badSnapshot("the state of share groups has more than %d bytes", maxIncomingTables)
	}
	c.encoded = append(c.encoded, body[1:]...)
	if body[0] == 0 {
		return nil
	}
	decoded, err := decodeTables(chunk[1], c.encoded)
	if err != nil {
		return badSnapshot("%v", err)
	}
	c.encoded, c.tables = nil, &decoded
	return nil
}

// complete returns an error if the last chunk is missing.
func (c *incomingTables) complete() error {
	if c.encoded != nil {
		return badSnapshot("the last chunks of the state of share groups or mirrors are missing")
	}
	return nil
}

func badSnapshot(format string, args ...any) error {
	return fmt.Errorf("%w: %s", partitionlog.ErrBadSnapshot, fmt.Sprintf(format, args...))
}

// restoredTables returns the checkpoint for a completed snapshot transfer, given the state of its log. A
// table of the sender that is older than this replica's is not taken.
func (m *Machine) restoredTables(log partitionlog.State) []byte {
	merged := m.tables.clone()
	merged.takeNewer(m.incoming.tables)
	m.incoming = incomingTables{tables: &merged, state: encodeState(log, &merged)}
	return m.incoming.state
}

// takeNewer replaces each table that is older than that of other, which may be nil.
func (t *tables) takeNewer(other *tables) (changed bool) {
	if other != nil && other.shares.Number() > t.shares.Number() {
		t.shares, changed = other.shares, true
	}
	if other != nil && other.copy.isAheadOf(&t.copy) {
		t.copy, changed = other.copy, true
	}
	return changed
}

// adoptTables is called when a checkpoint is in the WAL. If it is the checkpoint of a snapshot transfer,
// the transferred tables take effect.
func (m *Machine) adoptTables(checkpoint []byte) {
	incoming := m.incoming
	if incoming.state == nil || !bytes.Equal(incoming.state, checkpoint) {
		return
	}
	if m.incoming = (incomingTables{}); m.tables.takeNewer(incoming.tables) {
		m.replica.publishTables(&m.tables)
	}
}

func (r *Replica) publishTables(t *tables) {
	r.publishShares(&t.shares)
	r.publishCopyState(t.copy)
}
