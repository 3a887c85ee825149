package sharedlog

import (
	"path"
	"strconv"
	"strings"
)

// RemoveOrphanedIndexes removes the indexes of files that are gone. A power failure may leave such an index.
func (s *Store) RemoveOrphanedIndexes() error {
	names, err := s.dir.fs.List(s.dir.path)
	if err != nil {
		return err
	}
	for _, name := range names {
		sequence, err := strconv.ParseUint(strings.TrimSuffix(name, path.Ext(name)), 10, 32)
		index := s.dir.indexPath(&file{sequence: uint32(sequence)})
		if err != nil || name != path.Base(index) || s.file(uint32(sequence)) != nil {
			continue
		}
		if err := s.dir.fs.Remove(index); err != nil {
			return err
		}
	}
	return nil
}
