package wal

import "fmt"

// versionWithoutKeeper is the last file version of programs that reuse every file that no replay needs.
const versionWithoutKeeper = 2

// Downgrade lets programs open the log that know no kept files. It fails if there is such a file, or if the
// keeper needs data in another one. The caller must close the log next.
//
// Each header lies alone in its sector, so a power failure leaves the old or the new one. The newest file
// changes last: an older program reads it first, and refuses the log until then.
func (w *WAL) Downgrade() error {
	if err := w.Sync(); err != nil {
		return err
	}
	logs, _, err := w.dir.list()
	if err != nil {
		return err
	}
	for _, sequence := range logs {
		if k := w.options.Keeper; w.index.files[uint32(sequence)] == nil || k != nil && k.Needs(uint32(sequence)) {
			return fmt.Errorf("%s may still hold the only copy of some batches", w.dir.logPath(sequence))
		}
		for _, damage := range w.skipped {
			if damage.File == w.dir.logPath(sequence) {
				return damage // an older program cannot skip it
			}
		}
	}
	if err := w.dir.syncNames(); err != nil { // No kept file may come back.
		return err
	}
	for _, sequence := range logs {
		f := w.index.files[uint32(sequence)]
		header := fileHeader{versionWithoutKeeper, f.sequence, f.incarnation, w.options.Owner, 0}.encode()
		if _, err = f.handle.WriteAt(header[:], 0); err == nil {
			err = f.handle.Sync()
		}
		if err != nil {
			return w.dir.fail(fmt.Errorf("write the header of %s: %w", f.path, err))
		}
	}
	return nil
}
