package metadata

import (
	"fmt"
	"io"

	"github.com/chronik-go/chronik/actors/metadata/image"
	"github.com/chronik-go/chronik/actors/metadata/metadatapb"
	"github.com/chronik-go/chronik/raftactor/applier"
)

// maxChunkBytes bounds one chunk of a snapshot transfer.
const maxChunkBytes = 1 << 20

var _ applier.Snapshotter = (*Machine)(nil)

// Have implements applier.Snapshotter. An image is small, so it is always sent whole.
func (m *Machine) Have() ([]byte, error) { return nil, nil }

// OpenSnapshot implements applier.Snapshotter. The image never changes, so holding it is all there is to
// do now.
func (m *Machine) OpenSnapshot([]byte) (applier.SnapshotSource, error) {
	return &source{image: m.image, index: m.index}, nil
}

// source is the sending side of a snapshot transfer. It yields an encoded checkpoint followed by the
// content of its snapshot file, split into chunks at arbitrary positions.
type source struct {
	image *image.Image
	index uint64
	rest  []byte
}

// Next implements applier.SnapshotSource.
func (s *source) Next() ([]byte, error) {
	if s.image != nil {
		data, err := metadatapb.EncodeSnapshot(s.image.Snapshot())
		if err != nil {
			return nil, err
		}
		s.rest = append(checkpointOf(s.index, data).encode(), data...)
		s.image = nil
	}
	if len(s.rest) == 0 {
		return nil, io.EOF
	}
	size := min(len(s.rest), maxChunkBytes)
	chunk := s.rest[:size:size]
	s.rest = s.rest[size:]
	return chunk, nil
}

// Close implements applier.SnapshotSource.
func (s *source) Close() { s.image, s.rest = nil, nil }

// incoming is the receiving side of a snapshot transfer.
type incoming struct {
	checkpoint checkpoint
	data       []byte
}

// Restore implements applier.Snapshotter.
func (m *Machine) Restore(chunk []byte, first bool) error {
	if first {
		m.incoming = nil
		if len(chunk) < checkpointSize {
			return fmt.Errorf("restore metadata: %w: chunk of %d bytes", errCheckpoint, len(chunk))
		}
		c, err := decodeCheckpoint(chunk[:checkpointSize])
		if err != nil {
			return fmt.Errorf("restore metadata: %w", err)
		}
		m.incoming, chunk = &incoming{checkpoint: c}, chunk[checkpointSize:]
	}
	if m.incoming == nil {
		return fmt.Errorf("restore metadata: %w: the first chunk is missing", metadatapb.ErrCorrupt)
	}
	size, want := uint64(len(m.incoming.data)+len(chunk)), m.incoming.checkpoint.size
	if size > want || want > maxSnapshotBytes {
		m.incoming = nil
		return fmt.Errorf("restore metadata: %w: %d bytes of %d", metadatapb.ErrCorrupt, size, want)
	}
	m.incoming.data = append(m.incoming.data, chunk...)
	return nil
}

// Restored implements applier.Snapshotter. The file is durable before the image is published: nothing that
// this node has shown is taken back by a crash.
func (m *Machine) Restored() ([]byte, error) {
	arrived := m.incoming
	m.incoming = nil
	if arrived == nil {
		return nil, fmt.Errorf("restore metadata: %w: nothing has arrived", metadatapb.ErrCorrupt)
	}
	c := arrived.checkpoint
	if checkpointOf(c.index, arrived.data) != c {
		return nil, fmt.Errorf("restore metadata: %w: wrong checksum", metadatapb.ErrCorrupt)
	}
	next, err := decodeImage(arrived.data)
	if err != nil {
		return nil, fmt.Errorf("restore metadata: %w", err)
	}
	if c.index <= m.index {
		next = m.image
	}
	c, err = m.snapshots().write(max(c.index, m.index), next)
	if err != nil {
		return nil, err
	}
	m.image, m.index = next, c.index
	m.publish(nil)
	return c.encode(), nil
}

func decodeImage(data []byte) (*image.Image, error) {
	stored, err := metadatapb.DecodeSnapshot(data)
	if err != nil {
		return nil, err
	}
	return image.FromSnapshot(stored)
}
