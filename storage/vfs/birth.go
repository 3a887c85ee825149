package vfs

// BirthOf returns the creation time (birth time) of f as an opaque number, or 0 if the system does not report
// it. The number distinguishes a file from its copies, because cp, rsync and tar cannot preserve it. A
// snapshot of a whole volume does preserve it.
func BirthOf(f File) int64 {
	if known, ok := f.(interface{ Birth() int64 }); ok {
		return known.Birth()
	}
	return 0
}

// Birth implements BirthOf. All files of a Mem and of its clones have the same birth time.
func (f *memFile) Birth() int64 {
	f.fs.mu.Lock()
	defer f.fs.mu.Unlock()
	return 1 + f.fs.copies
}

// Recopy changes the result of [BirthOf] for all files, as if they had been copied one by one.
func (m *Mem) Recopy() {
	m.mu.Lock()
	defer m.mu.Unlock()
	m.copies++
}

// Birth implements BirthOf by asking the wrapped file.
func (f *faultyFile) Birth() int64 { return BirthOf(f.File) }
