package catchup

import (
	"encoding/binary"
	"errors"
	"fmt"

	"github.com/chronik-go/chronik/raftactor/applier"
)

const (
	headerVersion = 1
	headerSize    = 1 + 8 + 8
)

var errEmpty = errors.New("the other replica sent an empty snapshot")

// header is the first chunk of a transfer: the index, term and membership of the snapshot.
type header struct {
	index, term uint64
	conf        []byte
}

func (h *header) encode() []byte {
	data := make([]byte, 0, headerSize+len(h.conf))
	data = append(data, headerVersion)
	data = binary.BigEndian.AppendUint64(data, h.index)
	data = binary.BigEndian.AppendUint64(data, h.term)
	return append(data, h.conf...)
}

func (h *header) decode(data []byte) error {
	if len(data) <= headerSize || data[0] != headerVersion {
		return fmt.Errorf("cannot decode the header of a snapshot, %d bytes: from a newer version?", len(data))
	}
	h.index, h.term = binary.BigEndian.Uint64(data[1:]), binary.BigEndian.Uint64(data[9:])
	h.conf = data[headerSize:]
	if h.index == 0 {
		return errEmpty
	}
	return nil
}

// WithHeader returns a source that yields the snapshot's header and then its chunks.
func WithHeader(m applier.SnapshotOpened) applier.SnapshotSource {
	h := header{m.Index, m.Term, m.ConfState}
	return &headerSource{SnapshotSource: m.Source, header: h.encode()}
}

type headerSource struct {
	applier.SnapshotSource
	header []byte
}

// Next implements applier.SnapshotSource.
func (s *headerSource) Next() ([]byte, error) {
	if chunk := s.header; chunk != nil {
		s.header = nil
		return chunk, nil
	}
	return s.SnapshotSource.Next()
}
