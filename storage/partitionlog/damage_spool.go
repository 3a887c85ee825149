package partitionlog

import (
	"github.com/chronik-go/chronik/storage/partitionlog/internal/format"
	"github.com/chronik-go/chronik/storage/vfs"
)

// repairStepBytes is about how much a Repair holds in memory, and writes in one step.
const repairStepBytes = 4 << 20

// spool holds the batches of a Repair until all are known to fit. Those before the last repairStepBytes are
// in a file without a name, so nothing is left of them when it is closed.
type spool struct {
	files  *files
	file   vfs.File
	recent []byte
	size   int64
}

func (s *spool) filed() int64 { return s.size - int64(len(s.recent)) }

func (s *spool) add(data []byte) error {
	if len(s.recent) >= repairStepBytes {
		err := s.files.ensureDirectory()
		if err == nil && s.file == nil {
			s.file, err = s.files.createUnlinked(format.NameSpool)
		}
		if err != nil {
			return err
		}
		if _, err := s.file.WriteAt(s.recent, s.filed()); err != nil {
			return err
		}
		s.recent = s.recent[:0]
	}
	s.recent, s.size = append(s.recent, data...), s.size+int64(len(data))
	return nil
}

// read returns some of the bytes from a position on.
func (s *spool) read(at int64) ([]byte, error) {
	if at >= s.filed() {
		return s.recent[at-s.filed():], nil
	}
	data := make([]byte, min(repairStepBytes, s.filed()-at))
	if n, err := s.file.ReadAt(data, at); n < len(data) {
		return nil, err
	}
	return data, nil
}

// close leaves an empty spool.
func (s *spool) close() {
	if s.file != nil {
		_ = s.file.Close() // Its content is not needed any more.
	}
	*s = spool{files: s.files}
}
